"""A client session: matches responses to requests, and detects an unresponsive node."""

import asyncio
import collections
import contextlib
import math
from collections.abc import Callable
from typing import Any

from zmqchat.client.connection import Connection, retry_delay_s
from zmqchat.client.events import Drain, Event, Failure, Pong, Resumed, Welcome, decode, encode
from zmqchat.errors import Refused, Unreachable
from zmqchat.protocol.client_events import ClientEvent, Message, Ping, Resume, ResumeHeads, Send
from zmqchat.protocol.server_events import Ack

WELCOME_TIMEOUT_S = 5.0
PING_TIMEOUT_S = 3.0
LOW_LIMIT_INTERVAL_S = 20.0  # WELCOME names it if the user may send under two events per second
ACTIVE_S = 60.0  # a chat is active for this long after a message
CONNECTION_ENDED = "the connection has ended"


class NodeSession:
    """A client's connection to one node. Calls ``emit`` with each event except responses."""

    def __init__(self, connection: Connection, emit: Callable[[Event], None]) -> None:
        self.connection = connection
        self.next_url: str | None = None  # the node to reconnect to, if DRAIN named one
        self.is_closed = False
        self.sent_count = 0  # events
        self.message_at = -math.inf  # when the client last sent or received a chat message
        self._emit = emit
        self._welcome: asyncio.Future[Welcome] = asyncio.get_running_loop().create_future()
        self._drain: asyncio.Future[Drain] = asyncio.get_running_loop().create_future()
        self._acks: dict[str, asyncio.Future[Ack]] = {}
        self._pending_resume: asyncio.Future[Resumed] | None = None
        self._resume_conversation = ""  # the requested conversation; "" for a `ResumeHeads` request
        self._ping_requested = asyncio.Event()
        self._now = asyncio.get_running_loop().time
        self._welcome_at = 0.0
        self._traffic_at = 0.0  # of the last ACK, or the last sent event that expects no answer
        self._next_event: asyncio.Future[None] | None = None
        self._ping_times: collections.deque[float] = collections.deque()  # unanswered pings
        self.received_until_ms = 0  # all events up to this database time have arrived

    async def read(self) -> None:
        """Handle events until the connection ends."""
        try:
            while (text := await self.connection.receive()) is not None:
                _resolve(self._next_event, None)
                if (event := decode(text)) is not None:
                    self._on_event(event)
        finally:
            self.is_closed = True
            for future in (self._welcome, self._drain, self._pending_resume, *self._acks.values()):
                _fail(future, Unreachable(CONNECTION_ENDED))

    async def welcome(self) -> Welcome:
        """Wait for WELCOME; raise `Unreachable` after a timeout."""
        try:
            async with asyncio.timeout(WELCOME_TIMEOUT_S):
                await asyncio.wait([self._welcome])  # `shield` logs a failure after the timeout
        except TimeoutError:
            raise Unreachable("timeout: no WELCOME from the node") from None
        return self._welcome.result()

    async def keep_alive(self) -> None:
        """Send a ping in each interval; raise `Unreachable` if one goes unanswered.

        The more frequent pings of `verdicts` have no timeout, or each short stall would cost the
        connection.
        """
        interval_s = (await self.welcome()).ping_interval_ms / 1000
        while True:
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(interval_s):
                    await self._ping_requested.wait()
            self._ping_requested.clear()
            sent_at = self._now()
            await self.ping()
            await asyncio.sleep(PING_TIMEOUT_S)
            if self.connection.received_at < sent_at:
                await self.connection.drop()  # the closing handshake would time out too
                raise Unreachable("timeout: the node does not answer pings")

    async def ping(self) -> None:
        self._ping_times.append(self._now())
        await self.send_event(Ping())

    async def wait_for_extra_ping(self, *, may_postpone: bool) -> None:
        """Wait for half a ping interval, or for a tenth in an active chat.

        Pings count towards the user's rate limit. So the program's own traffic postpones them, and
        a user with a low limit sends none.
        """
        interval_s = self._welcome.result().ping_interval_ms / 1000
        if interval_s >= LOW_LIMIT_INTERVAL_S:
            await asyncio.Event().wait()
        start = self._now()
        while True:
            is_active = self._now() - self.message_at < ACTIVE_S
            start = max(start, self._traffic_at) if may_postpone else start
            left_s = start + interval_s / (10 if is_active else 2) - self._now()
            if left_s <= 0:
                return
            await asyncio.sleep(min(left_s, interval_s / 10))

    def expect_event(self) -> asyncio.Future[None]:
        """Return a future that the next event of any kind completes."""
        self._next_event = asyncio.get_running_loop().create_future()
        return self._next_event

    async def close_on_drain(self) -> None:
        """Close the connection after the node sends DRAIN."""
        drain = await self._drain
        self.next_url = drain.url
        await asyncio.sleep(drain.after_ms / 1000)
        await self.connection.close()

    @property
    def duration_s(self) -> float:
        """Seconds since WELCOME, or 0 if WELCOME has not arrived."""
        return self._now() - self._welcome_at if self._welcome_at else 0.0

    def ping_now(self) -> None:
        """Send a ping at once."""
        self._ping_requested.set()

    async def send_event(self, event: ClientEvent) -> None:
        """Send an event; a closed connection is ignored here, and handled by `read`."""
        self.sent_count += 1
        if isinstance(event, Send):
            self.message_at = self._now()
        expects_answer = event.client_id if isinstance(event, Send) else isinstance(event, Ping)
        if not expects_answer:
            self._traffic_at = self._now()
        with contextlib.suppress(OSError):
            await self.connection.send(encode(event))

    async def send(self, request: Send, client_id: str) -> Ack:
        """Send a message and wait for its ACK. May raise `Refused` or `Unreachable`."""
        ack: asyncio.Future[Ack] = self._new_future()
        self._acks[client_id] = ack
        try:
            await self.send_event(request)
            return await ack
        finally:
            del self._acks[client_id]

    async def resume(self, request: Resume | ResumeHeads) -> Resumed:
        """Request missed messages, retrying while the node is busy.

        Only one request may be pending at a time.
        """
        self._resume_conversation = request.conversation if isinstance(request, Resume) else ""
        while True:
            self._pending_resume = self._new_future()
            await self.send_event(request)
            try:
                return await self._pending_resume
            except Refused as error:
                if not error.code.retryable:
                    raise
            await asyncio.sleep(retry_delay_s(1))

    def _new_future(self) -> asyncio.Future[Any]:
        if self.is_closed:
            raise Unreachable(CONNECTION_ENDED)
        return asyncio.get_running_loop().create_future()

    def _on_event(self, event: Event) -> None:
        if isinstance(event, Message):
            self.message_at = self._now()
        if isinstance(event, Ack):
            self._traffic_at = self._now()
            _resolve(self._acks.get(event.client_id), event)
        elif isinstance(event, Resumed):
            if event.conversation == self._resume_conversation:  # ignore stale responses
                _resolve(self._pending_resume, event)
        elif isinstance(event, Drain):
            _resolve(self._drain, event)
        elif isinstance(event, Failure):
            pending: asyncio.Future[Any] | None = None
            if event.client_id:
                pending = self._acks.get(event.client_id)
            elif event.retryable:  # a node rejects a resume only while it is busy
                pending = self._pending_resume
            if pending is None or pending.done():
                self._emit(event)
            else:
                _fail(pending, event.error())
        elif isinstance(event, Pong):
            if self._ping_times:
                elapsed_s = self._ping_times.popleft() - self._welcome_at
                self.received_until_ms = self._welcome.result().time + round(elapsed_s * 1000)
        else:
            if isinstance(event, Welcome):
                self._welcome_at, self.received_until_ms = self._now(), event.time
                _resolve(self._welcome, event)
            self._emit(event)


def _resolve(future: asyncio.Future[Any] | None, result: object) -> None:
    if future is not None and not future.done():
        future.set_result(result)


def _fail(future: asyncio.Future[Any] | None, error: Exception) -> None:
    if future is not None and not future.done():
        future.set_exception(error)
        future.exception()  # mark it as retrieved: it may never be awaited
