"""Topics and labels."""

import contextlib
import datetime

import pytest

from tests.features.statistics.periods import read_report
from tests.store.db.old_rows import run_migration
from tests.store.stores import draft, opened, store_draft
from tests.support.cases import action
from zmqchat.errors import Refused
from zmqchat.features.installed import DATA
from zmqchat.features.labels import queries as labels
from zmqchat.features.privacy import privacy, purge
from zmqchat.features.search.query import ConversationQuery
from zmqchat.features.statistics.sources import ReportScope, days_between
from zmqchat.protocol.cases import CaseAction, Rating
from zmqchat.store.cases import case_entries, cases, topics
from zmqchat.store.cases.case_events import Snooze
from zmqchat.store.cases.case_state import Author
from zmqchat.store.cases.topic_rules import StatusEntry, TopicSpan, split_topics
from zmqchat.store.jobs.conversion import convert_old_data
from zmqchat.store.messages import conversation_lists

ANNA = Author("anna", "Anna")
ASK, ANSWER, THANKS = "Where is it?", "On its way.", "Thanks, Anna!"


class Desk:
    """A store whose clock advances by `tick_ms` with each step."""

    store = None
    now_ms = 1_800_000_000_000
    tick_ms = 0

    async def play(self, *steps, customer="u1"):
        for step in steps:
            self.now_ms += self.tick_ms
            if isinstance(step, CaseAction):
                await self.store.write(cases.act, customer, action(step, ANNA))
            elif isinstance(step, Rating):
                await self.store.write(cases.rate, customer, step, "")
            elif isinstance(step, labels.Label):
                await self.store.write(labels.apply, customer, [step.id])
            else:
                agent = "Anna" if step == ANSWER else None
                await store_draft(self.store, draft(customer, step, agent=agent))

    async def create(self, *names):
        return [await self.store.write(labels.create, name) for name in names]

    async def topics(self, customer="u1"):
        return await self.store.read(topics.list_topics, customer)

    async def case(self, customer="u1"):
        return await self.store.read(case_entries.read_case, customer)

    async def listed(self, label):
        heads = await self.store.read(
            conversation_lists.list_heads, before=None, limit=9, label=label.id
        )
        return [head.conversation for head in heads]

    async def count(self, days_later=0, teams=None):
        today = datetime.datetime.fromtimestamp(self.now_ms / 1000, datetime.UTC).date()
        day = today + datetime.timedelta(days_later)
        days = days_between(day, day, datetime.UTC)
        found = (await self.store.read(read_report, days, self.now_ms, ReportScope(teams))).topics
        return found.done, found.unlabelled, [(x.name, x.done) for x in found.labels]


@contextlib.asynccontextmanager
async def open_desk(db):
    desk = Desk()
    async with opened(db, clock=lambda: desk.now_ms) as desk.store:
        yield desk


# The steps, then each topic's first seq and whether it has ended.
STORIES = {
    "open": ((ASK, ANSWER, ASK), [(1, False)]),
    "returns": ((ASK, CaseAction.DONE, ANSWER, ASK), [(1, True), (3, False)]),
    "closed-twice": ((ASK, CaseAction.DONE, CaseAction.DONE), [(1, True)]),
    "reopened": ((ASK, CaseAction.DONE, CaseAction.REOPEN, ASK, CaseAction.DONE), [(1, True)]),
    "taken-later": ((ASK, CaseAction.DONE, ASK, CaseAction.TAKE), [(1, True), (2, False)]),
    "thanks": ((ASK, ANSWER, CaseAction.DONE, THANKS, CaseAction.DONE), [(1, True)]),
    "thanks-and-more": ((ASK, ANSWER, CaseAction.DONE, THANKS, ASK), [(1, True), (4, False)]),
    "regular": ((ASK, CaseAction.DONE) * 4, [(1, True), (2, True), (3, True), (4, True)]),
}


@pytest.mark.parametrize("is_history", [False, True])
async def test_topic_boundaries(db, is_history):
    async with open_desk(db) as desk:
        desk.tick_ms = int(is_history)  # only entries without a seq depend on the time
        for name, (steps, _) in STORIES.items():
            await desk.play(*steps, customer=name)
        if is_history:
            db.run("DELETE FROM topic")
            db.run("UPDATE case_entry SET seq = NULL")
            run_migration(db.url, "0068_first_cases")
        for name, (_, expected) in STORIES.items():
            found = await desk.topics(name)
            assert [(one.first_seq, bool(one.ended_at)) for one in found] == expected, name
        await desk.store.write(convert_old_data, DATA)
        assert await desk.count() == (10, 10, [])


def test_correction_to_thanks_removes_the_new_topic():
    done, correction = StatusEntry(1, "done", None, 0, 1), StatusEntry(2, "done", "thanks", 0, 2)
    starts = {1: TopicSpan(2, 0), 2: TopicSpan(3, 0)}
    found = split_topics(TopicSpan(1, 0), [done, correction], starts.get, is_done=False)
    assert found == [TopicSpan(1, 0, done), TopicSpan(3, 0)]


async def test_only_waiting_and_mine_keep_to_the_current_topic(db):
    lists = conversation_lists

    async def find(label):
        page = {"before": None, "limit": 9, "label": label.id}
        query = ConversationQuery(filters=[f"label:{label.id}"])
        requests = {
            "all": (lists.list_heads, page),
            "search": (
                lists.list_heads,
                page | {"label": None, "conditions": query.list_conditions()},
            ),
            "waiting": (lists.list_waiting, page),
            "mine": (lists.list_heads, page | {"assignee": "anna"}),
            "snoozed": (lists.list_snoozed, page),
        }
        return [
            name for name, (read, one) in requests.items() if await desk.store.read(read, **one)
        ]

    async def row_labels():
        (head,) = await desk.store.read(lists.list_named, ["u1"])
        return head.case.labels, head.earlier_labels

    async with open_desk(db) as desk:
        bug, returns, unused = await desk.create("Bug", "Returns", "Unused")
        await desk.play(ASK, bug, CaseAction.DONE)
        assert await row_labels() == ((bug.id,), ())
        await desk.play(ASK)
        assert await row_labels() == ((), (bug.id,))
        await desk.play(returns, CaseAction.TAKE)
        assert await row_labels() == ((returns.id,), (bug.id,))
        assert await find(bug) == ["all", "search"]
        assert await find(returns) == ["all", "search", "waiting", "mine"]
        await desk.store.write(cases.act, "u1", Snooze(ANNA, seq=2))
        assert await find(bug) == ["all", "search", "snoozed"]
        assert await find(unused) == []
        await desk.play(bug, CaseAction.DONE, ASK)
        assert await row_labels() == ((), (bug.id, returns.id))
        await desk.store.write(labels.delete, bug.id)
        assert await find(bug) == []


async def test_labels_and_ratings_stay_with_their_topic(db):
    async with open_desk(db) as desk:
        delivery, returns = await desk.create("Delivery", "Returns")
        await desk.play(ASK, delivery, delivery, CaseAction.DONE, CaseAction.REOPEN)
        case = await desk.case()
        assert (case.labels, case.entries) == ((delivery.id,), 2)
        await desk.play(CaseAction.DONE, Rating.BAD)
        assert await desk.listed(delivery) == ["u1"]

        stored = await store_draft(desk.store, draft("u1", ASK))
        assert stored.case.labels == ()
        await desk.play(returns)
        assert [(one.labels, one.agent, one.rating) for one in await desk.topics()] == [
            ([delivery.id], "Anna", "bad"),
            ([returns.id], None, None),
        ]
        assert await desk.count() == (1, 0, [("Delivery", 1)])
        assert await desk.count(days_later=1) == (0, 0, [])
        assert await desk.count(teams=frozenset({"sales"})) == (0, 0, [])

        await desk.store.write(labels.delete, returns.id)
        (other,) = await desk.create("Other")
        assert other.id > returns.id
        assert (await desk.topics())[1].labels == []


async def test_topics_are_deleted_with_their_conversation(db):
    async with open_desk(db) as desk:
        await desk.play(ASK, *await desk.create("Delivery"), CaseAction.DONE, ASK)
        for table in ("case_entry", "ended_wait", "message", "conversation"):
            await desk.store.write(
                lambda t, sql: t.database.execute_sql(sql).close(), f"DELETE FROM {table}"
            )
        assert db.run("SELECT id FROM topic UNION SELECT id FROM topic_label") == []


async def test_label_names_and_limits(db, monkeypatch):
    monkeypatch.setattr(labels, "MAX_LABELS", 2)
    monkeypatch.setattr(labels, "MAX_PER_TOPIC", 1)
    async with open_desk(db) as desk:
        size, same, gift = await desk.create(" Größe  XL", "GRÖSSE xl", "礼物 🎁")
        assert (size, size.name, size.colour, gift.colour) == (same, "Größe XL", 1, 2)
        await desk.play(ASK, size)
        for reason, *call in (
            ("1 to 32", labels.create, " "),
            ("1 to 32", labels.create, "x" * 33),
            ("at most 2", labels.create, "third"),
            ("already exists", labels.update, gift.id, "größe xl", None),
            ("unknown label", labels.apply, "u1", [gift.id + 1], [size.id]),
            ("at most 1", labels.apply, "u1", [gift.id]),
            ("no messages", labels.apply, "missing", [gift.id]),
        ):
            with pytest.raises(Refused, match=reason):
                await desk.store.write(*call)
        assert (await desk.topics())[0].labels == [size.id]


async def test_export_purge_and_erasure(db):
    async with open_desk(db) as desk:
        (label,) = await desk.create("Health")
        await desk.play(ASK, label, CaseAction.DONE)
        await desk.play(ASK, label, customer="idle")
        desk.now_ms += 2 * purge.DAY_MS
        await desk.play(ASK, label)
        assert (await desk.store.write(purge.purge, DATA, days=1))["topics"] == 2
        assert ((await desk.case()).labels, (await desk.case("idle")).labels) == ((label.id,), ())
        records = await desk.store.read(lambda db: list(topics.export_for_person(db, "u1")))
        assert [(one["firstSeq"], one["labels"]) for one in records] == [(2, ["Health"])]
        assert (await desk.store.write(privacy.erase, DATA, "u1", desk="desk"))["topic"] == 1
        assert db.run("SELECT id FROM topic_label") == []
