"""TCP proxies that inject faults between the processes of a cluster.

A link can be cut (connections close, new ones are refused) or held in one or both directions
(connections stay open, and data waits until the link is healed). A link to a ZeroMQ socket can also
drop single frames sent to the connecting side. Any link can delay or lose a single request or its
response, or refuse a request. A silenced link ignores new connections.

The proxies run in a separate thread and event loop, so that they work while the main thread waits
for processes to start. All methods are thread-safe and blocking.
"""

import asyncio
import collections
import contextlib
import enum
import socket
from collections.abc import Callable, Coroutine, Iterator
from typing import Any, NamedTuple, cast

from tests.support.loop_thread import LoopThread
from tests.support.ports import free_ports
from tests.support.resource import Resource

HOST = "127.0.0.1"
ANSWER_S = 15.0
TOPIC_BYTES = 2  # length of the topic prefix by which frames are counted
GREETING_BYTES = 64
LONG, COMMAND = 0x02, 0x04  # flags of a frame
ACCEPT_ITERATIONS = 3  # of the event loop, until an accepted connection has its transport
TAKEN_PAUSE_S = 0.05  # retry delay if the port of a healed link is in use


class Way(enum.Flag):
    """A direction of a link, seen from the side that connects."""

    OUT = enum.auto()
    IN = enum.auto()
    BOTH = OUT | IN


class RequestFault(NamedTuple):
    """Affects one request (`Way.OUT`) or its response (`Way.IN`)."""

    way: Way
    delay_s: float | None = None  # None: it is lost, and its connection ends
    refusal: bytes = b""  # the link's own response to a request that it drops


class Network(Resource):
    """All links, and the thread that serves them."""

    def __init__(self) -> None:
        self._links: list[Link] = []

    def link(self, target: str, *, host: str = HOST, zeromq: bool = False) -> Link:
        """Create a link to ``host:port``. Clients connect to the link's address."""
        link = Link(self, target, host, zeromq=zeromq)
        self.wait(link.listen_anywhere())
        self._links.append(link)
        return link

    def wait[T](self, work: Coroutine[Any, Any, T]) -> T:
        """Run a coroutine in the links' thread, and return its result."""
        return self._thread.wait(work)

    def held(self) -> Iterator[None]:
        with LoopThread("links", ANSWER_S) as self._thread:
            try:
                yield
            finally:
                for link in self._links:
                    self.wait(link.shut())


class Link:
    """A proxy that listens on ``host`` and leads to a target."""

    def __init__(self, network: Network, target: str, host: str, *, zeromq: bool) -> None:
        self.host = host
        self.port = 0
        self.zeromq = zeromq
        self.lost = 0  # frames dropped on request
        self.carried: collections.Counter[bytes] = collections.Counter()  # others, by topic
        self.on_request: Callable[[bytes], None] | None = None  # see `tap`
        # Called in the links' thread with each piece of data from the connecting side.
        self.choose_fault: Callable[[bytes], RequestFault | None] = lambda _data: None
        self._network = network
        self._to_lose: list[tuple[bytes, bytes]] = []  # the arguments of `lose`
        to_host, _, to_port = target.rpartition(":")
        self._target = (to_host, int(to_port))
        self._server: asyncio.Server | None = None
        self._pipes: set[_Pipe] = set()
        self._held = Way(0)

    @property
    def address(self) -> str:
        return f"{self.host}:{self.port}"

    def cut(self) -> None:
        """End all connections and refuse new ones."""
        self._network.wait(self.shut())

    @contextlib.contextmanager
    def silenced(self) -> Iterator[None]:
        """End all connections and ignore new ones, like a host that is switched off."""
        self.cut()
        address = (self.host, self.port)
        try:
            # One connection fills the accept queue, and Linux then drops all further attempts.
            with socket.create_server(address, backlog=0), socket.socket() as filler:
                filler.setblocking(False)
                filler.connect_ex(address)
                yield
        finally:
            self.heal()

    def redirect(self, port: int) -> None:
        """Lead new connections to another port; open ones stay."""
        self._target = (self._target[0], port)

    def hold(self, way: Way = Way.BOTH) -> None:
        """Stall one direction; its data is delayed, not lost."""
        self._network.wait(self._set_held(way))

    def lose(self, beginning: bytes, containing: bytes = b"") -> None:
        """Drop the next ZeroMQ frame with this prefix and content."""
        self._to_lose.append((beginning, containing))

    def tap(self, on_request: Callable[[bytes], None] | None) -> None:
        """Pass what the connecting side sends to a function, before forwarding it."""
        self.on_request = on_request

    def heal(self) -> None:
        """Listen again after a cut, and forward the delayed data."""
        self._network.wait(self._heal())

    async def listen_anywhere(self) -> None:
        (self.port,) = free_ports(1)
        await self._listen()

    async def shut(self) -> None:
        """Close everything; in the links' thread."""
        if (server := self._server) is not None:
            # asyncio leaks a connection that it is still setting up when its server closes.
            for listener in server.sockets:
                asyncio.get_running_loop().remove_reader(listener.fileno())
            for _ in range(ACCEPT_ITERATIONS):
                await asyncio.sleep(0)
            server.close()
            self._server = None
        for pipe in list(self._pipes):
            pipe.abort()
        await asyncio.sleep(0)  # run the callbacks of the aborted transports

    def forget(self, pipe: _Pipe) -> None:
        self._pipes.discard(pipe)

    def loses(self, frame: bytes) -> bool:
        """Whether a frame is lost; in the links' thread."""
        for beginning, containing in self._to_lose:
            if frame.startswith(beginning) and containing in frame:
                self._to_lose.remove((beginning, containing))
                self.lost += 1
                return True
        self.carried[frame[:TOPIC_BYTES]] += 1
        return False

    async def _listen(self) -> None:
        self._server = await asyncio.get_running_loop().create_server(
            self._accept, self.host, self.port, reuse_address=True
        )

    def _accept(self) -> _End:
        pipe = _Pipe(self, self._held)
        self._pipes.add(pipe)
        pipe.connect(self._target)
        return pipe.near

    async def _set_held(self, way: Way) -> None:
        self._held = way
        for pipe in self._pipes:
            pipe.hold(way)

    async def _heal(self) -> None:
        await self._set_held(Way(0))
        async with asyncio.timeout(ANSWER_S / 2):
            while self._server is None:
                with contextlib.suppress(OSError):
                    await self._listen()
                    return
                await asyncio.sleep(TAKEN_PAUSE_S)


class _Pipe:
    """One connection through a link: the near end connected to us, the far end is at the target."""

    def __init__(self, link: Link, held: Way) -> None:
        self.near = _End(self)
        self.far = _End(self, Frames(link.loses) if link.zeromq else None)
        self._link = link
        self._closed: set[_End] = set()
        self._connecting: asyncio.Task[None] | None = None
        self._faults: dict[_End, RequestFault] = {}  # for the next data from an end
        self.hold(held)

    def connect(self, target: tuple[str, int]) -> None:
        """Connect the far end; until then the near end is not read."""
        self.near.pause_for(_End.CONNECTING)
        self._connecting = asyncio.get_running_loop().create_task(self._connect(target))

    async def _connect(self, target: tuple[str, int]) -> None:
        try:
            await asyncio.get_running_loop().create_connection(lambda: self.far, *target)
        except OSError:
            self.abort()
        else:
            self.near.resume_for(_End.CONNECTING)

    def hold(self, way: Way) -> None:
        """Stop reading from the sending end of a direction."""
        for end, begins in ((self.near, Way.OUT), (self.far, Way.IN)):
            if begins in way:
                end.pause_for(_End.HELD)
            else:
                end.resume_for(_End.HELD)

    def received(self, end: _End, data: bytes) -> None:
        if end is self.near and (on_request := self._link.on_request) is not None:
            on_request(data)
        if end is self.near and (fault := self._link.choose_fault(data)) is not None:
            self._faults[self.near if fault.way is Way.OUT else self.far] = fault

    def forward(self, end: _End, data: bytes) -> None:
        other = self.other(end).transport
        if other is None:
            return
        fault = self._faults.pop(end, None)
        if fault is None:
            other.write(data)
        elif fault.refusal and end.transport is not None:
            end.transport.write(fault.refusal)
            end.transport.close()
        elif fault.delay_s is not None:
            end.pause_for(_End.DELAYED)
            asyncio.get_running_loop().call_later(fault.delay_s, self._forward_late, end, data)
        else:
            if end is self.far:
                # Without any byte of a response, a browser may repeat the request unnoticed.
                other.write(data[:-1])
            self.abort()

    def _forward_late(self, end: _End, data: bytes) -> None:
        end.resume_for(_End.DELAYED)
        self.forward(end, data)

    def other(self, end: _End) -> _End:
        return self.far if end is self.near else self.near

    def ended(self, end: _End) -> None:
        """Record that one end closed, and close the other after flushing it."""
        other = self.other(end)
        self._closed.add(end)
        if other in self._closed:
            self._link.forget(self)
            return
        if other.transport is None:
            self.abort()
            self._link.forget(self)
        else:
            other.transport.close()

    def abort(self) -> None:
        """Abort the connection, discarding data in flight."""
        if self._connecting is not None:
            self._connecting.cancel()
        for end in (self.near, self.far):
            if end.transport is None:
                self._closed.add(end)
            else:
                end.transport.abort()


class _End(asyncio.Protocol):
    """One end of a pipe, which forwards its input unless it is paused."""

    CONNECTING, HELD, FULL = "connecting", "held", "full"
    DELAYED = "delayed"

    def __init__(self, pipe: _Pipe, frames: Frames | None = None) -> None:
        self.transport: asyncio.Transport | None = None
        self._frames = frames
        self._pipe = pipe
        self._stopped_for: set[str] = set()

    def pause_for(self, reason: str) -> None:
        """Pause reading for the given reason."""
        self._stopped_for.add(reason)
        self._apply_pause()

    def resume_for(self, reason: str) -> None:
        """Clear a reason for pausing, and resume reading if none remains."""
        self._stopped_for.discard(reason)
        if self.transport is not None and not self._stopped_for:
            self.transport.resume_reading()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast("asyncio.Transport", transport)
        self._apply_pause()

    def _apply_pause(self) -> None:
        if self.transport is not None and self._stopped_for:
            self.transport.pause_reading()

    def data_received(self, data: bytes) -> None:
        self._pipe.received(self, data)
        self._pipe.forward(self, data if self._frames is None else self._frames.passed(data))

    def pause_writing(self) -> None:
        self._pipe.other(self).pause_for(self.FULL)

    def resume_writing(self) -> None:
        self._pipe.other(self).resume_for(self.FULL)

    def connection_lost(self, error: Exception | None) -> None:  # noqa: ARG002 - asyncio's signature
        self._pipe.ended(self)


class Frames:
    """Finds the frames in one direction of a ZeroMQ connection, and drops some.

    ZMTP 3: a greeting, then frames of a flags byte, a length of one or eight bytes, and a body.
    ``loses`` is asked for each message.
    """

    def __init__(self, loses: Callable[[bytes], bool]) -> None:
        self._loses = loses
        self._pending = bytearray()
        self._greeting_left = GREETING_BYTES

    def passed(self, data: bytes) -> bytes:
        """Consume input, and return the complete frames to forward."""
        greeting, rest = data[: self._greeting_left], data[self._greeting_left :]
        self._greeting_left -= len(greeting)
        self._pending += rest
        kept = bytearray(greeting)
        while (size := self._first_size()) is not None:
            frame = bytes(self._pending[:size])
            del self._pending[:size]
            if frame[0] & COMMAND or not self._loses(frame[_header_bytes(frame[0]) :]):
                kept += frame
        return bytes(kept)

    def _first_size(self) -> int | None:
        """The size of the first frame with its header; None if it is incomplete."""
        if not self._pending:
            return None
        header = _header_bytes(self._pending[0])
        if len(self._pending) < header:
            return None
        size = header + int.from_bytes(self._pending[1:header], "big")
        return size if len(self._pending) >= size else None


def _header_bytes(flags: int) -> int:
    return 9 if flags & LONG else 2
