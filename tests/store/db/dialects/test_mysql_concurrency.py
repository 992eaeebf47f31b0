"""Concurrent batches, erasures and registrations on a database server."""

import asyncio
import contextlib
import threading
from typing import Any

import pytest

from tests.store.stores import (
    TempMysql,
    draft,
    opened,
    send,
    store_draft,
)
from tests.support.databases import Server
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.store.accounts import accounts
from zmqchat.store.db import audit_log, nodes
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.queue import Job, LoginJob, MessageJob, ReadMarkJob
from zmqchat.store.db.records import AuditEntry, Side
from zmqchat.store.db.transactions import open_database
from zmqchat.store.messages import conversation_lists
from zmqchat.store.models import ErasureTable
from zmqchat.store.writer.batch import Batch
from zmqchat.store.writer.rules import StoreRules


@pytest.fixture
def db(server: Server) -> TempMysql:
    """An empty database on the server that tests share."""
    return TempMysql(server)


class RendezvousCursor:
    """A cursor that briefly waits for another one after locking conversations."""

    def __init__(self, cursor: Any, meeting: threading.Barrier) -> None:
        self._cursor = cursor
        self._meeting = meeting

    def execute(self, sql: str, values: Any = ()) -> None:
        self._cursor.execute(sql, values)
        if "FROM conversation" in sql:
            with contextlib.suppress(threading.BrokenBarrierError):
                self._meeting.wait(0.3)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._cursor, name)


async def test_concurrent_batches_do_not_deadlock(db: TempMysql) -> None:
    """Each batch writes to the conversation that the other marks as read."""
    meeting = threading.Barrier(2)
    dialect = dialect_from_url(db.url)

    def write(number: int, written: str, read: str) -> None:
        database = dialect.database(for_writing=True)
        jobs: list[Job] = [
            MessageJob(
                draft(written, "hi", agent="Ann", login_epoch=1),
                print,
                0,
                id=2**40 + number,
            ),
            LoginJob(written, "s", False, 1, 1, print, 0),
            ReadMarkJob(read, Side.DESK, 1, print, 0),
        ]
        with database.connection_context(), database.atomic():
            cursor = RendezvousCursor(database.cursor(), meeting)
            Batch(jobs, database, StoreRules(), str).write(
                cursor, dialect.statements, 1, is_retry=False
            )

    async with opened(db) as store:
        for name in ("a", "b"):
            await store_draft(store, draft(name, "hi"))
        await asyncio.gather(
            asyncio.to_thread(write, 1, "a", "b"), asyncio.to_thread(write, 2, "b", "a")
        )
        heads = await store.read(conversation_lists.list_heads, before=None, limit=10)
    assert [head.last_seq for head in heads] == [2, 2]
    assert all(head.desk_read_seq >= 1 for head in heads)


async def test_erasure_waits_for_running_batch(db: TempMysql) -> None:
    async with opened(db) as store:
        await store.write(accounts.save_customer, "u1", "Zoe")
        dialect = dialect_from_url(db.url)
        database = dialect.database(for_writing=True)
        with database.connection_context(), database.atomic():
            jobs: list[Job] = [MessageJob(draft("u1", "hi"), print, 0, id=2**40)]
            batch = Batch(jobs, database, StoreRules(), store.name_hash)
            batch.write(database.cursor(), dialect.statements, 1, is_retry=False)
            erasing_it = asyncio.ensure_future(asyncio.to_thread(_erase, db, "u1"))
            await asyncio.wait([erasing_it], timeout=0.2)
            assert not erasing_it.done()
        assert await erasing_it == {}


def _erase(db: TempMysql, name: str) -> dict[str, int]:
    """Erase a person; return the tables that still contain the name."""
    with open_database(db.url) as transactions:
        privacy.erase(transactions, DATA, name, desk="super_admin")
        return {table: n for table, n in privacy.count_remaining(transactions, name).items() if n}


async def test_batch_waits_for_running_erasure(db: TempMysql) -> None:
    async with opened(db) as store:
        await store_draft(store, draft("u1", "hi"))
        with open_database(db.url) as transactions:
            with transactions.exclusive():
                tombstone = {"name_hash": store.name_hash("u1"), "erased_at": 1}
                ErasureTable.insert(tombstone).execute(transactions.database)
                for table in ("message", "conversation"):
                    transactions.database.execute_sql(f"DELETE FROM {table}")
                waiting = send(store, draft("u1", "again"))
                noting = asyncio.ensure_future(
                    store.write(audit_log.record, AuditEntry("sign_in", "u1"))
                )
                both: list[asyncio.Future[Any]] = [waiting, noting]
                done, _ = await asyncio.wait(both, timeout=0.2)
                assert not done
            outcome = await waiting
            await noting
            assert isinstance(outcome, Refused)
            assert outcome.code is ErrorCode.ERASED
            assert not any(privacy.count_remaining(transactions, "u1").values())


async def test_concurrent_registrations_get_distinct_incarnations(
    db: TempMysql,
) -> None:
    async with opened(db, "n1") as store:
        records = await asyncio.gather(
            *(store.register(f"n{n % 3}", http="", url="", mesh="") for n in range(12))
        )
        assert len({(record.name, record.incarnation) for record in records}) == 12
        numbers = {record.name: record.number for record in records}
        assert sorted(numbers.values()) == [1, 2, 3]
        assert {
            node.name: node.number for node in await store.read(nodes.list_registered)
        } == numbers
