"""The team's figures leave out junk, and say how much."""

import dataclasses

from tests.features.statistics.history import ms
from tests.features.statistics.periods import assert_lists_match, make_period
from tests.settings.admin import admin_node
from tests.store.stores import draft, opened, store_draft
from tests.support.accounts import ask, data_of
from zmqchat.features.statistics import export, overview, ratings, report
from zmqchat.features.statistics.csv_format import CSV_FORMATS
from zmqchat.features.statistics.export_table import ExportTable
from zmqchat.features.statistics.sources import ReportScope
from zmqchat.protocol.cases import ClosingReason, Rating
from zmqchat.store.cases import cases, spam
from zmqchat.store.cases.case_events import Block, BlockSpam, Close, Reopen, Unblock, UndoSpam
from zmqchat.store.cases.case_state import Author
from zmqchat.store.db.visibility import UNRESTRICTED

ANNA = Author("anna", "Anna")
DAY = "2026-12-14"
SPAM = Close(ANNA, reason=ClosingReason.SPAM)


class Day:
    """Each step takes a second."""

    def __init__(self):
        self.now, self.store = ms(DAY), None

    async def write(self, customer, agent=None):
        self.now += 1000
        await store_draft(self.store, draft(customer, "Where is my lamp?", agent=agent))

    async def act(self, customer, *actions):
        for action in actions:
            self.now += 1000
            await self.store.write(cases.act, customer, action)

    async def serve(self, customer):
        await self.write(customer)
        await self.write(customer, "anna")
        await self.act(customer, Close(ANNA))
        await self.store.write(cases.rate, customer, Rating.BAD, "")

    def period(self, **changes):
        period = make_period(DAY, DAY, "UTC", self.now + 1000)
        return dataclasses.replace(period, **changes)

    async def count(self, **changes):
        """Return the answers, the bad ratings and the omitted conversations."""
        period = self.period(**changes)
        found = await self.store.read(overview.read, period)
        await assert_lists_match(self.store, period, found.total)
        page = await self.store.read(ratings.read, period.days, period.scope, 0, 9)
        assert page.bad == len(page.ratings) == found.total.bad
        return found.total.answers, found.total.bad, found.omitted_junk


async def test_a_blocked_customer_is_left_out(db):
    day = Day()
    async with opened(db, clock=lambda: day.now) as day.store:
        for customer in "ann", "rude", "rude":
            await day.serve(customer)
        await day.act("rude", Block(ANNA))
        assert await day.count() == (1, 1, 1)
        assert (await day.store.read(report.read, day.period())).total.answers == 1
        assert await day.count(scope=ReportScope(agent="ben")) == (0, 0, 0)
        assert not (await day.store.read(overview.read, day.period(lag_days=7))).omitted_junk

        figures = await day.store.read(export.read, day.period())
        assert figures.overview.total.incoming == 1
        for language, line in (
            ("", ["junk", 1]),
            ("en", ["Not counted, because blocked or spam: 1"]),
        ):
            *_, last = ExportTable(CSV_FORMATS[","], language, {}, {}).rows(figures)
            assert [cell for cell in last if cell is not None] == line

        await day.act("rude", Unblock(ANNA))
        assert await day.count() == (3, 3, 0)
        figures = await day.store.read(export.read, day.period())
        assert list(ExportTable(CSV_FORMATS[","], "", {}, {}).rows(figures))[-1][0] == "hour"


async def test_spam_covers_only_its_topic_and_only_while_it_stands(db):
    day = Day()
    async with opened(db, clock=lambda: day.now) as day.store:
        await day.serve("ann")
        await day.serve("ann")
        await day.act("ann", Reopen(ANNA), SPAM)
        assert await day.count() == (1, 1, 1)
        await day.act("ann", Reopen(ANNA))
        assert await day.count() == (2, 2, 0)
        await day.act("ann", SPAM, Block(ANNA), Unblock(ANNA))
        assert await day.count() == (2, 2, 0)
        await day.act("ann", Reopen(ANNA), SPAM)
        await day.write("ann")
        await day.write("ann", "anna")
        assert await day.count() == (2, 1, 1)


async def test_a_chats_spam_ends_with_its_block(db):
    day = Day()
    async with opened(db, clock=lambda: day.now) as day.store:
        for customer in "ann", "ben":
            await day.write(customer)
            await day.write(customer, "anna")
            await day.store.write(spam.act, customer, BlockSpam(ANNA), UNRESTRICTED)
        assert await day.count() == (0, 0, 2)
        await day.store.write(spam.act, "ann", UndoSpam(ANNA), UNRESTRICTED)
        db.run("UPDATE user SET disabled_at = NULL WHERE name = 'ben'")  # a command adds no entry
        assert await day.count() == (2, 0, 0)


async def test_unanswered_junk_is_shown_as_omitted(db):
    day = Day()
    async with opened(db, clock=lambda: day.now) as day.store:
        for customer, actions in ("a", [SPAM]), ("b", [Close(ANNA), Block(ANNA)]):
            await day.write(customer)
            await day.act(customer, *actions)
        assert await day.count() == (0, 0, 2)
        assert await day.count(scope=ReportScope(agent="anna")) == (0, 0, 1)


async def test_a_disabled_agent_is_not_junk(db):
    day = Day()
    async with opened(db, clock=lambda: day.now) as day.store:
        await day.serve("ann")
        await day.act("ann", Block(ANNA))
        db.run("UPDATE user SET role = 'agent' WHERE name = 'ann'")  # she was a customer once
        assert await day.count() == (1, 1, 0)


async def test_the_list_of_ratings_omits_junk(tmp_path):
    async with admin_node(tmp_path) as admin:
        day = Day()
        day.store = admin.store
        await day.serve("rude")
        await day.act("rude", Block(ANNA))
        page = data_of(await ask(f"{admin.url}/api/ratings", admin.person))
        assert (page["bad"], page["omittedJunk"]) == (0, 1)
