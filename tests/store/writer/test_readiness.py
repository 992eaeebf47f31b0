"""Which failed writes make a node unready."""

import time
from types import SimpleNamespace

from tests.store.stores import draft, opened, send, store_draft
from tests.support.client import until
from zmqchat.store.db.dialects import mysql_connections
from zmqchat.store.writer import writer


async def test_locked_conversation_is_a_problem_only_once_it_outlasts_a_dead_node(
    reused_mysql, monkeypatch
):
    async def problem_after_retry():
        retries = store.counts.retries
        await until("a retry", lambda: store.counts.retries > retries, str)
        return (await store.problems())["writes"]

    db, now = reused_mysql.emptied(), 0
    clock = SimpleNamespace(monotonic=lambda: now, sleep=time.sleep, time_ns=time.time_ns)
    monkeypatch.setattr(writer, "time", clock)
    settings = (*mysql_connections._SETTINGS, "SET SESSION innodb_lock_wait_timeout = 1")
    monkeypatch.setattr(mysql_connections, "_SETTINGS", settings)
    async with opened(db) as store:
        await store_draft(store, draft("zoe", "one"))
        with db.server.connection(db.name) as connection, connection.cursor() as cursor:
            connection.begin()
            cursor.execute("SELECT * FROM conversation FOR UPDATE")
            sent = send(store, draft("zoe", "two"))
            assert await problem_after_retry() is None
            now = 6.9
            assert await problem_after_retry() is None
            now = 7
            await until("the problem", lambda: store.counts.write_error, str)
            assert "writes are failing" in (await store.problems())["writes"]
        await sent
        assert (await store.problems())["writes"] is None
