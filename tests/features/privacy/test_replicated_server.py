"""Deletions and imports on a server that logs rows for replicas, and limits transactions."""

import asyncio
from pathlib import Path

import pymysql
import pytest

from tests.cli.runner import NODES
from tests.features.importing.sources.archive.archives import export_archive, import_archive
from tests.features.importing.sources.mbox import mailbox
from tests.store.messages.uploading import CHUNK, upload, with_file
from tests.store.stores import TempMysql, draft, opened, store_draft
from zmqchat.config import Retention
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy, purge, retention, server_logs
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.migrate import migrate
from zmqchat.store.db.transactions import open_database
from zmqchat.store.messages import edits, files
from zmqchat.store.models.incoming_mail import IncomingMailTable

LIMIT_BYTES = 2 * 2**20
CHUNKS = LIMIT_BYTES // len(CHUNK) + 2


@pytest.fixture(scope="module")
def primary(server_type, tmp_path_factory):
    options = ("--log-bin=binlog", "--binlog-format=ROW", f"--max-binlog-cache-size={LIMIT_BYTES}")
    options += ("--sync-binlog=1", "--loose-binlog-annotate-row-events=OFF")
    with server_type(tmp_path_factory.mktemp("primary"), *options) as running:
        yield running


@pytest.fixture
def db(primary):
    return TempMysql(primary)


async def send_large_file(store, name):
    file = await upload(store, name, chunks=CHUNKS)
    await store_draft(store, with_file(draft(name, "a scan"), file))
    return file


def add_long_mails(transactions, name):
    text = "x" * 100_000
    row = {"key": "", "mailbox": "shop", "address": "", "envelope": "{}", "at": 1}
    for _ in range(LIMIT_BYTES // len(text)):
        with transactions.write():
            insert = IncomingMailTable.insert(row, customer=name, body=text, folded=text)
            insert.execute(transactions.database)


def count(db, table):
    return db.run(f"SELECT COUNT(*) FROM {table}")[0][0]


def erase_ann(transactions):
    assert privacy.erase(transactions, DATA, "ann", desk="desk")["file"] == 1


def purge_old(transactions):
    assert purge.purge(transactions, DATA, days=1)[purge.UNATTACHED_UPLOADS] == 0


def expire_old(transactions):
    periods = Retention(conversations_days=1)
    while retention.is_due(transactions.database, periods, transactions.now_ms()):
        retention.step(transactions, DATA, periods)


@pytest.mark.parametrize("delete", [erase_ann, purge_old, expire_old])
async def test_more_than_one_transaction_holds_is_deleted(db, delete):
    async with opened(db) as store:
        await send_large_file(store, "ann")
        await store.write(add_long_mails, "ann")
        db.run("UPDATE message SET create_time = 1")
        for table in ("file_chunk", "incoming_mail"):
            with pytest.raises(pymysql.Error, match="max_binlog_cache_size"):
                db.run(f"DELETE FROM {table}")
        kept = await send_large_file(store, "bob")
        with open_database(db.url) as transactions:
            delete(transactions)
        assert await store.read(files.read_whole, "bob", kept.id) == CHUNK * CHUNKS
    assert [count(db, table) for table in ("file", "file_chunk", "incoming_mail")] == [1, CHUNKS, 0]


async def test_withdrawn_file_is_unreadable_at_once_and_deleted_by_cleanup_or_erasure(db):
    async with opened(db) as store:
        for seq, finish in enumerate(
            (files.delete_unsent, lambda one: privacy.erase(one, DATA, "ann", desk="desk")), 1
        ):
            file = await send_large_file(store, "ann")
            await store.write(edits.change, "ann", seq, "ann", None)
            assert await store.read(files.find, "ann", file.id) is None
            assert await store.open_files().read_range(file.id, 0, 1) is None
            await store.write(finish)
            assert count(db, "file") == count(db, "file_chunk") == 0


def test_long_quotes_of_one_contact_are_imported(db, tmp_path, request):
    """An import's transactions are larger than those of a deletion."""
    limit_bytes, set_limit = 5 * 2**20, "SET GLOBAL max_binlog_cache_size ="
    db.run(f"{set_limit} {limit_bytes}")
    request.addfinalizer(lambda: db.run(f"{set_limit} {LIMIT_BYTES}"))
    text = f"Any news?\n\nOn 4 Mar 2019, {mailbox.SHOP} wrote:\n" + f"> {'word ' * 150}\n" * 125
    mails = (mailbox.question(number, text, number - 1) for number in range(1, 35))
    migrate(dialect_from_url(db.url))
    mailbox.run_import(db.url, mailbox.write(tmp_path / "Inbox", *mails))
    second = TempMysql(db.server)
    import_archive(second, asyncio.run(export_archive(db, tmp_path / "all.zip")))
    for one in (db, second):
        ((size,),) = one.run("SELECT SUM(LENGTH(body) + LENGTH(folded)) FROM incoming_mail")
        assert size > limit_bytes
        assert count(one, "incoming_mail") == 34


def test_erase_names_the_log_that_keeps_a_copy(db, run):
    async def write():
        async with opened(db) as store:
            await store_draft(store, draft("ann", "my diagnosis"))

    asyncio.run(write())
    Path("nodes.yaml").write_text(f"database: {db.url}\n{NODES}")
    for option in ("--yes", "--verify"):
        result = run("erase", "--user", "ann", option)
        assert result.code == 0
        assert result.err == [
            "this covers the tables; the database server may keep copies in:",
            "  the binary log, until it expires or is purged",
        ]
    logs = db.server.folder.glob("data/binlog.0*")
    assert any(b"my diagnosis" in log.read_bytes() for log in logs)


def test_shipped_server_keeps_no_log_and_needs_no_dns(server):
    database = dialect_from_url(server.fresh()).database(for_writing=False)
    with database.connection_context():
        assert server_logs.list_enabled(database) == []
    assert server.run("SELECT @@skip_name_resolve") == [(1,)]
