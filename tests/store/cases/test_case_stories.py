"""Features in combination: who is in the queue afterwards, and what the statistics count."""

import contextlib
import datetime
import zoneinfo

import msgspec
import pytest

from tests.features.statistics.periods import read_report
from tests.store.stores import draft, opened, store_draft
from tests.support.cases import action
from tests.support.waiting import waiting_cases
from zmqchat.chat.cases import snooze_job
from zmqchat.errors import Refused
from zmqchat.features.assignment import queries as assignment
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy, purge
from zmqchat.features.statistics.sources import ReportScope, days_between
from zmqchat.protocol.client_events import Role, iso_time
from zmqchat.store.accounts import accounts, bots
from zmqchat.store.cases import abandoned, case_entries, cases, closing, topics
from zmqchat.store.cases.case_events import Close, Give, Snooze
from zmqchat.store.cases.case_rules import UNANSWERED_SNOOZE_MS
from zmqchat.store.cases.case_state import Author
from zmqchat.store.db.transactions import open_database
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.messages import edits, scheduled, scheduled_answers
from zmqchat.store.notifications import bell

STEP_MS = 1000
ANNA = Author("anna", "Anna")
BEN = Author("ben", "Ben")
DAY = days_between(datetime.date(1970, 1, 1), datetime.date(1970, 1, 1), zoneinfo.ZoneInfo("UTC"))


class StoryPlayer:
    """Plays one step per second. Steps are counted from 1; ``x:n`` refers to step n."""

    def __init__(self, db):
        self.db, self.store, self.now_ms, self.name = db, None, 0, ""
        self.start_ms, self.seqs, self.stories = 0, {}, 0

    async def play(self, story):
        """Begin a new conversation, and return its case."""
        self.stories += 1
        self.name, self.start_ms, self.seqs = f"u{self.stories}", self.now_ms, {}
        return await self.go_on(story)

    async def go_on(self, story):
        job = snooze_job(self.store, lambda: self.now_ms, lambda *_: None)
        for word in story.split():
            self.now_ms += STEP_MS
            verb, _, number = word.partition(":")
            if hasattr(self, f"_{verb}"):
                await getattr(self, f"_{verb}")(*map(int, number.split()))
            else:
                seen = (await self.store.read(case_entries.read_case, self.name)).assignee
                act = action(verb, ANNA, seen=seen, seq=999)  # she has seen every message
                await self.store.write(cases.act, self.name, act)
            await job.step()
            assert not await job.is_due(), story
        return await self.store.read(case_entries.read_case, self.name)

    def step(self, time_ms):
        return None if time_ms is None else (time_ms - self.start_ms) // STEP_MS

    def outcome(self):
        """Return the step since which the customer waits, and the waits that have ended."""
        where = f"FROM conversation WHERE customer = '{self.name}'"
        ((row_id, since),) = self.db.run(f"SELECT id, waiting_since {where}")
        waits = self.db.run(
            f"SELECT since, ended_at, reason FROM ended_wait WHERE conversation_id = {row_id}"
            " ORDER BY id"
        )
        ended = [f"{self.step(start)}-{self.step(end)} {why}" for start, end, why in waits]
        return self.step(since), ", ".join(ended)

    async def bell(self, agent):
        items = await self.store.read(bell.list_items, Viewer(agent))
        return [(item.kind, item.text) for item in items if item.conversation == self.name]

    async def _say(self, message):
        stored = await store_draft(self.store, message)
        self.seqs[self.step(self.now_ms)] = stored.message.seq, message.author
        return stored.message.seq

    async def _ask(self):
        await self._say(draft(self.name, "Where is it?"))

    async def _thanks(self):
        await self._say(draft(self.name, "Thanks, Anna!"))

    async def _shall(self):
        await self._say(draft(self.name, "Shall I cancel it?", agent="anna"))

    async def _team(self):
        seen = (await self.store.read(case_entries.read_case, self.name)).assignee
        await self.store.write(cases.act, self.name, Give(ANNA, team="sales", seen=seen))

    async def _leave(self):
        await self.store.write(accounts.disable_user, "ben")
        await self.store.write(abandoned.release_abandoned)
        await self.store.write(accounts.enable_user, "ben")

    async def _purge(self):
        self.now_ms += 3 * 86_400_000
        await self.store.write(purge.purge, DATA, days=2, pause=lambda _: None)
        assert self.db.run("SELECT msg FROM message") == []

    async def _answer(self):
        await self._say(draft(self.name, "On its way.", agent="anna"))

    async def _ben(self):
        await self._say(draft(self.name, "It has arrived.", agent="ben"))

    async def _bot(self):
        answer = draft(self.name, "See our FAQ.", agent="faq")
        await self._say(msgspec.structs.replace(answer, assigns_case=False, by_bot=True))

    async def _notice(self):
        notice = draft(self.name, "It has shipped.", agent="faq")
        await self._say(msgspec.structs.replace(notice, is_interim=True, by_bot=True))

    async def _withdraw(self, step):
        await self.store.write(edits.change, self.name, *self.seqs[step], None)

    async def _edit(self, step):
        text = "And the bill?"
        await self.store.write(edits.change, self.name, *self.seqs[step], text, auto_assign=True)

    async def _until(self, step):
        until = self.start_ms + step * STEP_MS
        await self.store.write(cases.act, self.name, Snooze(ANNA, until, "call"))

    async def _pause(self):
        pass

    async def _handover(self):
        seen = (await self.store.read(case_entries.read_case, self.name)).assignee
        await self.store.write(cases.act, self.name, Give(ANNA, "ben", seen=seen))

    def _client_id(self, number):
        return f"{self.name}-{number}"

    async def _schedule(self, number=0):
        message = draft(self.name, "Approved.", agent="anna", client_id=self._client_id(number))
        options = {"is_held": False, "node": 1, "max_scheduled": 99}
        await self.store.write(scheduled.add, message, 2**41, **options)

    async def _send(self, number=0):
        await self._claim(number)
        await self._deliver()

    async def _claim(self, number=0):
        self.due = await self.store.write(scheduled.release, "anna", self._client_id(number))

    async def _deliver(self):
        await self.store.write(scheduled_answers.confirm, self.due, await self._say(self.due.draft))

    async def _cancel(self, number=0):
        await self.store.write(scheduled.cancel, "anna", self._client_id(number))

    async def _fail(self):
        await self.store.write(scheduled_answers.fail, "anna", self._client_id(0))


@contextlib.asynccontextmanager
async def open_shop(db):
    shop = StoryPlayer(db)
    async with opened(db, clock=lambda: shop.now_ms) as shop.store:
        for name, role in (("anna", Role.AGENT), ("ben", Role.AGENT), ("root", Role.ADMIN)):
            await shop.store.write(accounts.add_user, name, role=role, password=None)
        await shop.store.write(bots.renew, "faq", None)
        yield shop


WITHDRAWALS = {
    "ask answer withdraw:2": (1, ""),
    "ask answer answer withdraw:2": (None, "1-3 answered"),
    "ask answer answer withdraw:3": (None, "1-2 answered"),
    "ask answer ben withdraw:2 withdraw:3": (1, ""),
    "ask answer ask withdraw:2": (1, ""),
    "ask answer ask answer withdraw:2": (None, "1-4 answered"),
    "ask answer ask answer withdraw:4": (3, "1-2 answered"),
    "ask answer done withdraw:2": (1, ""),
    "ask answer thanks done withdraw:2": (1, ""),
    "ask answer ask done withdraw:2": (1, ""),
    "ask answer ask done answer withdraw:2": (None, "1-4 closed"),
    "ask answer snooze withdraw:2": (1, ""),
    "ask until:9 answer withdraw:3": (1, ""),
    "ask answer until:4 pause ask answer withdraw:6": (5, "1-2 answered"),
    "ask answer until:4 pause edit:1 answer withdraw:6": (5, "1-2 answered"),
    "ask answer block withdraw:2": (None, "1-2 blocked"),
    "ask answer block withdraw:2 unblock": (1, ""),
    "answer withdraw:1": (None, ""),
    "ask withdraw:1": (1, ""),
}
ACTIONS = {
    "ask done": (None, "1-2 closed"),
    "ask answer thanks done": (None, "1-2 answered, 3-4 thanks"),
    "ask shall thanks done": (None, "1-2 answered, 3-4 closed"),
    "ask handover answer done ask answer leave": (None, "1-3 answered, 5-6 answered"),
    "ask answer thanks until:9 done": (None, "1-2 answered, 3-5 thanks"),
    "ask answer done thanks wait done": (None, "1-2 answered, 4-6 closed"),
    "ask answer handover done reopen leave": (6, "1-2 answered"),
    "ask thanks done": (None, "1-3 closed"),
    "ask answer thanks edit:1 done": (None, "1-2 answered, 3-5 closed"),
    "ask answer handover leave": (4, "1-2 answered"),
    "ask handover ben leave": (None, "1-3 answered"),
    "ask until:999999 purge unsnooze": (1, ""),
    "ask done take": (1, ""),
    "ask done answer take": (None, "1-3 answered"),
    "ask done answer reopen withdraw:3": (1, ""),
    "ask done bot handover": (1, "1-3 answered"),
    "ask answer until:4 pause edit:1 answer": (None, "1-2 answered, 5-6 answered"),
    "ask done give_back": (1, ""),
    "ask answer done take": (None, "1-2 answered"),
    "ask until:9 take": (None, "1-2 snoozed"),
    "ask until:9 handover": (1, ""),
    "ask until:9 done reopen": (1, ""),
    "ask done ask reopen": (1, ""),
    "ask done ask reopen answer": (None, "1-5 answered"),
    "ask done answer ask reopen": (4, "1-2 closed"),
    "ask answer done ask reopen": (4, "1-2 answered"),
    "ask until:9 edit:1 answer": (None, "1-4 answered"),
    "ask block unblock": (1, ""),
    "ask answer block unblock": (None, "1-2 answered"),
}
SCHEDULED_ANSWERS = {
    "ask schedule done send": (None, "1-4 answered"),
    "ask done schedule send": (None, "1-2 closed"),
    "ask schedule until:9 send": (None, "1-4 answered"),
    "ask schedule ask send": (3, "1-4 answered"),
    "ask schedule ask send withdraw:4": (1, ""),
    "ask schedule schedule:1 ask send send:1": (4, "1-5 answered"),
    "answer schedule ask until:9 send unsnooze": (3, ""),
    "answer schedule ask ben send withdraw:4": (3, ""),
    "ask schedule ask until:9 send": (None, "1-5 answered, 3-4 snoozed"),
    "ask schedule ask until:9 send unsnooze": (3, "1-5 answered"),
    "ask schedule ask until:9 send withdraw:5 unsnooze": (1, ""),
    "ask schedule until:9 ask send": (4, "1-5 answered"),
    "ask schedule ask done send": (None, "1-5 answered, 3-4 closed"),
    "ask schedule ask done send reopen": (3, "1-5 answered"),
    "ask schedule done answer cancel": (None, "1-3 closed"),
    "ask schedule edit:1 send": (1, ""),
    "ask answer schedule edit:1 send": (4, "1-2 answered"),
    "ask edit:1 schedule send": (None, "1-4 answered"),
    "ask answer schedule team send": (4, "1-2 answered"),
    "ask schedule team send": (3, "1-4 answered"),
    "ask answer schedule wait send": (4, "1-5 answered"),
    "ask answer schedule until:5 pause send": (5, "1-2 answered"),
    "ask answer until:4 pause schedule send": (None, "1-2 answered"),
    "ask schedule done block cancel unblock": (1, ""),
    "ask schedule done purge cancel": (1, ""),
    "ask schedule done schedule:1 cancel cancel:1": (1, ""),
    "ask schedule claim edit:1 deliver": (1, ""),
    "ask schedule done cancel": (1, ""),
    "ask schedule schedule:1 done cancel": (None, "1-4 closed"),
    "ask done schedule cancel": (None, "1-2 closed"),
    "ask answer schedule done cancel": (None, "1-2 answered"),
    "ask schedule done bot fail": (5, "1-3 closed"),
    "ask schedule done fail": (1, ""),
    "ask schedule until:9 fail": (1, ""),
    "ask answer schedule fail": (4, "1-2 answered"),
    "ask schedule send fail": (None, "1-3 answered"),
}


@pytest.mark.parametrize(
    "stories", [WITHDRAWALS, ACTIONS, SCHEDULED_ANSWERS], ids=["withdrawals", "actions", "later"]
)
@pytest.mark.long
async def test_unanswered_customer_is_never_lost(db, stories):
    async with open_shop(db) as shop:
        for story, expected in stories.items():
            case = await shop.play(story)
            assert shop.outcome() == expected, story
            if case.waiting_since is not None:
                assert (case.status, case.snoozed) == ("open", False), story


async def test_withdrawal_is_explained_in_a_way_that_older_nodes_can_read(db):
    async with open_shop(db) as shop:
        await shop.play("ask answer withdraw:2")
        (entry,) = await shop.store.read(case_entries.list_entries, shop.name)
        assert (entry.kind, entry.author, entry.reason) == ("wait", "", "withdrawn")
        assert db.run("SELECT reason FROM case_entry") == [(None,)]


async def test_unanswered_question_is_not_snoozed_for_ever(db):
    async with open_shop(db) as shop:
        assert (await shop.play("ask answer snooze")).snoozed_until is None
        assert (await shop.play("ask snooze")).snoozed_until is not None
        shop.now_ms += UNANSWERED_SNOOZE_MS
        assert (await shop.go_on("pause")).waiting_since is not None


async def test_unanswered_question_that_an_older_node_snoozed_returns(db):
    async with open_shop(db) as shop:
        await shop.play("ask snooze")
        db.run("UPDATE conversation SET snoozed_until = NULL")
        assert (await shop.go_on("pause")).snoozed
        shop.now_ms += UNANSWERED_SNOOZE_MS
        assert (await shop.go_on("pause")).waiting_since is not None


async def test_an_unseen_edit_is_not_put_aside(db):
    async with open_shop(db) as shop:
        await shop.play("ask answer edit:1")
        for event in (Close, Snooze):
            with pytest.raises(Refused, match="has written again"):
                await shop.store.write(cases.act, shop.name, event(ANNA, seen_at=shop.now_ms - 1))
        case, _ = await shop.store.write(cases.act, shop.name, Close(ANNA, seen_at=shop.now_ms))
        assert case.status == "done"


async def test_which_cases_need_an_answer(db):
    owed = ["ask", "ask until:9", "ask schedule ask send", "ask bot handover", "ask shall thanks"]
    not_owed = ["ask answer", "ask answer thanks", "ask answer until:4 pause", "ask done"]
    async with open_shop(db) as shop:
        for story in owed + not_owed:
            await shop.play(story)
            assert await shop.store.read(cases.needs_answer, shop.name) is (story in owed), story


async def test_edit_that_reopens_a_case_leaves_the_assignment_to_the_timer(db):
    async with open_shop(db) as shop:
        assert (await shop.play("ask answer edit:1")).assignee == "anna"
        assert (await shop.play("ask answer done edit:1")).assignee is None


async def test_failed_answer_becomes_one_note_and_rings_the_bell(db):
    async with open_shop(db) as shop:
        await shop.play("ask schedule handover fail fail")
        _, note = await shop.store.read(case_entries.list_entries, shop.name)
        assert (note.kind, note.author, note.reason) == ("note", "anna", "not_sent")
        for agent in ("anna", "ben", "root"):
            assert ("note", "Approved.") in await shop.bell(agent)


async def test_failed_answer_continues_the_closed_topic(db):
    async with open_shop(db) as shop:
        await shop.play("ask schedule done fail ask answer done")
        (topic,) = await shop.store.read(topics.list_topics, shop.name)
        assert topic.ended_at == iso_time(shop.now_ms)


async def test_erasing_an_agent_keeps_her_scheduled_answer_as_a_note(db):
    async with open_shop(db) as shop:
        await shop.play("ask answer schedule")
        with open_database(db.url) as transactions:
            privacy.erase(transactions, DATA, "anna", desk="super_admin")
        note, released = await shop.store.read(case_entries.list_entries, shop.name)
        assert released.kind == "give_back"
        assert (note.msg, note.reason) == ("Approved.", "not_sent")
        assert "anna" not in (note.author, note.agent)
        assert shop.outcome()[0] is not None


@pytest.mark.parametrize("is_older_node", [False, True])
@pytest.mark.long
async def test_statistics_of_snoozed_and_closed_waits(db, is_older_node):
    async def read(**scope):
        if is_older_node:
            db.run("UPDATE ended_wait SET reason = NULL")
        report = await shop.store.read(read_report, DAY, shop.now_ms, ReportScope(**scope))
        return report.unanswered, report.waiting, report.longest_ms, report.p90_ms

    async with open_shop(db) as shop:
        await shop.play("ask until:6 pause")
        assert await read() == (0, 0, None, 2000)
        await shop.go_on("pause pause pause pause")
        assert await read() == (0, 1, 6000, 6000)
        await shop.go_on("answer until:10 pause" + " pause" * 9)
        assert await read() == (0, 1, 9000, 7000), "a reminder is not a customer's wait"
        await shop.go_on("done")
        await shop.play("ask block")
        await shop.play("ask")
        await shop.store.write(cases.act, shop.name, Close(ANNA, is_thanks=True))
        assert await read() == (0, 0, None, 7000)
        await shop.play("ask until:9 done")
        await shop.play("ask take")
        await shop.store.write(cases.act, shop.name, Close(BEN))
        counts = [(await read(agent=agent))[0] for agent in (None, "anna", "ben", "root")]
        assert counts == [2, 1, 1, 0]


async def test_rating_belongs_to_the_agent_who_last_answered_the_topic(db):
    async with open_shop(db) as shop:
        for story, agent in {
            "ask schedule send done": "anna",
            "ask answer ben done": "ben",
            "ask answer ben withdraw:3 done": "anna",
            "ask answer handover done": "anna",
            "ask answer done ask handover done": None,
        }.items():
            await shop.play(story)
            assert (await shop.store.write(cases.rate, shop.name, "good", ""))[1].to == agent, story


async def test_reply_to_a_mention_notifies_the_colleague_who_asked_once(db):
    async with open_shop(db) as shop:
        await shop.play("ask")
        write, name = shop.store.write, shop.name
        await write(cases.add_note, name, ANNA, "@ben refund?", None, mentioned={"ben": ""})
        for author, text in ((Author("root", "Root"), "unrelated"), (BEN, "yes"), (BEN, "to do")):
            await write(cases.add_note, name, author, text, None)
        assert await shop.bell("anna") == [("note", "yes")]


async def test_bell_does_not_quote_a_withdrawn_message(db):
    async with open_shop(db) as shop:
        await shop.play("ask ask handover withdraw:2")
        assert await shop.bell("ben") == [("assigned", "Where is it?")]


async def test_decisions_of_people_hold_a_case_against_reassignment(db):
    async with open_shop(db) as shop:
        for story, expected in {
            "ask answer ask": "",
            "ask handover": "held",
            "ask answer handover ask": "held",
            "ask handover ben ask": "",
            "ask handover ben withdraw:3": "held",
            "ask handover take": "taken",
            "ask take answer ask": "",
            "ask answer ask schedule": "held",
            "ask answer schedule ask": "",
            "ask answer until:4 pause": "held",
            "ask answer until:4 pause ask": "",
            "ask answer until:4 pause notice": "held",
            "ask answer until:4 pause ask notice": "",
            "ask answer until:9 ask": "",
        }.items():
            await shop.play(story)
            queue = await shop.store.read(waiting_cases)
            (case,) = (case for case in queue if case.conversation == shop.name)
            assert "held" * case.is_held + "taken" * case.is_taken == expected, story


async def test_automatic_assignment_keeps_a_reminder_and_yields_to_typing(db):
    async with open_shop(db) as shop:
        await shop.play("ask until:3 pause")
        (case,) = await shop.store.read(waiting_cases)
        plan = [assignment.Assignment(case, "ben", "available")]
        await shop.store.write(cases.record_typing, shop.name)
        assert await shop.store.write(assignment.assign, plan, None) == {}
        shop.now_ms += 60_000
        assert await shop.store.write(assignment.assign, plan, None)
        assert await shop.bell("anna") == [("snooze", "call")]


async def test_case_is_not_inactive_while_the_team_owes_something(db):
    async with open_shop(db) as shop:
        for story, is_inactive in {
            "ask answer": True,
            "ask answer answer withdraw:3": True,
            "ask answer schedule": False,
            "ask answer handover": False,
            "ask answer handover ben": True,
        }.items():
            await shop.play(story)
            found = await shop.store.read(closing.find_inactive, 0, 2**60, is_reminded=False)
            assert (shop.name in [case.conversation for case in found]) == is_inactive, story
        db.run("UPDATE message SET is_withdrawn = 1 WHERE author IN ('anna', 'ben')")  # older node
        assert await shop.store.read(closing.find_inactive, 0, 2**60, is_reminded=False) == []


@pytest.mark.parametrize(
    ("change", "arguments"),
    [
        (accounts.disable_user, {}),
        (accounts.set_role, {"role": Role.AGENT, "auditor": True}),
        (accounts.set_role, {"role": Role.CUSTOMER}),
    ],
    ids=["disabled", "auditor", "customer"],
)
async def test_case_is_released_when_its_assignee_can_no_longer_answer(db, change, arguments):
    async with open_shop(db) as shop:
        await shop.play("ask answer")
        await shop.play("ask ben done")
        await shop.play("ask handover")
        assert await shop.store.read(abandoned.list_abandoned) == []
        await shop.store.write(change, "ben", **arguments)
        ((name, (case, entry)),) = (await shop.store.write(abandoned.release_abandoned)).items()
        assert (name, case.assignee, entry.reason) == (shop.name, None, "agent_left")
        assert shop.outcome() == (1, "")
        assert await shop.store.read(abandoned.list_abandoned) == []
