"""The store's thread pools."""

import asyncio
import os
import sqlite3
import sys
import threading
from pathlib import Path

import pytest

from tests.store.stores import TempSqlite, draft, opened, send
from tests.support.client import until
from tests.support.processes import PATIENCE_S
from zmqchat.store.db.threads import NICE, POOL_SIZE
from zmqchat.store.writer.pacing import BUSY_COMMIT_DELAY_S, BUSY_JOBS
from zmqchat.store.writer.writer import BUSY_SWITCH_INTERVAL_S


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has a priority per thread")
async def test_only_reads_run_at_low_priority(tmp_path: Path) -> None:
    """A write that is starved holds the write lock for that long."""
    own = os.nice(0)
    async with opened(TempSqlite(tmp_path)) as store:
        assert await store.read(lambda _: os.nice(0)) == min(own + NICE, 19)
        assert await store.write(lambda _: os.nice(0)) == own


async def test_slow_reads_do_not_block_a_write(tmp_path: Path) -> None:
    written = threading.Event()
    async with opened(TempSqlite(tmp_path)) as store:
        reads = [store.read(lambda _: written.wait(PATIENCE_S)) for _ in range(POOL_SIZE)]
        *results, _ = await asyncio.gather(*reads, store.write(lambda _: written.set()))
        assert all(results)


async def test_sqlite_writes_keep_their_connection_until_one_fails(tmp_path: Path) -> None:
    """They close with the store, and SQLite then deletes its write-ahead log."""

    def connection_of(transactions):
        with transactions.write():
            return transactions.database.connection()

    def fail(transactions):
        failed.append(connection_of(transactions))
        raise LookupError

    db, failed = TempSqlite(tmp_path), []
    async with opened(db) as store:
        used = [await store.write(connection_of) for _ in range(2 * POOL_SIZE)]
        assert len(set(used)) <= POOL_SIZE
        with pytest.raises(LookupError):
            await store.write(fail)
        with pytest.raises(sqlite3.ProgrammingError, match="closed"):
            failed[0].cursor()
        assert await store.write(connection_of) not in failed
    assert not db.path.with_suffix(".db-wal").exists()


async def test_writer_saves_cpu_time_only_while_batches_are_large(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Threads switch less often, and the next commit is delayed."""
    default_s, delays_s = sys.getswitchinterval(), []
    monkeypatch.setattr("time.sleep", delays_s.append)
    sys.setswitchinterval(0.0001)
    try:
        async with opened(TempSqlite(tmp_path)) as store:
            for count, expected_s in ((BUSY_JOBS, BUSY_SWITCH_INTERVAL_S), (1, 0.0001)):
                await until("an idle writer", lambda: store._writer._queue._is_waiting, str)
                await asyncio.gather(*(send(store, draft("u1", "hi")) for _ in range(count)))
                assert sys.getswitchinterval() == pytest.approx(expected_s, rel=0.05)
        assert delays_s.count(BUSY_COMMIT_DELAY_S) == 1
    finally:
        monkeypatch.undo()
        sys.setswitchinterval(default_s)
