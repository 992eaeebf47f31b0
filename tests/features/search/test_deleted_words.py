"""Erased and withdrawn words leave SQLite's files, and are in no later backup."""

import asyncio
import importlib

from tests.features.search.searching import index, texts
from tests.settings.admin import admin_node
from tests.store.stores import TempSqlite, draft, opened, store_draft
from tests.support.client import eventually
from tests.support.processes import PATIENCE_S
from tests.web.one_node import one_node
from zmqchat.features.backup import backup
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import customer_requests, privacy, server_logs
from zmqchat.store.db import health
from zmqchat.store.db.dialects import sqlite_index_merge
from zmqchat.store.db.transactions import open_database
from zmqchat.store.messages import edits

TASK = "merge the search index"
PIECES = [b"oderma", b"ukaemi"]  # only the index has them in lower case


async def write_and_edit(store):
    await store_draft(store, draft("bob", "Where is my tent?"))
    await store_draft(store, draft("ann", "XERODERMA"))
    await index(store)
    await store.write(edits.change, "ann", 1, "ann", "LEUKAEMIA")


async def merge(node):
    while await node.services.store.read(sqlite_index_merge.is_pending):
        await node.jobs.run(TASK)


async def read_pieces(folder):
    """Closing a file in this process would release the node's locks."""
    files = [*folder.glob("*.db"), *folder.glob("*.db-wal")]
    cat = await asyncio.create_subprocess_exec("/bin/cat", *files, stdout=asyncio.subprocess.PIPE)
    stored, _ = await cat.communicate()
    return [piece for piece in PIECES if piece in stored]


async def test_an_erasure_is_done_once_its_words_are_gone(tmp_path, monkeypatch):
    monkeypatch.setattr(customer_requests, "ERASURE_WAIT_S", PATIENCE_S)
    async with admin_node(tmp_path) as admin:
        await write_and_edit(admin.store)
        assert await read_pieces(tmp_path) == PIECES
        assert (await admin.call("/api/customers/ann/erasure", {"confirm": "erase"}))["done"]
        assert await read_pieces(tmp_path) == []
        assert await texts(admin.store, "tent") == ["Where is my tent?"]


async def test_withdrawn_words_leave_a_backup_at_once_and_the_files_by_a_task(tmp_path):
    db = TempSqlite(tmp_path)
    async with one_node(tmp_path, database=db.url) as node:
        await write_and_edit(node.services.store)
        assert not await node.services.store.read(sqlite_index_merge.is_pending)
        await node.services.store.write(edits.change, "ann", 1, "ann", None)
        await asyncio.to_thread(backup.save, db.url, tmp_path / "saved")
        assert backup.verify(tmp_path / "saved")[1] == []
        assert not any(piece in (tmp_path / "saved").read_bytes() for piece in PIECES)
        assert await read_pieces(tmp_path) == PIECES
        await merge(node)
        assert await read_pieces(tmp_path) == []
        assert await texts(node.services.store, "tent") == ["Where is my tent?"]


async def test_a_damaged_index_prevents_neither_a_backup_nor_an_erasure(tmp_path):
    db = TempSqlite(tmp_path)
    async with opened(db) as store:
        await write_and_edit(store)
        await store.write(edits.change, "ann", 1, "ann", None)
    db.run("DELETE FROM search_index_data WHERE id > 10")  # all pages of words
    backup.save(db.url, tmp_path / "saved")
    assert backup.verify(tmp_path / "saved")[1] == []
    with open_database(db.url) as transactions:
        assert "may keep erased text" in server_logs.empty_sqlite_log(transactions.database)


async def test_a_failing_merge_is_a_failing_job_until_it_works(tmp_path):
    db = TempSqlite(tmp_path)
    async with opened(db) as store:
        await write_and_edit(store)
        await store.write(edits.change, "ann", 1, "ann", None)
    db.run("DELETE FROM search_index_data WHERE id > 10")
    async with one_node(tmp_path, database=db.url) as node:
        store = node.services.store
        (task,) = (one for one in node.jobs.tasks if one.name == TASK)

        async def list_causes():
            task.run_soon()
            await store.health.flush()
            records = (await store.read(health.read)).items()
            return [
                one.cause for (job, _), one in records if job.item == TASK and one.failing_since
            ]

        (cause,) = await eventually(list_causes, bool)
        assert "malformed" in cause or "corruption" in cause  # by SQLite's version
        db.run("INSERT INTO search_index (search_index) VALUES ('rebuild')")
        await eventually(list_causes, lambda causes: not causes)


async def test_the_upgrade_removes_the_words_of_earlier_erasures(tmp_path):
    db = TempSqlite(tmp_path)
    async with opened(db) as store:
        await write_and_edit(store)
    with open_database(db.url) as transactions:
        privacy.erase(transactions, DATA, "ann", desk="desk")
        db.run("DELETE FROM setting WHERE key = 'index_merges'")  # as an earlier release left it
        migration = importlib.import_module("zmqchat.store.migrations.0081_index_merge")
        for _ in range(2):
            migration.up(None, transactions.database)
    async with one_node(tmp_path, database=db.url) as node:
        assert await read_pieces(tmp_path) == PIECES
        await merge(node)
        assert await read_pieces(tmp_path) == []
