"""The teams' words apply to the first three messages of a new chat."""

import asyncio

import pytest
from msgspec.structs import replace

from tests.store.stores import change_rules, draft, one_batch, opened, send, store_draft
from zmqchat.config import Routing, TeamConfig
from zmqchat.protocol.cases import Route
from zmqchat.store.cases import case_entries, cases
from zmqchat.store.cases.case_events import ArticlesOffered, Close, Give, MarkUrgent, Take
from zmqchat.store.cases.case_state import Author
from zmqchat.store.db.dialects import mysql_sql, sqlite_sql
from zmqchat.store.writer.routing import Router

ANNA = Author("anna", "Anna")
TEAMS = [
    TeamConfig("support", "Support", offered=False),
    TeamConfig("bills", "Bills", words=["invoice"], offered=False),
    TeamConfig("returns", "Returns", words=["return"]),
]
ROUTING = Routing(default_team="support", ask_customer=True)


def make_draft(name, text):
    if text in ("answer", "notice"):
        by_bot = draft(name, "Your return?", agent="faq")
        return replace(by_bot, assigns_case=False, is_interim=text == "notice")
    return replace(draft(name, text), route=Route(team="returns") if text == "choice" else None)


async def read_team(store, name):
    return (await store.read(case_entries.read_case, name)).team


@pytest.mark.parametrize("is_one_batch", [False, True])
async def test_words_apply_until_a_match_an_answer_or_the_third_message(db, is_one_batch):
    expected = {
        "hi.invoice": "bills",
        "hi.hi.invoice": "bills",
        "hi.notice.hi.invoice": "bills",
        "hi.hi.hi.invoice": "support",
        "invoice.return": "bills",
        "hi.invoice.return": "bills",
        "hi.answer.invoice": "support",
        "answer.hi.invoice": "support",
        "choice.invoice": "returns",
    }
    drafts = [make_draft(name, text) for name in expected for text in name.split(".")]
    async with opened(db) as store:
        change_rules(store, router=Router(TEAMS, ROUTING))
        if is_one_batch:
            async with one_batch(store, db):
                sent = [send(store, one) for one in drafts]
            await asyncio.gather(*sent)
        else:
            for one in drafts:
                await store_draft(store, one)
        assert {name: await read_team(store, name) for name in expected} == expected


def offer_articles(transactions, name):
    with transactions.write() as now_ms:
        cases.apply_if_exists(transactions, now_ms, name, ArticlesOffered("Delivery"))


async def test_an_action_ends_the_routing_but_offered_articles_do_not(db):
    async with opened(db) as store:
        change_rules(store, router=Router(TEAMS, ROUTING))
        for action in Take(ANNA), Close(ANNA), MarkUrgent(ANNA), Give(ANNA, team=""):
            name = type(action).__name__.lower()
            await store_draft(store, draft(name, "hi"))
            case, _ = await store.write(cases.act, name, action)
            for text in "hi", "invoice":
                await store_draft(store, draft(name, text))
            assert await read_team(store, name) == case.team
        await store_draft(store, draft("u", "hi"))
        await store.write(offer_articles, "u")
        assert (await store_draft(store, draft("u", "invoice"))).case.team == "bills"


async def test_other_messages_keep_their_team_and_cost_no_statement(db, monkeypatch):
    for dialect in (sqlite_sql, mysql_sql):
        monkeypatch.delattr(dialect, "opening_sql")
    async with opened(db) as store:
        change_rules(store, router=Router(TEAMS, ROUTING))
        for name, greetings, team in (
            ("long", 6, None),
            (f"v-email-{1:016x}", 1, None),
            (f"v-telegram-{1:016x}", 1, "support"),
        ):
            for text in ["hi"] * greetings + ["invoice"]:
                await store_draft(store, replace(draft(name, text), team=team))
            assert await read_team(store, name) == "support"
