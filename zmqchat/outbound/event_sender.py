"""Delivers the events of one receiver, such as a webhook, in order within each conversation.

Results are stored in one batch per poll.
"""

import logging
import time
from collections.abc import Callable, Collection, Sequence
from typing import NamedTuple, Protocol

from msgspec.structs import replace

from zmqchat.errors import StoreUnavailable
from zmqchat.outbound.gate import Gate, Priority
from zmqchat.outbound.results import ObsoleteError, Verdict
from zmqchat.outbound.sender import Sender, SenderContext
from zmqchat.store.database import Store
from zmqchat.store.jobs import leases
from zmqchat.store.outbound import event_queue
from zmqchat.store.outbound.event_queue import Deferral, DeliveryFailure, QueuedEvent
from zmqchat.store.queue.deadlines import with_deadlines
from zmqchat.tasks import Batcher

log = logging.getLogger(__name__)

DISCARD_INTERVAL_S = 60.0
GATHER_READS_S = 0.002  # so that parallel deliveries share each read
COUNT_INTERVAL_S = 10.0  # how often the queue length is measured

# An event that has not failed is tried again after a tenth of its age, within these limits.
MIN_DELAY_MS = 1000
MAX_DELAYS_MS = {
    Verdict.DEFERRED: 60_000,
    Verdict.HELD: event_queue.MAX_DEFERRAL_MS,
    Verdict.REFUSED: event_queue.MAX_DEFERRAL_MS,
}
MAX_CONCURRENT_NOTICES = 4  # the other places stay free for personal mail
NOTICE_PAUSE_MS = 10_000  # after one notice was held, since the next ones would be held too


class Outcome(NamedTuple):
    """The verdict on the first ``events`` of a `Backlog`."""

    verdict: Verdict
    events: int = 1
    wait_ms: int = 0  # for ``DEFERRED``, if the delay is known


class EventReader(Batcher[tuple[int, ...], dict[int, QueuedEvent]]):
    """Reads events by their row ids, in one call for all deliveries that are waiting."""

    def __init__(self, store: Store) -> None:
        super().__init__(
            lambda groups: _read_events(store, set().union(*groups)), lambda: GATHER_READS_S
        )


async def _read_events(store: Store, rows: set[int]) -> dict[int, QueuedEvent]:
    queued = await store.read(event_queue.read_rows, rows)
    events = {row: one.event for row, one in queued.items() if one.event}
    cases = {event.conversation: event.case for event in events.values() if event.case}
    cases = await with_deadlines(store, cases)
    for row, event in events.items():
        if event.case:
            queued[row] = queued[row]._replace(event=replace(event, case=cases[event.conversation]))
    return queued


def _are_notices(events: Sequence[QueuedEvent]) -> bool:
    """Whether a conversation has only notices. A full batch may hide an answer."""
    return len(events) < event_queue.BATCH_EVENTS and all(event.is_notice for event in events)


class Backlog(NamedTuple):
    """A conversation's oldest events. Their texts may have been changed since they were read."""

    reader: EventReader
    events: Sequence[QueuedEvent]
    may_send: Callable[[], bool]

    @property
    def priority(self) -> Priority:
        """A notice that is ahead of an answer has the answer's priority."""
        return Priority.NOTICE if _are_notices(self.events) else Priority.NORMAL

    def check(self) -> None:
        """Raise `ObsoleteError` if the receiver was paused, or another node has taken over."""
        if not self.may_send():
            raise ObsoleteError

    async def reload(self, count: int) -> list[QueuedEvent]:
        """Return the first events as they are now; raise `ObsoleteError` if one was deleted."""
        rows = tuple(event.row for event in self.events[:count])
        current = await self.reader.submit(rows)
        self.check()
        try:
            return [current.pop(row) for row in rows]  # the reader must not keep texts
        except KeyError:
            raise ObsoleteError from None


class EventTransport(Protocol):
    """Sends events to one receiver, by HTTP or SMTP."""

    reads_ahead: bool  # whether it needs the events' content before it connects

    @property
    def gate(self) -> Gate:
        """The gate that its attempts pass."""

    @property
    def label(self) -> str:
        """The name of the receiver in logs and metrics."""

    @property
    def paused(self) -> bool:
        """Whether events stay in the queue, without expiring."""

    async def send(self, backlog: Backlog) -> Outcome:
        """Send the first events, with the texts that `Backlog.reload` returns once connected."""


_Due = tuple[int, Sequence[QueuedEvent]]  # a conversation, and its oldest events


class EventSender(Sender[int, _Due]):
    """Sends a receiver's events. Its keys are the row ids of conversations."""

    idle_interval_s = leases.RENEW_AFTER_S  # while another node holds the lease
    min_interval_s = 0.05  # to batch more results

    def __init__(self, context: SenderContext, receiver: str, transport: EventTransport) -> None:
        lease_name = leases.RECEIVER_PREFIX + receiver
        super().__init__(context, receiver, lease_name, f"read events for {transport.label}")
        self.transport = transport
        self._reader = EventReader(context.store)
        self._recoveries = transport.gate.recoveries
        self._retry_requested = False
        self._delivered_rows: list[int] = []
        self._failures: list[DeliveryFailure] = []
        self._deferrals: list[Deferral] = []
        self._sending_notices: set[int] = set()  # conversations
        self._notices_due_ms = 0
        # Timestamps from time.monotonic:
        self._next_discard_at = 0.0
        self._next_count_at = 0.0

    @property
    def holds_lease(self) -> bool:
        return self._lease.is_held

    @property
    def label(self) -> str:
        return self.transport.label

    def retry_soon(self) -> None:
        """End the backoff of failed events, since changed settings may have fixed the cause."""
        self.transport.gate.recover()
        self._retry_requested = True
        self._next_discard_at = 0.0
        self.poll_soon()

    async def stop(self) -> None:
        await super().stop()
        await self._reader.stop()

    async def _find_due(self, busy: Collection[int], limit: int) -> dict[int, _Due]:
        # The renewal comes last, so that the read can share a statement with other polls.
        if self._lease.is_held or await self._hold_lease():
            due = await self._find_due_as_holder(busy, limit)
            if await self._hold_lease():
                return due
        self.waiting = 0
        return {}

    async def _find_due_as_holder(self, busy: Collection[int], limit: int) -> dict[int, _Due]:
        if time.monotonic() >= self._next_count_at:
            self._next_count_at = time.monotonic() + COUNT_INTERVAL_S
            self.waiting = await self._store.poll(event_queue.count, self.receiver)
        if time.monotonic() >= self._next_discard_at:
            await self._discard_expired()
        if self.transport.paused:
            return {}
        if self._has_recovered(self.transport.gate) or self._retry_requested:
            only_failed, self._retry_requested = not self._retry_requested, False
            await self._store_results()
            await self._store.write(event_queue.retry_now, self.receiver, only_failed=only_failed)
        if not limit:
            return {}
        due = await self._read_due(busy, limit)
        return {conversation: (conversation, events) for conversation, events in due.items()}

    async def _read_due(self, busy: Collection[int], limit: int) -> dict[int, list[QueuedEvent]]:
        poll, now_ms = self._store.poll, self._now_ms()
        if not self.transport.reads_ahead:
            return await poll(event_queue.list_due, self.receiver, now_ms, busy, limit)
        self._sending_notices.intersection_update(busy)
        places = max(0, MAX_CONCURRENT_NOTICES - len(self._sending_notices))
        if 0 < self._notices_due_ms - now_ms <= NOTICE_PAUSE_MS:  # the clock may be set back
            places = 0
        due = await poll(event_queue.read_due, self.receiver, now_ms, busy, limit, places)
        self._sending_notices.update(key for key, events in due.items() if _are_notices(events))
        return due

    async def _deliver(self, due: _Due, /) -> None:
        conversation, events = due
        while events and self._may_send():
            verdict, count, wait_ms = await self._try_to_send(events)
            self.sent += verdict is Verdict.SENT
            self.failed += verdict in (Verdict.DROPPED, Verdict.REFUSED, Verdict.FAILED)
            if verdict is Verdict.HELD:
                self._notices_due_ms = self._now_ms() + NOTICE_PAUSE_MS
            if wait_ms or verdict not in (Verdict.SENT, Verdict.SKIPPED, Verdict.DROPPED):
                self._postpone(conversation, events, verdict, wait_ms)
                return
            self._delivered_rows += [event.row for event in events[:count]]
            events = events[count:]

    async def _try_to_send(self, events: Sequence[QueuedEvent]) -> Outcome:
        try:
            return await self.transport.send(Backlog(self._reader, events, self._may_send))
        except ObsoleteError, StoreUnavailable:
            raise
        except Exception:  # a bug: pause before the next attempt
            log.exception("cannot send an event to %s, will retry", self.label)
            return Outcome(Verdict.FAILED)

    def _postpone(
        self, conversation: int, events: Sequence[QueuedEvent], verdict: Verdict, wait_ms: int
    ) -> None:
        # An answer that was queued during a notice's attempt stays due.
        first, rows = events[0], [event.row for event in events] if _are_notices(events) else ()
        if verdict is Verdict.FAILED:
            self._failures.append(DeliveryFailure(conversation, first.row, first.tries + 1, rows))
        else:
            by_age_ms = max(MIN_DELAY_MS, (self._now_ms() - first.at_ms) // 10)
            delay_ms = wait_ms or min(by_age_ms, MAX_DELAYS_MS[verdict])
            self._deferrals.append(Deferral(conversation, delay_ms, rows))

    async def _store_results(self) -> None:
        """Store the delivery results, which unblocks each conversation's next events."""
        delivered, self._delivered_rows = self._delivered_rows, []
        failures, self._failures = self._failures, []
        deferrals, self._deferrals = self._deferrals, []
        if delivered or failures or deferrals:
            try:
                await self._store.write(
                    event_queue.record_results, self.receiver, delivered, failures, deferrals
                )
            except BaseException:
                self._delivered_rows += delivered
                self._failures += failures
                self._deferrals += deferrals
                raise

    def _may_send(self) -> bool:
        return self._lease.is_held and not self._is_stopping and not self.transport.paused

    async def _hold_lease(self) -> bool:
        was_held = self._lease.is_held
        is_held = await self._lease.acquire_or_renew()
        if is_held and not was_held:
            log.info("this node is now delivering events to %s", self.label)
        self._is_idle = not is_held
        return is_held

    async def _discard_expired(self) -> None:
        self._next_discard_at = time.monotonic() + DISCARD_INTERVAL_S
        if self.transport.paused:
            await self._store.write(event_queue.postpone_expiry, self.receiver)
            return
        rows = await self._store.write(event_queue.discard_expired, self.receiver, self.label)
        if rows:
            self.failed += rows
            log.warning(
                "discarded %d events for %s after a day of failed attempts", rows, self.label
            )
