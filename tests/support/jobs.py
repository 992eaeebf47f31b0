"""Nodes inside the test's process. They have no timers, so no job runs at a random moment.

A job runs when an event wakes it, or once with ``await node.jobs.run(NAME)``. A test that waits for
a queue names the jobs that work on it: ``keep_running(SENDERS)``.
"""

import asyncio
import contextlib
import fnmatch

import pytest

from tests.support.polling import pauses
from zmqchat import node
from zmqchat.tasks import Tasks

SENDERS = "read events for *"
REPEAT_S = 0.05
WITH_TIMERS = ("tests/system/", "tests/compat/")  # these test the whole system

_patterns = []
_nodes = []
_options = {"has_timers": False}


def keep_running(*patterns):
    """Repeat the jobs whose names match, on all nodes, until the test ends."""
    _patterns.extend(patterns)


@pytest.fixture(autouse=True)
def repeated_jobs(request):
    """The patterns of `keep_running`, which a test may clear."""
    _options["has_timers"] = request.node.nodeid.startswith(WITH_TIMERS)
    yield _patterns
    _patterns.clear()


@contextlib.asynccontextmanager
async def running(*arguments, **options):
    """Like `node.running`, without timers, and with the jobs of its start already finished."""
    async with node.running(*arguments, **options, **_options) as started:
        await finish_woken_jobs(started.jobs)
        tasks = Tasks()
        tasks.spawn(repeat(lambda: started.jobs.tasks))
        _nodes.append(started)
        if len(_nodes) > 1:  # they must find each other
            keep_running("read the list of nodes")
        try:
            yield started
        finally:
            _nodes.remove(started)
            await tasks.cancel()


async def finish_woken_jobs(jobs):
    pauses_s = pauses(0.002)
    for task in jobs.tasks:
        while task._wake.is_set() and not task._one_run.locked():  # noqa: ASYNC110 - it has no event
            await asyncio.sleep(next(pauses_s))
        async with task._one_run:
            pass


async def repeat(list_tasks):
    while True:
        for task in list_tasks() if _patterns else ():
            if any(fnmatch.fnmatchcase(task.name, pattern) for pattern in _patterns):
                task.run_soon()
        await asyncio.sleep(REPEAT_S)
