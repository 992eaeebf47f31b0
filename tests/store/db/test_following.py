"""A store follows its database to another server, and proves the loss of commits."""

import asyncio
import contextlib
import threading
import types

import peewee
import pymysql
import pytest

from tests.store.snapshots import load_snapshot, read_epoch, take_snapshot
from tests.store.stores import TempMysql, TempSqlite, draft, opened, send, store_draft
from tests.support.client import until
from tests.support.database_clusters import HAPROXY, Galera
from tests.support.databases import USER, MariaServer
from tests.support.processes import PATIENCE_S, wait_until
from tests.tools.faults.links import Network, RequestFault, Way
from zmqchat.errors import ErrorCode, Refused, StoreUnavailable
from zmqchat.store.db import epochs, key_values
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.dialects.mysql_connections import ServerDatabase
from zmqchat.store.db.following import DatabaseFollower
from zmqchat.store.db.migrate import migrate
from zmqchat.store.outbound.event_queue import claim_all_answers

RARE_PROBES = "zmqchat.store.db.following.RARE_PROBE_INTERVAL_S"


@pytest.fixture
def db(reused_mysql):
    return reused_mysql.emptied()


@contextlib.asynccontextmanager
async def following(db, number=1):
    async with opened(db, f"n{number}") as store:
        await store.follow(number, claim_all_answers)
        yield store


@contextlib.contextmanager
def proxied(db):
    with Network() as network:
        address = f"127.0.0.1:{db.server.port}"
        link = network.link(address)
        yield link, types.SimpleNamespace(url=db.url.replace(address, link.address))


def put_value(transactions):
    with transactions.write():
        key_values.put(transactions.database, "some", "value")


def read_port(database):
    return database.execute_sql("SELECT @@port").fetchone()[0]


def attach_replica(primary, replica):
    """Make a server look like a primary. The test copies the data itself."""
    if not isinstance(primary, MariaServer):
        primary.run("SET GLOBAL enforce_gtid_consistency = ON")
        for mode in ("OFF_PERMISSIVE", "ON_PERMISSIVE", "ON"):
            primary.run(f"SET GLOBAL gtid_mode = {mode}")
        return
    primary.run("GRANT REPLICATION SLAVE ON *.* TO replica@'127.0.0.1' IDENTIFIED BY 'secret'")
    replica.run("SET GLOBAL server_id = 2")
    replica.run(
        f"CHANGE MASTER TO master_host = '127.0.0.1', master_port = {primary.port},"
        " master_user = 'replica', master_password = 'secret'"
    )
    replica.run("START SLAVE IO_THREAD")
    query = "SHOW GLOBAL STATUS LIKE 'Slave_connections'"
    wait_until(
        lambda: int(primary.run(query)[0][1]), "the replica", state=lambda: primary.run(query)
    )
    replica.run("STOP SLAVE")


async def expect_outdated(store):
    with pytest.raises(StoreUnavailable, match="went back in time"):
        await store.check_server()
    await store.outdated.wait()


@pytest.mark.parametrize("old_server", ["writable", "replicated", "read-only", "silent"])
async def test_all_connections_move_to_the_new_server(
    server_type, tmp_path, monkeypatch, old_server
):
    """One check suffices, unless a server without replicas stays writable."""
    with server_type(tmp_path / "old") as first, server_type(tmp_path / "new") as second:
        old = TempMysql(first)
        new = TempMysql(second)
        migrate(dialect_from_url(new.url))
        if old_server == "replicated":
            attach_replica(first, second)
        with proxied(old) as (link, address):
            async with following(address) as store:

                async def ports():
                    reads = [store.read, store.reports.read, store.searches.read] * 4
                    return set(await asyncio.gather(*(read(read_port) for read in reads)))

                await store_draft(store, draft("ann", "before"))
                assert await ports() == {first.port}
                load_snapshot(new, take_snapshot(old))
                link.redirect(second.port)
                with contextlib.ExitStack() as stack:
                    if old_server == "writable":
                        monkeypatch.setattr(RARE_PROBES, 0)
                    elif old_server == "read-only":
                        first.run("SET GLOBAL read_only = 1")
                    elif old_server == "silent":
                        blocking = stack.enter_context(first.connection())
                        blocking.cursor().execute("FLUSH TABLES WITH READ LOCK")
                    await store.check_server()
                assert await ports() == {second.port}
                await store_draft(store, draft("ann", "after"))
        assert new.run("SELECT msg FROM message ORDER BY seq") == [("before",), ("after",)]
        assert read_epoch(new) == read_epoch(old)


@pytest.mark.parametrize("lost", ["message", "transaction"])
@pytest.mark.parametrize("is_disconnected", [True, False])
async def test_nothing_is_stored_after_a_lost_commit(db, lost, is_disconnected):
    async with following(db) as store:
        await store_draft(store, draft("ann", "replicated"))
        epoch = read_epoch(db)
        replica = take_snapshot(db)
        await (send(store, draft("ann", "lost")) if lost == "message" else store.write(put_value))
        if is_disconnected:
            db.cut_off()
        load_snapshot(db, replica)
        question = send(store, draft("ann", "question"))
        await until("the proof", store.outdated.is_set, lambda: store.counts.write_error)
        with pytest.raises(StoreUnavailable):
            await store.read(read_port)
    assert isinstance(await question, Refused)
    assert db.run("SELECT msg FROM message") == [("replicated",)]
    assert read_epoch(db) != epoch
    assert epochs.origin(read_epoch(db)) == epoch


async def test_witnesses_of_a_dead_node_renew_the_epoch_once(db, caplog):
    async with following(db, 1) as first, following(db, 2) as second:
        async with following(db, 3) as dead:
            replica = take_snapshot(db)
            await store_draft(dead, draft("ann", "lost"))
        await asyncio.gather(first.check_server(), second.check_server())
        load_snapshot(db, replica)
        await asyncio.gather(expect_outdated(first), expect_outdated(second))
    assert caplog.text.count(epochs.LOSS) == 1


async def test_renewal_stops_other_writers_and_queued_answers(db):
    async with following(db, 1) as store, following(db, 2) as other:
        await store_draft(other, draft("ann", "replicated"))
        db.run(
            "INSERT INTO event (receiver, conversation_id, kind, at, due_at, tries)"
            " SELECT 'mailbox', id, 'answer', 0, 0, 0 FROM conversation"
        )
        replica = take_snapshot(db)
        await store.write(put_value)
        load_snapshot(db, replica)
        await expect_outdated(store)
        renewed = read_epoch(db)
        question = send(other, draft("ann", "question"))  # on its open connection
        await until("the new epoch", other.outdated.is_set, question.done)
    assert isinstance(await question, Refused)
    assert read_epoch(db) == renewed
    assert db.run("SELECT target FROM event") == [("restore",)]


async def test_each_loss_is_reported_for_a_day_or_until_dismissed(db):
    """The second loss undoes the first renewal."""
    replica = None
    for _ in range(2):
        async with following(db) as store:
            assert not await store.read(epochs.describe_loss, await store.time_ms())
            replica = replica or take_snapshot(db)
            await store.check_server()
            load_snapshot(db, replica)
            await expect_outdated(store)
        async with following(db) as store:
            now_ms = await store.time_ms()
            assert epochs.LOSS in await store.read(epochs.describe_loss, now_ms)
            assert not await store.read(epochs.describe_loss, now_ms + epochs.LOSS_REPORTED_MS)
            assert await store.read(epochs.dismiss_loss, now_ms)


@pytest.mark.parametrize("lost", [Way.OUT, Way.IN])
async def test_commit_of_unknown_outcome_is_no_loss(db, lost):
    with proxied(db) as (link, address):
        async with following(address) as store:
            faults = [RequestFault(lost)]
            link.choose_fault = lambda data: (
                faults.pop() if faults and data.endswith(b"COMMIT") else None
            )
            await store_draft(store, draft("ann", "hello"))
            await store.check_server()
    assert not faults
    assert db.run("SELECT msg FROM message") == [("hello",)]


async def test_replica_that_is_catching_up_is_neither_read_nor_a_loss(db):
    async with following(db) as store:
        behind = take_snapshot(db)
        await store_draft(store, draft("ann", "hello"))
        complete = take_snapshot(db)
        db.cut_off()
        load_snapshot(db, behind)
        db.run("SET GLOBAL read_only = 1")
        try:
            with pytest.raises(StoreUnavailable, match="lacks recent writes"):
                await store.read(read_port)
        finally:
            db.run("SET GLOBAL read_only = 0")
        load_snapshot(db, complete)
        assert (await store_draft(store, draft("ann", "again"))).message.seq == 2


async def test_stale_read_through_a_splitting_proxy_is_no_loss(db, monkeypatch):
    execute_sql = ServerDatabase.execute_sql
    stale_reads = []

    def split(database, sql, params=None):
        if sql.startswith("SELECT") and "FROM setting" in sql and not database.in_transaction():
            stale_reads.append(sql)
            sql = sql.replace("FROM setting", "FROM lagging")
        return execute_sql(database, sql, params)

    monkeypatch.setattr(RARE_PROBES, 0)
    async with following(db) as store:
        epoch = read_epoch(db)
        db.run("CREATE TABLE lagging LIKE setting")
        try:
            db.run("INSERT INTO lagging SELECT * FROM setting")
            await store.write(put_value)
            monkeypatch.setattr(ServerDatabase, "execute_sql", split)
            await store.check_server()
        finally:
            db.run("DROP TABLE lagging")
        assert stale_reads
        assert not store.outdated.is_set()
    assert read_epoch(db) == epoch


@contextlib.asynccontextmanager
async def before_move(tmp_path, server_type):
    """Yield a store, a function that moves its address to a copy, and that copy."""
    with server_type(tmp_path / "old") as first, server_type(tmp_path / "new") as second:
        old = TempMysql(first)
        new = TempMysql(second)
        migrate(dialect_from_url(new.url))
        with proxied(old) as (link, address):
            async with following(address) as store:
                load_snapshot(new, take_snapshot(old))
                yield store, lambda: link.redirect(second.port), new


async def test_write_that_began_before_a_move_is_no_loss(tmp_path, server_type, monkeypatch):
    began = threading.Event()
    moved = threading.Event()

    def put_after_move(transactions):
        began.set()
        moved.wait(PATIENCE_S)
        put_value(transactions)

    monkeypatch.setattr(RARE_PROBES, 0)
    async with before_move(tmp_path, server_type) as (store, move, new):
        writing = asyncio.create_task(store.write(put_after_move))
        await asyncio.to_thread(began.wait, PATIENCE_S)
        move()
        await store.check_server()
        moved.set()
        await writing
        assert new.run("SELECT value FROM setting WHERE `key` = 'some'") == [("value",)]
        assert not store.outdated.is_set()


async def test_lost_probe_is_repeated_on_a_new_connection(db, monkeypatch):
    """A kept connection would hang if the server's machine is gone."""
    monkeypatch.setattr(RARE_PROBES, 0)
    with proxied(db) as (link, address):
        async with following(address) as store:
            await store.write(put_value)  # leaves a kept connection
            logins = []

            def lose_first(request):
                if b"ISOLATION LEVEL" not in request:
                    return None
                logins.append(request)
                return RequestFault(Way.OUT) if len(logins) == 1 else None

            link.choose_fault = lose_first
            await store.check_server()
            assert len(logins) == 2


@pytest.mark.parametrize("is_probe_due", [False, True])
async def test_next_check_clears_a_probe_that_failed_in_a_hiccup(db, monkeypatch, is_probe_due):
    """Otherwise a later hiccup would count as the same failure."""
    monkeypatch.setattr("zmqchat.store.database.WITNESS_TIMEOUT_S", PATIENCE_S)
    async with following(db) as store:
        witness = DatabaseFollower.witness
        failures = 1 if is_probe_due else 2  # all attempts of the check but its last

        def witness_after_lock(follower, database):
            nonlocal failures
            if failures:
                failures -= 1
                raise pymysql.OperationalError(1205, "Lock wait timeout exceeded")
            witness(follower, database)

        def read_note():
            with monkeypatch.context() as patch:
                patch.setattr("zmqchat.store.db.probe_findings.REPEAT_AFTER_S", 0)
                return store.findings.note

        monkeypatch.setattr(DatabaseFollower, "witness", witness_after_lock)
        monkeypatch.setattr("zmqchat.store.db.probe_findings.REPEAT_AFTER_S", 10 * PATIENCE_S)
        monkeypatch.setattr(RARE_PROBES, 0 if is_probe_due else 10 * PATIENCE_S)
        await store.check_server()
        assert "Lock wait" in read_note()
        monkeypatch.setattr(RARE_PROBES, 10 * PATIENCE_S)
        await store.check_server()
        assert not read_note()


async def test_checks_and_transactions_open_no_connection(db, monkeypatch):
    def refuse(transactions):
        with transactions.write():
            raise Refused(ErrorCode.BUSY)

    monkeypatch.setattr(RARE_PROBES, 10 * PATIENCE_S)
    monkeypatch.setattr("zmqchat.store.database.WITNESS_TIMEOUT_S", PATIENCE_S)
    with proxied(db) as (link, address):
        async with following(address) as store:
            await store.write(put_value)
            requests = []
            link.tap(requests.append)
            for _ in range(3):
                await store.check_server()
                await store.write(put_value)
                with pytest.raises(Refused):
                    await store.write(refuse)
            assert sum(request.endswith(b"COMMIT") for request in requests) == 6
            assert not any(b"ISOLATION LEVEL" in request for request in requests)
            monkeypatch.setattr(RARE_PROBES, 0)
            await store.check_server()
            assert any(b"ISOLATION LEVEL" in request for request in requests)


@pytest.mark.parametrize("name", ["MAX_USER_CONNECTIONS", "MAX_CONNECTIONS_PER_HOUR"])
async def test_open_connections_do_all_work_while_new_ones_are_refused(db, monkeypatch, name):
    monkeypatch.setattr(RARE_PROBES, 0)
    monkeypatch.setattr("zmqchat.store.db.connection_pool.WAIT_AFTER_REFUSAL_S", PATIENCE_S)
    monkeypatch.setattr("zmqchat.store.db.probe_findings.REPEAT_AFTER_S", 0)
    limit = f"ALTER USER '{USER}'@'127.0.0.1' WITH {name}"
    db.run(f"{limit} 100")  # the server counts only connections that began under a limit
    try:
        async with following(db) as store:
            await store.write(put_value)
            db.run(f"{limit} 1")
            await store.check_server()
            with pytest.raises(peewee.OperationalError, match=name.lower()):
                dialect_from_url(db.url).database(for_writing=False).connect()
            await asyncio.gather(
                store.check_server(),
                store_draft(store, draft("ann", "the writer's first")),
                *(read(read_port) for read in [store.read, store.searches.read] * 10),
                *(store.write(put_value) for _ in range(10)),
            )
            assert name.lower() in store.findings.note
            assert not store.link.error
            assert not store.counts.retries
    finally:
        db.run(f"{limit} 0")


@pytest.mark.long
async def test_galera_member_that_is_behind_is_waited_for(server_type, tmp_path):
    if server_type is not MariaServer or HAPROXY is None:
        pytest.skip("Galera needs MariaDB and haproxy")
    with Galera(tmp_path / "cluster") as cluster:
        db = TempMysql(cluster.members[0])
        behind = cluster.members[1]
        running = (
            "SELECT info FROM information_schema.processlist"
            " WHERE user = 'zmqchat' AND info LIKE '%database_epoch%' AND time_ms > 200"
        )
        with proxied(db) as (link, address):
            async with following(address) as store:
                epoch = read_epoch(db)
                behind.run("SET STATEMENT wsrep_sync_wait = 1 FOR SELECT 1 FROM setting", db.name)
                with behind.connection() as pausing:
                    pausing.cursor().execute("FLUSH TABLES WITH READ LOCK")
                    await store_draft(store, draft("ann", "not applied yet"))
                    link.cut()
                    link.redirect(behind.port)
                    link.heal()
                    second = send(store, draft("ann", "second"))
                    await until("the comparison to wait", lambda: behind.run(running), second.done)
                assert (await second).message.seq == 2
        assert read_epoch(db) == epoch


async def test_counter_adds_no_round_trip_to_a_message(db):
    async def list_requests(store):
        await store_draft(store, draft("ann", "opens the connection"))
        before_ms = await store.time_ms()
        requests = []
        link.tap(requests.append)
        await store_draft(store, draft("ann", "hello"))
        link.tap(None)
        ((stored_ms,),) = db.run("SELECT MAX(create_time) FROM message")
        assert before_ms <= stored_ms <= await store.time_ms()
        return requests

    with proxied(db) as (link, address):
        async with opened(address) as store:
            plain = await list_requests(store)
        async with following(address) as store:
            counted = await list_requests(store)
    assert any(b"UPDATE setting" in request for request in counted)
    assert len(counted) == len(plain)


async def test_sqlite_has_no_counters(tmp_path):
    file = TempSqlite(tmp_path)
    async with following(file) as store:
        await store_draft(store, draft("ann", "hello"))
    assert not file.run("SELECT key FROM setting WHERE key LIKE 'writes %'")


async def test_check_that_is_cancelled_as_it_ends_lets_its_job_stop(db, monkeypatch):
    """A job that lost its cancellation would wait for its next run, and the node for the job."""
    monkeypatch.setattr(RARE_PROBES, PATIENCE_S)
    monkeypatch.setattr("zmqchat.store.database.WITNESS_TIMEOUT_S", PATIENCE_S)
    async with following(db) as store:
        write = store._threads.write_separately

        async def write_and_cancel(*arguments, **options):
            await write(*arguments, **options)
            check.cancel()

        monkeypatch.setattr(store._threads, "write_separately", write_and_cancel)
        check = asyncio.create_task(store.check_server())
        await asyncio.wait([check])
        assert check.cancelled()
