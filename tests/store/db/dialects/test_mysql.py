"""MySQL and MariaDB specifics: connections, errors, the clock and concurrent batches."""

import asyncio
import contextlib
import signal
import socket
import sys
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import peewee
import pymysql
import pytest

import zmqchat.store.database
from tests.features.search.searching import search_of
from tests.store.db.history_tables import HISTORY_TABLES
from tests.store.stores import (
    TempMysql,
    draft,
    log_in,
    mark,
    opened,
    send,
    store_draft,
)
from tests.support.certificates import make_certificates
from tests.support.client import until
from tests.support.databases import MISSING, USER, MariaServer, Server, is_installed
from tests.support.processes import PATIENCE_S, ROOT, wait_until
from zmqchat.config.environment import DB_PASSWORD_VARIABLE
from zmqchat.errors import ErrorCode, QueryTimeout, Refused, StartError, StoreUnavailable
from zmqchat.features.search.messages import MessageSearch
from zmqchat.store.accounts import accounts
from zmqchat.store.db import nodes
from zmqchat.store.db.dialects import dialect_from_url, mysql, mysql_connections
from zmqchat.store.db.dialects.base import Dialect, ErrorKind
from zmqchat.store.db.migrate import SCRIPTS, inspect_database, migrate
from zmqchat.store.db.records import Side
from zmqchat.store.db.transactions import open_database
from zmqchat.store.messages import conversations
from zmqchat.store.models import tables

PASSWORD = "pass@wörd/?"
NAMES = sorted(file.stem for file in SCRIPTS.glob("0*.py"))
_GROUP = {"group_replication_group_name": "aaaaaaaa-0000-0000-0000-000000000000"}


@pytest.fixture
def db(server: Server) -> TempMysql:
    """An empty database on the server that tests share."""
    return TempMysql(server)


# -- connections --------------------------------------------------------------------------------


def test_session_settings_override_server_defaults(db: TempMysql) -> None:
    database = dialect_from_url(db.url).database(for_writing=True)
    with database.connection_context():
        asked = (
            "SELECT @@collation_connection, @@character_set_client, @@time_zone,"
            " @@sql_mode, @@innodb_lock_wait_timeout, @@lock_wait_timeout, @@autocommit"
        )
        assert database.execute_sql(asked).fetchone() == (
            "utf8mb4_bin",
            "utf8mb4",
            "+00:00",
            "STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION",
            mysql_connections.LOCK_TIMEOUT_S,
            mysql_connections.LOCK_TIMEOUT_S,
            1,
        )
        # Its name differs between MySQL and MariaDB.
        isolation = (
            "SHOW VARIABLES WHERE variable_name IN ('tx_isolation', 'transaction_isolation')"
        )
        assert {value for _, value in database.execute_sql(isolation)} == {"READ-COMMITTED"}


@pytest.mark.parametrize("for_writing", [False, True])
def test_idle_connection_is_probed_before_a_network_forgets_it(
    db: TempMysql, for_writing: bool
) -> None:
    database = dialect_from_url(db.url).database(for_writing=for_writing)
    with database.connection_context():
        link = database.connection()._sock
        assert link.getsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE)
        assert link.getsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE) < 240


def test_connects_through_unix_socket(server: Server) -> None:
    name = server.fresh().rpartition("/")[2]
    assert migrate(dialect_from_url(server.socket_url(name))) != []


def test_unusable_database_gives_one_line_error_without_password(
    db: TempMysql, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv(DB_PASSWORD_VARIABLE, "geheim")
    port = db.server.port
    for url, message in [
        (db.url, r"Access denied for user 'zmqchat'@'127.0.0.1' \(using password: YES\)"),
        (db.url.replace(f":{port}/", ":1/"), r"Can't connect to MySQL server .*refused"),
        ("mysql://me@localhost/chat?ssl-mode=REQUIRED", "for TLS, replace it with ssl_ca="),
        ("mysql://me@localhost/chat?tls=1", "unknown option tls; expected one of socket, ssl_ca"),
    ]:
        with pytest.raises(StartError, match=message) as caught:
            migrate(dialect_from_url(url))
        assert str(caught.value).startswith("database")
        assert "geheim" not in str(caught.value)
        assert "\n" not in str(caught.value)
    monkeypatch.delenv(DB_PASSWORD_VARIABLE)
    with pytest.raises(StartError, match=r"/chat_none: Unknown database 'chat_none' \(1049\)"):
        migrate(dialect_from_url(db.server.url("chat_none")))


def test_unsuitable_server_is_refused(
    db: TempMysql, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    """An old version or a small packet limit is an error; weak durability is only a warning."""
    dialect = dialect_from_url(db.url)
    with monkeypatch.context() as patch:
        patch.setattr(mysql, "MIN_VERSIONS", dict.fromkeys(mysql.MIN_VERSIONS, (99, 1)))
        with pytest.raises(StartError, match=r"(MariaDB|MySQL) \d\S+; expected 99\.1 or later"):
            migrate(dialect)
    with monkeypatch.context() as patch:
        patch.setattr(mysql, "MIN_PACKET_BYTES", 2**40)
        with pytest.raises(StartError, match=r"max_allowed_packet is \d+; expected at least"):
            migrate(dialect)
    dialect.prepare()
    assert caplog.messages == []
    with _global(db.server, "innodb_flush_log_at_trx_commit", 2, otherwise=1):
        dialect.prepare()
        assert inspect_database(db.url).warnings == [
            "innodb_flush_log_at_trx_commit is 2; set it to 1, or a power failure may lose"
            " acknowledged messages"
        ]
    assert "innodb_flush_log_at_trx_commit is 2; set it to 1" in caplog.text


@pytest.mark.parametrize(
    ("variables", "warning"),
    [
        ({"log_bin": "ON", "sync_binlog": "0"}, "sync_binlog is 0; set it to 1"),
        ({"log_bin": "ON", "sync_binlog": "1"}, None),
        (_GROUP | {"group_replication_consistency": "EVENTUAL"}, "set it to BEFORE_ON_PRIMARY"),
        (_GROUP | {"group_replication_consistency": "BEFORE_ON_PRIMARY_FAILOVER"}, None),
    ],
)
def test_unsafe_cluster_settings_are_reported(
    variables: dict[str, str], warning: str | None
) -> None:
    safe = {"innodb_flush_log_at_trx_commit": "1", "log_bin": "OFF"}
    found = list(mysql._unsafe_settings(safe | variables))
    assert len(found) == (warning is not None)
    assert (warning or "") in "".join(found)


@contextlib.contextmanager
def _global(server: Server, name: str, value: int, *, otherwise: int) -> Iterator[None]:
    server.run(f"SET GLOBAL {name} = {value}")
    try:
        yield
    finally:
        server.run(f"SET GLOBAL {name} = {otherwise}")


async def test_migrated_database_needs_no_ddl_privileges(
    db: TempMysql, monkeypatch: pytest.MonkeyPatch
) -> None:
    migrate(dialect_from_url(db.url))
    user = "'clerk'@'127.0.0.1'"
    db.run(f"CREATE USER {user} IDENTIFIED BY '{PASSWORD}'")
    db.run(f"GRANT SELECT, INSERT, UPDATE, DELETE ON {db.name}.* TO {user}")
    monkeypatch.setenv(DB_PASSWORD_VARIABLE, PASSWORD)
    monkeypatch.setattr(db, "url", db.url.replace(USER, "clerk"))
    async with opened(db) as store:
        await log_in(store, "Ann", "s1")
        await store_draft(store, draft("u1", "hi", agent="Ann", login_epoch=1))
        assert await mark(store, "u1", Side.CUSTOMER, 1) == 1
        assert len(await store.write(nodes.cluster_secret)) == 32
        assert set((await store.problems()).values()) == {None}


# -- TLS ----------------------------------------------------------------------------------------


def test_server_certificate_is_verified(
    tmp_path: Path, server_type: type[Server], monkeypatch: pytest.MonkeyPatch
) -> None:
    make_certificates(tmp_path)
    monkeypatch.setenv(DB_PASSWORD_VARIABLE, PASSWORD)
    options = [f"--ssl-{kind}={tmp_path}/server.{end}" for kind, end in _SERVER_FILES]
    with server_type(tmp_path / "server", *options) as server:
        url = server.fresh()
        server.run(f"ALTER USER '{USER}'@'127.0.0.1' IDENTIFIED BY '{PASSWORD}' REQUIRE SSL")
        with pytest.raises(StartError, match="certificate verify failed: unable"):
            migrate(dialect_from_url(f"{url}?ssl_ca={tmp_path}/stranger.pem"))
        with pytest.raises(StartError, match=r"certificate is not valid for '127\.0\.0\.1'"):
            migrate(dialect_from_url(f"{url}?ssl_ca={tmp_path}/ca.pem"))
        named = url.replace("127.0.0.1", "localhost")
        for right in (
            f"{named}?ssl_ca={tmp_path}/ca.pem",
            f"{url}?ssl_ca={tmp_path}/ca.pem&ssl_verify_identity=false",
        ):
            database = dialect_from_url(right).database(for_writing=False)
            with database.connection_context():
                (_, cipher) = database.execute_sql("SHOW STATUS LIKE 'Ssl_cipher'").fetchone()
            assert cipher
        # TLS is also used without a CA.
        monkeypatch.setattr(mysql.Address, "is_loopback", False)
        assert migrate(dialect_from_url(url)) != []


async def test_documented_user_connects_on_the_same_machine(
    tmp_path: Path, server_type: type[Server], monkeypatch: pytest.MonkeyPatch
) -> None:
    """The user requires TLS, which local connections otherwise skip."""
    make_certificates(tmp_path)
    options = [f"--ssl-{kind}={tmp_path}/server.{end}" for kind, end in _SERVER_FILES]
    with server_type(tmp_path / "server", *options) as server:
        db = TempMysql(server)
        server.run(f"DROP USER '{USER}'@'127.0.0.1', '{USER}'@'localhost'")
        for (host,) in server.run("SELECT host FROM mysql.user WHERE user = ''"):
            server.run(f"DROP USER ''@'{host}'")  # distributions install no anonymous users
        sql = (ROOT / "docs/databases/zmqchat.sql").read_text()
        for statement in sql.split(";")[:-1]:
            server.run(statement)
        for db.url in (server.url("zmqchat"), server.socket_url("zmqchat")):
            monkeypatch.setenv(DB_PASSWORD_VARIABLE, "a long password")
            async with opened(db) as store:
                await store_draft(store, draft("u1", "hi"))
            monkeypatch.setenv(DB_PASSWORD_VARIABLE, "another one")
            with pytest.raises(StartError, match=r"YES\) \(1045\); wrong user or password"):
                migrate(dialect_from_url(db.url))


def test_user_that_requires_missing_tls_is_explained(
    tmp_path: Path, server_type: type[Server]
) -> None:
    with server_type(tmp_path / "server", server_type.WITHOUT_TLS) as server:
        server.run(f"ALTER USER '{USER}'@'127.0.0.1' REQUIRE SSL")
        causes = r"\) \(1045\); .* ZMQCHAT_DB_PASSWORD; also, the server offers no TLS, so the user"
        with pytest.raises(StartError, match=causes):
            migrate(dialect_from_url(server.fresh()))


_SERVER_FILES = (("cert", "pem"), ("key", "key"))


# -- errors -------------------------------------------------------------------------------------


def test_errors_are_classified(db: TempMysql) -> None:
    dialect = dialect_from_url(db.url)
    migrate(dialect)
    database = dialect.database(for_writing=True)
    add = "INSERT INTO node VALUES (1, 'n1', 1, '', '', '')"

    def error_kind(sql: str) -> tuple[ErrorKind, bool]:
        with pytest.raises(peewee.PeeweeException) as caught:
            database.execute_sql(sql)
        return dialect.error_kind(caught.value), dialect.is_disconnect(caught.value)

    with database.connection_context():
        database.execute_sql(add)
        assert error_kind(add) == (ErrorKind.DUPLICATE_KEY, False)
        assert error_kind("INSERT INTO node VALUES (2, 'n1', 1, '', '', '')") == (
            ErrorKind.DUPLICATE_KEY,
            False,
        )
        assert error_kind("INSERT INTO node VALUES (2, NULL, 1, '', '', '')") == _REFUSED
        assert error_kind(f"INSERT INTO node VALUES (2, '{65 * 'n'}', 1, '', '', '')") == _REFUSED
        assert error_kind("SELECT nonsense") == _REFUSED
        with db.server.connection(db.name) as other:
            other.begin()
            other.cursor().execute("SELECT * FROM node FOR UPDATE")
            assert error_kind("SELECT * FROM node FOR UPDATE NOWAIT") == (
                ErrorKind.TRANSIENT,
                False,
            )
        with _global(db.server, "read_only", 1, otherwise=0):
            assert error_kind("UPDATE node SET name = 'n2'") == (ErrorKind.TRANSIENT, True)
        (number,) = database.execute_sql("SELECT CONNECTION_ID()").fetchone()
        db.server.run(f"KILL {number}")
        for _ in range(2):  # reported by the server, then by the driver
            assert error_kind("SELECT 1") == (ErrorKind.TRANSIENT, True)
    assert dialect.error_kind(UnicodeEncodeError("utf-8", "x", 0, 1, "no")) is ErrorKind.PERMANENT


_REFUSED = (ErrorKind.PERMANENT, False)


@pytest.mark.parametrize(
    ("code", "lost"),
    [
        (1047, True),
        (1290, True),
        (1792, True),
        (1836, True),
        (3032, True),
        (3100, True),
        (3101, False),
        (3572, False),
    ],
)
def test_failover_errors_are_transient(code: int, lost: bool) -> None:
    dialect = mysql.MysqlDialect("mysql://zmqchat@127.0.0.1/zmqchat", "")
    error = pymysql.OperationalError(code, "as the server says it")
    assert (dialect.error_kind(error), dialect.is_disconnect(error)) == (ErrorKind.TRANSIENT, lost)


async def test_message_waits_while_the_account_is_locked(
    db: TempMysql, caplog: pytest.LogCaptureFixture
) -> None:
    change = f"ALTER USER '{USER}'@'127.0.0.1' ACCOUNT"
    async with opened(db) as store:
        db.run(f"{change} LOCK")
        try:
            db.cut_off()
            storing = asyncio.ensure_future(store_draft(store, draft("u1", "hi")))
            await until(
                "a refused login",
                lambda: storing.done() or "locked" in (store.counts.write_error or ""),
                lambda: caplog.text,
            )
        finally:
            db.run(f"{change} UNLOCK")
        await storing
    assert db.run("SELECT msg FROM message") == [("hi",)]


@pytest.mark.parametrize("greeting", [b"\xff\x29\x23#HY000no backend", b"\x0a"])
def test_any_failed_login_is_transient(greeting: bytes) -> None:
    """A proxy sends its own code, 9001, or a malformed greeting."""
    with socket.create_server(("127.0.0.1", 0)) as proxy, ThreadPoolExecutor(1) as pool:
        proxy.settimeout(PATIENCE_S)
        dialect = dialect_from_url(f"mysql://me@127.0.0.1:{proxy.getsockname()[1]}/chat")
        connecting = pool.submit(dialect.database(for_writing=True).connect)
        with proxy.accept()[0] as client:
            client.sendall(len(greeting).to_bytes(4, "little") + greeting)
            error = connecting.exception()
    assert isinstance(error, peewee.OperationalError)
    assert dialect.error_kind(error) is ErrorKind.TRANSIENT
    assert dialect.error_kind(pymysql.OperationalError(9001, "a statement")) is ErrorKind.PERMANENT


@pytest.mark.long
@pytest.mark.skipif(not is_installed(), reason=MISSING)
def test_other_connections_are_found_where_names_are_lowered(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """This uses MariaDB, since MySQL takes the option only when its data folder is created."""
    monkeypatch.setattr(mysql, "DISCONNECT_TIMEOUT_S", 0)
    with MariaServer(tmp_path / "server", "--lower-case-table-names=1") as server:
        dialect = dialect_from_url(server.fresh().replace("chat_", "Chat_"))
        with (
            dialect.database(for_writing=True).connection_context(),
            pytest.raises(StartError, match="is in use by"),
            dialect.exclusive(),
        ):
            pass


async def test_reconnects_after_server_closes_connections(db: TempMysql) -> None:
    async with opened(db) as store:
        await store_draft(store, draft("u1", "one"))
        assert await store.read(conversations.last_seq, "u1") == 1
        db.cut_off()
        assert await store.read(conversations.last_seq, "u1") == 1
        assert (await store_draft(store, draft("u1", "two"))).message.seq == 2
        assert store.counts.retries == 1
        assert set((await store.problems()).values()) == {None}


def test_command_survives_a_disconnect_between_transactions(db: TempMysql) -> None:
    """It may wait for a confirmation, or copy a backup, for longer than an idle timeout."""
    with open_database(db.url, may_create=True) as transactions:
        db.cut_off()
        accounts.ensure_desk_account(transactions, "desk", "Desk")
    assert db.run("SELECT name FROM user") == [("desk",)]


@pytest.mark.long
async def test_unresponsive_server_counts_as_lost(
    tmp_path: Path, server_type: type[Server], monkeypatch: pytest.MonkeyPatch
) -> None:
    """Reads fail; writes wait, and are stored exactly once when the server recovers."""
    monkeypatch.setattr(mysql, "RESPONSE_TIMEOUT_S", 2)
    with server_type(tmp_path / "server") as server:
        async with opened(TempMysql(server)) as store:
            await store_draft(store, draft("u1", "one"))
            server.send(signal.SIGSTOP)
            try:
                waiting = send(store, draft("u1", "two", client_id="c"))
                with pytest.raises(StoreUnavailable, match="the database is unavailable"):
                    await store.read(conversations.last_seq, "u1")
                await until("a retry", lambda: store.counts.retries > 0, lambda: store.counts)
                assert not waiting.done()
            finally:
                server.send(signal.SIGCONT)
            await waiting
            assert [m.msg for m in (await store.read(conversations.read_page, "u1")).messages] == [
                "one",
                "two",
            ]


@pytest.mark.long
def test_long_statement_is_aborted_only_if_server_hangs(
    db: TempMysql, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(mysql, "RESPONSE_TIMEOUT_S", 2)
    monkeypatch.setattr(mysql_connections, "PROBE_INTERVAL_S", 0.05)
    database = dialect_from_url(db.url).database(for_writing=False, no_timeout=True)

    def sleep(seconds: float) -> object:
        with database.connection_context():
            return database.execute_sql("SELECT SLEEP(%s)", (seconds,)).fetchone()

    assert sleep(2.5) == (0,)
    sleeping = "SELECT id FROM information_schema.processlist WHERE info LIKE 'SELECT SLEEP(600%'"
    with ThreadPoolExecutor(1) as pool:
        waiting = pool.submit(sleep, 600)
        wait_until(lambda: bool(db.run(sleeping)), "the statement", state=lambda: waiting)
        db.server.send(signal.SIGSTOP)
        try:
            with pytest.raises(peewee.OperationalError, match="Lost connection"):
                waiting.result(timeout=PATIENCE_S)
        finally:
            db.server.send(signal.SIGCONT)


async def test_slow_query_is_cancelled_and_not_retried(
    db: TempMysql, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(mysql, "QUERY_TIMEOUT_S", 0.2)
    calls: list[str] = []
    columns = "information_schema.columns"

    def slow(database: Any, *_: object) -> Any:
        calls.append("slow")
        sql = f"SELECT COUNT(*) FROM {columns} a, {columns} b, {columns} c, {columns} d"
        return database.execute_sql(sql).fetchone()

    async with opened(db) as store:
        assert await store.read(conversations.last_seq, "u1") == 0  # so the connection is not new
        with pytest.raises(QueryTimeout):
            await store.read(slow)
        with pytest.raises(QueryTimeout):
            await store.write(lambda transactions: slow(transactions.reader))
        monkeypatch.setattr(MessageSearch, "page", lambda *_: slow(store._database))
        with pytest.raises(Refused) as caught:
            await search_of(store).messages("the", None, 30)
        assert caught.value.code is ErrorCode.TOO_COMMON
        assert len(calls) == 3
        running = "SELECT id FROM information_schema.processlist WHERE info LIKE 'SELECT COUNT%'"
        assert db.run(running) == []


async def test_writes_and_registration_wait_for_writable_server(
    db: TempMysql, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with opened(db) as store:
        with _global(db.server, "read_only", 1, otherwise=0):
            with monkeypatch.context() as patch:
                patch.setattr(zmqchat.store.database, "WRITE_TIMEOUT_S", 0.05)
                with pytest.raises(StoreUnavailable, match="read-only"):
                    await store.write(accounts.save_customer, "u1", "Zoe")
            registering = asyncio.ensure_future(store.register("n2", http="", url="", mesh=""))
            await asyncio.wait([registering], timeout=0.2)
            assert not registering.done()
        assert (await registering).name == "n2"


def test_missing_driver_error_names_the_extra(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "pymysql", None)
    monkeypatch.delitem(sys.modules, "zmqchat.store.db.dialects.mysql")
    with pytest.raises(StartError, match=r"needs zmqchat\[mysql\]"):
        dialect_from_url("mysql://me@localhost/chat")


# -- the clock ----------------------------------------------------------------------------------


async def test_timestamps_use_server_clock(db: TempMysql, monkeypatch: pytest.MonkeyPatch) -> None:
    async with opened(db) as store:
        first = await store.register("n1", http="", url="", mesh="")
        now = "SET timestamp = UNIX_TIMESTAMP('2033-05-18 03:33:20.123')"
        monkeypatch.setattr(mysql_connections, "_SETTINGS", (*mysql_connections._SETTINGS, now))
        db.cut_off()
        stored = await store_draft(store, draft("u1", "hi"))
        assert stored.message.create_time == "2033-05-18T03:33:20.123Z"
        assert await store.time_ms() == 2_000_000_000_123
        (state,) = await store.read(conversations.changed_since, 2_000_000_000_123, 10)
        assert state.updated_at_ms == 2_000_000_000_123
        again = await store.register("n1", http="", url="", mesh="")
        assert first.incarnation < again.incarnation == 2_000_000_000_123


# -- migrations ---------------------------------------------------------------------------------


def test_interrupted_migration_is_resumed(db: TempMysql) -> None:
    """The server commits each table and index separately."""
    whole, half = db, TempMysql(db.server)
    for each in (whole, half):
        migrate(dialect_from_url(each.url))
    half.run("DROP INDEX message_client_id_conversation_id_author ON message")
    half.run("DROP TABLE node")
    for history in HISTORY_TABLES:
        half.run(f"DELETE FROM {history}")
    assert migrate(dialect_from_url(half.url)) == NAMES
    for table in (model._meta.table_name for model in tables()):
        assert _shape(half, table) == _shape(whole, table)


def _shape(db: TempMysql, table: str) -> set[str]:
    (row,) = db.run(f"SHOW CREATE TABLE {table}")
    return {line.rstrip(",") for line in row[1].splitlines()}


def test_migration_waits_for_lock_until_timeout(
    db: TempMysql, monkeypatch: pytest.MonkeyPatch
) -> None:
    dialect: Dialect = dialect_from_url(db.url)
    with dialect.migration_lock():
        with monkeypatch.context() as patch:
            patch.setattr(mysql, "MIGRATION_LOCK_TIMEOUT_S", 0)
            with pytest.raises(StartError, match="has held the lock"):
                migrate(dialect)
        done: list[list[str]] = []
        thread = threading.Thread(target=lambda: done.append(migrate(dialect)))
        thread.start()
        thread.join(0.2)
        assert done == []
    thread.join(PATIENCE_S)
    assert done == [NAMES]


@pytest.mark.parametrize(
    ("password", "hint"),
    [("", "no password was given; set ZMQCHAT_DB_PASSWORD"), ("x", "check ZMQCHAT_DB_PASSWORD")],
)
def test_access_denied_error_names_password_variable(password: str, hint: str) -> None:
    dialect = mysql.MysqlDialect("mysql://chat@127.0.0.1/chat", password)
    refused = pymysql.err.OperationalError(1045, "Access denied for user 'chat'")
    assert dialect.explain(refused).endswith(hint)
