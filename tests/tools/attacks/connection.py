"""A raw TCP connection to a node, from a separate source address."""

import asyncio
import contextlib
import json
import re
from typing import Self
from urllib.parse import urlsplit

from tests.support.accounts import Person
from tests.support.client import V1

_PIECE = 256 * 1024
_LIMITED = b'"code":"rate_limited"'
_LENGTH = re.compile(rb"\r\nContent-Length: (\d+)\r\n", re.IGNORECASE)


class RawConnection:
    """Sends HTTP requests or, after `upgrade`, WebSocket frames."""

    def __init__(self, url: str, source: str) -> None:
        parts = urlsplit(url)
        self._to = str(parts.hostname), int(parts.port or 0)
        self._source = source
        self._reader: asyncio.StreamReader
        self._writer: asyncio.StreamWriter

    async def __aenter__(self) -> Self:
        self._reader, self._writer = await asyncio.open_connection(
            *self._to, local_addr=(self._source, 0), limit=_PIECE
        )
        return self

    async def __aexit__(self, *_: object) -> None:
        self._writer.close()
        with contextlib.suppress(OSError):
            await self._writer.wait_closed()

    async def request(self, request: bytes) -> int:
        """Send a request, discard the response body, and return the status."""
        status, _ = await self._answer(request, keep=False)
        return status

    async def upgrade(self, person: Person) -> None:
        """Upgrade to a ``zmqchat.v1`` WebSocket. Assumes a single-node cluster."""
        request = get(f"/chatMsg/getWebSocketAddress/{person.user}", **person.headers)
        _, body = await self._answer(request, keep=True)
        address = urlsplit(json.loads(body)["data"])
        await self.send(
            get(
                f"{address.path}?{address.query}",
                Upgrade="websocket",
                Connection="Upgrade",
                **{
                    "Sec-WebSocket-Key": "aaaaaaaaaaaaaaaaaaaaaa==",
                    "Sec-WebSocket-Version": "13",
                    "Sec-WebSocket-Protocol": V1,
                },
            )
        )
        head = await self._reader.readuntil(b"\r\n\r\n")
        assert b" 101 " in head, head

    async def send(self, data: bytes) -> None:
        self._writer.write(data)
        await self._writer.drain()

    async def answered(self, by: bytes) -> bool:
        """Discard input up to the expected response; return False if the event hit a limit."""
        end = b""
        while by not in end:
            if _LIMITED in end:
                return False
            piece = await self._reader.read(_PIECE)
            if not piece:
                raise ConnectionResetError("closed by the node")
            end = end[-len(_LIMITED) :] + piece
        return True

    async def _answer(self, request: bytes, *, keep: bool) -> tuple[int, bytes]:
        self._writer.write(request)
        head = await self._reader.readuntil(b"\r\n\r\n")
        length = _LENGTH.search(head)
        body = b""
        if length is None and b"chunked" in head:
            while size := int(await self._reader.readuntil(b"\r\n"), 16):
                await self._drop(size + 2)
            await self._drop(2)
        elif length is not None:
            if keep:
                body = await self._reader.readexactly(int(length[1]))
            else:
                await self._drop(int(length[1]))
        return int(head.split(b" ", 2)[1]), body

    async def _drop(self, size: int) -> None:
        while size:
            piece = await self._reader.read(min(size, _PIECE))
            if not piece:
                raise ConnectionResetError("closed by the node")
            size -= len(piece)


def get(path: str, **headers: str) -> bytes:
    return _request("GET", path, headers)


def post(path: str, body: bytes, **headers: str) -> bytes:
    return _request("POST", path, {"Content-Length": str(len(body)), **headers}) + body


def _request(method: str, path: str, headers: dict[str, str]) -> bytes:
    lines = [f"{method} {path} HTTP/1.1", "Host: node"]
    lines += [f"{name.replace('_', '-')}: {value}" for name, value in headers.items()]
    return "\r\n".join([*lines, "", ""]).encode()


def frame(payload: bytes, first: int = 0x81) -> bytes:
    """A client frame with a zero mask; by default an unfragmented text frame."""
    size = len(payload)
    if size < 126:
        length = bytes([0x80 | size])
    elif size < 65536:
        length = b"\xfe" + size.to_bytes(2, "big")
    else:
        length = b"\xff" + size.to_bytes(8, "big")
    return bytes([first]) + length + bytes(4) + payload
