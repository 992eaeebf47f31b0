"""The demo's load balancer: puts the nodes behind one address, and records who is connected where.

Each connection carries one request, so the relay reads only two heads, and copies the rest.
"""

import asyncio
import contextlib
import itertools
import json
import re
import time
from collections.abc import Iterator, Sequence
from typing import Literal, NamedTuple, Protocol

_CHUNK_BYTES = 65_536
_HEAD_END = b"\r\n\r\n"
_CONNECTION_HEADER = re.compile(rb"\r\nConnection:[^\r]*", re.IGNORECASE)
_ORIGIN_HEADER = re.compile(rb"\r\nOrigin:", re.IGNORECASE)
_UPGRADE_HEADER = re.compile(rb"\r\nUpgrade: *websocket", re.IGNORECASE)
_FRAME_POLICY = re.compile(rb"(\r\nContent-Security-Policy:[^\r]*frame-ancestors)(?: 'none')?")
_EXTENDED_LENGTH_BYTES = {126: 2, 127: 8}  # RFC 6455, section 5.2

NodeState = Literal["starting", "running", "killed", "frozen"]


class Backend(Protocol):
    """A node, as the relay sees it."""

    name: str
    address: tuple[str, int]

    @property
    def state(self) -> NodeState: ...


class Peer(NamedTuple):
    """The client of a WebSocket. Desks and chats run in a browser."""

    user: str
    name: str
    kind: Literal["desk", "chat", "script"]


class Session(NamedTuple):
    """An open WebSocket. ``since`` is the monotonic time at which its node welcomed it."""

    peer: Peer
    node: str
    since: float


class Relay:
    """Spreads WebSockets over the nodes, and lets the origin ``framed_by`` frame their pages."""

    def __init__(self, nodes: Sequence[Backend], framed_by: str) -> None:
        self.sessions: list[Session] = []  # oldest first
        self._nodes = nodes
        self._framed_by = framed_by.encode()
        self._turns = itertools.cycle(nodes)
        self._preferred: Backend | None = None

    @contextlib.contextmanager
    def preferring(self, node: Backend) -> Iterator[None]:
        """Send new WebSockets to ``node`` while the block runs."""
        self._preferred = node
        try:
            yield
        finally:
            self._preferred = None

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Connect a client to a node, until either side closes."""
        with contextlib.closing(writer), _until_disconnect():
            request = await reader.readuntil(_HEAD_END)
            if _UPGRADE_HEADER.search(request):
                first = self._preferred or next(self._turns)
            else:
                first, request = self._nodes[0], _without_keep_alive(request)
            node, node_reader, node_writer = await self._connect(first)
            node_writer.write(request)
            await asyncio.gather(
                _copy(reader, node_writer), self._respond(request, node, node_reader, writer)
            )

    async def _connect(
        self, first: Backend
    ) -> tuple[str, asyncio.StreamReader, asyncio.StreamWriter]:
        for node in sorted(self._nodes, key=lambda one: (one.state != "running", one is not first)):
            with contextlib.suppress(OSError):
                return node.name, *await asyncio.open_connection(*node.address)
        raise ConnectionRefusedError("no node is running")

    async def _respond(
        self, request: bytes, node: str, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        with contextlib.closing(writer), _until_disconnect(), contextlib.ExitStack() as stack:
            head = await reader.readuntil(_HEAD_END)
            writer.write(_FRAME_POLICY.sub(rb"\1 " + self._framed_by, head))
            if head.startswith(b"HTTP/1.1 101 "):
                frame_head, payload = await _read_frame(reader)
                writer.write(frame_head + payload)
                if peer := _parse_welcome(payload, request):
                    session = Session(peer, node, time.monotonic())
                    self.sessions.append(session)
                    stack.callback(self.sessions.remove, session)
            await _copy(reader, writer)


def _until_disconnect() -> contextlib.suppress:
    return contextlib.suppress(OSError, asyncio.IncompleteReadError, asyncio.LimitOverrunError)


def _without_keep_alive(head: bytes) -> bytes:
    lines = _CONNECTION_HEADER.sub(b"", head).removesuffix(_HEAD_END)
    return lines + b"\r\nConnection: close" + _HEAD_END


async def _read_frame(reader: asyncio.StreamReader) -> tuple[bytes, bytes]:
    """Return the head and the payload of a server's WebSocket frame, which is never masked."""
    head = await reader.readexactly(2)
    extension = await reader.readexactly(_EXTENDED_LENGTH_BYTES.get(head[1], 0))
    return head + extension, await reader.readexactly(int.from_bytes(extension or head[1:]))


def _parse_welcome(payload: bytes, request: bytes) -> Peer | None:
    """Return None for another first frame, such as a refusal."""
    try:
        welcome = json.loads(payload)["data"]
        user, name, role = welcome["user"], welcome["displayName"], welcome["role"]
    except ValueError, LookupError, TypeError:
        return None
    if not _ORIGIN_HEADER.search(request):
        return Peer(user, name, "script")
    return Peer(user, name, "chat" if role == "customer" else "desk")


async def _copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.closing(writer), contextlib.suppress(OSError):
        while chunk := await reader.read(_CHUNK_BYTES):
            writer.write(chunk)
            await writer.drain()
