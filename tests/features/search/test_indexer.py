"""The order in which messages are indexed, and when."""

import asyncio
import contextlib

import pytest

from tests.features.search.searching import index, search_of, step
from tests.store.stores import draft, opened, store_draft
from tests.support.client import until
from zmqchat.features.search import indexer
from zmqchat.features.search.index_batches import read_by_id
from zmqchat.store.db.dialects import mysql, mysql_connections


@pytest.fixture(autouse=True)
def _small_batches_and_long_waits(monkeypatch):
    monkeypatch.setattr(indexer, "BATCH_MESSAGES", 3)
    monkeypatch.setattr(indexer, "IDLE_BATCH_FACTOR", 1)
    monkeypatch.setattr(indexer, "COLLECT_S", 3600)
    monkeypatch.setattr(indexer, "POLL_INTERVAL_S", 3600)


@contextlib.asynccontextmanager
async def after_sweep(db):
    async with opened(db) as store:
        await index(store)
        await search_of(store).index_batch()
        yield store


async def say(store, *texts):
    """Store each text in the conversation that its first letter names."""
    for text in texts:
        await store_draft(store, draft(text[0], text))


def indexed(db):
    rows = db.run("SELECT msg FROM message JOIN search_text ON search_text.message = id")
    return sorted(msg for (msg,) in rows)


def before_next_write(store, monkeypatch, change):
    writer = search_of(store).indexer._writer
    write = writer.write

    def write_after_change(prepared):
        monkeypatch.setattr(writer, "write", write)
        change()
        return write(prepared)

    monkeypatch.setattr(writer, "write", write_after_change)


async def test_new_messages_are_indexed_in_id_order(db):
    async with after_sweep(db) as store:
        await say(store, "a1", "b1", "c1", "a2", "b2")
        assert await step(store)
        assert indexed(db) == ["a1", "b1", "c1"]
        assert not await step(store)
        assert db.run("SELECT seq FROM search_mark ORDER BY conversation") == [(2,), (2,), (1,)]


async def test_long_messages_shorten_a_batch(db):
    async with after_sweep(db) as store:
        await say(store, "a" * 30_000, "b" * 15_000, "c" * 15_000)
        assert (await index(store), len(indexed(db))) == (3, 3)


@pytest.mark.parametrize("new_id", ["1", "id + (1 << 50)"])
async def test_message_out_of_id_order_is_indexed(db, new_id):
    async with after_sweep(db) as store:
        await say(store, "a1")
        await index(store)
        await say(store, "a2", "a3", "a4", "a5", "b1")
        db.run(f"UPDATE message SET id = {new_id} WHERE msg = 'a2'")
        await index(store)
        await say(store, "b2")
        await index(store)
        assert indexed(db) == ["a1", "a2", "a3", "a4", "a5", "b1", "b2"]


@pytest.mark.parametrize(
    ("change", "tokens"),
    [
        ("DELETE FROM message", [(" 0a2",)]),
        ("UPDATE message SET msg = 'ok', version = version + 1", [(" 0ok",), (" 0a2",)]),
    ],
)
async def test_changed_batch_is_read_again(db, monkeypatch, change, tokens):
    async with after_sweep(db) as store:
        await say(store, "a1", "a2")
        before_next_write(store, monkeypatch, lambda: db.run(f"{change} WHERE seq = 1"))
        await index(store)
        assert db.run("SELECT tokens FROM search_text ORDER BY message") == tokens


async def test_slower_node_pauses(db, monkeypatch):
    async with after_sweep(db) as store, opened(db, "n2") as faster:
        await index(faster)
        await say(store, *"aaaaaaa")
        monkeypatch.setattr(indexer, "COLLECT_S", 0)
        loop = asyncio.get_running_loop()

        def overtake():
            asyncio.run_coroutine_threadsafe(step(faster), loop).result()

        before_next_write(store, monkeypatch, overtake)
        assert await search_of(store).index_batch() == indexer.POLL_INTERVAL_S
        assert len(indexed(db)) == 3
        assert await search_of(store).index_batch() < indexer.POLL_INTERVAL_S
        assert len(indexed(db)) == 6


async def test_messages_are_collected_while_more_arrive(db, monkeypatch):
    async with after_sweep(db) as store:
        poll = search_of(store).index_batch
        for text in ("a1", "a2"):
            await say(store, text)
            await poll()
        assert indexed(db) == []
        await poll()
        assert indexed(db) == ["a1", "a2"]
        monkeypatch.setattr(indexer, "COLLECT_S", 0)
        await say(store, "a3")
        await poll()
        assert indexed(db) == ["a1", "a2", "a3"]


async def test_new_messages_do_not_wait_for_the_sweep(db, monkeypatch):
    monkeypatch.setattr(indexer, "SWEEP_CONVERSATIONS", 1)
    async with opened(db) as store:
        db.fill(10, 10)
        await step(store)
        await say(store, "a1")
        await step(store)
        assert indexed(db) == ["a1", "an old message", "an old message"]


async def test_backlog_is_read_without_scanning_or_sorting(db):
    async with opened(db) as store:
        db.fill(200, 2000)
        db.run("INSERT INTO search_mark (conversation, seq) SELECT id, 1 FROM conversation")
        queries = []
        store._database.query_hooks.append(queries.append)
        await store.read(read_by_id, 100, 2000, 50)
        (query,) = queries
        assert db.scans(query.sql, query.params, may_walk=False) == []


async def test_node_leaves_indexing_to_another_until_that_stops(db, monkeypatch):
    monkeypatch.setattr(indexer, "COLLECT_S", 0)
    async with after_sweep(db) as store, opened(db, "n2") as other:
        await say(store, "a1")
        await index(other)
        await say(store, "a2")
        await search_of(store).index_batch()
        assert indexed(db) == ["a1"]
        await search_of(store).index_batch()
        assert indexed(db) == ["a1", "a2"]


async def test_indexer_does_not_deadlock_with_the_writer_on_a_server(reused_mysql, monkeypatch):
    """The writer holds "a" and needs "b", which comes first in the indexer's batch."""
    monkeypatch.setattr(mysql, "RESPONSE_TIMEOUT_S", 600)
    patient = (*mysql_connections._SETTINGS, "SET SESSION innodb_lock_wait_timeout = 600")
    monkeypatch.setattr(mysql_connections, "_SETTINGS", patient)
    db = reused_mysql.emptied()

    def is_blocked():
        return "LOCK WAIT" in db.run("SHOW ENGINE INNODB STATUS")[0][2].split("LIST OF TRANS")[1]

    async with after_sweep(db) as store:
        await say(store, "b1", "a1")
        with db.server.connection(db.name) as writer, writer.cursor() as cursor:
            writer.begin()
            store._statements.lock_heads(cursor, ["a"])
            indexing = asyncio.create_task(index(store))
            await until("a blocked indexer", is_blocked, str)
            store._statements.lock_heads(cursor, ["b"])
        await indexing
        assert indexed(db) == ["a1", "b1"]


async def test_a_resting_indexer_notices_a_new_message_and_a_late_commit(db, monkeypatch):
    async with after_sweep(db) as store:
        search = search_of(store)
        assert not await store.poll(search.indexer.has_work)
        await say(store, "a1")
        assert await store.poll(search.indexer.has_work)
        for _ in range(2):  # the first run waits for further messages
            await search.index_task.run_once()
        assert indexed(db) == ["a1"]
        monkeypatch.setattr(indexer, "COLLECT_S", 0)
        assert search.indexer.is_resting
        assert not await store.poll(search.indexer.has_work)
        db.run("DELETE FROM search_mark")  # as if a message with a lower id had been committed
        assert await store.poll(search.indexer.has_work)
