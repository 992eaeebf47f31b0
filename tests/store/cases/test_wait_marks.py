"""The queue, a case and a past wait have the same deadline, whatever has moved it."""

import msgspec
import pytest

from tests.store.stores import draft, opened, store_draft
from tests.support.cases import action
from zmqchat.features.export.datasets import DATASETS
from zmqchat.protocol.cases import CaseAction
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.cases import case_entries, cases, wait_marks
from zmqchat.store.cases.case_events import Snooze, SnoozeDue, Unsnooze
from zmqchat.store.cases.case_state import Author
from zmqchat.store.cases.wait_clock import WaitClock
from zmqchat.store.models import ConversationTable, EndedWaitTable, fetch_rows
from zmqchat.store.queue import reader
from zmqchat.store.queue.deadlines import with_deadlines
from zmqchat.store.queue.escalation import escalates_at

ANNA = Author("anna", "Anna")
IDA = "v-email-0123456789abcdef"
HOUR = 3_600_000
TARGET = 8

# Steps with their hours -> the measured starts of all waits, the deadline, and the escalation.
STORIES = {
    "ask:10 answer:11 urgent:50": ([10, 50], 58, 18),
    "ask:10 answer:11 done:12 urgent:50 done:51 urgent:70": ([10, 70], 78, 18),
    "ask:10 answer:11 urgent:20 answer:21 urgent:50": ([10, 20, 50], 58, 18),
    "ask:10 answer:11 wait:50": ([10], 18, 18),
    "ask:10 done:11 urgent:50": ([10], 18, 18),
    "ask:10 snooze:11 due:40": ([10], 48, 48),
    "ask:10 snooze:11 ask:30": ([10], 38, 38),
    "ask:10 snooze:19 due:40": ([10], 18, 48),
    "ask:10 snooze:19 ask:30": ([10], 18, 38),
    "ask:10 snooze:11 unsnooze:12": ([10], 18, 18),
    "ask:10 snooze:11 snooze:30 due:50": ([10], 58, 58),
    "ask:10 snooze:11 due:40 snooze:49 due:70": ([10], 48, 78),
    "ask:10 answer:11 snooze:12 due:40 ask:45": ([10, 45], 53, 48),
    "ask:10 answer:11 urgent:50 snooze:51 due:80": ([10, 50], 88, 88),
    "ask:30 arrived:10": ([10], 18, 38),
    "ask:30 arrived:10 snooze:31 due:60": ([10], 18, 68),
    "ask:30 arrived:10 answer:31 urgent:50": ([10, 50], 58, 38),
}


class Clock:
    """The time of the latest step."""

    now_ms = HOUR

    def __call__(self):
        return self.now_ms


def add_arrival(transactions, customer, received_ms):
    with transactions.write() as now_ms:
        wait_marks.add_arrival(transactions.database, customer, now_ms, received_ms)


async def play(store, clock, story, customer=IDA):
    for step, hour in (part.split(":") for part in story.split()):
        if step == "arrived":
            await store.write(add_arrival, customer, int(hour) * HOUR)
            continue
        clock.now_ms = int(hour) * HOUR
        if step in ("ask", "answer"):
            agent = "anna" if step == "answer" else None
            await store_draft(store, draft(customer, "text", agent=agent))
        elif step == "due":
            await store.write(cases.handle, customer, SnoozeDue())
        elif step == "snooze":
            await store.write(cases.act, customer, Snooze(ANNA, clock() + 20 * HOUR, ""))
        elif step == "unsnooze":
            await store.write(cases.act, customer, Unsnooze(ANNA))
        else:
            await store.write(cases.act, customer, action(CaseAction(step), ANNA))


async def read_first(store, clock):
    context = reader.QueueContext(store.deadline_rules, {}, frozenset(), clock())
    (entry,) = await store.read(lambda database: reader.read_queue(database, context, limit=1))
    return entry


@pytest.mark.parametrize("story", STORIES)
async def test_one_deadline(db, story):
    starts, deadline, escalation = STORIES[story]
    clock = Clock()
    async with opened(db, clock=clock) as store:
        await play(store, clock, story)
        entry = await read_first(store, clock)
        assert (entry.deadline / HOUR, escalates_at(entry) / HOUR) == (deadline, escalation)
        case = await store.read(case_entries.read_case, IDA)
        sent = msgspec.to_builtins((await with_deadlines(store, {IDA: case}))[IDA])
        assert sent["deadline"] == iso_time(entry.deadline)

        await play(store, clock, "answer:100 due:101")
        query = EndedWaitTable.select(EndedWaitTable.since, EndedWaitTable.ended_at)
        waits = await store.read(fetch_rows, query.order_by(EndedWaitTable.id))
        marks = WaitClock(await store.read(wait_marks.read, [IDA]))
        assert [marks.start(IDA, *wait) / HOUR for wait in waits] == starts
        assert (
            marks.target_start(store.deadline_rules, IDA, *waits[-1], team=None) / HOUR + TARGET
            == deadline
        )


@pytest.mark.parametrize(("steps", "count"), [("", 1), ("ask:51", 0), ("wait:51", 0)])
async def test_urgent_keeps_the_place_but_owes_no_answer(db, steps, count):
    clock = Clock()
    async with opened(db, clock=clock) as store:
        await play(store, clock, "ask:10 answer:11 urgent:50")
        assert (await read_first(store, clock)).since == 10 * HOUR
        await play(store, clock, f"{steps} done:52")
        query = EndedWaitTable.select().join(ConversationTable).where(wait_marks.is_follow_up())
        assert await store.read(query.count) == count


async def test_a_mail_that_was_read_late_leads_a_long_queue(db, monkeypatch):
    monkeypatch.setattr(reader, "BATCH_ROWS", 2)
    clock = Clock()
    async with opened(db, clock=clock) as store:
        for hour in range(20, 25):
            await play(store, clock, f"ask:{hour}", f"v-email-{hour:016}")
        await play(store, clock, "ask:30 arrived:10")
        assert (await read_first(store, clock)).conversation == IDA


async def test_the_archive_has_the_measured_start(db):
    clock = Clock()
    async with opened(db, clock=clock) as store:
        await play(store, clock, "ask:10 answer:11 urgent:50 answer:51")
        wait = {"conversation": IDA, "since": iso_time(10 * HOUR)}
        records = [wait | {"endedAt": iso_time(hour * HOUR)} for hour in (11, 51)]
        await store.read(next(one for one in DATASETS if one.name == "waits").complete, records)
        assert [one.get("countedSince") for one in records] == [None, iso_time(50 * HOUR)]
