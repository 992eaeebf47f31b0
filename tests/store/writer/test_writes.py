"""Batched writes: order, deduplication, retries and shutdown."""

import asyncio
import itertools
import threading

import pytest

from tests.store.stores import (
    TempDatabase,
    draft,
    log_in,
    mark,
    one_batch,
    opened,
    send,
    store_draft,
)
from tests.support.client import until
from tests.support.processes import PATIENCE_S
from zmqchat.errors import ErrorCode, Refused
from zmqchat.store.accounts import accounts
from zmqchat.store.database import Store
from zmqchat.store.db.ids import MessageIds
from zmqchat.store.db.records import Side, Stored
from zmqchat.store.messages import conversations


async def test_message_round_trip(db: TempDatabase) -> None:
    text = "你好 <b>hi</b>\n\0 👋"
    async with opened(db, clock=lambda: 1_684_224_000_123) as store:
        stored = await store_draft(store, draft("u1", text, client_id="c1", agent="Ann"))
        assert stored.duplicate is False
        message = stored.message
        assert (message.seq, message.conversation, message.msg) == (1, "u1", text)
        assert (message.sender, message.receiver, message.agent) == ("super_admin", "u1", "Ann")
        assert (message.client_id, message.kind) == ("c1", "text")
        assert message.create_time == "2023-05-16T08:00:00.123Z"
        assert len(message.id) == 16
        assert (await store.read(conversations.read_page, "u1")).messages == [message]


async def test_largest_message_is_not_truncated(db: TempDatabase) -> None:
    async with opened(db) as store:
        texts = ["x" * 65_536, "👋" * 16_384]
        for text in texts:
            await store_draft(store, draft("u1", text))
        assert [
            message.msg for message in (await store.read(conversations.read_page, "u1")).messages
        ] == texts


async def test_seqs_are_per_conversation(db: TempDatabase) -> None:
    async with opened(db) as store:
        sent = [draft(f"u{n % 3}", f"text {n}") for n in range(90)]
        outcomes = await asyncio.gather(*(send(store, message) for message in sent))
        for name in ("u0", "u1", "u2"):
            messages = [
                o.message
                for o in outcomes
                if isinstance(o, Stored) and o.message.conversation == name
            ]
            assert [m.seq for m in messages] == list(range(1, 31))
            assert [m.msg for m in messages] == [d.msg for d in sent if d.conversation == name]
            assert (await store.read(conversations.read_page, name)).messages == messages
    assert store.counts.stored == 90


async def test_duplicate_in_same_batch_is_stored_once(db: TempDatabase) -> None:
    async with opened(db) as store:
        async with one_batch(store, db):
            pair = [send(store, draft("u1", "hi", client_id="c")) for _ in range(2)]
        first, copy = await asyncio.gather(*pair)
        assert isinstance(first, Stored)
        assert isinstance(copy, Stored)
        assert (first.duplicate, copy.duplicate) == (False, True)
        assert first.message == copy.message
        assert await store.read(conversations.last_seq, "u1") == 1
    assert (store.counts.batches, store.counts.stored, store.counts.duplicates) == (2, 2, 1)


async def test_duplicate_is_detected_later_and_after_restart(db: TempDatabase) -> None:
    async with opened(db) as store:
        first = await store_draft(store, draft("u1", "hi", client_id="c"))
    async with opened(db) as store:
        again = await store_draft(store, draft("u1", "hi", client_id="c"))
        assert again == Stored(first.message, duplicate=True)
        assert await store.read(conversations.last_seq, "u1") == 1


async def test_reused_client_id_with_different_text_is_refused(db: TempDatabase) -> None:
    async with opened(db) as store:
        async with one_batch(store, db):
            sent = [send(store, draft("u1", text, client_id="c")) for text in ("hi", "ho", "hi")]
        sent += [send(store, draft("u1", text, client_id="c")) for text in ("Hi", "hi ", "hi")]
        outcomes = await asyncio.gather(*sent)
        codes = [o.code if isinstance(o, Refused) else o.duplicate for o in outcomes]
        reused = ErrorCode.CLIENT_ID_REUSED
        assert codes == [False, reused, True, reused, reused, True]
        assert {o.client_id for o in outcomes if isinstance(o, Refused)} == {"c"}
        assert [m.msg for m in (await store.read(conversations.read_page, "u1")).messages] == ["hi"]
    assert store.counts.refused == 3


async def test_duplicates_are_compared_with_stored_message(db: TempDatabase) -> None:
    """They are not compared with the first draft of their batch, whose text may differ."""
    async with opened(db) as store:
        first = await store_draft(store, draft("u1", "hi", client_id="c"))
        async with one_batch(store, db):
            pair = [send(store, draft("u1", text, client_id="c")) for text in ("ho", "hi")]
        other, copy = await asyncio.gather(*pair)
        assert isinstance(other, Refused)
        assert copy == Stored(first.message, duplicate=True)


async def test_a_client_id_belongs_to_its_author_and_conversation(db: TempDatabase) -> None:
    """Two agents may use one client id, in two conversations and in the same one."""
    async with opened(db) as store:
        outcomes = [
            await store_draft(store, draft(name, "hi", client_id="c", agent=agent))
            for name, agent in [("u1", "Ann"), ("u2", "Bob"), ("u2", "Ann"), ("u1", None)]
        ]
        assert [o.duplicate for o in outcomes] == [False] * 4
        assert [(o.message.conversation, o.message.seq) for o in outcomes] == [
            ("u1", 1),
            ("u2", 1),
            ("u2", 2),
            ("u1", 2),
        ]


async def test_names_and_client_ids_are_case_and_accent_sensitive(db: TempDatabase) -> None:
    names = ["Zoe", "zoe", "zoé"]
    async with opened(db) as store:
        for name in names:
            for client_id in ("aB3x", "Ab3X"):
                stored = await store_draft(store, draft(name, client_id, client_id=client_id))
                assert stored.duplicate is False
        assert sorted(await store.read(conversations.list_customers)) == sorted(names)
        for name in names:
            messages = (await store.read(conversations.read_page, name)).messages
            assert [(m.seq, m.msg) for m in messages] == [(1, "aB3x"), (2, "Ab3X")]


@pytest.mark.parametrize("bad", ["surrogate \ud800", "unwanted"])
async def test_rejected_row_does_not_affect_its_batch(db: TempDatabase, bad: str) -> None:
    async with opened(db) as store:
        db.refuse_text("unwanted")
        async with one_batch(store, db):
            sent = [
                send(store, draft("u1", bad if n == 7 else f"text {n}", client_id=f"c{n}"))
                for n in range(20)
            ]
        outcomes = await asyncio.gather(*sent)
        refused = outcomes.pop(7)
        assert isinstance(refused, Refused)
        assert (refused.code, refused.client_id) == (ErrorCode.NOT_STORED, "c7")
        messages = [o.message for o in outcomes if isinstance(o, Stored) and not o.duplicate]
        assert [m.msg for m in messages] == [f"text {n}" for n in range(20) if n != 7]
        assert [m.seq for m in messages] == list(range(1, 20))
        assert (await store.read(conversations.read_page, "u1")).messages == messages
    assert (store.counts.stored, store.counts.refused) == (20, 1)


async def test_lost_commit_response_causes_no_duplicate(
    db: TempDatabase, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with opened(db) as store:
        database = store._writer.database
        commit = database.commit
        commits = itertools.count(1)

        def commit_and_lose_the_answer() -> None:
            commit()
            if next(commits) == 2:  # the first commit is that of the job that stalls the writer
                raise db.lost_answer()

        old = await store_draft(store, draft("u1", "old", client_id="old"))
        async with one_batch(store, db):
            sent = [
                send(store, draft("u1", text, client_id=client_id))
                for text, client_id in [("a", "a"), ("a", "a"), ("b", None), ("old", "old")]
            ]
            monkeypatch.setattr(database, "commit", commit_and_lose_the_answer)
        outcomes = await asyncio.gather(*sent)
        assert [isinstance(o, Stored) and o.duplicate for o in outcomes] == [
            False,
            True,
            False,
            True,
        ]
        messages = (await store.read(conversations.read_page, "u1")).messages
        assert [(m.seq, m.msg) for m in messages] == [(1, "old"), (2, "a"), (3, "b")]
        assert outcomes[2] == Stored(messages[2], duplicate=False)
        assert messages[0] == old.message
    assert (store.counts.retries, store.counts.stored, store.counts.duplicates) == (1, 4, 2)


async def test_slow_commit_does_not_block_event_loop(
    db: TempDatabase, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with opened(db) as store:
        loop, database = asyncio.get_running_loop(), store._writer.database
        commit = database.commit
        went_on: list[bool] = []

        async def go_on(seen: threading.Event) -> None:
            for _ in range(100):
                await asyncio.sleep(0)
            await store.read(conversations.last_seq, "u1")
            seen.set()

        def commit_slowly() -> None:
            seen = threading.Event()
            asyncio.run_coroutine_threadsafe(go_on(seen), loop)
            went_on.append(seen.wait(PATIENCE_S))
            commit()

        monkeypatch.setattr(database, "commit", commit_slowly)
        await store_draft(store, draft("u1", "one"))
        assert went_on == [True], "a message"
        await log_in(store, "u1", "s")
        assert went_on == [True] * 2, "a login"
        await store.write(accounts.save_customer, "u1", "Zoe")
        assert went_on == [True] * 3, "an account"


async def test_broken_connection_is_reopened(
    db: TempDatabase, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with opened(db) as store:
        await store_draft(store, draft("u1", "one"))
        database = store._writer.database
        begin, connect = database.begin, database._connect
        begins, connects = itertools.count(1), itertools.count(1)

        def begin_at_the_second_try() -> None:
            if next(begins) == 1:
                raise db.lost_answer()
            begin()

        monkeypatch.setattr(database, "begin", begin_at_the_second_try)
        monkeypatch.setattr(database, "_connect", lambda: (next(connects), connect())[1])
        assert (await store_draft(store, draft("u1", "two"))).message.seq == 2
        assert (next(begins), next(connects)) == (3, 2)
    assert store.counts.retries == 1


async def test_writes_wait_for_busy_database(db: TempDatabase) -> None:
    async with opened(db) as store:
        with db.held():
            sent = [send(store, draft("u1", f"text {n}")) for n in range(50)]
            await until(
                "the writer tries again",
                lambda: store.counts.retries > 0,
                lambda: store.counts.retries,
            )
            assert not any(outcome.done() for outcome in sent)
        outcomes = await asyncio.gather(*sent)
        assert [isinstance(o, Stored) and o.message.seq for o in outcomes] == list(range(1, 51))


async def test_full_queue_rejects_jobs_until_drained(db: TempDatabase) -> None:
    async with opened(db, max_queued_jobs=3, max_queued_bytes=10_000) as store:
        with db.held():
            few = [send(store, draft("u1", "short")) for _ in range(3)]
            assert not store.append(draft("u1", "short"), print)
            assert not store.mark_read("u1", Side.DESK, 1, print)
            assert store.counts.queue_length == 3
        await asyncio.gather(*few)
        await until("it is empty", lambda: store.counts.queue_length == 0, lambda: store.counts)
        with db.held():
            long = send(store, draft("u1", "x" * 9_000))
            assert not store.append(draft("u1", "x" * 9_000), print)
        await long
        await store_draft(store, draft("u1", "short"))
    assert store.counts.stored == 5


async def test_close_finishes_queued_writes(db: TempDatabase) -> None:
    async with opened(db) as store:
        sent = [send(store, draft("u1", f"text {n}")) for n in range(1200)]
        await store.close()
        assert all(isinstance(outcome.result(), Stored) for outcome in sent)
        assert not store.append(draft("u1", "late"), print)
    async with opened(db) as store:
        assert await store.read(conversations.last_seq, "u1") == 1200


async def test_writes_past_close_deadline_are_refused_as_busy(db: TempDatabase) -> None:
    async with opened(db) as store:
        with db.held():
            sent = [send(store, draft("u1", f"text {n}", client_id=f"c{n}")) for n in range(600)]
            answer = mark(store, "u1", Side.DESK, 1)
            await store.close(deadline_s=0.1)
        outcomes = [outcome.result() for outcome in sent]
        assert {o.code for o in outcomes if isinstance(o, Refused)} == {ErrorCode.BUSY}
        assert sum(isinstance(o, Refused) and o.code.retryable for o in outcomes) == 600
        assert answer.result() is None


async def test_failing_callback_does_not_affect_others(
    db: TempDatabase, caplog: pytest.LogCaptureFixture
) -> None:
    def fail(_: object) -> None:
        raise LookupError("a mistake")

    async with opened(db) as store:
        async with one_batch(store, db):
            assert store.append(draft("u1", "first"), fail)
            second = send(store, draft("u1", "second"))
        assert isinstance(await second, Stored)
    assert "LookupError: a mistake" in caplog.text


async def test_append_before_register_raises(db: TempDatabase) -> None:
    store = Store.open(db.url, asyncio.get_running_loop())
    try:
        with pytest.raises(RuntimeError, match=r"call register\(\) before append"):
            store.append(draft("u1", "hi"), print)
    finally:
        await store.close()


async def test_ids_and_times_increase_despite_clock_reset_and_restart(db: TempDatabase) -> None:
    now = [2_000_000_000_000]
    async with opened(db, clock=lambda: now[0]) as store:
        one = await store_draft(store, draft("u1", "one"))
        now[0] -= 60_000
        two = await store_draft(store, draft("u1", "two"))
    async with opened(db, clock=lambda: 2_000_000_000_000 - 9000) as store:
        three = await store_draft(store, draft("u1", "three"))
    assert one.message.id < two.message.id < three.message.id
    assert one.message.create_time == two.message.create_time


async def test_colliding_message_id_is_replaced(db: TempDatabase) -> None:
    """Two instances of one node may generate the same ids until the older one stops."""
    async with opened(db) as one, opened(db) as two:
        for store in (one, two):
            store._writer.ids = MessageIds(1, highest_id=1 << 62)  # far ahead of the clock
        stored = [
            (await store_draft(store, draft(user, text))).message
            for user in ("u1", "u2")
            for store, text in ((one, "hello"), (two, "anybody there?"))
        ]
        assert len({message.id for message in stored}) == 4
        assert [message.seq for message in stored] == [1, 2, 1, 2]
