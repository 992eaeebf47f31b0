"""Polls that start together share a statement, and each still gets its own result or error."""

import asyncio

import pytest

from tests.store.stores import opened
from zmqchat.errors import StoreUnavailable
from zmqchat.features.alerts import unattended
from zmqchat.features.search import spans
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import snooze
from zmqchat.store.db import key_values
from zmqchat.store.messages import versions


def record_statements(store):
    statements = []
    store._database.query_hooks.append(lambda event: statements.append(event.sql))
    return statements


def poll_keys(store, *keys):
    return asyncio.gather(*(store.poll(key_values.get, key) for key in keys))


async def test_only_a_poll_with_rows_needs_a_statement_of_its_own(db):
    async with opened(db) as store:
        statements = record_statements(store)
        assert await poll_keys(store, "a", "b", "c") == [None, None, None]
        assert len(statements) == 1
        await store.write(lambda writing: key_values.set_default(writing.database, "b", "found"))
        statements.clear()
        assert await poll_keys(store, "a", "b", "c") == [None, "found", None]
        assert len(statements) == 2


async def test_a_row_for_any_query_of_a_poll_is_found(db):
    def read_both(database):
        return [key_values.get(database, key) for key in "ab"]

    async with opened(db) as store:
        await store.write(lambda writing: key_values.set_default(writing.database, "b", "found"))
        found = await asyncio.gather(store.poll(read_both), store.poll(key_values.get, "a"))
        assert found == [[None, "found"], None]


@pytest.mark.parametrize(
    ("broken", "error"),
    [
        (lambda database: database.execute_sql("SELECT 1 FROM missing"), StoreUnavailable),
        (lambda _: 1 / 0, ZeroDivisionError),
    ],
    ids=["query", "function"],
)
async def test_a_broken_poll_fails_alone(db, broken, error):
    async with opened(db) as store:
        polls = store.poll(broken), store.poll(key_values.get, "a")
        failure, result = await asyncio.gather(*polls, return_exceptions=True)
        assert isinstance(failure, error)
        assert result is None


async def test_a_cancelled_poll_leaves_the_others(db):
    async with opened(db) as store:
        first, second = (asyncio.create_task(store.poll(key_values.get, key)) for key in "ab")
        await asyncio.sleep(0)
        first.cancel()
        assert await second is None


async def test_the_shared_statement_uses_the_indexes_of_its_queries(db):
    async with opened(db) as store:
        db.fill_people(4000)
        db.fill(4000, 16_000)  # MariaDB rightly scans small tables
        db.analyze()
        asked, now_ms = [], await store.time_ms()
        store._database.query_hooks.append(lambda event: asked.append((event.sql, event.params)))
        polls = [
            (accounts.changed_since, now_ms),
            (versions.changed_since, now_ms, 1000),
            (spans.list_unindexed_spans, now_ms, 1),
            (snooze.list_due, now_ms),
            (unattended.has_waiting_cases, now_ms),
            (unattended.has_waiting_cases_and_devices, now_ms),
        ]
        for poll in polls:
            await store.read(*poll)
        await asyncio.gather(*(store.poll(*poll) for poll in polls))
        assert asked[len(polls)][0].startswith("SELECT EXISTS")
        *alone, shared = (db.scans(*one, may_walk=False) for one in asked[: len(polls) + 1])
        assert len(shared) <= sum(map(len, alone)), shared
