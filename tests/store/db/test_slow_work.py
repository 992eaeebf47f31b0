"""The workers for reports, exports and searches."""

import asyncio

import pytest

from tests.store.stores import TempSqlite, opened
from tests.support.slow_work import occupied, wait_for_calls
from zmqchat.errors import Refused, StoreUnavailable
from zmqchat.store.db.slow_work import MAX_PENDING_CALLS


def connection_of(database):
    return database.connection()


@pytest.mark.long
async def test_a_full_queue_refuses_calls_and_delays_no_other_kind(tmp_path):
    order = []
    numbers = list(range(1, MAX_PENDING_CALLS))
    async with opened(TempSqlite(tmp_path)) as store:
        async with occupied(store.reports):
            queued = asyncio.gather(*(store.reports.compute(order.append, n) for n in numbers))
            await wait_for_calls(store.reports, MAX_PENDING_CALLS)
            with pytest.raises(Refused, match="2000 reports are pending"):
                await store.reports.read(connection_of)
            for other in (store, store.searches, store.exports):
                await other.read(connection_of)
            assert order == []
        await queued
    assert order == numbers


async def test_connections_are_separate_and_close_with_the_store(tmp_path):
    db = TempSqlite(tmp_path)
    async with opened(db) as store:
        assert await store.read(connection_of) is not await store.reports.read(connection_of)
    assert not db.path.with_suffix(".db-wal").exists()
    with pytest.raises(StoreUnavailable, match="closed"):
        await store.reports.read(connection_of)


async def test_a_cancelled_call_never_starts(tmp_path):
    started = []
    async with opened(TempSqlite(tmp_path)) as store:
        async with occupied(store.reports):
            queued = asyncio.create_task(store.reports.read(started.append))
            await wait_for_calls(store.reports, 2)
            queued.cancel()
            await wait_for_calls(store.reports, 1)
        await store.reports.read(connection_of)
    assert started == []
