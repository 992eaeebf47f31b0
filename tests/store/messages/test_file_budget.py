"""The limit on the bytes that a node's jobs hold together."""

import asyncio
import contextlib

from zmqchat.store.messages.file_budget import MAX_SMALL_BYTES, FileBudget

MIB = 2**20


class Jobs:
    """Jobs that hold their reservations until they are ended."""

    def __init__(self):
        self.budget = FileBudget(10 * MIB)
        self.running = []
        self.tasks = {}

    async def start(self, **sizes):
        for name, mib in sizes.items():
            self.tasks[name] = asyncio.create_task(self._run(name, int(mib * MIB)))
        await asyncio.sleep(0)

    async def end(self, *names):
        tasks = [self.tasks.pop(name) for name in names]
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)

    async def _run(self, name, size):
        async with self.budget.reserve(size):
            self.running.append(name)
            try:
                await asyncio.Future()
            finally:
                self.running.remove(name)


@contextlib.asynccontextmanager
async def running_jobs():
    jobs = Jobs()
    yield jobs
    await jobs.end(*jobs.tasks)
    assert (jobs.budget.held, jobs.budget.waiting) == (0, 0)


async def test_jobs_run_together_up_to_the_limit():
    async with running_jobs() as jobs:
        await jobs.start(a=6, b=4, c=2)
        assert jobs.running == ["a", "b"]
        await jobs.end("b")
        assert jobs.running == ["a", "c"]


async def test_a_later_job_does_not_overtake_although_it_fits():
    async with running_jobs() as jobs:
        await jobs.start(a=6, b=6, c=2)
        assert jobs.running == ["a"]
        assert not jobs.budget.has_room(2 * MIB)
        await jobs.end("a")
        assert jobs.running == ["b", "c"]
        assert jobs.budget.has_room(2 * MIB)


async def test_a_job_above_the_limit_runs_alone_but_small_ones_pass():
    async with running_jobs() as jobs:
        await jobs.start(a=2, huge=50, b=2)
        await jobs.end("a")
        await jobs.start(small=MAX_SMALL_BYTES / MIB)
        assert jobs.running == ["huge", "small"]
        assert jobs.budget.has_room(MAX_SMALL_BYTES)
        await jobs.end("huge")
        assert jobs.running == ["small", "b"]


async def test_a_cancelled_job_makes_way_for_the_next():
    async with running_jobs() as jobs:
        await jobs.start(a=6, b=6, c=2)
        await jobs.end("b")
        assert jobs.running == ["a", "c"]


async def test_a_job_that_is_cancelled_as_it_is_admitted_returns_its_bytes():
    async with running_jobs() as jobs:
        await jobs.start(a=6, b=6, c=6)
        await jobs.end("a", "b")
        assert jobs.running == ["c"]
        assert jobs.budget.held == 6 * MIB
