"""A team's field rules choose the team of a new conversation, and of a new topic."""

import asyncio
import contextlib

import pytest
from msgspec.structs import replace

from tests.store.stores import change_rules, draft, one_batch, opened, send, store_draft
from zmqchat.config import Routing, TeamConfig
from zmqchat.features.customer_records import queries as records
from zmqchat.protocol.cases import Route
from zmqchat.protocol.customer_profile import CustomerAttributes
from zmqchat.store.accounts import bots
from zmqchat.store.cases import case_entries, cases
from zmqchat.store.cases.case_events import Close, Give, Reopen
from zmqchat.store.cases.case_state import Author
from zmqchat.store.db.visibility import UNRESTRICTED
from zmqchat.store.messages import customer_profile
from zmqchat.store.writer import customer_fields
from zmqchat.store.writer.routing import Router

ANNA = Author("anna", "Anna")
TEAMS = [
    TeamConfig("support", "Support"),
    TeamConfig("bills", "Bills", words=["invoice"], offered=False),
    TeamConfig("vip", "VIP", fields=["Plan = Enterprise", "Seats = 500"], offered=False),
    TeamConfig("pro", "Pro", fields=["Plan = Pro"], offered=False),
]
ROUTING = Routing(default_team="support", ask_customer=True)


class Desk:
    """Acts on one store, as a site, its customers and an agent do."""

    def __init__(self, store):
        self.store = store

    async def sign(self, name, kind="proven", **fields):
        changes = {kind: CustomerAttributes(fields=fields)}
        await self.store.write(customer_profile.update, name, changes)

    async def set_record(self, name, **fields):
        await self.store.write(records.set_fields, name, UNRESTRICTED, fields)

    async def say(self, name, text="It is down", agent=None, **more):
        """Return the team afterwards."""
        await store_draft(self.store, replace(draft(name, text, agent=agent), **more))
        return (await self.store.read(case_entries.read_case, name)).team

    async def act(self, name, action):
        await self.store.write(cases.act, name, action)

    async def come_back(self, name, plan, **more):
        await self.act(name, Close(ANNA))
        await self.sign(name, Plan=plan)
        return await self.say(name, **more)


@contextlib.asynccontextmanager
async def open_desk(db, routing=ROUTING):
    async with opened(db) as store:
        change_rules(store, router=Router(TEAMS, routing), keep_done_on_thanks=True)
        yield Desk(store)


async def test_only_signed_fields_and_those_of_the_record_match(db):
    async with open_desk(db) as desk:
        await desk.sign("signed", PLAN="enterprise")
        await desk.sign("seats", Plan="Free", Seats="500")
        await desk.sign("longer", Plan="Enterprise trial")
        await desk.sign("other", Wish="Enterprise")
        await desk.sign("page", "said", Plan="Enterprise")
        await desk.set_record("record", Plan="Enterprise")
        await desk.sign("both", Plan="Enterprise")
        await desk.set_record("both", plan="Pro")
        await desk.sign("tie", Plan="Pro", Seats="500")
        expected = dict.fromkeys(("longer", "other", "page", "unknown"), "support")
        expected |= {"signed": "vip", "seats": "vip", "record": "vip", "both": "pro", "tie": "pro"}
        async with one_batch(desk.store, db):
            sent = [send(desk.store, draft(name, "Hi")) for name in expected]
        stored = await asyncio.gather(*sent)
        assert {one.message.conversation: one.case.team for one in stored} == expected


async def test_a_field_ranks_after_the_channel_and_the_choice_but_before_words(db):
    notice = {"agent": "bot", "assigns_case": False, "is_interim": True}
    async with open_desk(db) as desk:
        await desk.store.write(bots.renew, "bot", None)
        for name in "channel", "choice", "words", "start", "asked":
            await desk.sign(name, Plan="Enterprise")
        assert await desk.say("channel", team="bills") == "bills"
        assert await desk.say("choice", route=Route(team="support")) == "support"
        assert [await desk.say("words", "invoice") for _ in range(2)] == ["vip", "vip"]
        assert await desk.say("start", "/start", is_interim=True) == "vip"
        assert await desk.say("start", "invoice", is_first_question=True) == "vip"
        assert await desk.say("asked", **notice) == "vip"
        assert await desk.say("asked", route=Route(team="support")) == "support"
        assert await desk.come_back("asked", "Enterprise") == "support"
        assert await desk.say("late", **notice) == "support"
        await desk.sign("late", Plan="Enterprise")
        assert await desk.say("late") == "vip"


async def test_a_changed_field_moves_a_customer_only_when_a_new_topic_begins(db):
    async with open_desk(db) as desk:
        assert await desk.say("u") == "support"
        await desk.sign("u", Plan="Enterprise")
        assert await desk.say("u") == "support"
        assert await desk.say("u", "Try this.", agent="bot", assigns_case=False) == "support"
        assert await desk.say("u") == "support"
        await desk.say("u", "Fixed.", agent="anna")
        await desk.act("u", Close(ANNA))
        await desk.act("u", Reopen(ANNA))
        assert await desk.say("u") == "support"
        await desk.say("u", "Fixed.", agent="anna")
        await desk.act("u", Close(ANNA))
        assert await desk.say("u", "Thanks!") == "support"
        assert await desk.say("u", "Welcome.", agent="anna") == "support"
        case = (await store_draft(desk.store, draft("u", "It is down"))).case
        assert (case.team, case.assignee) == ("vip", None)

        await desk.say("u", "Fixed.", agent="anna")
        assert await desk.come_back("u", "Enterprise") == "vip"
        assert (await desk.store.read(case_entries.read_case, "u")).assignee == "anna"
        assert await desk.come_back("u", "Pro") == "pro"
        assert await desk.come_back("u", "Free", text="invoice") == "bills"
        assert await desk.come_back("u", "Free") == "bills"
        assert await desk.come_back("u", "Pro", route=Route(team="support")) == "bills"
        assert await desk.come_back("u", "Pro", team="support") == "bills"


@pytest.mark.parametrize("lost", ["nothing", "source", "entries"])
async def test_a_team_that_a_person_chose_stays(db, lost):
    """Imports and nodes of the last release store no source, and retention deletes entries."""
    async with open_desk(db) as desk:
        await desk.say("chose", route=Route(team="support"))
        actions = {
            "given": Give(ANNA, team="bills"),
            "confirmed": Give(ANNA, team="bills"),
            "teamless": Give(ANNA, team=""),
            "control": Reopen(ANNA),
        }
        for name, action in actions.items():
            await desk.say(name, "invoice" if name in ("confirmed", "control") else "Hi")
            await desk.act(name, action)
        if lost == "source":
            await asyncio.to_thread(db.run, "UPDATE conversation SET team_source = NULL")
        elif lost == "entries":
            await asyncio.to_thread(db.run, "DELETE FROM case_entry")
        teams = [await desk.come_back(name, "Enterprise") for name in ("chose", *actions)]
        assert teams == ["support", "bills", "bills", None, "vip"]


async def test_thanks_that_reopen_a_case_move_nobody(db):
    async with open_desk(db) as desk:
        before = await desk.say("u")
        await desk.store.write(cases.act, "u", Close(ANNA, seq=1))
        await desk.say("u", "Does it work now?", agent="anna")
        await desk.sign("u", Plan="Enterprise")
        assert await desk.say("u", "Thanks!") == before
        assert (await desk.store.read(case_entries.read_case, "u")).waiting_since


async def test_nobody_leaves_a_restricted_team(db):
    async with open_desk(db, Routing(visibility="teams")) as desk:
        assert await desk.say("billed", "invoice") == "bills"
        assert await desk.come_back("billed", "Enterprise") == "bills"
        assert await desk.say("deleted") is None
        statement = "UPDATE conversation SET team = 'gone' WHERE customer = 'deleted'"
        await asyncio.to_thread(db.run, statement)
        assert await desk.come_back("deleted", "Enterprise") == "gone"
        assert await desk.say("u") is None
        assert await desk.come_back("u", "Enterprise") == "vip"
        assert await desk.come_back("u", "Free") == "vip"


async def test_no_field_is_read_without_field_rules(db, monkeypatch):
    monkeypatch.delattr(customer_fields, "_select")
    async with open_desk(db) as desk:
        change_rules(desk.store, router=Router(TEAMS[:2], ROUTING))
        assert await desk.say("u") == "support"
        assert await desk.come_back("u", "Enterprise") == "support"
