"""The statements and the desk's requests of one conversation stay within their budget.

After an intended change: ``ZMQCHAT_WRITE_BUDGET=1 pytest --long tests/test_conversation_budget.py``
"""

import asyncio
import contextlib
import functools
import json
import math
import os
import sqlite3
from collections import Counter
from pathlib import Path

import pytest

from tests.settings.admin import admin_node
from tests.support.accounts import address_for, sign_in, visitor
from tests.support.client import V1
from tests.support.jobs import finish_woken_jobs
from tests.support.team_shop import add_agent, create_mail_token, receive_mail, team_settings
from tests.tools.bench.cluster import simulated_desks
from tests.tools.bench.cluster.people import ChatCustomer
from tests.tools.bench.cluster.sqlite_statements import counting_connect
from tests.tools.bench.lockstep.turns import Callers, Turns
from zmqchat.protocol.client_events import Key

pytestmark = pytest.mark.long

BUDGET = Path(__file__).with_name("conversation_budget.json")
DESK_PROGRAM = Path(__file__).parent / "tools/bench/lockstep/desk.mjs"
# With these, the speed of the machine decides nothing.
CONSTANTS = {
    "chat.lists.counts.RECOUNT_S": 0,
    "chat.presence.typing_status.REPEAT_AFTER_S": 0,
    "chat.sessions.batching.BURST_EVENTS": math.inf,
    "features.email.letters.api.UNDO_MS": 3_600_000,
    "store.db.health.WRITE_INTERVAL_S": 0,
    "store.jobs.leases.RENEW_AFTER_S": 3600,
    "store.jobs.leases.LEASE_MS": 3_600_000,
}
ROUNDS = 3


class Day:
    """Anna opens, takes, notes, answers and closes, as the benchmark's agents do."""

    def __init__(self, shop, turns, token, database, stack):
        self.shop, self.turns, self.token = shop, turns, token
        self.database, self.stack = database, stack

    async def chat(self, number):
        person = await visitor(self.shop.url, f"Visitor {number}")
        customer = ChatCustomer(person.user, {})
        await customer.open(await address_for(self.shop.url, person), V1)
        self.stack.push_async_callback(customer.close)  # leaving would start a timer
        await self.turns.settle("customer connects")
        await self.ask(customer, "Where is my parcel?")
        await self.take_and_note(person.user)
        await self.answer(customer, "In Rome.")
        await self.ask(customer, "When will it come?")
        await self.answer(customer, "Tomorrow.")
        await self.turns.act("click", "case-done")
        customer.check()

    async def mail(self, number):
        conversation = await receive_mail(self.shop, self.token, f"ann{number}@home.example")
        await self.turns.settle("mail arrives")
        await self.take_and_note(conversation)
        await self.turns.act("fill", "text", "In Rome.")
        await self.turns.act("click", "send-done")
        assert self.database.execute("UPDATE scheduled_message SET due_at = 1").rowcount
        await self.turns.run_job("deliver scheduled messages")

    async def take_and_note(self, conversation):
        await self.turns.act("open", conversation)
        await self.turns.act("click", "case-take")
        await self.turns.act("click", "note-mode")
        await self.turns.act("fill", "note-text", "I have asked the carrier.")
        await self.turns.act("click", "note-add")

    async def ask(self, customer, text):
        await customer.write(text)
        await customer.time_of(text)
        await self.turns.settle("customer writes")

    async def answer(self, customer, text):
        await self.turns.act("fill", "text", text)
        await self.turns.act("click", "send")
        await customer.time_of(text)
        await customer.report(Key.READ, seq=customer.seqs[-1])
        await self.turns.settle("customer reads")


async def run_in_order(_pool, work):
    """With threads, chance would decide which events share a read."""
    await asyncio.sleep(0)
    return work()


@contextlib.asynccontextmanager
async def open_day(folder, monkeypatch):
    for name, value in CONSTANTS.items():
        monkeypatch.setattr(f"zmqchat.{name}", value)
    monkeypatch.setattr("zmqchat.store.db.threads.run_in_pool", run_in_order)
    callers = Callers()
    monkeypatch.setattr(sqlite3, "connect", counting_connect(callers.add))
    async with (
        team_settings() as settings,
        admin_node(folder, **settings) as shop,
        simulated_desks.run_desks(DESK_PROGRAM) as desks,
        contextlib.AsyncExitStack() as stack,
    ):
        await add_agent(shop, "anna", "sales")
        await add_agent(shop, "ben", "repairs")
        token = await create_mail_token(shop)
        anna = await sign_in(shop.url, "anna")
        await finish_woken_jobs(shop.node.jobs)
        turns = Turns(shop.node, functools.partial(desks.call, "anna"), callers)
        await turns.start(anna.headers["Cookie"])
        uncounted = sqlite3.Connection(folder / "chat.db", isolation_level=None)
        stack.callback(uncounted.close)
        yield Day(shop, turns, token, uncounted, stack)


async def count_work(day):
    """Keep each caller's lowest count, which leaves out what happens once or once in a while."""
    lowest = {}
    for serve in (day.chat, day.mail):
        for number in range(ROUNDS):
            await serve(number)
            for unit, counts in day.turns.take_counts().items():
                title = f"{unit} of a {serve.__name__}"
                lowest[title] = lowest.get(title, counts) & counts
    closed = day.database.execute("SELECT count(*) FROM conversation WHERE is_done")
    assert closed.fetchall() == [(2 * ROUNDS,)]
    return lowest


def list_growth(title, found, budget):
    """Only the total has a limit, so that a function may be renamed."""
    if found.total() > budget.total():
        yield f"{title}: {budget.total()} -> {found.total()}"
        for name, _ in (found - budget).most_common():
            yield f"  {name}: {budget[name]} -> {found[name]}"


async def test_a_conversation_stays_within_its_budget(tmp_path, monkeypatch):
    if not simulated_desks.is_installed():
        pytest.skip(simulated_desks.MISSING)
    async with open_day(tmp_path, monkeypatch) as day:
        found = await count_work(day)
    assert all(found.values()), "nothing was counted"
    if os.environ.get("ZMQCHAT_WRITE_BUDGET"):
        BUDGET.write_text(json.dumps(found, indent=2, sort_keys=True) + "\n")
    growth = []
    for title, budget in json.loads(BUDGET.read_text()).items():
        growth += list_growth(title, found[title], Counter(budget))
    assert not growth, "\n".join([__doc__, *growth])
