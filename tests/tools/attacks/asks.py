"""The dearest form of what strangers, visitors and agents may ask for, within the limits."""

from __future__ import annotations

import json
import struct
import zlib
from collections.abc import Callable
from typing import NamedTuple

from tests.support.accounts import Person
from tests.support.client import DESK
from tests.tools.attacks.line import frame, get, post
from zmqchat.web.server.frames import MAX_FRAMES
from zmqchat.web.server.http import MAX_ARGUMENTS

HEADERS = 15_000  # bytes, of the 16 KiB that there may be
BODY = 65_000  # of 64 KiB
FILE = 10_000_000  # of 10 MiB
PARTS = 250  # without content that a picture may have
EVENT = 500_000  # of 512 KiB
MESSAGE = 65_536
CONTROL = "\x01"  # a byte that JSON writes as six
WORD = "needle"  # in each long message


class World(NamedTuple):
    """What there is to ask for."""

    url: str
    visitor: Person
    agent: Person
    file: str  # the address of a long text that the visitor has uploaded


class Ask(NamedTuple):
    """A request, or frames for a WebSocket if it is known what the last answer has in it."""

    who: str
    what: str
    make: Callable[[World], bytes]
    answered_by: bytes = b""

    def person(self, world: World) -> Person:
        return world.agent if self.who == "agent" else world.visitor


GZIP = {"Accept-Encoding": "gzip"}
FORM = {"Content-Type": "application/x-www-form-urlencoded"}


def _repeated(text: str, size: int) -> str:
    return text * (size // len(text))


def _cookies(_: World) -> bytes:
    return get("/api/me", Cookie=";".join(f"{n:x}=" for n in range(HEADERS // 6)))


def _shake_hands(_: World) -> bytes:
    names = {
        "Sec-WebSocket-Key": "aaaaaaaaaaaaaaaaaaaaaa==",
        "Sec-WebSocket-Version": "13",
        "Sec-WebSocket-Protocol": _repeated("a,", HEADERS // 2),
        "Sec-WebSocket-Extensions": _repeated("a,", HEADERS // 2),
    }
    return get("/websocket/chat/u", Upgrade="websocket", Connection="Upgrade", **names)


def _guess(_: World) -> bytes:
    return post("/api/sign-in", json.dumps({"name": "anna", "password": "a guess"}).encode())


def _history(*, gzip: bool) -> Callable[[World], bytes]:
    def make(world: World) -> bytes:
        path = f"/chatMsg/getHistoryChat/{world.visitor.user}?limit=500"
        return get(path, **world.visitor.headers, **(GZIP if gzip else {}))

    return make


def _upload(kind: str, body: bytes) -> Callable[[World], bytes]:
    def make(world: World) -> bytes:
        headers = {"Content-Type": kind, "X-File-Name": "a", **world.visitor.headers}
        return post(f"/api/files/{world.visitor.user}", body, **headers)

    return make


def _jpeg() -> bytes:
    """As many segments as are taken, and no picture: so it is refused at its end."""
    small, longer = b"\xff\xdb\x00\x02", b"\xff\xdb\x04\x00" + bytes(1022)
    return b"\xff\xd8" + small * PARTS + longer * 9000


def _png() -> bytes:
    """The same of chunks."""

    def chunk(kind: bytes, body: bytes = b"") -> bytes:
        check = struct.pack(">I", zlib.crc32(kind + body))
        return struct.pack(">I", len(body)) + kind + body + check

    start = b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR", bytes(13))
    return start + chunk(b"PLTE") * PARTS + chunk(b"PLTE", bytes(1024)) * 9000


def _agents(path: str) -> Callable[[World], bytes]:
    return lambda world: get(path, **world.agent.headers, **GZIP)


def _event(key: int, data: object) -> bytes:
    return frame(json.dumps({"key": key, "data": data}).encode())


def _message(world: World) -> bytes:
    text = "a" + CONTROL * (MESSAGE - 1)  # without a visible character it would be refused
    return _event(3, {"msg": text, "sender": world.visitor.user, "receiver": DESK})


def _resume(world: World) -> bytes:
    return _event(9, {"conversation": world.visitor.user, "after": 0})


ASKS = (
    Ask("stranger", "a page", lambda _: get("/desk", **GZIP)),
    Ask("stranger", "a script", lambda _: get("/pages/page-desk.js", **GZIP)),
    Ask(
        "stranger",
        "a page, many languages",
        lambda _: get("/desk", **{"Accept-Language": _repeated("a,", HEADERS)}),
    ),
    Ask(
        "stranger",
        "a long query",
        lambda _: get("/livez?" + "&".join(["%41" * 49] * MAX_ARGUMENTS)),
    ),
    Ask("stranger", "many cookies", _cookies),
    Ask(
        "stranger",
        "a long form",
        lambda _: post("/", b"&".join([b"%41" * 210] * MAX_ARGUMENTS), **FORM),
    ),
    Ask("stranger", "a handshake that offers much", _shake_hands),
    Ask(
        "stranger",
        "a false token",
        lambda _: get("/api/me", Authorization="Bearer " + _repeated("eyJ.", HEADERS)),
    ),
    Ask(
        "stranger",
        "many headers",
        lambda _: get("/livez", **{f"{n:x}": "" for n in range(HEADERS // 7)}),
    ),
    Ask("stranger", "a wrong password", _guess),
    Ask("visitor", "long messages", _history(gzip=False)),
    Ask("visitor", "long messages, gzip", _history(gzip=True)),
    Ask("visitor", "upload of a JPEG", _upload("image/jpeg", _jpeg())),
    Ask("visitor", "upload of a PNG", _upload("image/png", _png())),
    Ask("visitor", "upload of a text", _upload("text/plain", b"a" * FILE + b"\xff")),
    Ask(
        "visitor",
        "download of a text, gzip",
        lambda world: get(world.file, **world.visitor.headers, **GZIP),
    ),
    Ask("visitor", "MESSAGE", _message, b'"key":3'),
    Ask("visitor", "RESUME", _resume, b'"key":9'),
    Ask(
        "visitor",
        "a long event that is wrong",
        lambda _: _event(3, {"msg": 1, "x": [{}] * (EVENT // 4)}),
        b'"key":6',
    ),
    Ask(
        "visitor",
        "an event of many frames",
        lambda _: frame(b"", 0x01) + frame(b"", 0x00) * (MAX_FRAMES - 2) + frame(b"{}", 0x80),
        b'"key":6',
    ),
    Ask("agent", "search", _agents(f"/api/search?limit=100&q={WORD}")),
    Ask("agent", "conversations", _agents("/api/conversations?limit=1000")),
    Ask("agent", "names of customers", _agents("/chatMsg/getUserList")),
    Ask("agent", "RESUME of heads", lambda _: _event(9, {"since": 0}), b'"key":9'),
)
