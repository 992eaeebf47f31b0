"""Restores to database servers that limit the size of a transaction."""

import asyncio
import contextlib
import itertools
import socket
import sqlite3
import subprocess
import sys
import tempfile
from types import SimpleNamespace

import pytest

from tests.cli.runner import NODES
from tests.store.messages.uploading import CHUNK, upload, with_file
from tests.store.snapshots import load_snapshot, take_snapshot
from tests.store.stores import TempMysql, TempSqlite, draft, opened, store_draft
from tests.support.database_clusters import HAPROXY, MAX_TRANSACTION_BYTES, Galera, GroupReplication
from tests.support.databases import MysqlServer
from tests.support.processes import PATIENCE_S, Process
from tests.support.releases import unpack
from zmqchat.errors import StartError
from zmqchat.features.backup import backup
from zmqchat.features.backup.server_restore import MIN_LIMIT_BYTES
from zmqchat.features.backup.source_file import working_copy
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.store.db import backup_health
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.dialects.mysql_connections import ServerDatabase
from zmqchat.store.db.migrate import HalfRestoredError, inspect_database
from zmqchat.store.db.transactions import open_database
from zmqchat.store.db.write_counters import WriteCounters
from zmqchat.store.models.imports import ERASED_ADDRESS_ORIGIN

pytestmark = pytest.mark.long

LARGE_LIMIT = 2**30
SIGN_OUTS = 501  # more than one batch
# These have the time of the restore, or its random epoch.
VARYING_TABLES = ("audit", "erasure", "service_health", "setting")


class Killed(BaseException):
    """Ends a restore without its error handling."""


def restore(url, file, **options):
    return backup.restore(url, DATA, file, desk="super_admin", **options)


def interrupt_restore(url, file):
    def report(text):
        if text.startswith("copied") and text.endswith("file_chunk"):
            raise Killed

    with pytest.raises(Killed):
        restore(url, file, report=report)


async def add_customer(db, name, chunks=1):
    async with opened(db) as store:
        file = await upload(store, name, chunks=chunks)
        await store_draft(store, with_file(draft(name, f"from {name}"), file))


class ChangedShop:
    """A backup, and a database that has since gained every kind of carry-over."""

    def __init__(self, server, file):
        self.db = db = TempMysql(server)
        self.file = file
        asyncio.run(add_customer(db, "ann", chunks=3))
        asyncio.run(add_customer(db, "erased"))
        db.run("INSERT INTO letter VALUES (1, 'bea', 'c', '', '', NULL, 'draft', 'v', '{}', 1, 1)")
        backup.save(db.url, file)
        asyncio.run(add_customer(db, "later"))
        with open_database(db.url) as transactions:
            privacy.erase(transactions, DATA, "erased", desk="super_admin")
            backup_health.expect(transactions, backup_health.OFFSITE)
        sign_outs = ", ".join(f"('s{number}', 1)" for number in range(SIGN_OUTS))
        db.run(f"INSERT INTO sign_out (sign_in, at) VALUES {sign_outs}")
        db.run("INSERT INTO channel_key VALUES (1, 'deleted mail')")
        db.run(f"INSERT INTO import_key VALUES (1, {ERASED_ADDRESS_ORIGIN}, 77, 1)")
        db.run("UPDATE letter SET state = 'sent', content = NULL")
        self.before = take_snapshot(db)

    def limit(self, size):
        self.db.run(f"SET GLOBAL max_binlog_cache_size = {size}")

    def reset(self):
        self.limit(LARGE_LIMIT)
        self.db.run("DROP TABLE IF EXISTS restore_carryover")
        load_snapshot(self.db, self.before)
        self.limit(MIN_LIMIT_BYTES)

    def read_restored(self):
        """Check the carry-over, and return the rows that every restore must agree on."""
        run = self.db.run
        assert run("SELECT msg FROM message") == [("from ann",)]
        assert run("SELECT data FROM file_chunk") == [(CHUNK,)] * 3
        assert run("SELECT name_hash FROM erasure") == [self.before["erasure"][0][1:2]]
        assert run("SELECT COUNT(*) FROM sign_out") == [(SIGN_OUTS,)]
        assert run("SELECT key_hash FROM channel_key") == [("deleted mail",)]
        assert (77,) in run("SELECT key_hash FROM import_key")
        assert run("SELECT state, content FROM letter") == [("sent", None)]
        assert run("SELECT item FROM service_health") == [("offsite",)]
        rows = take_snapshot(self.db)
        return rows | {table: len(rows[table]) for table in VARYING_TABLES}

    def read_state(self):
        try:
            inspect_database(self.db.url)
        except HalfRestoredError:
            return "half restored"
        if take_snapshot(self.db).items() >= self.before.items():
            return "unchanged"
        self.read_restored()
        return "restored"


@pytest.fixture(scope="module")
def shared_shop(server_type, tmp_path_factory):
    folder = tmp_path_factory.mktemp("limited")
    # MySQL tolerates a small excess over its limit. With this it logs statements, as MariaDB does.
    statements = "--loose-binlog-rows-query-log-events"
    with server_type(folder, "--log-bin=binlog", "--binlog-format=ROW", statements) as server:
        yield ChangedShop(server, folder / "chat.backup")


@pytest.fixture
def shop(shared_shop):
    shared_shop.reset()
    return shared_shop


@contextlib.contextmanager
def killing_at(step):
    """Cut the connection before a lasting change, so that no cleanup reaches the server."""
    steps = itertools.count()
    execute_sql = ServerDatabase.execute_sql
    commit = ServerDatabase.commit

    def count_step(database):
        if next(steps) == step:
            database.connection()._sock.shutdown(socket.SHUT_RDWR)
            database.connection()._force_close()
            raise Killed

    def counting_commit(database):
        count_step(database)
        commit(database)

    def counting_execute(database, sql, params=None):
        if sql.split()[0] in ("CREATE", "DROP"):
            count_step(database)
        return execute_sql(database, sql, params)

    with pytest.MonkeyPatch.context() as patch, contextlib.suppress(Killed):
        patch.setattr(ServerDatabase, "commit", counting_commit)
        patch.setattr(ServerDatabase, "execute_sql", counting_execute)
        yield


def test_repeat_after_a_kill_at_any_step_ends_like_one_transaction(shop):
    shop.limit(LARGE_LIMIT)
    restore(shop.db.url, shop.file)
    expected = shop.read_restored()
    states = []
    for step in itertools.count():
        shop.reset()
        with killing_at(step):
            restore(shop.db.url, shop.file)
            break
        states.append(shop.read_state())
        assert restore(shop.db.url, shop.file).erasures == 1
        assert shop.read_restored() == expected, step
    assert shop.read_restored() == expected
    order = [state for state, _ in itertools.groupby(states)]
    assert order == ["unchanged", "half restored", "restored"]


def test_restore_that_fits_is_all_or_nothing(shop):
    shop.limit(4 * MIN_LIMIT_BYTES)
    interrupt_restore(shop.db.url, shop.file)
    assert take_snapshot(shop.db) == shop.before


def test_steps_follow_if_only_the_server_finds_it_too_large(shop):
    shop.limit(7 * len(CHUNK) + 8192)  # the old and the new chunks, without the rows' overhead
    reports = []
    restore(shop.db.url, shop.file, report=reports.append)
    assert reports.count("deleted 2 of 2 rows of message") == 2
    shop.read_restored()


def test_refusals_come_before_the_first_deletion(shop, run, tmp_path):
    (tmp_path / "nodes.yaml").write_text(f"{NODES}database: {shop.db.url}\n")
    (tmp_path / "damaged").write_bytes(shop.file.read_bytes().replace(CHUNK[:256], bytes(256)))
    assert "checksum mismatch" in run("restore", "damaged", "--yes").err[0]
    shop.limit(4096)
    with pytest.raises(StartError, match="limits a transaction to 4096 bytes"):
        restore(shop.db.url, shop.file)
    assert take_snapshot(shop.db) == shop.before


def test_commands_refuse_a_half_restored_database_until_the_repeat(shop, run, tmp_path):
    (tmp_path / "nodes.yaml").write_text(f"{NODES}database: {shop.db.url}\n")
    interrupt_restore(shop.db.url, shop.file)
    with pytest.raises(StartError, match="is half restored"):  # the first repeat fails too
        restore(shop.db.url, shop.file, report=lambda _: shop.db.cut_off())
    for command in ("backup new", "db migrate", "db status", "confirm-restore"):
        assert "is half restored" in run(*command.split()).err[-1]
    with pytest.raises(HalfRestoredError):
        asyncio.run(add_customer(shop.db, "early"))
    assert "re-applied 1 erasure" in run("restore", str(shop.file)).out
    shop.read_restored()


def test_backup_notices_a_restore_that_began_after_it(shop, tmp_path):
    url = shop.db.url
    with pytest.raises(HalfRestoredError):
        backup.save(url, tmp_path / "new", write_base=lambda _: interrupt_restore(url, shop.file))
    assert not list(tmp_path.glob("new*"))


def test_node_that_was_cut_off_cannot_write_after_the_first_deletion(shop):
    database = dialect_from_url(shop.db.url).database(for_writing=True)
    counters = WriteCounters(database, 1)

    def try_to_write(_):
        with database.connection_context(), counters.borrow() as counter:
            assert counter.increment(database.cursor()) is None
        raise Killed

    with pytest.raises(Killed):
        restore(shop.db.url, shop.file, report=try_to_write)


def test_the_last_release_refuses_a_half_restored_database(shop, tmp_path):
    interrupt_restore(shop.db.url, shop.file)
    unpack(folder := tmp_path / "released")
    nodes = 'auth: {mode: open}\nnodes: [{name: n1, http: "127.0.0.1:0"}]'
    (folder / "nodes.yaml").write_text(f"{nodes}\ndatabase: {shop.db.url}\n")
    for command in ("node --name n1", "backup new"):
        argv = (sys.executable, "-m", "zmqchat", *command.split())
        done = subprocess.run(argv, cwd=folder, capture_output=True, text=True, timeout=PATIENCE_S)
        assert done.returncode
        assert "is half restored" in done.stdout + done.stderr


def test_copy_of_a_killed_restore_is_deleted_by_the_next(tmp_path, monkeypatch):
    file = tmp_path / "file"
    with contextlib.closing(sqlite3.connect(file)) as connection:
        connection.execute("CREATE TABLE t (c)")
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    program = f"""
import pathlib, signal
from zmqchat.features.backup.source_file import working_copy
with working_copy(pathlib.Path({str(file)!r})):
    print("copied", flush=True)
    signal.pause()
"""
    argv = (sys.executable, "-c", program)
    with Process(tmp_path / "log", argv, env={"TMPDIR": str(tmp_path)}) as other:
        other.expect("copied")
        with working_copy(file):
            assert len(list(tmp_path.glob("*/restored.db"))) == 2
        other.kill()
    with working_copy(file) as copy:
        assert list(tmp_path.glob("*/restored.db")) == [copy]


def test_replicated_database_is_restored_beyond_its_limit(server_type, tmp_path):
    kind = GroupReplication if server_type is MysqlServer else Galera
    if kind is Galera and HAPROXY is None:
        pytest.skip("haproxy is missing")
    source = TempSqlite(tmp_path)
    chunks = MAX_TRANSACTION_BYTES // len(CHUNK) - 1
    asyncio.run(add_customer(source, "ann", chunks))
    # Only the overhead of these rows exceeds the limit, so the server must reject a first attempt.
    source.run(
        "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 10000)"
        " INSERT INTO import_key SELECT i, 9, i, 0 FROM n"
    )
    source.run("INSERT INTO sqlite_sequence VALUES ('label', 700)")
    backup.save(source.url, file := tmp_path / "chat.backup")
    with kind(tmp_path / "cluster") as cluster:
        url = cluster.fresh()
        name = url.rpartition("/")[2]
        reports = []
        restore(url, file, report=reports.append)
        assert reports.count("copied 1 of 1 rows of message") == 2
        # As after stopping a node, MySQL Router keeps the closed connections for a while.
        asyncio.run(add_customer(SimpleNamespace(url=url), "carl"))
        interrupt_restore(url, file)
        with pytest.raises(HalfRestoredError):
            inspect_database(url)
        member = cluster.members[1] if kind is Galera else cluster.writer()
        restore(member.url(name), file)
        assert member.run("SELECT data FROM file_chunk", name) == [(CHUNK,)] * chunks
        member.run("INSERT IGNORE INTO label () VALUES ()", name)
        assert member.run("SELECT id > 700 FROM label", name) == [(1,)]
        asyncio.run(add_customer(SimpleNamespace(url=url), "bob"))
        attached = "SELECT m.author FROM file f JOIN message m ON m.id = f.message ORDER BY 1"
        assert cluster.run(attached, name) == [("ann",), ("bob",)]
