"""The send queue: sends messages in order within a conversation, and retries until they are stored.

A conversation's next message is sent only after the node has responded to the previous one. The
number of messages in flight is limited, so that a program that writes to thousands of customers is
throttled rather than disconnected.
"""

import asyncio
import collections
import itertools
from collections.abc import Awaitable, Callable
from typing import NamedTuple
from weakref import WeakValueDictionary

from zmqchat.client.connection import retry_delay_s
from zmqchat.client.events import Receipt
from zmqchat.client.scheduling import ScheduleFields
from zmqchat.errors import CloseCode, Closed, ErrorCode, Refused, Unanswered, Unreachable
from zmqchat.protocol.client_events import Message, Send

MAX_IN_FLIGHT = 16  # maximum unacknowledged messages; a customer may send 20 per second
RATE_LIMIT_DELAY_S = 1.0  # minimum delay after a rate limit error
MAX_BACKOFF_STEPS = 3  # further failures do not increase the retry delay

Outcome = Message | Receipt
Attempt = Callable[[Send, ScheduleFields | None], Awaitable[Outcome | None]]


class PendingMessage(NamedTuple):
    """A queued message, and a future that receives its outcome."""

    request: Send
    schedule: ScheduleFields | None
    outcome: asyncio.Future[Outcome]


class SendQueue:
    """Queues messages until they are sent and acknowledged.

    The ``attempt`` callback sends a message and returns its outcome. Each call times out after
    ``timeout_s``, and is retried up to ``retries`` times. If an attempt got no answer, the
    retries also continue until ``patience_s`` have passed. A message without a client id is sent
    once: it gets no ACK, and its future is cancelled.
    """

    def __init__(
        self, attempt: Attempt, retries: int, timeout_s: float, patience_s: float = 0.0
    ) -> None:
        self._attempt = attempt
        self._retries = retries
        self._timeout_s = timeout_s
        self._patience_s = patience_s
        self._slots = asyncio.Semaphore(MAX_IN_FLIGHT)
        self._locks: WeakValueDictionary[str, asyncio.Lock] = WeakValueDictionary()
        self._queues: dict[str, collections.deque[PendingMessage]] = {}
        self._workers: set[asyncio.Task[None]] = set()

    def put(
        self, conversation: str, request: Send, schedule: ScheduleFields | None
    ) -> asyncio.Future[Outcome]:
        """Queue a message."""
        loop = asyncio.get_running_loop()
        pending = PendingMessage(request, schedule, loop.create_future())
        if (queue := self._queues.get(conversation)) is not None:
            queue.append(pending)
        else:
            self._queues[conversation] = collections.deque([pending])
            worker = loop.create_task(self._process_queue(conversation))
            self._workers.add(worker)
            worker.add_done_callback(self._workers.discard)
        return pending.outcome

    async def finish(self, within_s: float | None = None) -> None:
        """Wait until the queue is empty, or for at most ``within_s`` seconds."""
        if self._workers:
            await asyncio.wait(self._workers, timeout=within_s)

    async def _process_queue(self, conversation: str) -> None:
        queue = self._queues[conversation]
        while queue:
            pending = queue[0]
            if not pending.outcome.done():  # the caller may have been cancelled
                async with self._get_lock(pending.request.client_id), self._slots:
                    await self._deliver(pending)
            queue.popleft()
        del self._queues[conversation]

    def _get_lock(self, client_id: str | None) -> asyncio.Lock:
        """Return the lock for a client id.

        Messages that share an id must be sent one at a time, since an ACK does not name the
        conversation.
        """
        lock = asyncio.Lock()
        return lock if client_id is None else self._locks.setdefault(client_id, lock)

    async def _deliver(self, pending: PendingMessage) -> None:
        """Send a message, with retries, and set its outcome."""
        client_id = pending.request.client_id
        failure: Exception = Unanswered(client_id or "")
        may_be_stored = False
        wait_s = 0.0
        now = asyncio.get_running_loop().time
        deadline = now() + self._patience_s
        for attempt_number in itertools.count():
            is_extra = attempt_number > (self._retries if client_id else 0)
            is_awaited = client_id and not pending.outcome.done() and now() + wait_s < deadline
            if is_extra and not (may_be_stored and is_awaited):
                break
            await asyncio.sleep(wait_s)
            wait_s = 0.0
            try:
                async with asyncio.timeout(self._timeout_s):
                    outcome = await self._attempt(pending.request, pending.schedule)
            except TimeoutError:
                may_be_stored = True
            except Unreachable:
                may_be_stored = True
                wait_s = retry_delay_s(min(attempt_number, MAX_BACKOFF_STEPS))
            except Refused as error:
                failure = error
                if not error.code.retryable:
                    break
                wait_s = retry_delay_s(min(attempt_number, MAX_BACKOFF_STEPS))
                if error.code is ErrorCode.RATE_LIMITED:
                    wait_s += RATE_LIMIT_DELAY_S
            except Exception as error:  # noqa: BLE001 - passed to the caller
                # A message that the program's own closing interrupts stays unanswered.
                if not (is_extra and isinstance(error, Closed) and error.code == CloseCode.NORMAL):
                    failure = error
                break
            else:
                if outcome is None:
                    pending.outcome.cancel()
                elif not pending.outcome.done():
                    pending.outcome.set_result(outcome)
                return
        if may_be_stored and isinstance(failure, Refused) and failure.code.retryable:
            # An earlier attempt may have succeeded, so the caller must not resend with a new id.
            failure = Unanswered(client_id or "")
        if not pending.outcome.done():
            pending.outcome.set_exception(failure)
            pending.outcome.exception()  # mark it as retrieved: it may never be awaited
