"""Snoozing: states, the timed job, and the waits that the statistics count."""

import contextlib

import pytest
from msgspec import UNSET

from tests.store.db.old_rows import run_migration
from tests.store.stores import draft, opened, store_draft
from tests.support.cases import action
from tests.support.waiting import count_open_cases, waiting_cases
from zmqchat.chat.cases import snooze_job
from zmqchat.errors import Refused
from zmqchat.features.alerts import unattended
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import purge
from zmqchat.protocol.cases import CaseAction
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.cases import case_entries, cases, snooze
from zmqchat.store.cases.case_events import Snooze, SnoozeDue, Unsnooze
from zmqchat.store.cases.case_rules import MAX_SNOOZE_MS, TEMPLATE_SNOOZE_MS
from zmqchat.store.cases.case_state import Author
from zmqchat.store.models import CaseEntryTable, ConversationTable, EndedWaitTable, fetch_rows

ANNA = Author("anna", "Anna")
STEP_MS = 1000

# Steps, counted from 1, and the recorded waits as (first step, last step, who answered).
STORIES = {
    "ask answer snooze due answer": [(1, 2, "anna")],
    "ask answer snooze due done": [(1, 2, "anna")],
    "ask answer snooze due ask answer": [(1, 2, "anna"), (5, 6, "anna")],
    "ask answer snooze ask answer": [(1, 2, "anna"), (4, 5, "anna")],
    "ask answer snooze cancel": [(1, 2, "anna")],
    "ask snooze due answer": [(1, 4, "anna")],
    "ask snooze ask answer": [(1, 4, "anna")],
    "ask snooze cancel answer": [(1, 4, "anna")],
    "ask snooze urgent answer": [(1, 4, "anna")],
    "ask snooze answer cancel": [(1, 3, "anna")],
    "ask snooze answer reopen cancel": [(1, 3, "anna")],
    "ask snooze answer due done": [(1, 3, "anna")],
    "ask snooze snooze due snooze due answer": [(1, 7, "anna")],
    "ask snooze due done": [(1, 4, None)],
    "ask snooze done due": [(1, 3, None)],
}


class SnoozeDesk:
    """Plays one step per second; ``due`` is the step at which a snooze runs out."""

    def __init__(self):
        self.now_ms, self.store, self.job, self.published = STEP_MS, None, None, []

    async def play(self, story, customer="mia", *, run_job=True):
        steps, write = story.split(), self.store.write
        for index, step in enumerate(steps):
            self.now_ms += STEP_MS
            if step in ("ask", "answer"):
                agent = "anna" if step == "answer" else None
                await store_draft(self.store, draft(customer, "text", agent=agent))
            elif step == "snooze":
                rest = steps[index:]
                until = self.now_ms + rest.index("due") * STEP_MS if "due" in rest else None
                await write(cases.act, customer, Snooze(ANNA, until, "call"))
            elif step == "cancel":
                await write(cases.act, customer, Unsnooze(ANNA))
            elif step != "due":
                await write(cases.act, customer, action(CaseAction(step), ANNA))
            if run_job:
                await self.job.step()
                assert not await self.job.is_due()
        return await self.store.read(case_entries.read_case, customer)


@contextlib.asynccontextmanager
async def snooze_desk(db):
    desk = SnoozeDesk()
    async with opened(db, clock=lambda: desk.now_ms) as desk.store:
        desk.job = snooze_job(
            desk.store,
            lambda: desk.now_ms,
            lambda _name, _case, entry: desk.published.append(entry),
        )
        yield desk


async def test_statistics_count_only_the_time_that_a_customer_waited(db):
    wait = EndedWaitTable
    async with snooze_desk(db) as desk:
        for story, expected in STORIES.items():
            start = desk.now_ms
            case = await desk.play(story, f"u{start}")
            assert (case.snoozed, case.reminder, case.waiting_since) == (False, None, None), story
            query = wait.select(wait.since, wait.ended_at, wait.agent).where(wait.since > start)
            assert await desk.store.read(fetch_rows, query.order_by(wait.id)) == [
                (start + first * STEP_MS, start + last * STEP_MS, agent)
                for first, last, agent in expected
            ], story


async def test_case_leaves_the_queue_and_comes_back_once(db):
    async with snooze_desk(db) as desk:
        store, until = desk.store, 60_000
        await desk.play("ask take")
        case, _ = await store.write(cases.act, "mia", Snooze(Author("ben", "Ben"), until, "call"))
        assert (case.snoozed, case.snoozed_until) == (True, iso_time(until))
        assert await store.read(waiting_cases) == []
        assert await store.read(count_open_cases, ["anna"]) == {"anna": 0}
        assert await store.read(snooze.list_due, until - 1) == []

        desk.now_ms = until
        case, entry = await store.write(cases.handle, "mia", SnoozeDue())
        assert await store.write(cases.handle, "mia", SnoozeDue()) is None
        assert (case.snoozed, case.reminder, case.waiting_since) == (False, "call", iso_time(until))
        assert (entry.kind, entry.to, entry.msg) == ("wait", "anna", "call")
        assert [alert.since_ms for alert in await store.read(unattended.read, until)] == [until]
        assert (await desk.play("answer ask", run_job=False)).reminder is None


async def test_message_ends_a_snooze_without_the_job(db):
    async with snooze_desk(db) as desk:
        case = await desk.play("ask snooze ask", run_job=False)
        assert (case.snoozed, case.reminder) == (False, "call")
        await desk.play("answer", run_job=False)  # as fast as a bot
        await desk.job.step()
        assert [entry.msg for entry in desk.published] == ["call"]


async def test_unassigned_case_reminds_the_agent_who_snoozed_it(db):
    async with snooze_desk(db) as desk:
        assert (await desk.play("ask snooze due")).assignee is None
        assert [entry.to for entry in desk.published] == ["anna"]


async def test_refusals_change_nothing(db):
    async with snooze_desk(db) as desk:
        await desk.play("ask done", "closed")
        before = await desk.play("ask ask")
        for code, customer, event in (
            ("unread", "mia", Snooze(ANNA, seq=1)),
            ("bad_argument", "mia", Snooze(ANNA, desk.now_ms)),
            ("bad_argument", "mia", Snooze(ANNA, desk.now_ms + MAX_SNOOZE_MS + 1)),
            ("bad_argument", "closed", Snooze(ANNA)),
            ("bad_argument", "mia", Unsnooze(ANNA)),
            ("not_found", "unknown", Snooze(ANNA)),
        ):
            with pytest.raises(Refused) as refusal:
                await desk.store.write(cases.act, customer, event)
            assert refusal.value.code == code
        assert await desk.play("") == before


async def test_purge_clears_old_reminders(db):
    async with snooze_desk(db) as desk:
        await desk.play("ask answer snooze", "old")
        desk.now_ms += 3 * purge.DAY_MS
        await desk.play("ask snooze", "new")
        await desk.store.write(purge.purge, DATA, days=1, pause=lambda _: None)
        found = [await desk.play("", name) for name in ("old", "new")]
        assert [(case.snoozed, case.reminder) for case in found] == [(True, ""), (True, "call")]


async def test_polling_uses_an_index(db):
    async with opened(db) as store:
        db.fill(500, 1000)
        db.run(  # a server prefers to scan an empty table
            f"INSERT INTO {EndedWaitTable._meta.table_name}"
            " (conversation_id, site, since, ended_at) SELECT id, '', 1, 2 FROM conversation"
        )
        db.run(
            f"INSERT INTO {CaseEntryTable._meta.table_name}"
            " (conversation_id, kind, author, agent, msg, create_time)"
            " SELECT id, 'snooze', '', '', '', 1 FROM conversation"
        )
        db.analyze()
        query = ConversationTable.select(ConversationTable.customer).where(snooze._is_due(1, 0))
        sql, values = await store.read(lambda database: query.bind(database).sql())
        assert db.scans(sql, values, may_walk=False) == []


PROMISES = {  # "promise" snoozes until Friday; the value is whether that is still offered
    "promise": False,
    "promise ask": True,
    "promise ask answer": True,
    "promise ask answer ask answer": True,
    "promise ask answer promise": False,
    "promise ask answer promise cancel": True,
    "promise ask answer other cancel": True,
    "promise ask answer other other cancel": True,
    "promise ask answer template cancel": True,
    "promise cancel": False,
    "promise other cancel": False,
    "promise ask done reopen": True,
    "promise ask done wait": True,
    "promise ask answer done done reopen": True,
    "promise ask answer done ask done reopen": False,
    "promise ask answer done ask reopen": False,
    "promise done reopen promise cancel": False,
    "promise ask answer done ask": False,
    "promise ask snooze ask": False,
    "snooze ask": False,
    "template ask": False,
}


async def test_the_time_of_an_interrupted_snooze_outlasts_the_answer(db):
    friday = 4 * 24 * 3600 * 1000
    events = {
        "promise": Snooze(ANNA, friday, "call"),
        "other": Snooze(ANNA, friday // 2, "write"),
        "template": Snooze(ANNA, friday, awaits_reply=True),
    }
    async with snooze_desk(db) as desk:
        for number, (story, is_offered) in enumerate(PROMISES.items()):
            name = f"u{number}"
            for step in ["ask", *story.split()]:
                if step in events:
                    case, _ = await desk.store.write(cases.act, name, events[step])
                else:
                    case = await desk.play(step, name)
            assert case.promised_until == (iso_time(friday) if is_offered else UNSET), story


async def test_the_migration_keeps_only_the_times_that_agents_chose(db):
    friday, names = 4 * 24 * 3600 * 1000, ("chosen", "interrupted", "default", "template", "done")
    async with snooze_desk(db) as desk:
        for name in names:
            await desk.play("ask", name)
            times = {"default": None, "template": desk.now_ms + TEMPLATE_SNOOZE_MS}
            await desk.store.write(cases.act, name, Snooze(ANNA, times.get(name, friday), "call"))
        await desk.play("ask", "interrupted")
        await desk.play("done", "done")
    for column in ("promised_until", "was_promised_until"):
        db.run(f"ALTER TABLE conversation DROP COLUMN {column}")
    for _ in range(2):  # an interrupted migration is repeated
        run_migration(db.url, "0074_promises")
    async with snooze_desk(db) as later:
        later.now_ms = desk.now_ms
        offered = [(await later.play("ask answer", name)).promised_until for name in names]
    assert offered == [iso_time(friday)] * 2 + [UNSET] * 3
