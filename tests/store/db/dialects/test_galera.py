"""Nodes that use different members of a Galera cluster, as when their proxies disagree."""

import asyncio
import contextlib
import secrets
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import peewee
import pytest

from tests.features.search.searching import index, texts
from tests.store.stores import draft, opened, send, store_draft
from tests.support.database_clusters import HAPROXY, Galera
from tests.support.databases import MariaServer
from tests.support.processes import PATIENCE_S, wait_until
from tests.web.one_node import GENEROUS, one_node
from zmqchat.errors import Refused, StartError, StoreUnavailable
from zmqchat.features.email.letters import drafting
from zmqchat.features.email.letters.content import LetterContent
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.store.accounts import accounts
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects import dialect_from_url, galera, mysql
from zmqchat.store.db.dialects.base import ErrorKind
from zmqchat.store.db.migrate import SCRIPTS, inspect_database, migrate
from zmqchat.store.db.transactions import open_database
from zmqchat.store.db.visibility import UNRESTRICTED
from zmqchat.store.jobs import leases
from zmqchat.store.messages import conversations, files, scheduled
from zmqchat.store.models import EventTable
from zmqchat.store.outbound import channel_answers
from zmqchat.web.monitoring import health_report

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def cluster(server_type, tmp_path_factory):
    if server_type is not MariaServer or HAPROXY is None:
        pytest.skip("Galera needs MariaDB and haproxy")
    with Galera(tmp_path_factory.mktemp("galera") / "cluster") as running:
        yield running


@pytest.fixture(scope="module")
def urls(cluster):
    """The address of one database on each member."""
    name = cluster.members[0].fresh().rpartition("/")[2]
    for member in cluster.members:  # wait until each has the database
        member.run("SET STATEMENT wsrep_sync_wait = 1 FOR SELECT COUNT(*) FROM mysql.db")
    return [member.url(name) for member in cluster.members]


@pytest.fixture(scope="module", autouse=True)
def applied(urls):
    """Migrate through all members at once; return the migrations that each has run."""
    with pytest.MonkeyPatch.context() as patch, ThreadPoolExecutor() as pool:
        patch.setattr(mysql, "MIGRATION_LOCK_TIMEOUT_S", 5 * PATIENCE_S)
        return list(pool.map(migrate, map(dialect_from_url, urls)))


@pytest.fixture
def name():
    return f"u{secrets.token_hex(6)}"


@contextlib.asynccontextmanager
async def two_stores(urls):
    async with (
        opened(SimpleNamespace(url=urls[0]), "n1") as first,
        opened(SimpleNamespace(url=urls[1]), "n2") as second,
    ):
        yield first, second


def overtake(store, coroutine):
    """Run a coroutine right before the store's next commit; return a list for its result."""
    database = store.transactions.database
    loop = asyncio.get_running_loop()
    results = []

    def commit():
        del database.commit
        results.append(asyncio.run_coroutine_threadsafe(coroutine, loop).result(PATIENCE_S))
        database.commit()

    database.commit = commit
    return results


def erase(store, name):
    return store.write(privacy.erase, DATA, name, desk="super_admin")


def schedule(store, answer, limit=100):
    return store.write(scheduled.add, answer, 2**42, is_held=False, node=1, max_scheduled=limit)


def save_draft(store, name):
    content = LetterContent("answer", name, msg="hi")
    change = drafting.Change("Ann", "Ann", UNRESTRICTED, name, "tab.1", content=content)
    return store.write(drafting.save, change)


WRITES = {
    "draft": save_draft,
    "message": lambda store, name: send(store, draft(name, "hi")),
    "file": lambda store, name: store.write(files.begin_upload, name, name),
    "scheduled": lambda store, name: schedule(store, draft(name, "hi", agent="A", client_id=name)),
}


@pytest.mark.parametrize("kind", WRITES)
async def test_erasure_leaves_nothing_of_a_concurrent_write(urls, name, kind):
    async with two_stores(urls) as (first, second):
        await second.write(accounts.save_customer, name, "Zoe")
        erased = overtake(first, erase(second, name))
        with contextlib.suppress(Refused):
            await WRITES[kind](first, name)
        assert erased
        remaining = await first.write(privacy.count_remaining, name)
        assert [table for table, count in remaining.items() if count] == []


async def test_serialized_transactions_keep_a_limit(urls, name):
    async with two_stores(urls) as (first, second):
        await first.write(write_nothing)  # creates the row that is locked
        overtake(first, schedule(second, draft("ann", "a", agent=name, client_id="a"), limit=1))
        with pytest.raises(Refused, match="at most 1"):
            await schedule(first, draft("bob", "b", agent=name, client_id="b"), limit=1)


async def test_messages_are_numbered_and_stored_once(urls, name):
    async with two_stores(urls) as (first, second):
        await store_draft(first, draft(name, "one"))
        overtake(first, store_draft(second, draft(name, "two")))
        assert (await store_draft(first, draft(name, "three"))).message.seq == 3
        resent = draft(name, "four", client_id="c")
        overtake(first, store_draft(second, resent))
        assert (await store_draft(first, resent)).message.seq == 4
        assert await second.read(conversations.last_seq, name) == 4


async def test_lease_has_one_holder(urls, name):
    async with two_stores(urls) as (first, second):
        key_values.set_default(first.transactions.database, name, leases.FREE)
        other = overtake(first, second.write(leases.acquire, name, "n2"))
        assert not await first.write(leases.acquire, name, "n1")
        assert other == [True]


def queue_event(transactions, customer):
    with transactions.write():
        sql = "SELECT id FROM conversation WHERE customer = %s"
        (row,) = transactions.database.execute_sql(sql, [customer]).fetchone()
        event = EventTable.insert(receiver="r", conversation=row, kind="k", at=0, due_at=0, tries=0)
        return event.execute(transactions.database)


async def test_queued_answers_keep_their_order_and_are_claimed_once(urls, name):
    async with two_stores(urls) as (first, second):
        stored = await store_draft(first, draft(name, "hi"))
        for slow, fast in [(first, second), (second, first), (second, first)]:
            earlier = overtake(slow, fast.write(queue_event, name))
            row = await slow.write(queue_event, name)
            assert earlier[0] < row
        answers = [SimpleNamespace(row=row, message=stored.message, route=ReplyRoute())]
        other = overtake(first, second.write(channel_answers.claim, answers, "n2"))
        assert not await first.write(channel_answers.claim, answers, "n1")
        assert other == [True]


async def test_erased_text_is_not_indexed(urls, name):
    async with two_stores(urls) as (first, second):
        await store_draft(first, draft(f"{name}x", "kumquat stays"))
        await index(first)
        stored = await store_draft(first, draft(name, "kumquat goes"))
        erased = overtake(first, erase(second, name))
        with pytest.raises(StoreUnavailable):
            await index(first)
        await index(first)
        assert erased
        assert await texts(second, "kumquat") == ["kumquat stays"]
        sql = f"SELECT 1 FROM search_text WHERE message = {int(stored.message.id, 16)}"
        assert not await second.read(lambda database: database.execute_sql(sql).fetchall())


async def test_read_waits_for_a_lagging_member(cluster, urls, name):
    async with two_stores(urls) as (first, second):
        with cluster.members[1].connection() as connection:
            connection.cursor().execute("FLUSH TABLES WITH READ LOCK")  # pauses replication
            await store_draft(first, draft(name, "hi"))
            reading = asyncio.ensure_future(second.read(conversations.last_seq, name))
            await asyncio.wait([reading], timeout=0.2)
        assert await reading == 1


def test_statements_share_no_requests(urls):
    database = dialect_from_url(urls[0]).database(for_writing=True, shares_requests=True)
    with database.connection_context(), database.atomic():
        assert not database.connection().is_deferring


def test_commit_fails_if_the_turn_ends_after_its_check(urls, name):
    with open_database(urls[0]) as first, open_database(urls[1]) as second:
        database = first.database
        database.begin()
        key_values.put(database, name, "late")
        database.galera_session.before_commit()
        write_nothing(second)
        with pytest.raises(peewee.OperationalError, match="1213"):
            database.execute_sql("COMMIT")


def test_heartbeat_does_not_hide_a_rollback(urls, name):
    """The following statements would each be committed, outside any transaction."""
    with open_database(urls[0]) as first, open_database(urls[1]) as second:
        database = first.database

        def write():
            with first.write(), database.atomic():
                key_values.put(database, name, "first")
                key_values.set_default(second.database, name, "second")
                heartbeat, _ = database._watchdogs[database.connection()]
                wait_until(lambda: heartbeat._rollbacks, "a heartbeat", state=lambda: None)
                key_values.put(database, name, "first")

        with pytest.raises(peewee.OperationalError) as caught:
            write()
        assert dialect_from_url(urls[0]).error_kind(caught.value) is ErrorKind.TRANSIENT
        assert key_values.get(database, name) == "second"


def write_nothing(transactions):
    with transactions.serialized():
        pass


def test_only_alternating_members_are_reported(urls):
    with open_database(urls[0]) as first, open_database(urls[1]) as second:
        age = f"UPDATE galera_turn SET taken_at = taken_at - {galera.RECENT_MS}"
        write_nothing(first)
        first.database.execute_sql(age)
        for transactions in (first, second, second, first, first):  # a failover and a failback
            write_nothing(transactions)
        assert inspect_database(urls[2]).warnings == []
        write_nothing(second)
        write_nothing(first)
        (warning,) = inspect_database(urls[2]).warnings
        assert "different Galera members" in warning
        first.database.execute_sql(age)
        assert inspect_database(urls[2]).warnings == []


def test_nodes_that_start_together_migrate_once(applied):
    assert sorted(map(len, applied)) == [0, 0, len(list(SCRIPTS.glob("0*.py")))]


def test_migration_lock_is_renewed_and_expires(urls, monkeypatch):
    first, second, _ = map(dialect_from_url, urls)
    with first.migration_lock() as database, monkeypatch.context() as patch:
        patch.setattr(mysql, "MIGRATION_LOCK_TIMEOUT_S", 0.3)
        with pytest.raises(StartError, match="another Galera member has held the migration lock"):
            migrate(second)

        def uses():
            return database.galera_session._read(*galera._MIGRATION_ROWS).uses

        before = uses()
        wait_until(lambda: uses() > before, "a renewal", state=uses)
        database.connection()._force_close()  # as in a crash, the lock is not released
    monkeypatch.setattr(galera, "MIGRATION_POLL_S", 0.001)
    assert migrate(second) == []


async def test_a_missing_member_is_a_problem_of_a_ready_node(cluster, urls, tmp_path, monkeypatch):
    monkeypatch.setattr(health_report, "FAILURE_GRACE_MS", 0)
    first, _, third = cluster.members

    async def list_problems(node):
        monitor = node.services.monitor
        await monitor.health.check()
        await node.services.store.health.flush()
        assert not any((await monitor.run_checks()).values())
        return [one.health.describe() for one in (await monitor.health.read()).serious_problems]

    def state():
        return first.run(cluster.state_query)

    def cut_off():
        third.run("SET GLOBAL wsrep_provider_options = 'gmcast.isolate=1'")
        wait_until(lambda: state() == [("2,Synced",)], "two members", state=state)

    def reconnect():
        third.run("SET GLOBAL wsrep_provider_options = 'gmcast.isolate=0'")
        cluster.await_all_joined()

    async with contextlib.AsyncExitStack() as stack:
        try:
            cut_off()
            running = one_node(tmp_path, database=urls[0], limits=GENEROUS)
            node = await stack.enter_async_context(running)
            assert await list_problems(node) == ["Galera has only 2 of 3 members"]
        finally:
            await asyncio.to_thread(reconnect)
        assert await list_problems(node) == []
