"""The timed worker: runs the cluster's time-driven jobs on one node at a time.

A node must hold the lease, an expiring lock in the database, to run a job. Every node checks once
per second whether a job is due, and only then competes for the lease, so an idle cluster writes
nothing. If the holder dies, another node takes over when the lease has expired.
"""

import asyncio
import logging
import time
from collections.abc import Awaitable, Callable, Sequence
from typing import NamedTuple

from zmqchat.errors import QueryTimeout, StoreUnavailable
from zmqchat.store.database import Store
from zmqchat.store.db.clock import Pause
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.jobs import leases
from zmqchat.tasks import PeriodicTask

log = logging.getLogger(__name__)

LEASE_KEY = "timed_worker"
POLL_INTERVAL_S = 1.0
MIN_PAUSE_S = 0.01
RETRY_AFTER_S = 600.0  # after an unexpected error
TIMEOUT_RETRY_S = 10.0


class TimedJob(NamedTuple):
    """A job: ``is_due`` only reads, and ``step`` is repeated as long as the job is due.

    A step must be short, store its progress in the database, and be safe to repeat: a node that was
    frozen finishes its step after it has lost the lease. While ``is_costly`` returns True, only the
    holder of the lease calls ``is_due``. The worker skips the job unless ``may_be_due`` is True, a
    function for `Store.poll`.
    """

    name: str
    is_due: Callable[[], Awaitable[bool]]
    step: Callable[[], Awaitable[object]]
    is_costly: Callable[[], bool] = lambda: False
    may_be_due: Callable[[Database], object] | None = None


def throttled(
    find_work: Callable[[], Awaitable[object]], interval_ms: int, now_ms: Callable[[], int]
) -> Callable[[], Awaitable[bool]]:
    """Return an ``is_due`` that pauses for ``interval_ms`` whenever ``find_work`` finds nothing."""
    pause = Pause()

    async def is_due() -> bool:
        if pause.is_active(checked_ms := now_ms()):
            return False
        if await find_work():
            return True
        pause.start(checked_ms, interval_ms)
        return False

    return is_due


class TimedWorker:
    """Runs the steps of due jobs in turn; ``holder`` identifies this node."""

    def __init__(self, store: Store, holder: str, jobs: Sequence[TimedJob]) -> None:
        self.poll_task = PeriodicTask(
            "run timed jobs", self.poll, lambda: self._pause_s, min_s=MIN_PAUSE_S
        )
        self._lease = leases.Lease(store, LEASE_KEY, holder)
        self._store = store
        self._health = store.health
        self._jobs = jobs
        self._pause_s = POLL_INTERVAL_S
        self._retry_at: dict[str, float] = {}  # time.monotonic(), by job name

    async def poll(self) -> None:
        """Run one step of each due job.

        The next poll is delayed for as long as the steps took, so that other writers get a turn.
        """
        self._pause_s, started = POLL_INTERVAL_S, time.monotonic()
        ready = [job for job in self._jobs if started >= self._retry_at.get(job.name, 0)]
        checks = {job: self._store.poll(job.may_be_due) for job in ready if job.may_be_due}
        # An error counts as True, so that `_run` reports it.
        results = await asyncio.gather(*checks.values(), return_exceptions=True)
        may_be_due = dict(zip(checks, results, strict=True))
        ran = [await self._run(job, may_be_due=bool(may_be_due.get(job, True))) for job in ready]
        if any(ran):
            self._pause_s = min(POLL_INTERVAL_S, time.monotonic() - started)

    async def finish(self, job: TimedJob) -> None:
        """Run a job's steps until it is no longer due, unless another node holds the lease."""
        while await job.is_due() and await self._lease.acquire_or_renew():
            await job.step()

    async def _run(self, job: TimedJob, *, may_be_due: bool) -> bool:
        try:
            if may_be_due and job.is_costly() and not await self._lease.acquire_or_renew():
                return False
            is_due = may_be_due and await job.is_due()
            if is_due:
                if not await self._lease.acquire_or_renew():
                    return False
                await job.step()
        except QueryTimeout as error:  # this job's query is too slow; the others may still run
            self._postpone(job, error, TIMEOUT_RETRY_S)
        except StoreUnavailable:
            raise
        except Exception as error:  # noqa: BLE001 - a bug in one job must not stop the others
            self._postpone(job, error, RETRY_AFTER_S)
        else:
            self._health.job_ended(job.name, None)
            return is_due
        return False

    def _postpone(self, job: TimedJob, error: Exception, delay_s: float) -> None:
        log.error("timed job %s failed, will retry in %d s", job.name, delay_s, exc_info=error)
        self._health.job_ended(job.name, error)
        self._retry_at[job.name] = time.monotonic() + delay_s
