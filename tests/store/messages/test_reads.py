"""Reading history, heads and read marks, and the node registry."""

import asyncio

import msgspec
import pytest

from tests.store.stores import (
    TempDatabase,
    draft,
    mark,
    one_batch,
    opened,
    send,
    store_draft,
)
from zmqchat.errors import Refused, StartError, StoreUnavailable
from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES
from zmqchat.store.database import Store
from zmqchat.store.db import nodes
from zmqchat.store.db.paging import PAGE_BYTES
from zmqchat.store.db.records import NodeRecord, Page, Side
from zmqchat.store.messages import conversation_lists, conversations

FAR = 2**64  # exceeds every database's integer range


async def write(store: Store, conversation: str, count: int, *, agent: str | None = None) -> None:
    """Store some messages in a conversation."""
    drafts = [draft(conversation, f"text {n}", agent=agent) for n in range(1, count + 1)]
    await asyncio.gather(*(send(store, message) for message in drafts))


async def pass_a_moment(store: Store) -> None:
    """Wait until the store's clock has moved on."""
    start = await store.time_ms()
    while await store.time_ms() <= start + 1:  # noqa: ASYNC110 - a clock must be polled
        await asyncio.sleep(0.001)


def shown(page: Page) -> tuple[list[int], bool]:
    """Summarize a page for comparison."""
    return [message.seq for message in page.messages], page.has_more


PAGES: list[tuple[dict[str, int], list[int], bool]] = [
    ({}, [7, 8, 9], True),
    ({"before": 10}, [7, 8, 9], True),
    ({"before": FAR}, [7, 8, 9], True),
    ({"before": 5}, [2, 3, 4], True),
    ({"before": 4}, [1, 2, 3], False),
    ({"before": 1}, [], False),
    ({"before": -FAR}, [], False),
    ({"after": 0}, [1, 2, 3], True),
    ({"after": 5}, [6, 7, 8], True),
    ({"after": 6}, [7, 8, 9], False),
    ({"after": 9}, [], False),
    ({"after": FAR}, [], False),
    ({"after": 2, "before": 8}, [3, 4, 5], True),
    ({"after": 4, "before": 8}, [5, 6, 7], False),
]


async def test_page_is_adjacent_to_bound_and_has_more_is_exact(db: TempDatabase) -> None:
    async with opened(db) as store:
        await write(store, "u1", 9)
        await write(store, "u2", 5)
        for bounds, seqs, has_more in PAGES:
            assert shown(await store.read(conversations.read_page, "u1", limit=3, **bounds)) == (
                seqs,
                has_more,
            ), bounds


async def test_page_size_is_independent_of_batch_size(db: TempDatabase) -> None:
    async with opened(db) as store:
        await write(store, "u1", 120)
        assert shown(await store.read(conversations.read_page, "u1", limit=110)) == (
            [*range(11, 121)],
            True,
        )
        assert shown(await store.read(conversations.read_page, "u1", limit=120)) == (
            [*range(1, 121)],
            False,
        )
        assert shown(await store.read(conversations.read_page, "u1", after=0, limit=110)) == (
            [*range(1, 111)],
            True,
        )
        assert shown(await store.read(conversations.read_page, "u1", after=20, limit=100)) == (
            [*range(21, 121)],
            False,
        )


async def test_long_messages_shorten_the_page(db: TempDatabase) -> None:
    lengths = [MAX_MESSAGE_BYTES, 1, *[PAGE_BYTES // 24] * 9]  # a control character is 6 bytes
    async with opened(db) as store:
        for length in lengths:
            await store_draft(store, draft("u1", "\x01" * length))
        assert shown(await store.read(conversations.read_page, "u1")) == ([9, 10, 11], True)
        assert shown(await store.read(conversations.read_page, "u1", before=9)) == ([6, 7, 8], True)
        assert shown(await store.read(conversations.read_page, "u1", before=6)) == (
            [2, 3, 4, 5],
            True,
        )
        assert shown(await store.read(conversations.read_page, "u1", before=2)) == ([1], False)
        assert shown(await store.read(conversations.read_page, "u1", after=0)) == ([1], True)
        assert shown(await store.read(conversations.read_page, "u1", after=1)) == (
            [2, 3, 4, 5],
            True,
        )
        assert shown(await store.read(conversations.read_page, "u1", after=8)) == (
            [9, 10, 11],
            False,
        )


async def test_zero_limit_is_refused_and_unknown_conversation_is_empty(db: TempDatabase) -> None:
    async with opened(db) as store:
        assert shown(await store.read(conversations.read_page, "nobody")) == ([], False)
        with pytest.raises(ValueError, match="limit 0; expected at least 1"):
            await store.read(conversations.read_page, "nobody", limit=0)


async def test_range_is_inclusive_and_skips_missing_messages(db: TempDatabase) -> None:
    async with opened(db) as store:
        await write(store, "u1", 5)
        assert [m.seq for m in await store.read(conversations.read_range, "u1", 2, 4)] == [2, 3, 4]
        assert [m.seq for m in await store.read(conversations.read_range, "u1", 4, FAR)] == [4, 5]
        assert await store.read(conversations.read_range, "u1", 6, 9) == []
        assert await store.read(conversations.read_range, "nobody", 1, 9) == []


async def test_last_seq_at_earlier_time(db: TempDatabase) -> None:
    now = [1_000_000_000_000]
    async with opened(db, clock=lambda: now[0]) as store:
        for _ in range(3):
            await store_draft(store, draft("u1", "hi"))
            now[0] += 1000
        assert await store.read(conversations.last_seq, "u1") == 3
        heads = [
            await store.read(conversations.last_seq, "u1", 1_000_000_000_000 + ms)
            for ms in (0, 1, 1001, FAR)
        ]
        assert heads == [0, 1, 2, 3]
        assert await store.read(conversations.last_seq, "nobody") == 0
        assert await store.read(conversations.last_seq, "nobody", 1_000_000_000_000) == 0


async def test_changed_conversations_are_listed_oldest_first(
    db: TempDatabase,
) -> None:
    async with opened(db) as store:
        before = await store.time_ms()
        await write(store, "u1", 2)
        await pass_a_moment(store)
        between = await store.time_ms()
        await write(store, "u2", 1)
        await pass_a_moment(store)
        await write(store, "u1", 1, agent="super_admin")
        await pass_a_moment(store)
        after = await store.time_ms()
        found = await store.read(conversations.changed_since, before, 10)
        assert [state.conversation for state in found] == ["u2", "u1"]
        assert found[1][:4] == ("u1", 3, 2, 0)
        assert between <= found[0].updated_at_ms <= found[1].updated_at_ms < after
        assert await store.read(conversations.changed_since, before, 1) == found[:1]
        assert await store.read(conversations.changed_since, found[1].updated_at_ms, 10) == [
            state for state in found if state.updated_at_ms == found[1].updated_at_ms
        ]
        assert await store.read(conversations.changed_since, after, 10) == []
        assert await store.read(conversations.changed_since, FAR, 10) == []


async def test_states_returns_only_requested_conversations(db: TempDatabase) -> None:
    async with opened(db) as store:
        names = [f"u{n}" for n in range(1, 1201)]
        await asyncio.gather(*(send(store, draft(name, "text")) for name in names))
        found = await store.read(conversations.get_states, [*names, "nobody"])
        assert sorted(state.conversation for state in found) == sorted(names)
        assert {state.last_seq for state in found} == {1}
        assert await store.read(conversations.get_states, []) == []


async def test_read_marks_only_advance_and_never_pass_head(db: TempDatabase) -> None:
    async with opened(db) as store:
        await write(store, "u1", 5)
        answers = [
            await mark(store, "u1", Side.DESK, seq) for seq in (2, 2, 1, 4, 99, 5, -FAR, FAR)
        ]
        assert answers == [2, None, None, 4, 5, None, None, None]
        assert await mark(store, "nobody", Side.DESK, 1) is None
        (row,) = await store.read(conversation_lists.list_heads, before=None, limit=10)
        assert (row.customer_read_seq, row.desk_read_seq, row.unread) == (5, 5, 0)


async def test_a_row_says_where_the_newest_unread_answer_ends(db: TempDatabase) -> None:
    question, answer = draft("u1", "?"), draft("u1", "!", agent="anna")
    notice = msgspec.structs.replace(answer, is_interim=True)
    template = msgspec.structs.replace(notice, client_id="template:6")
    drafts = (question, notice, answer, notice, question, notice, template, question)
    async with opened(db) as store:

        async def read_marks() -> tuple[int, int, int]:
            (row,) = await store.read(conversation_lists.list_named, ["u1"])
            return row.desk_read_seq, row.unread, row.answered_seq

        for one, seq in zip(drafts, (0, 0, 3, 4, 4, 4, 7, 7), strict=True):
            await send(store, one)
            desk_read_seq, _, answered_seq = await read_marks()
            assert (desk_read_seq, answered_seq) == (0, seq)
        assert await read_marks() == (0, 8, 7)
        await mark(store, "u1", Side.DESK, 7)
        assert await read_marks() == (7, 1, 0)


async def test_a_notice_does_not_count_as_unread(db: TempDatabase) -> None:
    question = draft("u1", "?")
    notice = msgspec.structs.replace(draft("u1", "!", agent="anna"), is_interim=True)
    async with opened(db) as store:

        async def read_unread() -> tuple[int, tuple[int, ...]]:
            (row,) = await store.read(conversation_lists.list_named, ["u1"])
            return row.unread, row.notice_seqs

        for one, count in zip((question, notice, notice, question), (1, 1, 1, 2), strict=True):
            await send(store, one)
            assert (await read_unread())[0] == count
        await mark(store, "u1", Side.DESK, 2)
        assert await read_unread() == (1, (3,))
        await mark(store, "u1", Side.DESK, 4)
        await send(store, notice)
        assert await read_unread() == (0, ())


async def test_read_marks_in_one_batch_apply_in_order(db: TempDatabase) -> None:
    async with opened(db) as store:
        await write(store, "u1", 4, agent="Ann")
        await write(store, "u2", 4)
        async with one_batch(store, db):
            asked = [
                mark(store, "u1", Side.CUSTOMER, 2),
                mark(store, "u2", Side.DESK, 3),
                mark(store, "u1", Side.CUSTOMER, 1),
                mark(store, "u1", Side.CUSTOMER, 3),
                mark(store, "u2", Side.CUSTOMER, 4),
            ]
        assert await asyncio.gather(*asked) == [2, 3, None, 3, None]
        rows = {
            row.conversation: row
            for row in await store.read(conversation_lists.list_heads, before=None, limit=10)
        }
        assert (rows["u1"].customer_read_seq, rows["u1"].desk_read_seq) == (3, 4)
        assert (rows["u2"].customer_read_seq, rows["u2"].desk_read_seq) == (4, 3)


async def test_own_message_is_not_unread(db: TempDatabase) -> None:
    async def marks() -> tuple[int, int, int]:
        (row,) = await store.read(conversation_lists.list_heads, before=None, limit=1)
        return row.customer_read_seq, row.desk_read_seq, row.unread

    async with opened(db) as store:
        await store_draft(store, draft("u1", "one"))
        assert await marks() == (1, 0, 1)
        await store_draft(store, draft("u1", "two", agent="Ann"))
        assert await marks() == (1, 0, 2), "the desk has not read the first one"
        await store_draft(store, draft("u1", "three"))
        assert await marks() == (1, 0, 3), "nor has the customer read the second"
        await mark(store, "u1", Side.DESK, 3)
        await store_draft(store, draft("u1", "four", agent="Ann"))
        assert await marks() == (1, 4, 0)


async def test_a_mixed_batch_marks_nothing_unseen_as_read(db: TempDatabase) -> None:
    """Where both sides write at once, no mark moves by itself."""
    async with opened(db) as store:
        await store_draft(store, draft("u1", "one"))
        await mark(store, "u1", Side.DESK, 1)
        async with one_batch(store, db):
            asked = [send(store, draft("u1", "two")), send(store, draft("u1", "3", agent="Ann"))]
            far = mark(store, "u1", Side.DESK, 99)
        await asyncio.gather(*asked)
        assert await far is None, "nobody has seen what this very batch brings"
        rows = await store.read(conversation_lists.list_heads, before=None, limit=10)
        assert [row.desk_read_seq for row in rows if row.conversation == "u1"] == [1]


async def test_reading_and_answering_at_once_leaves_nothing_unread(db: TempDatabase) -> None:
    """A mark and the reader's own answer in one batch count as one after the other."""
    async with opened(db) as store:
        await write(store, "u1", 3)
        async with one_batch(store, db):
            read = mark(store, "u1", Side.DESK, 3)
            answer = send(store, draft("u1", "an answer", agent="Ann"))
        await answer
        assert await read == 4
        rows = await store.read(conversation_lists.list_heads, before=None, limit=10)
        assert [row.unread for row in rows if row.conversation == "u1"] == [0]


async def test_conversations_are_paged_newest_first(db: TempDatabase) -> None:
    now = [1_000_000_000_000]
    async with opened(db, clock=lambda: now[0]) as store:
        for n in range(10):
            await store_draft(store, draft(f"u{n}", f"first of u{n}"))
            now[0] += n % 2  # two per millisecond
        await store_draft(store, draft("u3", "the newest", agent="Ann"))
        found, cursor = [], None
        for expected in (4, 4, 2, 0):
            page = await store.read(conversation_lists.list_heads, before=cursor, limit=4)
            assert len(page) == expected
            found += page
            cursor = page[-1].cursor if page else cursor
        assert found[0].conversation == "u3"
        assert sorted(row.conversation for row in found) == [f"u{n}" for n in range(10)]
        assert [row.updated_at for row in found] == sorted(
            (row.updated_at for row in found), reverse=True
        )
        for row in found:
            assert row.last_message is not None
            assert row.last_message.seq == row.last_seq
            assert row.last_message.conversation == row.conversation
        assert (found[0].last_seq, found[0].unread) == (2, 2)
        assert found[0].last_message is not None
        assert found[0].last_message.msg == "the newest"


async def test_invalid_cursor_is_refused(db: TempDatabase) -> None:
    async with opened(db) as store:
        for cursor in ("", "-", "1", "1-", "-1", "1-x", "1-2-3", "²-1", "9" * 30 + "-1"):
            with pytest.raises(Refused, match="invalid cursor"):
                await store.read(conversation_lists.list_heads, before=cursor, limit=4)


async def test_customers_are_those_who_wrote_newest_first(db: TempDatabase) -> None:
    """A customer whom only the desk has written to is not among them."""
    now = [1_000_000_000_000]
    async with opened(db, clock=lambda: now[0]) as store:
        for name, agent in [("u1", None), ("u2", "Ann"), ("u3", None), ("u1", "Ann")]:
            now[0] += 1
            await store_draft(store, draft(name, "hi", agent=agent))
        assert await store.read(conversations.list_customers) == ["u1", "u3"]
        assert await store.read(conversations.list_customers, limit=1) == ["u1"]
        assert await store.read(conversations.list_customers, limit=0) == ["u1", "u3"]


async def test_restarted_node_keeps_number_and_gets_higher_incarnation(db: TempDatabase) -> None:
    now = 2_000_000_000_000
    async with opened(db, clock=lambda: now) as store:
        two = await store.register("n2", http="h:2", url="http://h:2", mesh="tcp://h:7")
        assert (two.number, two.incarnation) == (2, now)
        await store.write(
            nodes.update_addresses, two.number, two.incarnation, http=two.http, mesh="tcp://h:9"
        )
    async with opened(db, clock=lambda: now - 5000) as store:
        again = await store.register("n1", http="h:1", url="http://h:1", mesh="")
        assert (again.number, again.incarnation) == (1, now + 2), "the third life of n1"
        assert await store.read(nodes.list_registered) == [
            again,
            NodeRecord(2, "n2", now, "h:2", "http://h:2", "tcp://h:9"),
        ]


async def test_leave_affects_only_its_own_incarnation(db: TempDatabase) -> None:
    async with opened(db) as store:
        first = await store.register("n2", http="h:2", url="http://h:2", mesh="")
        second = await store.register("n2", http="h:2", url="http://h:2", mesh="")
        await store.write(nodes.mark_stopped, first.number, first.incarnation)
        assert second in await store.read(nodes.list_registered)
        await store.write(nodes.mark_stopped, second.number, second.incarnation)
        left = msgspec.structs.replace(second, http="")
        assert left in await store.read(nodes.list_registered)
        third = await store.register("n2", http="h:3", url="http://h:3", mesh="")
        assert third.number == second.number
        assert third in await store.read(nodes.list_registered)


async def test_a_replaced_instance_of_any_name_is_remembered(db: TempDatabase) -> None:
    """Names may be as long as the column for keys, and differ in their last character only."""
    async with opened(db) as store:
        for number in "12":
            name = "n" * 63 + number
            own = await store.register(name, http=f"h:{number}", url=f"http://h:{number}", mesh="")
            await store.write(nodes.record_replaced, own, "machine")
        for number in "12":
            found = await store.read(nodes.last_replaced, "n" * 63 + number)
            assert found is not None
            assert found.http == f"h:{number}"


async def test_oldest_stopped_node_number_is_reused_when_none_is_free(
    db: TempDatabase, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(nodes, "MAX_NODE", 4)
    now = [2_000_000_000_000]
    async with opened(db, clock=lambda: now[0]) as store:
        lives = []
        for name in ("n2", "n3", "n4"):
            now[0] += 1
            lives.append(await store.register(name, http="h:1", url="http://h:1", mesh=""))
        with pytest.raises(StartError, match="all 4 node numbers are in use"):
            await store.register("n5", http="h:2", url="http://h:2", mesh="")
        for life in lives[1:]:
            await store.write(nodes.mark_stopped, life.number, life.incarnation)
        now[0] -= 5000
        new = await store.register("n5", http="h:2", url="http://h:2", mesh="")
        assert (new.number, new.incarnation) == (lives[1].number, lives[1].incarnation + 1)
        assert [record.name for record in await store.read(nodes.list_registered)] == [
            "n1",
            "n2",
            "n5",
            "n4",
        ]


async def test_reads_fail_during_outage_and_recover(db: TempDatabase) -> None:
    async with opened(db) as store:
        assert set((await store.problems()).values()) == {None}
        db.run("ALTER TABLE node RENAME TO gone")
        with pytest.raises(StoreUnavailable, match="the database is unavailable"):
            await store.read(nodes.list_registered)
        db.run("ALTER TABLE gone RENAME TO node")
        assert [node.name for node in await store.read(nodes.list_registered)] == ["n1"]
        db.run("ALTER TABLE schema_migration RENAME TO gone")
        assert (await store.problems())["schema"] == "migrations are pending"
        db.run("ALTER TABLE gone RENAME TO schema_migration")
