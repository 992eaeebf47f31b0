"""Writes share commits on a busy node, and don't wait on a quiet one."""

import asyncio

import pytest

from tests.store.stores import TempSqlite, draft, one_batch, opened, store_draft
from tests.support.client import until
from zmqchat.store.db.queue import JobQueue, LoginJob, MessageJob, ReadMarkJob
from zmqchat.store.db.records import Side
from zmqchat.store.writer.pacing import BUSY_JOBS, CommitPacer

HOUR_S = 3600.0


def message(customer, **fields):
    return MessageJob(draft(customer, "hi", **fields), print, 1)


def login(user):
    return LoginJob(user, "page", continues=True, node=1, incarnation=1, on_done=print)


ANN, BOB = message("ann"), message("bob")
TO_ANN, TO_BOB = message("ann", agent="robo"), message("bob", agent="robo")
MARK = ReadMarkJob("bob", Side.DESK, 1, print)

# Two batches, the time between their starts, the second's duration, the queued jobs, and the pause.
PAUSES_MS = {
    "steady load": ([ANN], [BOB, MARK], 2, 1, 0, 4),
    "reconnecting users": ([login("ann")], [login("bob")], 2, 1, 0, 4),
    "lone messages": ([ANN], [BOB], 11, 1, 0, 0),
    "one program": ([TO_ANN], [TO_BOB], 2, 1, 0, 0),
    "one dialogue": ([ANN], [TO_ANN], 2, 1, 0, 0),
    "a read mark": ([ANN], [MARK], 2, 1, 0, 0),
    "a slow disk": ([ANN], [BOB], 2, 6, 0, 0),
    "a burst begins": ([ANN], [BOB], 2, 1, BUSY_JOBS, 0),
    "a burst continues": ([ANN], [BOB] * BUSY_JOBS, 2, 1, BUSY_JOBS, 0),
    "a burst slows down": ([ANN], [BOB] * BUSY_JOBS, 2, 1, 1, 3),
}


@pytest.mark.parametrize("name", PAUSES_MS)
def test_writer_pauses_only_if_more_writes_are_likely(name):
    first, second, gap_ms, commit_ms, queued, expected_ms = PAUSES_MS[name]
    pacer = CommitPacer()
    assert pacer.pause_s(first, 0, 0.0, 0.001) == 0
    pause_s = pacer.pause_s(second, queued, gap_ms / 1000, (gap_ms + commit_ms) / 1000)
    assert pause_s * 1000 == pytest.approx(expected_ms)


def defer_mark(store, seq, max_delay_s):
    result = asyncio.get_running_loop().create_future()
    assert store.mark_read("ann", Side.DESK, seq, result.set_result, max_delay_s)
    return result


async def test_deferred_mark_shares_the_commit_of_the_next_message(tmp_path):
    db = TempSqlite(tmp_path)
    async with opened(db) as store:
        await store_draft(store, draft("ann", "?"))
        async with one_batch(store, db):  # the writer finds the mark when it has committed
            mark = defer_mark(store, 1, HOUR_S)
        await until("an idle writer", lambda: store._writer._queue._is_waiting, str)
        await store_draft(store, draft("ann", "!", agent="sam"))
        assert mark.result() == 2  # it preceded the answer, which therefore is read too
    assert store.counts.batches == 3


async def test_deferred_mark_is_stored_after_its_delay_or_at_shutdown(tmp_path):
    async with opened(TempSqlite(tmp_path)) as store:
        for _ in range(3):
            await store_draft(store, draft("ann", "?"))
        for seq in 1, 2:
            assert await defer_mark(store, seq, 0.01) == seq
        last = defer_mark(store, 3, HOUR_S)
    assert await last == 3


@pytest.mark.parametrize(("max_jobs", "max_bytes"), [(10, 10**6), (1000, 10 * MARK.size)])
def test_deferred_marks_leave_room_for_messages(max_jobs, max_bytes):
    queue = JobQueue(max_jobs, max_bytes)
    while queue.may_defer():
        assert queue.put(MARK, is_deferred=True)
    assert len(queue) == 5
