"""Team selection, and the queries behind automatic assignment."""

import asyncio

import pytest
from msgspec.structs import replace

from tests.store.stores import change_rules, draft, one_batch, opened, send, store_draft
from tests.support.waiting import count_open_cases, list_unassigned, waiting_cases
from zmqchat.config import Routing, TeamConfig
from zmqchat.errors import Refused
from zmqchat.features.assignment import queries as assignment
from zmqchat.features.assignment.queries import Assignment
from zmqchat.protocol.cases import AssignmentReason, Route
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts, bots
from zmqchat.store.cases import abandoned, case_entries, cases
from zmqchat.store.cases.case_events import Close, Give, MarkUrgent, Take
from zmqchat.store.cases.case_state import Author
from zmqchat.store.db.dialects import mysql_sql, sqlite_sql
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.messages import scheduled
from zmqchat.store.writer.routing import Router

ANNA = Author("anna", "Anna")
TEAMS = [
    TeamConfig("support", "Support"),
    TeamConfig("internal", "Internal", offered=False),
    TeamConfig("outlet", "Outlet", sites=["outlet"]),
    TeamConfig("french", "Français", languages=["fr"]),
    TeamConfig("quebec", "Québec", languages=["fr-CA"]),
    TeamConfig(
        "sales", "Sales", pages=["https://shop.example/pricing", "/café", "https://b2b.example"]
    ),
    TeamConfig("volume", "Volume", pages=["/pricing/volume"]),
    TeamConfig("ventes", "Ventes", pages=["/pricing"], languages=["fr"]),
]


@pytest.mark.parametrize(
    ("customer", "route", "team"),
    [
        ("u", Route(), "support"),
        ("u", Route(site="outlet"), "outlet"),
        ("outlet:7", Route(site="shop"), "outlet"),
        ("u", Route(language="FR-ch"), "french"),
        ("u", Route(language="fr-CA"), "quebec"),
        ("u", Route(language="frr"), "support"),
        ("u", Route(page="https://shop.example/pricing/a"), "sales"),
        ("u", Route(page="https://shop.example/caf%C3%A9", language="fr"), "sales"),
        ("u", Route(page="https://shop.example/pricing/volume"), "volume"),
        ("u", Route(page="https://shop.example/pricing/volume", language="fr"), "ventes"),
        ("u", Route(page="https://b2b.example/a"), "sales"),
        ("u", Route(page="https://b2b.example.org/pricing"), "support"),
        ("u", Route(page="http://["), "support"),
        ("u", Route(language="fr", team="sales"), "sales"),
        ("u", Route(language="fr", team="internal"), "french"),
        ("u", Route(team="deleted"), "support"),
    ],
)
def test_team_selection(customer, route, team):
    router = Router(TEAMS, Routing(default_team="support", ask_customer=True))
    assert router.select_team(customer, route) == team


def test_unrequested_choice_and_deleted_default_are_ignored():
    router = Router(TEAMS, Routing(default_team="deleted"))
    assert router.select_team("u", Route(team="sales")) is None


async def test_only_the_first_message_selects_the_team(db):
    def ask(customer, language):
        return send(store, replace(draft(customer, "help"), route=Route(language=language)))

    async with opened(db) as store:
        change_rules(store, router=Router(TEAMS, Routing()))
        assert (await ask("a", "fr")).case.team == "french"
        await asyncio.gather(ask("a", "fr-CA"), ask("b", "fr-CA"), ask("b", "fr"), ask("c", "en"))
        queue = await store.read(list_unassigned)
        assert queue == [("a", "french"), ("b", "quebec"), ("c", None)]
        await store.write(cases.act, "c", MarkUrgent(ANNA))
        assert [name for name, _ in await store.read(list_unassigned)] == ["c", "a", "b"]


def notice(customer):
    return replace(draft(customer, "Shipped", agent="faq"), is_interim=True, assigns_case=False)


@pytest.mark.parametrize(
    ("text", "route", "team"),
    [("help", Route(language="fr"), "french"), ("invoice", None, "bills")],
)
async def test_the_first_message_after_notices_selects_the_team(db, text, route, team):
    def ask(customer):
        return send(store, replace(draft(customer, text), route=route))

    async with opened(db) as store:
        teams = [*TEAMS, TeamConfig("bills", "Bills", words=["invoice"])]
        change_rules(store, router=Router(teams, Routing(default_team="support")))
        await store.write(accounts.add_user, "anna", role=Role.AGENT, password=None)
        await store.write(bots.renew, "faq", None)
        expected = {"new": team, "closed": team, "moved": "sales"}
        expected |= {"taken": "support", "answered": "support"}
        for name in [*expected] * 2:
            await store_draft(store, notice(name))
        await store.write(cases.act, "closed", Close(ANNA))
        await store.write(cases.act, "moved", Give(ANNA, team="sales"))
        await store.write(cases.act, "moved", Close(ANNA))
        await store.write(cases.act, "taken", Take(ANNA))
        await store_draft(store, draft("answered", "hello"))
        await store_draft(store, replace(notice("answered"), is_interim=False))
        assert {name: (await ask(name)).case.team for name in expected} == expected

        async with one_batch(store, db):
            sent = [send(store, notice("batch")), ask("batch")]
        assert (await asyncio.gather(*sent))[-1].case.team == team


async def test_the_first_question_is_routed_in_a_case_that_started_as_done(db):
    def first(customer):
        return send(store, replace(notice(customer), start_done=True))

    async with opened(db) as store:
        teams = [*TEAMS, TeamConfig("bills", "Bills", words=["invoice"])]
        change_rules(store, router=Router(teams, Routing()))
        change_rules(store, keep_done_on_thanks=True)
        await store.write(bots.renew, "faq", None)
        for name in ("direct", "polite"):
            assert (await first(name)).case.status == "done"
        assert (await store_draft(store, draft("polite", "Thanks!"))).case.status == "done"
        async with one_batch(store, db):
            first("batch")
            asked = [send(store, draft(name, "invoice")) for name in ("direct", "polite", "batch")]
        for stored in await asyncio.gather(*asked):
            assert (stored.case.status, stored.case.team) == ("open", "bills")
            assert stored.case.waiting_since


async def test_an_ordinary_message_counts_no_notices(db, monkeypatch):
    async with opened(db) as store:
        change_rules(store, router=Router(TEAMS, Routing(default_team="support")))
        await store_draft(store, replace(draft("u", "help"), route=Route(language="fr")))
        await store_draft(store, replace(notice("u"), is_interim=False))
        for dialect in (sqlite_sql, mysql_sql):
            monkeypatch.delattr(dialect, "notice_count_sql")
        assert (await store_draft(store, draft("u", "more"))).case.team == "french"


async def test_giving_a_case_to_a_team(db):
    async with opened(db) as store:
        await store.write(accounts.add_user, "anna", role=Role.AGENT, password=None)
        await store_draft(store, draft("u", "help"))
        for change, expected in [
            ({"team": "sales", "to": "anna"}, ("sales", "anna")),
            ({"team": "french", "seen": "anna"}, ("french", None)),
            ({"to": "anna"}, ("french", "anna")),
            ({"team": "", "seen": "anna"}, (None, None)),
        ]:
            case, entry = await store.write(cases.act, "u", Give(ANNA, **change))
            assert (case.team, case.assignee) == expected
            assert entry.team == change.get("team")
            assert (await store.read(case_entries.list_entries, "u"))[-1] == entry


async def test_access_is_checked_inside_the_transaction(db):
    viewer = Viewer("anna", frozenset({"sales"}))
    async with opened(db) as store:
        await store_draft(store, draft("u", "help"))
        await store.write(cases.act, "u", Give(ANNA, team="french"), viewer)
        for name in ("u", "missing"):
            with pytest.raises(Refused, match="there is no conversation"):
                await store.write(cases.act, name, Take(ANNA), viewer)
            with pytest.raises(Refused, match="there is no conversation"):
                await store.write(cases.add_note, name, ANNA, "too late", None, viewer)


async def test_a_returning_customer_is_queued_again(db):
    async with opened(db) as store:
        change_rules(store, router=Router([], Routing(auto_assign=True)))
        await store.write(accounts.add_user, "anna", role=Role.AGENT, password=None)
        await store.write(bots.renew, "faq", None)
        for name in ("anna", "faq"):
            await store_draft(store, draft("u", "help"))
            answer = await store_draft(store, draft("u", "yes", agent=name))
            assert answer.case.assignee == "anna"
        await store.write(cases.act, "u", Close(ANNA))
        assert (await store_draft(store, draft("u", "again"))).case.assignee is None
        (case,) = await store.read(waiting_cases)
        assert case.previous_agent == "anna"

        await store.write(cases.act, "u", Close(ANNA))
        async with one_batch(store, db):
            sent = [send(store, draft("u", "x", agent=agent)) for agent in ("anna", None)]
        _, last = await asyncio.gather(*sent)
        assert last.case.assignee is None


@pytest.mark.parametrize("limits", [Routing(max_open=2), Routing(max_others=2)])
async def test_competing_nodes_keep_the_limit_and_a_single_owner(db, limits):
    async with opened(db) as first, opened(db, "n2") as second:
        await asyncio.gather(*(send(first, draft(f"u{n}", "help")) for n in range(8)))
        queue, reason = await first.read(waiting_cases), AssignmentReason.AVAILABLE
        attempts = [
            store.write(
                assignment.assign, [Assignment(case, agent, reason) for case in part], limits
            )
            for part in (queue[:4], queue[4:])
            for store in (first, second)
            for agent in ("anna", "ben")
        ]
        assert sum(map(len, await asyncio.gather(*attempts))) == 4
        assert await first.read(count_open_cases, ["anna", "ben"]) == {
            "anna": 2,
            "ben": 2,
        }
        for case in await first.read(waiting_cases):
            assert list(case.past_assignees) == ([case.assignee] if case.assignee else [])


async def test_polling_does_not_scan_tables(db):
    async with opened(db) as store:
        db.fill_people(500)
        db.fill(500, 500)
        # MariaDB scans empty tables.
        db.run(
            "INSERT INTO wait_mark (conversation_id, kind, since, at, start)"
            " SELECT id, 'arrival', 2, 2, 1 FROM conversation"
        )
        for number in range(20):
            await store_draft(store, draft(f"u{number}", "help"))
            await store.write(cases.act, f"u{number}", Close(ANNA))
            later = draft(f"u{number}", "later", agent="anna", client_id=f"c{number}")
            await store.write(scheduled.add, later, 2**42, is_held=False, node=1, max_scheduled=99)
        await store_draft(store, draft("u", "help"))
        db.analyze()
        queries = []
        store._database.query_hooks.append(queries.append)
        await store.read(assignment.is_anyone_waiting)
        await store.read(waiting_cases)
        await store.read(assignment.read_loads, ["anna", "ben"], {"u"})
        await store.read(abandoned.list_abandoned)
        scans = [db.scans(query.sql, query.params, may_walk=False) for query in queries]
        assert len(scans) == 8
        assert not any(scans), str(scans)
