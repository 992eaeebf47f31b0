"""A process that stops responding loses every lock that it holds in a database server.

To the server, a connection that a test leaves unused looks like that of a frozen process.
"""

import asyncio
import contextlib
import signal
import struct
import sys
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import peewee
import pymysql
import pytest

from tests.store.stores import ReusedMysql, TempMysql, draft, opened, store_draft
from tests.support.processes import PATIENCE_S, Process, wait_until
from zmqchat.features.labels import queries as labels
from zmqchat.store.db.dialects import dialect_from_url, mysql_connections
from zmqchat.store.db.dialects.base import Database, ErrorKind
from zmqchat.store.db.migrate import migrate
from zmqchat.store.db.records import LOOK_BACK_MS
from zmqchat.store.db.transactions import Transactions, open_database
from zmqchat.store.writer.batch import Batch

EXPIRY_S = 2
LOCK_NAMES = "SELECT id FROM setting WHERE `key` = 'erase_key' FOR UPDATE"


@pytest.fixture
def db(reused_mysql: ReusedMysql) -> TempMysql:
    return reused_mysql.emptied()


@pytest.fixture
def short_expiry(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(mysql_connections, "LOCK_EXPIRY_S", EXPIRY_S)


def connection_id(database: Database) -> int:
    return int(database.execute_sql("SELECT CONNECTION_ID()").fetchone()[0])


def await_closed(db: TempMysql, *ids: int) -> None:
    def remaining() -> list[tuple[Any, ...]]:
        return [row for row in db.run("SHOW PROCESSLIST") if row[0] in ids]

    wait_until(lambda: not remaining(), "connections to expire", state=remaining, every_s=0.1)


@contextlib.contextmanager
def node_connection(db: TempMysql, *, for_writing: bool = True) -> Iterator[Database]:
    database = dialect_from_url(db.url).database(for_writing=for_writing)
    with database.connection_context():
        yield database


def test_late_commits_stay_within_the_look_back() -> None:
    """Nodes and clients would miss a change that is committed later."""
    longest_s = mysql_connections.LOCK_TIMEOUT_S + mysql_connections.LOCK_EXPIRY_S
    assert longest_s * 1000 < LOOK_BACK_MS


@pytest.mark.usefixtures("short_expiry")
def test_stalled_connections_are_closed_and_idle_ones_are_not(db: TempMysql) -> None:
    """One stalls between statements, one within a statement, and one within a result."""
    dialect = dialect_from_url(db.url)
    with (
        node_connection(db) as idle,
        node_connection(db) as between,
        node_connection(db) as sending,
        node_connection(db, for_writing=False) as reading,
    ):
        with idle.atomic():
            idle.execute_sql(LOCK_NAMES)
        ids = [connection_id(database) for database in (between, sending, reading)]
        for database in (between, sending):
            database.begin()
            database.execute_sql("INSERT INTO label VALUES (NULL, 'a', UUID(), 1)")
        header = struct.pack("<I", 1000)  # the length of the statement
        sending.connection()._sock.sendall(header + b"\x03SELECT")
        large = "SELECT REPEAT(a.name, 50000) FROM schema_migration a, schema_migration b"
        reading.connection()._execute_command(pymysql.constants.COMMAND.COM_QUERY, large)
        await_closed(db, *ids)
        assert connection_id(idle)
        for resume in (between.commit, sending.commit, reading.connection()._read_query_result):
            with pytest.raises(mysql_connections.ERRORS) as caught:
                resume()
            assert dialect.error_kind(caught.value) is ErrorKind.TRANSIENT
            assert dialect.is_disconnect(caught.value)
    assert db.run("SELECT * FROM label") == []


@pytest.mark.usefixtures("short_expiry")
async def test_batch_that_outlasts_its_locks_is_stored_once(
    db: TempMysql, monkeypatch: pytest.MonkeyPatch
) -> None:
    stalled, woken, write = threading.Event(), threading.Event(), Batch.write

    def write_and_stall(batch: Batch, *args: Any, **options: Any) -> None:
        write(batch, *args, **options)
        if not stalled.is_set():
            stalled.set()
            woken.wait(PATIENCE_S)

    async with opened(db, "n1") as frozen, opened(db, "n2") as other:
        await store_draft(frozen, draft("u1", "one"))
        monkeypatch.setattr(Batch, "write", write_and_stall)
        late = asyncio.ensure_future(store_draft(frozen, draft("u1", "three")))
        await asyncio.to_thread(stalled.wait, PATIENCE_S)
        await store_draft(other, draft("u1", "two"))
        woken.set()
        assert (await late).message.seq == 3
    assert db.run("SELECT msg FROM message ORDER BY seq") == [("one",), ("two",), ("three",)]


async def test_serialized_transaction_stops_changes_but_not_messages(db: TempMysql) -> None:
    async with opened(db) as store:
        with open_database(db.url) as transactions, transactions.serialized():
            await store_draft(store, draft("u1", "hi"))
            # Nodes of release 0.3 take the name lock exclusively for the same changes.
            with pytest.raises(pymysql.OperationalError, match=r"(?i)lock"):
                db.run(f"{LOCK_NAMES} NOWAIT")
            creating = asyncio.ensure_future(store.write(labels.create, "refund"))
            await asyncio.wait([creating], timeout=0.2)
            assert not creating.done()
        assert (await creating).name == "refund"


@pytest.mark.usefixtures("short_expiry")
def test_running_command_keeps_its_locks(db: TempMysql) -> None:
    """A restore prepares its copy of the backup for minutes."""
    with dialect_from_url(db.url).migration_lock() as database, node_connection(db) as stalled:
        stalled.begin()
        await_closed(db, connection_id(stalled))
        holder = db.run(f"SELECT IS_USED_LOCK('zmqchat.{db.name}')")
        assert holder == [(connection_id(database),)]


FROZEN_MIGRATION = """
import os, signal, sys
from zmqchat.errors import DatabaseDown
from zmqchat.store.db import migrate
from zmqchat.store.db.dialects import dialect_from_url, mysql_connections

def freeze_and_run(dialect, database, scripts, **options):
    print("locked", flush=True)
    os.kill(os.getpid(), signal.SIGSTOP)
    database.execute_sql("DELETE FROM schema_migration")

mysql_connections.LOCK_EXPIRY_S = 2
migrate._run = freeze_and_run
try:
    migrate.migrate(dialect_from_url(sys.argv[1]))
except DatabaseDown:
    print("will retry")
"""


def test_frozen_migration_loses_its_lock_and_cannot_continue(db: TempMysql, tmp_path: Path) -> None:
    with Process(tmp_path / "log", (sys.executable, "-c", FROZEN_MIGRATION, db.url)) as frozen:
        frozen.expect("locked")
        assert migrate(dialect_from_url(db.url)) == []
        frozen.send(signal.SIGCONT)
        frozen.expect("will retry")
    assert db.run("SELECT name FROM schema_migration")


def test_schema_change_outwaits_a_frozen_reader(db: TempMysql) -> None:
    with node_connection(db) as frozen, dialect_from_url(db.url).migration_lock() as database:
        frozen.begin()
        frozen.execute_sql("SELECT * FROM label")
        database.execute_sql("ALTER TABLE label COMMENT ''")


def test_expired_transaction_reports_the_lost_connection(db: TempMysql) -> None:
    def change(transactions: Transactions) -> None:
        with transactions.write():
            db.cut_off()
            labels.read(transactions.database)

    with open_database(db.url) as transactions, pytest.raises(peewee.PeeweeException) as caught:
        change(transactions)
    assert "connection" in dialect_from_url(db.url).explain(caught.value).lower()
