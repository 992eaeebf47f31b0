"""Scheduled and held messages."""

import asyncio

import msgspec
import pytest

from tests.store.messages.uploading import upload, with_file
from tests.store.stores import TempDatabase, draft, opened, store_draft
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.server_events import Receipt
from zmqchat.store.cases.case_entries import read_case
from zmqchat.store.database import Store
from zmqchat.store.db.records import Draft
from zmqchat.store.db.transactions import open_database
from zmqchat.store.messages import (
    files,
    scheduled,
    scheduled_answers,
    scheduled_claims,
    scheduled_lists,
)
from zmqchat.store.messages.scheduled import DueMessage
from zmqchat.store.messages.scheduled_claims import TAKEOVER_DELAY_MS
from zmqchat.store.models import EndedWaitTable

DUE_MS = 1_000_000
LATER = msgspec.structs.replace(draft("u1", "later", client_id="c1"), assigns_case=False)
ANSWER = msgspec.structs.replace(
    draft("u1", "an answer", agent="Ann", client_id="c1"), assigns_case=False, after_seq=0
)


async def add(
    store: Store, message: Draft = LATER, *, is_held: bool = False, node: int = 1, most: int = 99
) -> Receipt | None:
    """Schedule a message."""
    return await store.write(
        scheduled.add, message, DUE_MS, is_held=is_held, node=node, max_scheduled=most
    )


async def refusal(store: Store, message: Draft, *, most: int = 99) -> ErrorCode:
    """Return the reason why scheduling is refused."""
    with pytest.raises(Refused) as refused:
        await add(store, message, most=most)
    return refused.value.code


def take_due(found: list[DueMessage]) -> list[Draft]:
    """Take the messages that a node must deliver."""
    return [due.draft for due in found]


async def test_other_nodes_take_over_late_message(db: TempDatabase) -> None:
    now_ms = DUE_MS - 2000
    async with opened(db, clock=lambda: now_ms) as store:
        assert await store.seconds_until_scheduled(1) == float("inf")
        await add(store)
        await add(store, ANSWER, node=2)
        assert await store.seconds_until_scheduled(1) == 2
        assert await store.seconds_until_scheduled(3) == 2 + TAKEOVER_DELAY_MS / 1000
        now_ms = DUE_MS - 1
        assert await store.write(scheduled_claims.claim_due, 1, []) == []
        now_ms = DUE_MS
        assert take_due(await store.write(scheduled_claims.claim_due, 1, [])) == [LATER]
        for node in (1, 3):
            assert await store.write(scheduled_claims.claim_due, node, []) == []
        now_ms += TAKEOVER_DELAY_MS
        both = await store.write(scheduled_claims.claim_due, 3, [])
        assert sorted(take_due(both), key=lambda one: one.by_desk) == [LATER, ANSWER]
        assert await store.write(scheduled_claims.claim_due, 2, []) == []
        now_ms += TAKEOVER_DELAY_MS
        assert await store.write(scheduled_claims.claim_due, 2, both) == []
    assert db.run("SELECT COUNT(*) FROM scheduled_message") == [(0,)]


async def test_overdue_messages_are_ordered_by_due_time(db: TempDatabase) -> None:
    async with opened(db, clock=lambda: DUE_MS) as store:
        for text, due_at in (("2", 20), ("3", 20), ("1", 10)):
            message = draft("u1", text, client_id=f"c{text}")
            await store.write(
                scheduled.add, message, due_at, is_held=False, node=1, max_scheduled=9
            )
        found = await store.write(scheduled_claims.claim_due, 1, [])
        assert [one.msg for one in take_due(found)] == ["1", "2", "3"]


async def test_deleting_delivered_rows_spares_new_ones(db: TempDatabase) -> None:
    """Another node may have deleted the row already, and SQLite reuses its id."""
    now_ms = DUE_MS
    async with opened(db, clock=lambda: now_ms) as store:
        await add(store)
        (due,) = await store.write(scheduled_claims.claim_due, 1, [])
        assert await store.write(scheduled_claims.claim_due, 1, [due]) == []
        await add(store, ANSWER)
        assert await store.write(scheduled_claims.claim_due, 2, [due]) == []
        (answer,) = await store.write(scheduled_claims.claim_due, 1, [])
        assert await store.write(scheduled_claims.claim_due, 2, [due]) == []
        assert answer.draft == ANSWER
        now_ms += TAKEOVER_DELAY_MS
        assert take_due(await store.write(scheduled_claims.claim_due, 1, [])) == [ANSWER]


async def test_each_due_message_is_taken_by_one_node(db: TempDatabase) -> None:
    now_ms = DUE_MS + TAKEOVER_DELAY_MS
    async with (
        opened(db, clock=lambda: now_ms) as one,
        opened(db, "n2", clock=lambda: now_ms) as two,
    ):
        sent = [draft("u1", f"text {n}", client_id=f"c{n}") for n in range(40)]
        for message in sent:
            await add(one, message)
        found = await asyncio.gather(
            *(
                store.write(scheduled_claims.claim_due, node, [])
                for node, store in enumerate((one, two), 2)
            )
        )
        texts = [message.msg for some in found for message in take_due(some)]
        assert sorted(texts) == sorted(message.msg for message in sent)


async def test_client_id_identifies_one_scheduled_or_delivered_message(db: TempDatabase) -> None:
    async with opened(db, clock=lambda: 0) as store:
        first = await add(store)
        assert first == Receipt("c1", due_at="1970-01-01T00:16:40.000Z")
        again = msgspec.structs.replace(first, duplicate=True)
        assert await add(store, node=2) == await store.read(scheduled.find, LATER) == again
        other = msgspec.structs.replace(LATER, msg="another")
        assert await refusal(store, other) is ErrorCode.CLIENT_ID_REUSED
        assert await add(store, ANSWER) == first
        await store_draft(store, draft("u2", "now", client_id="c2"))
        assert await add(store, draft("u2", "now", client_id="c2")) is None
        assert await refusal(store, draft("u1", "x", client_id="c3"), most=1) is (
            ErrorCode.TOO_MANY_SCHEDULED
        )
        assert [
            row.msg for row in await store.read(scheduled_lists.list_by_author, "u1", "", 9)
        ] == ["later"]
        assert await store.read(scheduled_lists.list_by_author, "u1", "c1", 9) == []


async def test_held_message_is_released_or_discarded(db: TempDatabase) -> None:
    now_ms = 0
    async with opened(db, clock=lambda: now_ms) as store:
        for client_id in ("c1", "c2"):
            held = await add(store, draft("u1", "held", client_id=client_id), is_held=True)
            assert held == Receipt(client_id, held_until="1970-01-01T00:16:40.000Z")
        due = await store.write(scheduled.release, "u1", "c1")
        assert isinstance(due, DueMessage)
        assert await store.write(scheduled.release, "u1", "c1") == due  # its node may have died
        stored = await store_draft(store, due.draft)
        await store.write(scheduled_claims.claim_due, 1, [due])
        assert await store.write(scheduled.release, "u1", "c1") == stored.message
        now_ms = DUE_MS
        assert await store.write(scheduled_claims.claim_due, 1, []) == []
        with pytest.raises(Refused, match="'u1' has no scheduled message 'c2'"):
            await store.write(scheduled.release, "u1", "c2")
    assert db.run("SELECT COUNT(*) FROM scheduled_message") == [(0,)]


async def test_message_cannot_be_cancelled_once_delivery_starts(db: TempDatabase) -> None:
    async with opened(db, clock=lambda: DUE_MS) as store:
        await add(store)
        for _ in range(2):
            await store.write(scheduled.cancel, "u1", "c1")
        await add(store)
        (due,) = await store.write(scheduled_claims.claim_due, 1, [])
        assert await cancel_error(store) is ErrorCode.DELIVERED
        await store_draft(store, due.draft)
        await store.write(scheduled_claims.claim_due, 1, [due])
        assert await cancel_error(store) is ErrorCode.DELIVERED


async def cancel_error(store: Store) -> ErrorCode:
    """Return the reason why cancelling is refused."""
    with pytest.raises(Refused) as refused:
        await store.write(scheduled.cancel, "u1", "c1")
    return refused.value.code


async def test_file_of_scheduled_message_is_retained(db: TempDatabase) -> None:
    now_ms = 0
    async with opened(db, clock=lambda: now_ms) as store:
        sent = await upload(store, "u1")
        message = with_file(LATER, sent)
        assert await refusal(store, with_file(ANSWER, sent)) is ErrorCode.NO_FILE
        await add(store, message)
        now_ms = 2 * files.UNSENT_RETENTION_MS
        assert await store.write(files.delete_unsent) == 0
        assert take_due(await store.write(scheduled_claims.claim_due, 1, [])) == [message]


async def test_erasure_deletes_and_prevents_scheduled_messages(db: TempDatabase) -> None:
    async with opened(db, clock=lambda: 0) as store:
        await add(store)
        await add(store, ANSWER)
        await add(store, draft("u2", "hi", agent="Ann", client_id="c2"))
        with open_database(db.url) as transactions:
            records = list(privacy.export(transactions, DATA, "u1"))
            privacy.erase(transactions, DATA, "u1", desk="super_admin")
        assert [one["msg"] for one in records if one["kind"] == "scheduled message"] == [
            "later",
            "an answer",
        ]
        assert db.run("SELECT receiver FROM scheduled_message") == [("u2",)]
        for message in (LATER, ANSWER):
            assert await refusal(store, message) is ErrorCode.ERASED


@pytest.mark.parametrize(
    ("story", "waits_since", "ended_waits"),
    [
        ("ask schedule deliver", None, 1),
        ("ask schedule ask deliver", 3, 1),
        ("ask answer schedule ask ask deliver ask", 4, 1),
        ("ask schedule ask answer deliver", None, 1),
        ("ask schedule ask deliver answer", None, 1),
        ("ask schedule ask answer ask deliver", 5, 1),
    ],
)
async def test_answer_ends_only_the_wait_that_its_author_knew(db, story, waits_since, ended_waits):
    """Steps are counted from 1, and take a millisecond each."""
    now_ms = 0
    async with opened(db, clock=lambda: now_ms) as store:
        for step in story.split():
            now_ms += 1
            if step == "schedule":
                await add(store, ANSWER)
                assert [
                    one.msg for one in await store.read(scheduled_lists.list_answers, "u1")
                ] == ["an answer"]
            elif step == "deliver":
                due = await store.write(scheduled.release, ANSWER.author, "c1")
                stored = await store_draft(store, due.draft)
            else:
                await store_draft(
                    store, draft("u1", "text", agent="Ben" if step == "answer" else None)
                )
        await store.write(scheduled_answers.confirm, due, stored.message.seq)
        assert (await store.read(read_case, "u1")).waiting_since == (
            waits_since and iso_time(waits_since)
        )
        assert await store.read(EndedWaitTable.select().count) == ended_waits
        assert await store.read(scheduled_lists.list_answers, "u1") == []
