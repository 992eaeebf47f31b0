"""LISTS events, between a real node and the desk's modules in Node.js."""

import asyncio
import contextlib
import json
import random
from pathlib import Path
from subprocess import PIPE
from urllib.parse import urlencode

import pytest

from tests.chat.two_nodes import two_nodes
from tests.support.accounts import address_for, connected
from tests.support.client import DESK, V1, V1Client, identity_of, until
from tests.support.processes import PATIENCE_S
from tests.support.waits import StoredWait, store_waits
from tests.web.teams import call, configure, two_teams
from tests.web.world import error_to
from zmqchat.chat.lists import counts, rows
from zmqchat.chat.sessions.hub import PAGE_EVENTS
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.protocol.client_events import FollowLists, Key, Send

FILTERS = ([], ["team:support"], ["-assignee:anna", "channel:chat"], ["status:urgent"])
QUERIES = [{"list": name, "filters": one} for name in ("waiting", "mine") for one in FILTERS]
AGENTS = ("anna", "sam", "root")
UNLOADED = [f"c{number}" for number in range(200, 212)]  # on no first page


class ModuleDesk(V1Client):
    """Connects ``desk.mjs`` to a node."""

    def __init__(self, user, process):
        super().__init__(user)
        self.process = process
        self.reports = asyncio.Queue()
        self.choose_copies = lambda: 1

    def write(self, event):
        self.process.stdin.write(json.dumps(event).encode() + b"\n")

    def on_event(self, event):
        super().on_event(event)
        for _ in range(self.choose_copies() if "row" in event.get("data", {}) else 1):
            self.write(event)

    async def relay(self):
        async for line in self.process.stdout:
            output = json.loads(line)
            await (self.send(output) if "key" in output else self.reports.put(output))

    async def report(self):
        await error_to(self, '{"key":13}')  # all earlier events have arrived
        self.write({"key": "report", "data": QUERIES})
        return await asyncio.wait_for(self.reports.get(), PATIENCE_S)


def hints(desk, field):
    return [event["data"][field] for event in desk.of(Key.LISTS) if field in event["data"]]


@contextlib.asynccontextmanager
async def open_desk(here, user):
    script = Path(__file__).with_name("desk.mjs")
    argument = json.dumps([here.url, here[user].headers])
    process = await asyncio.create_subprocess_exec(
        "node", script, argument, stdin=PIPE, stdout=PIPE, limit=2**20
    )
    desk = ModuleDesk(user, process)
    relay = asyncio.create_task(desk.relay())
    try:
        await desk.open(await address_for(here.url, here[user]) + "&batch=1", V1)
        yield desk
    finally:
        relay.cancel()
        await desk.close()
        process.kill()
        await process.communicate()


@contextlib.asynccontextmanager
async def long_queue(folder):
    """Yield a node and three desks, whose *Waiting* and *Mine* are longer than a page."""
    async with two_teams(folder) as here, contextlib.AsyncExitStack() as stack:
        start = here.node.services.clock.now_ms() - 3600_000
        assignees = [*AGENTS * 60, *[None] * 100]
        waits = [
            StoredWait(f"c{n}", start + n, start + n, is_urgent=n < 5, assignee=one)
            for n, one in enumerate(assignees)
        ]
        await here.node.services.store.write(store_waits, waits)
        desks = [await stack.enter_async_context(open_desk(here, user)) for user in AGENTS]
        await settle(here, desks)
        yield here, desks


@pytest.fixture(autouse=True)
def short_pauses(monkeypatch):
    monkeypatch.setattr(counts, "RECOUNT_S", 0.01)
    monkeypatch.setattr(rows, "TICK_S", 0.01)


async def settle(here, desks):
    """Return the desks' reports. The second pass covers the requests that follow a reload."""
    chat = here.node.services.chat
    parts = (chat.lists.rows, *chat.lists.counters, chat.filter)

    def is_idle():
        chat.filter.release()
        return not (any(part.is_busy for part in parts) or chat.cases.deadlines.is_waiting())

    for _ in range(2):
        for desk in desks:
            await error_to(desk, '{"key":13}')
        await until("idle", is_idle, lambda: parts)
        reports = [await desk.report() for desk in desks]
    return reports


async def list_rows(here, user, query="limit=1000"):
    heads = page = await call(here, user, f"/api/conversations?{query}")
    while page:  # a page is also limited in bytes
        rest = urlencode({"before": page[-1]["cursor"]})
        heads += (page := await call(here, user, f"/api/conversations?{query}&{rest}"))
    return {
        one["conversation"]: [one["lastMessage"]["msg"], one["unread"], one["case"]]
        for one in heads
    }


async def check_like_fresh(here, user, report):
    stored = await list_rows(here, user)
    assert report["rows"] == {name: stored.get(name) for name in report["rows"]}
    assert set(list(stored)[:30]) <= report["rows"].keys()
    for query, count in zip(QUERIES, report["counts"], strict=True):
        arguments = urlencode({"list": query["list"], "filter": query["filters"]}, doseq=True)
        assert count == await call(here, user, f"/api/conversation-count?{arguments}"), query


async def write(here, admin, name, text):
    count = len(admin.of(Key.MESSAGE))
    await here.node.services.chat.scheduled.send(Send(text, name, DESK), identity_of(name))
    await admin.wait_for(Key.MESSAGE, count + 1)


async def give(here, name, **owner):
    path = f"/api/conversations/{name}/case"
    case = (await list_rows(here, "root", f"only={name}"))[name][2]
    await call(here, "root", path, {"act": "give", "seen": case["assignee"], **owner})


async def erase(here, name):
    await here.node.services.store.write(privacy.erase, DATA, name, desk=DESK)
    await here.node.jobs.run("check for revoked sessions")


@pytest.mark.programs("node")
async def test_untouched_desks_ask_nothing(tmp_path):
    async with long_queue(tmp_path) as (here, desks):
        program = await connected(here.url, here["faq"])
        before = await settle(here, desks)
        await give(here, "c200", team="support")
        for name in ("c200", "c201", "c201", "c201", "new"):
            await write(here, desks[-1], name, "hello")
        await settle(here, desks)
        await give(here, "c200", team="sales")
        for desk, old, new in zip(desks, before, await settle(here, desks), strict=True):
            await check_like_fresh(here, desk.user, new)
            assert new["requestCount"] == old["requestCount"]
            assert [row["conversation"] for row in hints(desk, "row")].count("c201") == 1
        assert program.of(Key.LISTS) == []
        await program.close()


@pytest.mark.long
@pytest.mark.parametrize("seed", range(2))
@pytest.mark.programs("node")
async def test_desks_end_like_fresh_ones(tmp_path, monkeypatch, seed):
    rng = random.Random(seed)
    gate = asyncio.Event()
    read_rows = rows.read_rows

    async def read_late(*arguments):
        found = await read_rows(*arguments)
        await gate.wait()
        return found

    async with long_queue(tmp_path) as (here, desks):
        monkeypatch.setattr(rows, "read_rows", read_late)
        names = UNLOADED.copy()
        for desk in desks:
            own_rng = random.Random(rng.random())
            desk.choose_copies = lambda own_rng=own_rng: own_rng.choice((0, 1, 1, 2))
        for kind in rng.sample(["erase", "team", "agent", "member"] * 2, 8):
            # All rows of this round are sent after all its changes.
            gate.clear()
            for desk in desks:
                desk.events.clear()
            name, other = rng.sample(names, 2)
            await write(here, desks[-1], name, str(rng.random()))
            await give(here, other, team=rng.choice(("sales", "support")))
            if kind == "erase":
                await erase(here, name)
                names.remove(name)
            elif kind == "team":
                await give(here, name, team=rng.choice(("sales", "support")))
            elif kind == "agent":
                await give(here, other, to=rng.choice(AGENTS))
            else:
                is_member = "sales" in (await call(here, "sam", "/api/me"))["teams"]
                change = {"user": "sam", "member": not is_member}
                await call(here, "root", "/api/teams/sales/members", change)
            gate.set()
            for desk, report in zip(desks, await settle(here, desks), strict=True):
                await check_like_fresh(here, desk.user, report)
                for row in hints(desk, "row"):
                    assert await list_rows(here, desk.user, f"only={row['conversation']}")


async def test_the_node_reports_arrivals_scheduled_answers_and_new_rules(tmp_path):
    async with two_teams(tmp_path) as here:
        ann = here["ann"].user
        await call(here, "ann", "/api/messages", {"msg": "hello", "route": {"team": "sales"}})
        anna, sam = [await connected(here.url, here[user]) for user in ("anna", "sam")]
        for desk in (anna, sam):
            assert await error_to(desk, '{"key":29,"data":{"counts":["all"]}}') == "bad_event"
            assert await error_to(desk, '{"key":29,"data":{"rows":true,"online":true}}') == ""
        customer = await connected(here.url, here["ann"])
        await until("row", lambda: hints(anna, "displayName") == ["Ann"], lambda: anna.events)

        due = here.node.services.clock.now_ms() + 3600_000
        await call(here, "lea", "/api/messages", {"msg": "hi", "receiver": ann, "deliverAt": due})
        await here.node.jobs.run("update the lists of desks")
        await until("hint", lambda: hints(anna, "scheduled") == [ann], lambda: anna.events)
        assert hints(anna, "isOwn") == []
        await call(here, "anna", "/api/messages", {"msg": "hi", "receiver": ann, "deliverAt": due})
        await here.node.jobs.run("update the lists of desks")
        await until("her own", lambda: hints(anna, "isOwn") == [True], lambda: anna.events)
        assert hints(anna, "scheduled") == [ann, ann]

        await configure(here, "desk/-", **{"targets.chat_s": 420})
        await until("rules", lambda: len(set(hints(sam, "rulesVersion"))) == 2, lambda: sam.events)
        assert ann not in str(sam.events)
        for client in (anna, sam, customer):
            await client.close()


async def test_a_slow_desk_gets_the_row_of_a_waiting_customer_who_returns(tmp_path):
    async with two_nodes(tmp_path) as (here, _, _):
        await here.say(await here.enter("u1"), "still waiting")
        desk = (await here.enter("sam", agent=True)).session
        await until("no events", lambda: not desk.outbox, str)
        desk.wake = lambda: None
        for _ in range(PAGE_EVENTS):
            desk.push(b"")
        here.on_event(desk, FollowLists(rows=True, online=True))
        here.lists.rows.on_online(["u1"])
        await until("idle", lambda: not here.lists.rows.is_busy, str)
        assert not desk.outbox.has_room()
        assert b'"row":{"conversation":"u1"' in desk.outbox.take()
