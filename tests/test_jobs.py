"""The registry of a node's background work."""

import asyncio

import pytest

from scripts.reference import jobs as reference
from tests.support.client import until
from zmqchat.jobs import Jobs
from zmqchat.tasks import PeriodicTask


def counter(name, runs, **options):
    async def work():
        runs.append(name)

    return PeriodicTask(name, work, lambda: 0, min_s=0, **options)


async def let_timers_expire():
    """Return after a task with the same interval has run several times."""
    runs, jobs = [], Jobs(lambda *_: None)
    jobs.add(counter("clock", runs))
    await until("five runs", lambda: len(runs) >= 5, lambda: runs)
    await jobs.stop()


async def test_without_timers_a_job_runs_only_by_name_or_when_woken():
    runs, jobs = [], Jobs(lambda *_: None, has_timers=False)
    woken = counter("woken", runs)
    jobs.add(woken, counter("named", runs), counter("other", runs))
    await jobs.run("named")
    woken.run_soon()
    await let_timers_expire()
    assert runs == ["named", "woken"]
    with pytest.raises(LookupError, match=r"unknown job 'nmaed'; expected one of \['named'"):
        await jobs.run("nmaed")
    await jobs.stop()


async def test_an_unused_task_sleeps_until_it_is_needed_and_ends_when_removed():
    runs, users, jobs = [], [], Jobs(lambda *_: None)
    task = counter("task", runs, is_needed=lambda: bool(users))
    jobs.add(task)
    task.run_soon()
    await let_timers_expire()
    users.append("one")
    await let_timers_expire()
    assert runs == []
    jobs.resume_needed()
    await until("regular runs", lambda: len(runs) > 1, lambda: runs)
    await jobs.remove(task)
    runs.clear()
    await let_timers_expire()
    assert runs == []
    assert not jobs.failed.is_set()


async def test_runs_of_one_job_never_overlap():
    steps, jobs = [], Jobs(lambda *_: None, has_timers=False)

    async def work():
        steps.append("start")
        await asyncio.sleep(0)
        steps.append("end")

    jobs.add(PeriodicTask("work", work, lambda: 0))
    await asyncio.gather(jobs.run("work"), jobs.run("work"))
    assert steps == ["start", "end"] * 2
    await jobs.stop()


async def test_the_reference_lists_the_registry():
    assert reference.FILE.read_text() == await reference.text(), "run scripts/generate"
