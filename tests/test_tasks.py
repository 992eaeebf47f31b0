"""Background tasks: started, monitored and cancelled together."""

import asyncio
import logging
import math
from unittest import mock

import pytest

from tests.support.processes import PATIENCE_S
from zmqchat.errors import StoreUnavailable
from zmqchat.jobs import Jobs
from zmqchat.tasks import (
    GRID_S,
    Batcher,
    PeriodicTask,
    SharedTimers,
    Tasks,
    align_to_grid,
    wait_shared,
)


async def test_failed_task_is_logged_and_reported(caplog: pytest.LogCaptureFixture) -> None:
    """Nothing awaits it, so the failure would otherwise go unnoticed."""

    async def fail() -> None:
        raise LookupError("nothing there")

    failed = asyncio.Event()
    Tasks(failed.set).spawn(fail())
    await asyncio.wait_for(failed.wait(), PATIENCE_S)
    (record,) = caplog.records
    assert record.levelno == logging.ERROR
    assert record.exc_info
    assert isinstance(record.exc_info[1], LookupError)


async def test_cancellation_is_not_a_failure_and_later_tasks_end_at_once(
    caplog: pytest.LogCaptureFixture,
) -> None:
    """New work cannot delay a shutdown."""
    failures: list[None] = []
    tasks = Tasks(lambda: failures.append(None))
    first = tasks.spawn(asyncio.sleep(60))
    await tasks.cancel()
    later = tasks.spawn(asyncio.sleep(60))
    await asyncio.wait({later}, timeout=PATIENCE_S)
    assert first.cancelled()
    assert later.cancelled()
    assert failures == []
    assert caplog.records == []


async def test_work_that_finishes_in_time_is_not_cancelled() -> None:
    """Shutdown waits for running tasks, but only until the timeout."""
    ended = asyncio.Event()

    async def write() -> None:
        await asyncio.sleep(0)
        ended.set()

    tasks = Tasks()
    tasks.spawn(write())
    await tasks.finish(within_s=PATIENCE_S)
    assert ended.is_set()
    tasks = Tasks()
    endless = tasks.spawn(asyncio.sleep(60))
    await tasks.finish(within_s=0)
    assert endless.cancelled()


@pytest.mark.parametrize("delay_s", [0.5, 1.0, 4.3])
def test_timers_converge_on_the_grid_and_are_never_late(delay_s: float) -> None:
    grid_point = align_to_grid(0, 60)
    for start_ms in range(0, 1000, 7):
        now = start_ms / 1000
        for _ in range(2):
            aligned_s = align_to_grid(now, delay_s)
            assert delay_s / 2 <= aligned_s < delay_s + 0.003
            now += aligned_s
        assert math.remainder(now - grid_point, GRID_S) == pytest.approx(0, abs=0.003)


@pytest.mark.parametrize("delay_s", [0, 0.2, math.inf])
def test_short_and_infinite_delays_are_not_aligned(delay_s: float) -> None:
    assert align_to_grid(12.34, delay_s) == delay_s


async def test_periodic_work_runs_again_on_request() -> None:
    """Even if requested during a run, which may have read stale data."""
    done = asyncio.Semaphore(0)
    gate = asyncio.Event()

    async def work() -> None:
        done.release()
        await gate.wait()

    repeating = PeriodicTask("work", work, lambda: 3600.0, min_s=0)
    tasks = Tasks()
    tasks.spawn(repeating.run())
    repeating.run_soon()
    await asyncio.wait_for(done.acquire(), PATIENCE_S)
    repeating.run_soon()
    gate.set()
    await asyncio.wait_for(done.acquire(), PATIENCE_S)
    await tasks.cancel()


async def test_jobs_share_the_lines_about_an_outage(caplog):
    caplog.set_level(logging.INFO, "zmqchat.tasks")
    done, is_down = asyncio.Semaphore(0), True

    async def read():
        done.release()
        if is_down:
            raise StoreUnavailable("away")

    jobs = Jobs(lambda *_: None, has_timers=False)
    jobs.add(*(PeriodicTask(f"read {n}", read, lambda: 0.0, min_s=0) for n in range(20)))
    for _ in range(4):
        for task in jobs.tasks:
            task.run_soon()
            await asyncio.wait_for(done.acquire(), PATIENCE_S)
        is_down = not is_down
    await jobs.stop()
    lines = [text for name, _, text in caplog.record_tuples if name == "zmqchat.tasks"]
    assert lines == ["cannot read 0, will retry: away", "can read 0 again"] * 2


async def test_database_outage_is_logged_once(caplog: pytest.LogCaptureFixture) -> None:
    """The work is retried, and a new failure after a recovery is logged again."""
    answers = iter([False, False, True, False])
    over = asyncio.Event()

    async def read() -> None:
        works = next(answers, None)
        if works is None:
            over.set()
        elif not works:
            raise StoreUnavailable("away")

    tasks = Tasks()
    tasks.spawn(PeriodicTask("read", read, lambda: 0.0, min_s=0).run())
    await asyncio.wait_for(over.wait(), PATIENCE_S)
    await tasks.cancel()
    assert [record.getMessage() for record in caplog.records] == [
        "cannot read, will retry: away"
    ] * 2


@pytest.mark.parametrize("turns", [1, 2], ids=["waiting", "running"])
async def test_a_stopped_batch_is_unavailable_to_its_callers(turns: int) -> None:
    """A request that meets a node's shutdown gets 503, and tries another node."""
    batcher = Batcher(lambda _: asyncio.Event().wait())
    caller = asyncio.create_task(batcher.submit("a"))
    for _ in range(turns):
        await asyncio.sleep(0)
    await batcher.stop()
    (error,) = await asyncio.gather(caller, return_exceptions=True)
    assert isinstance(error, StoreUnavailable)


async def test_a_cancelled_caller_leaves_the_batch_to_the_others() -> None:
    batcher = Batcher(lambda items: asyncio.sleep(0, items))
    first, second = (asyncio.create_task(batcher.submit(item)) for item in "ab")
    await asyncio.sleep(0)
    first.cancel()
    assert await second == {"a", "b"}
    assert first.cancelled()


async def test_a_shared_failure_after_its_caller_has_left_is_not_logged(caplog):
    shared = asyncio.get_running_loop().create_future()
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(0):
            await wait_shared(shared)
    shared.set_exception(OSError("unreachable"))
    await asyncio.sleep(0)  # its callbacks
    with pytest.raises(OSError, match="unreachable"):
        await wait_shared(shared)
    assert not caplog.records


async def test_timers_of_one_grid_point_expire_together_unless_cancelled() -> None:
    timers, events = SharedTimers(), [asyncio.Event() for _ in range(3)]
    with mock.patch.object(asyncio.get_running_loop(), "time", return_value=0.0):
        cancels = [timers.start(event, 1.0) for event in events]  # long overdue afterwards
    cancels[0]()
    await events[1].wait()
    assert [event.is_set() for event in events] == [False, True, True]
