"""Team filters in search, search_candidates, statistics and the event queue."""

import datetime
import zoneinfo

import pytest

from tests.features.search.searching import add_customer, index, index_customers, search_of
from tests.features.statistics.periods import read_report
from tests.store.outbound.queued_events import ALL, ANNA, clock, kinds
from tests.store.stores import draft, opened, store_draft
from tests.store.transfers import SALES, transfer
from zmqchat.features.search import candidates as search_candidates
from zmqchat.features.search import customers as customer_search
from zmqchat.features.search import messages as search
from zmqchat.features.statistics.sources import ReportScope, days_between
from zmqchat.protocol.cases import Rating
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Close
from zmqchat.store.messages import conversation_lists
from zmqchat.store.models import ConversationTable


async def test_hidden_matches_do_not_count_towards_search_limits(db, monkeypatch):
    for name in ("MAX_CANDIDATES", "MAX_UNINDEXED"):
        monkeypatch.setattr(search, name, 2)
    monkeypatch.setattr(search_candidates, "BATCH_CANDIDATES", 2)
    monkeypatch.setattr(customer_search, "MAX_CANDIDATES", 2)
    async with opened(db) as store:
        for number in range(7):
            await add_customer(store, f"id{number}", "Tom")
            await transfer(store, f"id{number}", "sales" if number == 3 else "support")
        pages = [await search_of(store).messages("hello", None, 10, SALES)]
        await index(store)
        for rows in (0, 1, 10):  # use the index, the visible conversations, and a scan
            monkeypatch.setattr(search_candidates, "SAMPLE_ROWS", rows)
            pages.append(await search_of(store).messages("hello", None, 10, SALES))
        for page in pages:
            assert [hit.conversation for hit in page.hits] == ["id3"]
            assert (page.next, page.complete) == (None, True)
        await index_customers(store)
        for text in ("tom", "id"):
            found = await store.read(customer_search.find, text, SALES)
            assert [customer.user for customer in found] == ["id3"]


@pytest.mark.long
async def test_ratings_and_unanswered_waits_are_counted_by_team(db):
    day = datetime.date(1970, 1, 1)
    days = days_between(day, day, zoneinfo.ZoneInfo("UTC"))
    now_ms, _ = clock()
    async with opened(db, clock=now_ms) as store:
        for customer, team in (("u1", "sales"), ("u2", "support"), ("u3", "")):
            await store_draft(store, draft(customer, "hello"))
            await transfer(store, customer, team)
            await store.write(cases.act, customer, Close(ANNA))
            await store.write(cases.rate, customer, Rating.GOOD, "")
        for teams, count in ((None, 3), (frozenset({"sales"}), 1), (frozenset(), 0)):
            report = await store.read(read_report, days, now_ms(), ReportScope(teams))
            assert (report.total.good, report.unanswered) == (count, count)


async def test_receiver_gets_only_events_of_its_teams(db):
    sales = ALL._replace(name="sales", teams=frozenset({"sales"}))
    async with opened(db, receivers=[ALL, sales]) as store:
        await store_draft(store, draft("u1", "no team yet"))
        assert await kinds(store, "sales") == []
        for team in ("sales", "support"):
            await transfer(store, "u1", team)
            await store_draft(store, draft("u1", team))
        await store.write(cases.act, "u1", Close(ANNA))
        await store.write(cases.rate, "u1", Rating.GOOD, "")
        assert await kinds(store, "sales") == ["opened", "waiting", "case", "message"]
        assert await kinds(store) == [
            "opened",
            "waiting",
            "message",
            *["case", "message"] * 2,
            "done",
            "rated",
        ]


async def test_list_cursors_do_not_count_hidden_conversations(db):
    async def page(read, before=None):
        return await store.read(read, before=before, limit=9, viewer=SALES)

    async with opened(db) as store:
        for name in ("a", "hidden", "b", "c"):
            await store_draft(store, draft(name, "hello"))
        await transfer(store, "hidden", "support")
        same_time = ConversationTable.update(updated_at=5, waiting_since=5)
        await store.write(lambda transactions: same_time.execute(transactions.database))
        for read in (conversation_lists.list_heads, conversation_lists.list_waiting):
            rows = await page(read)
            assert len(rows) == 3
            for position, row in enumerate(rows, 1):
                assert await page(read, row.cursor) == rows[position:]
            # Row ids are neither returned nor accepted, and an unknown cursor skips nothing.
            for row in await store.read(read, before=None, limit=9):
                assert await page(read, row.cursor) == rows
