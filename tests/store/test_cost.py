"""The cost of reads and writes does not grow with the size of the database."""

import statistics
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from tests.store.statements import WatchedCursor, some_jobs
from tests.store.stores import TempDatabase, draft, opened, send
from zmqchat.store.accounts import access_checks, accounts
from zmqchat.store.database import Store
from zmqchat.store.db import erased_names
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.records import Outcome, Stored
from zmqchat.store.messages import conversation_lists, conversations
from zmqchat.store.writer import customer_fields, logins
from zmqchat.store.writer.batch import Batch
from zmqchat.store.writer.rules import StoreRules

ROUNDS = 15
BATCH = 200


async def test_batch_uses_indexes_and_few_statements(db: TempDatabase) -> None:
    async with opened(db):
        db.fill(50, 1000)
        db.fill_people(50)
        dialect = dialect_from_url(db.url)
        database = dialect.database(for_writing=True)
        numbers = []
        with database.connection_context():
            for count in (3, 500):
                database.begin()
                cursor = WatchedCursor(database.cursor())
                Batch(some_jobs(count), database, StoreRules(), str).write(
                    cursor, dialect.statements, 1, is_retry=True
                )
                database.rollback()
                assert {sql.split()[0] for sql, _ in cursor.asked} >= {"SELECT", "INSERT"}
                scans = [db.scans(*asked, may_walk=False) for asked in cursor.asked]
                assert not any(scans), scans
                numbers.append(len(cursor.asked))
    assert numbers[-1] < 4 * numbers[0], "many times the drafts"


async def test_reads_use_indexes(db: TempDatabase) -> None:
    async with opened(db) as store:
        db.fill_people(4000)
        db.fill(4000, 16_000)  # MariaDB rightly scans small tables
        db.run(
            "INSERT INTO message_edit (conversation_id, message_id, version, msg, at)"
            " SELECT conversation_id, id, 0, 'before', 1 FROM message WHERE seq = 1"
        )
        db.run(
            "INSERT INTO case_entry (conversation_id, kind, author, agent, msg, create_time)"
            " SELECT id, 'note', 'anna', 'Anna', '', 1 FROM conversation"
        )
        db.analyze()
        asked: list[tuple[str, Any]] = []
        store._database.query_hooks.append(
            lambda event: asked.append((event.sql, event.params or ()))
        )
        await store.read(conversations.read_page, "c1", limit=5)
        await store.read(conversations.read_page, "c1", before=9, limit=5)
        await store.read(conversations.read_page, "c1", after=3, limit=5)
        await store.read(conversations.read_range, "c1", 3, 5)
        await store.read(conversations.last_seq, "c1")
        await store.read(conversations.last_seq, "c1", 10**15)
        await store.read(logins.read_latest, ["c1", "c2"])
        await store.read(conversations.changed_since, 30, 5)
        await store.read(conversations.get_states, ["c1", "c2"])
        await store.read(accounts.find, "c1")
        await store.read(access_checks.read_token_status, "c1", "", "")
        await store.read(access_checks.read_user_access, {"h1": "c1", "h2": "c2"})
        await store.read(accounts.display_names, ["c1", "c2"])
        await store.read(accounts.changed_since, 3990)
        await store.is_erased("c1")
        await store.read(erased_names.erased_since, 3990)
        await store.seconds_until_scheduled(1)
        await store.read(customer_fields.read, ["c1", "c2"])
        lookups, asked[:] = list(asked), []
        cursor = (await store.read(conversation_lists.list_heads, before=None, limit=5))[-1].cursor
        await store.read(conversation_lists.list_heads, before=cursor, limit=5)
        await store.read(conversations.list_customers)
        # Each page of heads also looks up its withdrawn messages.
        lookups += [query for query in asked if "message_edit" in query[0]]
        asked[:] = [query for query in asked if query not in lookups]
        assert (len(lookups), len(asked)) == (20, 3), "one query each"
        scans = [db.scans(*query, may_walk=False) for query in lookups]
        scans += [db.scans(*query, may_walk=True) for query in asked]
        assert not any(scans), scans


@pytest.mark.long
@pytest.mark.parametrize("messages", [100_000, pytest.param(500_000, marks=pytest.mark.large)])
async def test_batch_cost_is_independent_of_database_size(
    make_db: Callable[[Path], TempDatabase], tmp_path: Path, messages: int
) -> None:
    """With many stored messages a batch takes at most twice as long as with 1,000."""
    small, large = (make_db(tmp_path / name) for name in ("small", "large"))
    for folder in ("small", "large"):
        (tmp_path / folder).mkdir()
    async with opened(small) as small_store, opened(large) as large_store:
        small.fill(50, 1_000)
        large.fill(500, messages)
        stores = {"small": (small_store, small), "large": (large_store, large)}
        costs: dict[str, list[float]] = {name: [] for name in stores}
        for number in range(ROUNDS):
            for name, each in stores.items():  # in turn, so that a slow moment hits both
                costs[name].append(await _cost(*each, number))
    medians = {name: statistics.median(some[2:]) for name, some in costs.items()}
    assert medians["large"] < 2 * medians["small"], medians


async def _cost(store: Store, db: TempDatabase, number: int) -> float:
    """Return the CPU seconds for storing `BATCH` messages, which excludes disk latency."""
    drafts = [
        draft(f"c{n % 10 + 1}", "a new message", client_id=f"{number}-{n}") for n in range(BATCH)
    ]
    # One future for all: in asyncio's debug mode a future costs more than a message.
    outcomes: list[Outcome] = []
    before = db.cpu_s()
    for message in drafts[:-1]:
        assert store.append(message, outcomes.append)
    outcomes.append(await send(store, drafts[-1]))
    cost = db.cpu_s() - before
    assert all(isinstance(outcome, Stored) for outcome in outcomes)
    assert len(outcomes) == BATCH
    return cost
