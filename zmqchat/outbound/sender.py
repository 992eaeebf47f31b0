"""The loop that delivers a part of the event queue.

A node sends only while it holds that part's lease, and never during a restore hold. A node that
loses the lease, for example because it was frozen, stops sending; items in flight may be sent
twice.

Items with the same ordering key are delivered one after another. Different keys are delivered in
parallel, so that a slow one does not delay the others.
"""

import abc
import asyncio
import logging
from collections.abc import Callable, Collection, Mapping
from typing import NamedTuple

from zmqchat.errors import StoreUnavailable
from zmqchat.outbound.gate import Gate
from zmqchat.outbound.results import ObsoleteError
from zmqchat.store.database import Store
from zmqchat.store.jobs import restore_hold
from zmqchat.store.jobs.leases import Lease
from zmqchat.tasks import PeriodicTask, Tasks

log = logging.getLogger(__name__)

MAX_CONCURRENT = 32  # ordering keys per sender
POLL_INTERVAL_S = 0.5
STOP_TIMEOUT_S = 1.0  # how long to wait for items in flight at shutdown


class SenderContext(NamedTuple):
    """The parts of a node that every sender needs."""

    store: Store
    lease_holder: str  # identifies this node
    now_ms: Callable[[], int]


class Sender[Key, Item](abc.ABC):
    """Polls for items that are due, and delivers them. `Outbound` starts and stops it.

    A subclass decides which items are due, how they are sent, and when they are retried or expire.
    """

    idle_interval_s: float  # between polls while ``_is_idle`` is set
    min_interval_s: float  # between any two polls

    def __init__(self, context: SenderContext, receiver: str, lease_name: str, job: str) -> None:
        """``receiver`` is that of its queued rows. ``job`` describes the loop, as a verb phrase."""
        self.receiver = receiver
        self.sent = 0  # accepted by the receiver
        self.failed = 0  # failed attempts, and items that expired
        self.waiting = 0  # queue length, counted by the lease holder
        self._store = context.store
        self._now_ms = context.now_ms
        self._lease = Lease(context.store, lease_name, context.lease_holder)
        self._is_idle = False
        self._is_stopping = False
        self._recoveries = 0
        self.poll_task = PeriodicTask(job, self.poll, self._interval_s, min_s=self.min_interval_s)
        self._deliveries = Tasks()
        self._in_flight: dict[Key, asyncio.Task[None]] = {}  # until its results are stored

    @property
    @abc.abstractmethod
    def label(self) -> str:
        """The name of the receiver in the log."""

    @property
    def metric_label(self) -> str:
        return self.label

    @abc.abstractmethod
    async def _find_due(self, busy: Collection[Key], limit: int) -> Mapping[Key, Item]:
        """Take or renew the lease, and return at most ``limit`` items whose keys are not busy."""

    @abc.abstractmethod
    async def _deliver(self, item: Item, /) -> None:
        """Send an item, and count the result. After `ObsoleteError`, it is read again."""

    async def _store_results(self) -> None:  # noqa: B027 - optional
        """Store the results that `_deliver` has collected, if it does not store them itself."""

    def poll_soon(self) -> None:
        """Wake the loop. Call this after committing an item."""
        self.poll_task.run_soon()

    async def poll(self) -> None:
        """Start the deliveries that are due."""
        # A delivery that ends from now on stays busy, since the reads below may still find its row.
        finished = [key for key, task in self._in_flight.items() if task.done()]
        await self._store_results()
        for key in finished:
            del self._in_flight[key]
        due = await self._find_due(set(self._in_flight), MAX_CONCURRENT - len(self._in_flight))
        if due and not await self._store.read(restore_hold.is_held):
            for key, item in due.items():
                self._in_flight[key] = self._deliveries.spawn(self._run_delivery(item))

    async def _run_delivery(self, item: Item) -> None:
        try:
            await self._deliver(item)
        except ObsoleteError:
            pass
        except StoreUnavailable:
            return  # the next regular poll logs the outage
        self.poll_soon()

    def _interval_s(self) -> float:
        return self.idle_interval_s if self._is_idle else POLL_INTERVAL_S

    def _has_recovered(self, gate: Gate) -> bool:
        """Whether the receiver has begun to work again since the last call."""
        previous, self._recoveries = self._recoveries, gate.recoveries
        return previous != self._recoveries

    async def flush(self) -> None:
        """Wait for the deliveries in flight."""
        await asyncio.gather(*self._in_flight.values())

    async def stop(self) -> None:
        """Finish sending, and release the lease. Call this after `poll_task` has stopped."""
        self._is_stopping = True
        await self._deliveries.finish(STOP_TIMEOUT_S)
        try:
            await self._store_results()
            await self._lease.release()
        except StoreUnavailable as error:
            log.warning(
                "cannot record deliveries to %s, some may be sent twice: %s", self.label, error
            )
