"""The event queue for webhooks and e-mail, and its delivery lease."""

import asyncio
import itertools

import pytest

from tests.features.privacy.persons import erase, exported
from tests.store.outbound.queued_events import ALL, ANNA, ANSWERS, clock, kinds, waiting
from tests.store.statements import WatchedCursor, some_jobs
from tests.store.stores import (
    TempDatabase,
    change_rules,
    draft,
    one_batch,
    opened,
    send,
    store_draft,
)
from tests.support.cases import action
from tests.support.dates import believe, confirm_date
from zmqchat.errors import Refused
from zmqchat.features.labels import queries as labels
from zmqchat.protocol.cases import AssignmentReason, CaseAction, Rating
from zmqchat.protocol.webhooks import DEFAULT_WEBHOOK_KINDS, ConversationLabel, EventKind
from zmqchat.store.cases import case_entries, cases
from zmqchat.store.cases.case_events import (
    Give,
    GiveBack,
    MarkNotUrgent,
    MarkUrgent,
    Reassign,
    Take,
)
from zmqchat.store.db import audit_log
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.events import Events, Receiver
from zmqchat.store.jobs import leases
from zmqchat.store.jobs.leases import LEASE_MS
from zmqchat.store.models import WebhookDeliveryTable
from zmqchat.store.outbound import deliveries, event_queue
from zmqchat.store.outbound.event_queue import MAX_AGE_MS, DeliveryFailure
from zmqchat.store.writer.batch import Batch
from zmqchat.store.writer.rules import StoreRules


async def test_each_change_queues_one_event_in_order(db: TempDatabase) -> None:
    tell, now = clock()
    async with opened(db, clock=tell, receivers=[ALL, ANSWERS]) as store:

        async def after(step: str | CaseAction | Rating) -> list[str]:
            now[0] += 1
            if isinstance(step, CaseAction):
                await store.write(cases.act, "u1", action(step, ANNA, seen="anna"))
            elif isinstance(step, Rating):
                await store.write(cases.rate, "u1", step, "")
            else:
                agent = None if step == "customer" else step
                await store_draft(store, draft("u1", "hi", agent=agent))
            return await kinds(store)

        story: list[tuple[str | CaseAction | Rating, list[str]]] = [
            ("customer", ["opened", "waiting", "message"]),
            ("customer", ["message"]),
            ("anna", ["case", "message"]),
            ("customer", ["waiting", "message"]),
            (CaseAction.TAKE, []),
            (CaseAction.DONE, ["done"]),
            (CaseAction.DONE, []),
            (Rating.BAD, ["rated"]),
            (Rating.GOOD, ["rated"]),
            ("anna", ["message"]),
            ("customer", ["opened", "waiting", "message"]),
            ("anna", ["message"]),
            (CaseAction.DONE, ["done"]),
            (CaseAction.REOPEN, ["opened"]),
            (CaseAction.WAIT, ["waiting"]),
        ]
        for step, expected in story:
            assert (step, await after(step)) == (step, expected)
        assert await kinds(store, "answers") == ["answer"] * 3
        async with one_batch(store, db):
            sent = [send(store, draft("u2", "x", agent=by)) for by in (None, "anna", None)]
        await asyncio.gather(*sent)
        assert await kinds(store) == [
            "opened",
            "waiting",
            "message",
            "opened",
            "waiting",
            "case",
            *["message"] * 3,
        ]


async def test_labels_handovers_and_urgency_queue_a_case_event(db: TempDatabase) -> None:
    only_cases = frozenset({EventKind.CASE})
    receivers = [
        Receiver("all", only_cases),
        Receiver("sales", only_cases, teams=frozenset({"sales"})),
        Receiver("default", frozenset(map(EventKind, DEFAULT_WEBHOOK_KINDS))),
    ]
    async with opened(db, receivers=receivers) as store:
        bug, tax = [await store.write(labels.create, name) for name in ("BUG-1", "Tax")]
        await store_draft(store, draft("u1", "Where is it?"))
        assert await kinds(store) == []

        async def count(function, *args) -> int:
            await store.write(function, "u1", *args)
            return len(await kinds(store))

        assert await count(labels.apply, [bug.id]) == 1
        assert await count(labels.apply, [bug.id]) == 0
        assert await count(labels.apply, [], [bug.id]) == 1
        with pytest.raises(Refused, match="unknown label"):
            await count(labels.apply, [bug.id, 99])
        assert await count(cases.add_note, ANNA, "A secret", None) == 0
        assert await count(cases.act, MarkUrgent(ANNA)) == 1
        assert await count(cases.act, MarkNotUrgent(ANNA)) == 1
        assert await count(cases.act, Take(ANNA)) == 1
        assert await count(cases.act, GiveBack(ANNA, seen="anna")) == 1
        version = (await store.read(case_entries.read_case, "u1")).version
        assert await count(cases.handle, Reassign(version, "anna", AssignmentReason.AVAILABLE)) == 1
        assert await kinds(store, "sales") == []
        assert await count(cases.act, Give(ANNA, team="sales", seen="anna", note="A secret")) == 1
        assert await kinds(store, "sales") == ["case"]

        await store.write(labels.apply, "u1", [bug.id])
        await store.write(cases.act, "u1", action(CaseAction.DONE, ANNA))
        await store_draft(store, draft("u1", "And my invoice?"))
        await store.write(labels.apply, "u1", [tax.id])
        (late,) = await waiting(store, "all")
        expected = [
            ConversationLabel(bug.id, "BUG-1", False),
            ConversationLabel(tax.id, "Tax", True),
        ]
        assert [one.event.labels for one in late] == [expected] * 3
        assert "secret" not in repr(late)
        assert "case" not in await kinds(store, "default")


async def test_events_cost_one_statement_per_batch(db: TempDatabase) -> None:
    async with opened(db):
        db.fill(50, 1000)
        dialect = dialect_from_url(db.url)
        database = dialect.database(for_writing=True)
        asked = []
        only_messages = Receiver("r", frozenset({EventKind.MESSAGE}))
        with database.connection_context():
            for receivers in ([], [only_messages]):
                database.begin()
                cursor = WatchedCursor(database.cursor())
                events = Events(dialect.statements, receivers) if receivers else None
                batch = Batch(some_jobs(64), database, StoreRules(), str, events)
                batch.write(cursor, dialect.statements, 1, is_retry=False)
                database.rollback()
                asked.append(len(cursor.asked))
        assert asked[1] - asked[0] == 1


async def test_failed_conversation_backs_off_and_expires_after_a_day(db: TempDatabase) -> None:
    tell, now = clock()
    async with opened(db, clock=tell, receivers=[ALL]) as store:
        for name in ("u1", "u2"):
            await store_draft(store, draft(name, "hi"))
        first, _ = await waiting(store, "all", now[0])
        (conversation, _) = await store.read(event_queue.due_conversations, "all", now[0], [], 9)
        assert await store.read(
            event_queue.due_conversations, "all", now[0], [conversation], 9
        ) != [conversation]
        for tries in (1, 2):
            failure = DeliveryFailure(conversation, first[0].row, tries)
            await store.write(event_queue.record_results, "all", [], [failure])
            await store_draft(store, draft("u1", "more"))
            due_at = now[0] + event_queue.backoff_ms(tries)
            assert len(await waiting(store, "all", due_at - 1)) == 1
            again = (await waiting(store, "all", due_at))[0]
            assert [event.tries for event in again[:2]] == [tries, 0]
        assert await store.write(event_queue.discard_expired, "all", "hook") == 0
        now[0] += MAX_AGE_MS + 1
        assert await store.write(event_queue.discard_expired, "all", "hook") == 1
        (note,) = await store.read(audit_log.read)
        assert (note.action, note.actor) == ("events_given_up", "hook")
        left = (await waiting(store, "all", now[0]))[0]
        assert [event.tries for event in left] == [0] * 4


async def test_events_expire_no_sooner_than_a_day_after_a_pause(db: TempDatabase) -> None:
    tell, now = clock()
    async with opened(db, clock=tell, receivers=[ALL]) as store:
        await store_draft(store, draft("u1", "hi"))
        now[0] += 30 * MAX_AGE_MS
        await store.write(event_queue.postpone_expiry, "all")
        now[0] += MAX_AGE_MS - 1
        assert await store.write(event_queue.discard_expired, "all", "hook") == 0
        now[0] += 1
        await store.write(believe, now[0] - 30 * MAX_AGE_MS)
        assert await store.write(event_queue.discard_expired, "all", "hook") == 0
        await confirm_date(store)
        assert await store.write(event_queue.discard_expired, "all", "hook") == 3


async def test_delivery_log_is_bounded_and_cleanup_spares_file_webhooks(db: TempDatabase) -> None:
    deleted, in_file = (
        deliveries.stored_receiver_name("a"),
        deliveries.yaml_receiver_name("https://b.example"),
    )
    attempts = [deliveries.WebhookDelivery(at, "done", True, 200, "OK", 1) for at in range(60)]
    async with opened(db) as store:
        change_rules(store, receivers=[ALL._replace(name=name) for name in (deleted, in_file)])
        await store_draft(store, draft("u1", "hi"))
        for name in (deleted, in_file):
            await store.write(deliveries.add, name, attempts)
            await store.write(leases.acquire, leases.RECEIVER_PREFIX + name, "n1")
        await store.write(deliveries.delete_orphans)
        assert await store.read(event_queue.list_receivers) == {in_file}
        assert await store.read(event_queue.count, in_file) == 3
        assert await store.read(deliveries.list_recent, in_file) == attempts[:9:-1]
        assert await store.read(WebhookDeliveryTable.select().count) == 50


async def test_lease_is_exclusive_until_released_or_expired(db: TempDatabase) -> None:
    tell, now = clock()
    async with opened(db, clock=tell) as store:

        async def holds(owner: str) -> bool:
            now[0] += 1
            return await store.write(leases.acquire, "all", owner)

        assert [await holds(owner) for owner in ("n1", "n2", "n1")] == [True, False, True]
        await store.write(leases.release, "all", "n2")
        assert not await holds("n2")
        await store.write(leases.release, "all", "n1")
        assert await holds("n2")
        now[0] += LEASE_MS
        assert [await holds(owner) for owner in ("n1", "n2")] == [True, False]


async def test_event_ids_are_never_reused(db: TempDatabase) -> None:
    """Otherwise a slow node could delete a different event."""
    async with opened(db, receivers=[ALL]) as store:
        seen: list[str] = []
        for number in range(3):
            await store_draft(store, draft("u1", str(number)))
            seen += [event.event.id for event in (await waiting(store, "all"))[0] if event.event]
            await kinds(store)
        rows = [int(one.rpartition("-")[2]) for one in seen]
        assert all(before < after for before, after in itertools.pairwise(rows))


async def test_queued_events_are_exported_and_erased(db: TempDatabase) -> None:
    async with opened(db, receivers=[ALL]) as store:
        for name in ("u1", "u2"):
            await store_draft(store, draft(name, "hi"))
        kept = [one["type"] for one in exported(db, "u1") if one["kind"] == "event"]
        assert kept == ["opened", "waiting", "message"]
        assert erase(db, "u1")["event"] == 3
        (others,) = await waiting(store, "all")
        assert {event.event and event.event.conversation for event in others} == {"u2"}


@pytest.mark.parametrize("tries", [1, 11, 99])
def test_backoff_is_capped_at_ten_minutes(tries: int) -> None:
    assert event_queue.backoff_ms(tries) == min(500 * 2**tries, 600_000)
