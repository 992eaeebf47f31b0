"""The most expensive requests that the limits allow anonymous clients, visitors and agents."""

import json
import struct
import zlib
from collections.abc import Callable
from typing import NamedTuple

from tests.support.accounts import Person
from tests.support.client import DESK
from tests.tools.attacks.connection import frame, get, post
from zmqchat.web.server.frames import MAX_FRAGMENTS
from zmqchat.web.server.http import MAX_ARGUMENTS

HEADERS = 15_000  # bytes; the limit is 16 KiB
BODY = 65_000  # the limit is 64 KiB
FILE = 10_000_000  # the limit is 10 MiB
PARTS = 250  # empty segments in a picture
EVENT = 500_000  # the limit is 512 KiB
MESSAGE = 65_536
CONTROL = "\x01"  # a byte that JSON writes as six
WORD = "needle"  # in each long message


class Target(NamedTuple):
    """The node and the data that attacks target."""

    url: str
    visitor: Person
    agent: Person
    file: str  # the address of a long text that the visitor has uploaded


class Attack(NamedTuple):
    """An HTTP request, or WebSocket frames with a marker that identifies the last response."""

    who: str
    what: str
    make: Callable[[Target], bytes]
    answered_by: bytes = b""

    def person(self, target: Target) -> Person:
        return target.agent if self.who == "agent" else target.visitor


GZIP = {"Accept-Encoding": "gzip"}
FORM = {"Content-Type": "application/x-www-form-urlencoded"}


def _repeated(text: str, size: int) -> str:
    return text * (size // len(text))


def _cookies(_: Target) -> bytes:
    return get("/api/me", Cookie=";".join(f"{n:x}=" for n in range(HEADERS // 6)))


def _shake_hands(_: Target) -> bytes:
    names = {
        "Sec-WebSocket-Key": "aaaaaaaaaaaaaaaaaaaaaa==",
        "Sec-WebSocket-Version": "13",
        "Sec-WebSocket-Protocol": _repeated("a,", HEADERS // 2),
        "Sec-WebSocket-Extensions": _repeated("a,", HEADERS // 2),
    }
    return get("/websocket/chat/u", Upgrade="websocket", Connection="Upgrade", **names)


def _guess(_: Target) -> bytes:
    return post("/api/sign-in", json.dumps({"name": "anna", "password": "a guess"}).encode())


def _history(*, gzip: bool) -> Callable[[Target], bytes]:
    def make(target: Target) -> bytes:
        path = f"/chatMsg/getHistoryChat/{target.visitor.user}?limit=500"
        return get(path, **target.visitor.headers, **(GZIP if gzip else {}))

    return make


def _upload(kind: str, body: bytes) -> Callable[[Target], bytes]:
    def make(target: Target) -> bytes:
        headers = {"Content-Type": kind, "X-File-Name": "a", **target.visitor.headers}
        return post(f"/api/files/{target.visitor.user}", body, **headers)

    return make


def _jpeg() -> bytes:
    """A JPEG with many segments and no image data, so that it is rejected only at its end."""
    small, longer = b"\xff\xdb\x00\x02", b"\xff\xdb\x04\x00" + bytes(1022)
    return b"\xff\xd8" + small * PARTS + longer * 9000


def _png() -> bytes:
    """Like `_jpeg`, with PNG chunks."""

    def chunk(kind: bytes, body: bytes = b"") -> bytes:
        check = struct.pack(">I", zlib.crc32(kind + body))
        return struct.pack(">I", len(body)) + kind + body + check

    start = b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR", bytes(13))
    return start + chunk(b"PLTE") * PARTS + chunk(b"PLTE", bytes(1024)) * 9000


def _agents(path: str) -> Callable[[Target], bytes]:
    return lambda target: get(path, **target.agent.headers, **GZIP)


def _event(key: int, data: object) -> bytes:
    return frame(json.dumps({"key": key, "data": data}).encode())


def _message(target: Target) -> bytes:
    text = "a" + CONTROL * (MESSAGE - 1)  # without a visible character it would be refused
    return _event(3, {"msg": text, "sender": target.visitor.user, "receiver": DESK})


def _resume(target: Target) -> bytes:
    return _event(9, {"conversation": target.visitor.user, "after": 0})


ATTACKS = (
    Attack("stranger", "a page", lambda _: get("/desk", **GZIP)),
    Attack("stranger", "a script", lambda _: get("/pages/page-desk.js", **GZIP)),
    Attack(
        "stranger",
        "a page, many languages",
        lambda _: get("/desk", **{"Accept-Language": _repeated("a,", HEADERS)}),
    ),
    Attack(
        "stranger",
        "a long query",
        lambda _: get("/livez?" + "&".join(["%41" * 49] * MAX_ARGUMENTS)),
    ),
    Attack("stranger", "many cookies", _cookies),
    Attack(
        "stranger",
        "a long form",
        lambda _: post("/", b"&".join([b"%41" * 210] * MAX_ARGUMENTS), **FORM),
    ),
    Attack("stranger", "a large handshake", _shake_hands),
    Attack(
        "stranger",
        "a forged token",
        lambda _: get("/api/me", Authorization="Bearer " + _repeated("eyJ.", HEADERS)),
    ),
    Attack(
        "stranger",
        "many headers",
        lambda _: get("/livez", **{f"{n:x}": "" for n in range(HEADERS // 7)}),
    ),
    Attack("stranger", "a wrong password", _guess),
    Attack("visitor", "long messages", _history(gzip=False)),
    Attack("visitor", "long messages, gzip", _history(gzip=True)),
    Attack("visitor", "upload of a JPEG", _upload("image/jpeg", _jpeg())),
    Attack("visitor", "upload of a PNG", _upload("image/png", _png())),
    Attack("visitor", "upload of a text", _upload("text/plain", b"a" * FILE + b"\xff")),
    Attack(
        "visitor",
        "download of a text, gzip",
        lambda target: get(target.file, **target.visitor.headers, **GZIP),
    ),
    Attack("visitor", "MESSAGE", _message, b'"key":3'),
    Attack("visitor", "RESUME", _resume, b'"key":9'),
    Attack(
        "visitor",
        "a long invalid event",
        lambda _: _event(3, {"msg": 1, "x": [{}] * (EVENT // 4)}),
        b'"key":6',
    ),
    Attack(
        "visitor",
        "an event of many frames",
        lambda _: frame(b"", 0x01) + frame(b"", 0x00) * (MAX_FRAGMENTS - 2) + frame(b"{}", 0x80),
        b'"key":6',
    ),
    Attack("agent", "search", _agents(f"/api/search?limit=100&q={WORD}")),
    Attack("agent", "conversations", _agents("/api/conversations?limit=1000")),
    Attack("agent", "names of customers", _agents("/chatMsg/getUserList")),
    Attack("agent", "RESUME of heads", lambda _: _event(9, {"since": 0}), b'"key":9'),
)
