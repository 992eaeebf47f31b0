"""Routing, automatic assignment and queue positions on real nodes."""

import asyncio
import collections
import contextlib
import itertools
import random
import sqlite3

import pytest

from tests.settings.admin import admin_node
from tests.support.accounts import data_of
from tests.support.client import until
from tests.support.processes import PATIENCE_S
from tests.system.support_day import DAY_S, REACTION_S, Agent, Customer
from zmqchat.config import Node, Routing, TeamConfig
from zmqchat.protocol.cases import AssignmentReason
from zmqchat.protocol.client_events import Key, Role
from zmqchat.store.accounts import accounts
from zmqchat.store.messages import conversations

TEAMS = [
    TeamConfig("support", "Support"),
    TeamConfig("sales", "Sales", pages=["/pricing"]),
    TeamConfig("french", "Français", languages=["fr"]),
    TeamConfig("billing", "Billing"),
]
ROUTES = {
    "support": {},
    "sales": {"page": "https://shop.example/pricing"},
    "french": {"language": "fr-CH"},
    "billing": {"team": "billing"},
}
MAX_OPEN = 2
TICK_S = 0.1

# Unlike polling, a trigger cannot miss a brief violation. Reopening a case is not a handover.
RECORD_CHANGES = """
CREATE TABLE history (customer, version, previous, assignee, open_cases);
CREATE TRIGGER record AFTER UPDATE ON conversation WHEN new.case_version != old.case_version BEGIN
    INSERT INTO history SELECT new.customer, new.case_version,
        iif(old.is_done, NULL, old.assignee), new.assignee, count(*)
    FROM conversation WHERE assignee = new.assignee AND NOT is_done;
END;
"""


@contextlib.asynccontextmanager
async def two_nodes(directory, **routing):
    async with (
        admin_node(directory, teams=TEAMS) as n1,
        admin_node(directory, teams=TEAMS, nodes=[Node("n2", "127.0.0.1:0")]) as n2,
    ):
        await n1.change("routing/-", {"default_team": "support", "ask_customer": True, **routing})
        await until("new settings", lambda: n2.settings.config.routing != Routing(), str)
        yield n1, n2


async def visit(url, team, rng, entrance):
    await asyncio.sleep(rng.uniform(0, DAY_S))
    async with entrance:  # on a slow machine, the day gets longer instead of overloading the nodes
        customer = await Customer.arrive(url)
        await customer.ask_question(**ROUTES[team])
    await asyncio.sleep(rng.uniform(0, REACTION_S))
    if rng.random() < 0.25:
        await customer.lose_connection(rng.uniform(0, REACTION_S))
        await customer.ask_question()
    await customer.close()
    return customer.user, team


async def morning_rush(url, database, agents):
    """Queue more customers than their team has members, so that an agent reaches the limit."""
    users = []
    for _ in range(1 + sum(agent.team == "support" for agent in agents)):
        customer = await Customer.arrive(url)
        await customer.ask_question()
        await customer.close()
        users.append(customer.user)
    full = f"SELECT 1 FROM history WHERE open_cases = {MAX_OPEN}"
    await until("an agent at the limit", lambda: database.execute(full).fetchall(), str)
    return dict.fromkeys(users, "support")


async def tick(nodes):
    """Last `TICK_S`, or longer if the nodes' event loop or their reading threads get no CPU."""
    await asyncio.gather(asyncio.sleep(TICK_S), *(admin.store.time_ms() for admin in nodes))


async def supervise(nodes, database, agents, visits):
    """Check the waiting times until all customers have left and all cases are closed."""
    # Counting ticks leaves out the time without a free CPU.
    since, clock = {}, itertools.count(step=TICK_S)
    query = "SELECT customer, team, assignee FROM conversation WHERE NOT is_done"
    while (rows := database.execute(query).fetchall()) or not visits.done():
        now, load = next(clock), collections.Counter(row[2] for row in rows)
        since = {
            (customer, agent.user): since.get((customer, agent.user), now)
            for customer, team, assignee in rows
            for agent in agents
            if not assignee and agent.team == team and agent.online and load[agent.user] < MAX_OPEN
        }
        assert now - min(since.values(), default=now) <= REACTION_S + 5
        await tick(nodes)


def check_history(database, agents, expected_teams):
    assert dict(database.execute("SELECT customer, team FROM conversation")) == expected_teams
    assert database.execute("SELECT max(open_cases) FROM history").fetchone() == (MAX_OPEN,)
    history = database.execute("SELECT * FROM history").fetchall()
    owners = {(customer, version): owner for customer, version, _, owner, _ in history}
    for agent in agents:
        assert not agent.of(Key.ERROR)
        for event in agent.of(Key.CASE):
            customer, case = event["data"]["conversation"], event["data"]["case"]
            assert expected_teams[customer] == agent.team
            assert owners.get((customer, case["version"])) == case["assignee"]
    entries = database.execute("SELECT reason FROM case_entry WHERE author = ''")
    reasons = collections.Counter(reason for (reason,) in entries)
    assert set(reasons) == set(AssignmentReason) - {AssignmentReason.SAME_CONTACT}  # for e-mail
    # The timeline explains each case that was taken away from an agent.
    handovers = sum(previous not in (None, owner) for _, _, previous, owner, _ in history)
    assert handovers == reasons["agent_left"] + reasons["no_response"]


@pytest.mark.long
@pytest.mark.parametrize(
    ("staff", "customers"), [(12, 100), pytest.param(30, 300, marks=pytest.mark.large)]
)
async def test_a_simulated_day(tmp_path, monkeypatch, staff, customers):
    """Twelve agents are the fewest that give every team each kind of interruption."""
    # Unlike real clients, the simulated ones do not retry when a busy machine delays a query.
    monkeypatch.setattr("zmqchat.store.db.dialects.sqlite.LOCK_TIMEOUT_S", PATIENCE_S)
    # At their low priority, the assigner's reads would yield to every other test for seconds.
    monkeypatch.setattr("zmqchat.store.db.threads.NICE", 0)
    routing = {"auto_assign": True, "max_open": MAX_OPEN, "reaction_s": REACTION_S}
    teams, closing_time, entrance = itertools.cycle(ROUTES), asyncio.Event(), asyncio.Semaphore(3)
    interruptions = itertools.cycle([Agent.fall_asleep, Agent.lose_connection, Agent.take_break])
    async with two_nodes(tmp_path, visibility="teams", **routing) as nodes:
        agents = [await Agent.hire(nodes[n % 2], f"agent{n}", next(teams)) for n in range(staff)]
        await asyncio.gather(*(agent.connect() for agent in agents))
        assert all(admin.node.services.chat.hub.agents for admin in nodes)
        with contextlib.closing(sqlite3.connect(tmp_path / "chat.db")) as database:
            database.executescript(RECORD_CHANGES)
            early = await morning_rush(nodes[0].url, database, agents)
            async with asyncio.TaskGroup() as shifts:
                for agent in agents:
                    shifts.create_task(agent.work(next(interruptions), closing_time))
                day = [
                    visit(nodes[n % 2].url, next(teams), random.Random(n), entrance)
                    for n in range(customers)
                ]
                visits = asyncio.gather(*map(shifts.create_task, day))
                await supervise(nodes, database, agents, visits)
                closing_time.set()
            await until("empty desks", lambda: not any(agent.own_cases for agent in agents), str)
            await asyncio.gather(*(agent.close() for agent in agents))
            check_history(database, agents, early | dict(await visits))


@pytest.mark.long
async def test_queue_positions(tmp_path):
    def received():
        return [[event["data"]["ahead"] for event in user.of(Key.QUEUE)] for user in customers]

    async def expect(*positions):
        for admin in nodes:
            await admin.settings.reload()
            await admin.node.jobs.run("read the queue")
        await until("queue positions", lambda: received() == list(positions), received)

    async with two_nodes(tmp_path) as nodes:
        anna, customers = await Agent.hire(nodes[0], "anna", "sales"), []
        for team in ("sales", "french", "sales", "billing"):
            customers.append(await Customer.arrive(nodes[1].url))
            await customers[-1].ask_question(**ROUTES[team])
        await nodes[0].change("routing/-", {"show_queue_position": True})
        await expect([0], [0], [1], [1])  # teams without members share a queue
        data_of(await anna.request(f"conversations/{customers[0].user}/case", {"act": "take"}))
        await expect([0, None], [0], [1, 0], [1])
        await customers[1].lose_connection(0)
        await expect([0, None], [0, 0], [1, 0], [1])
        await nodes[0].change("routing/-", {"show_queue_position": False})
        await expect([0, None], [0, 0, None], [1, 0, None], [1, None])
        await asyncio.gather(*(customer.close() for customer in customers))


@pytest.mark.long
async def test_customer_follows_a_handover_and_goes_to_an_admin_without_a_member(tmp_path):
    routing = {"auto_assign": True, "visibility": "teams", "reaction_s": 600}
    async with two_nodes(tmp_path, **routing) as (n1, n2):
        ann, bob = await Agent.hire(n1, "ann", "support"), await Agent.hire(n2, "bob", "sales")
        await asyncio.gather(n1.settings.reload(), n2.settings.reload())
        await asyncio.gather(ann.connect(), bob.connect())
        customer = await Customer.arrive(n2.url)
        await customer.ask_question()
        await until("the first assignment", lambda: ann.own_cases, str)
        await ann.say("I will pass you to Sales", to=customer.user, client_id="1")
        await ann.wait_for(Key.ACK)
        handover = {"act": "give", "team": "sales", "seen": "ann"}
        data_of(await ann.request(f"conversations/{customer.user}/case", handover))
        await until("the handover", lambda: bob.own_cases and ann.of(Key.HIDDEN), str)
        ann.cases.clear()
        await n1.store.write(accounts.disable_user, "bob")
        for node in (n1, n2):
            await node.settings.reload(is_staff_stale=True)
            for job in ("release abandoned cases", "automatic assignment"):
                await node.node.jobs.run(job)
        (state,) = await n1.store.read(conversations.get_states, [customer.user])
        assert (state.case.team, state.case.assignee) == ("sales", None)
        await n1.store.write(accounts.set_role, "ann", Role.ADMIN)
        await until("the return", lambda: ann.own_cases, str)
        await asyncio.gather(ann.close(), bob.close(), customer.close())
