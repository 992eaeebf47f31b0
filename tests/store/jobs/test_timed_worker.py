"""Which node checks whether a job is due, and how often."""

from unittest.mock import AsyncMock

from tests.store.stores import opened
from zmqchat.store.jobs.timed_worker import TimedJob, TimedWorker, throttled


async def test_only_one_node_checks_a_costly_job(db):
    checks, is_costly = [], False

    def worker(store, name):
        async def is_due():
            checks.append(name)

        return TimedWorker(store, name, [TimedJob("job", is_due, is_due, lambda: is_costly)])

    async with opened(db, clock=lambda: 10**12) as store:
        workers = worker(store, "n1"), worker(store, "n2")
        for is_costly in (False, True):  # noqa: B007 - the jobs read it
            for one in workers:
                await one.poll()
    assert checks == ["n1", "n2", "n1"]


async def test_throttled_check_pauses_until_the_interval_ends_or_the_clock_jumps_back():
    find_work = AsyncMock(side_effect=[True, False, False, True])
    is_due = throttled(find_work, 10, iter([100, 100, 109, 110, -5000]).__next__)
    assert [await is_due() for _ in range(5)] == [True, False, False, False, True]
