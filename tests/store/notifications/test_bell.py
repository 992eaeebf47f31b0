"""The notifications under an agent's bell."""

import contextlib

from tests.store.stores import draft, opened, store_draft
from tests.support.waiting import NOBODY_HERE
from zmqchat.features.alerts import content as alerts
from zmqchat.protocol.cases import Rating
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Close, Give, Snooze, SnoozeDue, Take
from zmqchat.store.cases.case_state import Author
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.models import CaseEntryTable, ConversationTable, NotificationTable
from zmqchat.store.notifications import bell, notifications
from zmqchat.store.notifications.notifications import Notification, NotificationKind

ANNA = Author("anna", "Anna")
BEN = Author("ben", "Ben")


@contextlib.asynccontextmanager
async def shop(db):
    async with opened(db) as store:
        await store_draft(store, draft("zoe", "Where is my parcel?"))
        for name in ("anna", "ben", "cleo"):
            await store.write(accounts.add_user, name, role=Role.AGENT, password=None)
        yield store


async def listed(store, agent):
    items = await store.read(bell.list_items, Viewer(agent))
    states = await store.read(bell.get_unread_states, {agent: Viewer(agent)})
    assert len(states[agent]) == sum(not item.read for item in items)
    return [(item.kind, item.text, item.read) for item in items]


async def mention(store, text):
    return (await store.write(cases.add_note, "zoe", ANNA, text, text, mentioned={"ben": ""}))[1]


def first_row(database):
    return NotificationTable.select().order_by(NotificationTable.id).bind(database).first()


async def test_an_unread_assignment_follows_the_case(db):
    async with shop(db) as store:
        for _ in range(2):  # a retry
            await store.write(cases.act, "zoe", Give(ANNA, to="ben"))
        assert await listed(store, "ben") == [("assigned", "Where is my parcel?", False)]
        await store.write(cases.act, "zoe", Give(ANNA, to="cleo", seen="ben", note="Yours"))
        assert await listed(store, "ben") == []
        assert await listed(store, "cleo") == [("assigned", "Yours", False)]
        await store.write(cases.act, "zoe", Give(ANNA, to="anna", seen="cleo"))
        assert await listed(store, "anna") == await listed(store, "cleo") == []


async def test_closing_settles_an_assignment_but_not_a_mention(db):
    async with shop(db) as store:
        await store.write(cases.act, "zoe", Give(ANNA, to="ben", note="Yours"))
        await mention(store, "FYI")
        await store.write(cases.act, "zoe", Close(ANNA))
        assert await listed(store, "ben") == [
            ("mention", "FYI", False),
            ("assigned", "Yours", True),
        ]


async def test_the_assignee_of_an_open_case_hears_of_a_colleagues_note_once(db):
    async with shop(db) as store:
        await store.write(accounts.add_user, "crm", role=Role.BOT, password=None)
        await store.write(cases.act, "zoe", Take(BEN))
        for author, text in ((ANNA, "She called"), (BEN, "own"), (Author("crm", "CRM"), "synced")):
            await store.write(cases.add_note, "zoe", author, text, None)
        await mention(store, "FYI")
        await store.write(cases.act, "zoe", Snooze(ANNA, None, "later"))
        await store.write(cases.act, "zoe", Close(BEN))
        await store.write(cases.add_note, "zoe", ANNA, "for the record", None)
        assert await listed(store, "ben") == [
            ("mention", "FYI", False),
            ("note", "She called", False),
        ]


async def test_a_bad_rating_follows_the_customers_changes(db):
    async with shop(db) as store:
        await store.write(cases.act, "zoe", Close(BEN))
        await store.write(cases.rate, "zoe", Rating.GOOD, "")
        _, entry = await store.write(cases.rate, "zoe", Rating.BAD, "")
        await store.write(bell.mark_read, "ben", [entry.id])
        assert await listed(store, "ben") == [("rating", "", True)]
        await store.write(cases.rate, "zoe", Rating.BAD, "Had to ask twice.")
        assert await listed(store, "ben") == [("rating", "Had to ask twice.", False)]
        await store.write(cases.rate, "zoe", Rating.GOOD, "")
        assert await listed(store, "ben") == []


async def test_a_good_rating_is_listed_only_with_a_comment(db):
    async with shop(db) as store:
        await store.write(cases.act, "zoe", Close(BEN))
        _, entry = await store.write(cases.rate, "zoe", Rating.GOOD, "")
        assert await listed(store, "ben") == []
        for comment in ("Make it 24 roses!", "No, 36."):
            await store.write(cases.rate, "zoe", Rating.GOOD, comment)
            assert await listed(store, "ben") == [("comment", comment, False)]
            await store.write(bell.mark_read, "ben", [entry.id])


async def test_a_reminder_appears_when_its_snooze_ends(db):
    async with shop(db) as store:
        await store.write(cases.act, "zoe", Snooze(BEN, await store.time_ms() + 10**8, "Call back"))
        assert await listed(store, "ben") == []
        expire = ConversationTable.update(snoozed_until=1)
        await store.write(lambda transactions: expire.execute(transactions.database))
        await store.write(cases.handle, "zoe", SnoozeDue())
        assert await listed(store, "ben") == [("snooze", "Call back", False)]


async def test_an_unread_mention_is_listed_as_long_as_its_note_exists(db, monkeypatch):
    monkeypatch.setattr(bell, "MAX_READ_ITEMS", 1)
    async with shop(db) as store:
        first, _retry, *later = [await mention(store, text) for text in "aabc"]
        await store.write(bell.mark_read, "ben", [entry.id for entry in later])
        conversation = (await store.read(first_row)).conversation_id
        alert = Notification("ben", NotificationKind.WAITING, conversation, first.id)
        await store.write(lambda transactions: notifications.add(transactions.database, 1, alert))
        assert await listed(store, "ben") == [("mention", "c", True), ("mention", "a", False)]
        await store.write(lambda writes: CaseEntryTable.delete().execute(writes.database))
        assert await listed(store, "ben") == []


async def test_hidden_and_read_notifications_are_not_delivered(db):
    async with shop(db) as store:
        entry = await mention(store, "look")
        await store.write(cases.act, "zoe", Give(ANNA, team="sales"))
        row, outsider = (await store.read(first_row)).id, Viewer("ben", frozenset())
        context = alerts.AlertContext(Viewer, NOBODY_HERE, {})
        assert (await store.read(alerts.load, row, context)).bell_item.text == "look"
        assert (
            await store.read(alerts.load, row, context._replace(viewer_for=lambda _: outsider))
            is None
        )
        assert await store.read(bell.get_unread_states, {"ben": outsider}) == {"ben": set()}
        await store.write(bell.mark_read, "ben", [entry.id])
        assert await store.read(alerts.load, row, context) is None
