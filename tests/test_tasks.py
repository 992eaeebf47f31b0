"""Background work: begun, watched, and ended together."""

from __future__ import annotations

import asyncio
import logging

import pytest

from tests.support.processes import PATIENCE_S
from zmqchat.errors import StoreUnavailable
from zmqchat.tasks import Repeating, Tasks


async def test_work_that_fails_is_logged_and_told(caplog: pytest.LogCaptureFixture) -> None:
    """Nobody awaits it, so that it would end unseen."""

    async def fail() -> None:
        raise LookupError("nothing there")

    failed = asyncio.Event()
    Tasks(failed.set).spawn(fail())
    await asyncio.wait_for(failed.wait(), PATIENCE_S)
    (record,) = caplog.records
    assert record.levelno == logging.ERROR
    assert record.exc_info
    assert isinstance(record.exc_info[1], LookupError)


async def test_cancelled_work_is_no_failure_and_what_begins_later_ends_at_once(
    caplog: pytest.LogCaptureFixture,
) -> None:
    """Who stops cannot be kept busy by what comes in meanwhile."""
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


async def test_work_that_is_done_is_not_cancelled() -> None:
    """Who stops lets what was begun end, for as long as was said, and no longer."""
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


async def test_repeated_work_is_done_again_when_somebody_asks() -> None:
    """Also if they ask while it is being done: what it has read may be too old."""
    done = asyncio.Semaphore(0)
    gate = asyncio.Event()

    async def work() -> None:
        done.release()
        await gate.wait()

    repeating = Repeating("work", work, lambda: 3600.0, min_s=0)
    tasks = Tasks()
    tasks.spawn(repeating.run())
    repeating.soon()
    await asyncio.wait_for(done.acquire(), PATIENCE_S)
    repeating.soon()
    gate.set()
    await asyncio.wait_for(done.acquire(), PATIENCE_S)
    await tasks.cancel()


async def test_a_database_that_is_away_is_logged_once(caplog: pytest.LogCaptureFixture) -> None:
    """Work goes on being tried, and the log tells again when it fails after it has worked."""
    answers = iter([False, False, True, False])
    over = asyncio.Event()

    async def read() -> None:
        works = next(answers, None)
        if works is None:
            over.set()
        elif not works:
            raise StoreUnavailable("away")

    tasks = Tasks()
    tasks.spawn(Repeating("read", read, lambda: 0.0, min_s=0).run())
    await asyncio.wait_for(over.wait(), PATIENCE_S)
    await tasks.cancel()
    assert [record.getMessage() for record in caplog.records] == [
        "cannot read, will retry: away"
    ] * 2
