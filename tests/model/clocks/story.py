"""The steps of a story with wrong clocks, and what must be true during and after them."""

# ruff: noqa: T201 - a failed test shows its steps

import asyncio
import contextlib
import datetime
import random
import sqlite3
import string
from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from msgspec.structs import replace

from tests.model.clocks.machines import Clocks
from tests.model.clocks.nodes import SimulatedNode
from tests.model.clocks.readers import Reader, control_connections, entry_of
from tests.support.accounts import ask, data_of
from tests.support.client import DESK, answer
from tests.support.ports import free_ports
from tests.support.processes import PATIENCE_S
from tests.support.template_database import copy_template
from tests.tools.faults.checker import Verdict, check
from tests.tools.faults.databases import rows_of
from tests.tools.faults.history import Entry, History
from tests.web.one_node import GENEROUS, config_of
from zmqchat.client import Client, Message, Name
from zmqchat.config import Node, Retention
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.accounts import accounts
from zmqchat.store.db.clock import TOLERANCE_MS
from zmqchat.store.db.ids import time_of_id
from zmqchat.store.jobs.stored_times import TRUST_AFTER_S
from zmqchat.web.server import open_sockets

HOUR_S, DAY_S = 3600, 86_400
LEADS_S = (3, 45, HOUR_S, 8 * HOUR_S, 47 * HOUR_S, 40 * DAY_S, 3 * 365 * DAY_S)
TICK_S = 5
RETENTION_DAYS = 5 * 365  # above the leads, since what is dated in the past expires by that date
REGULAR, OLD = "regular", "old"  # customers; the old one's message expires in just over two days
ID_NUMBER_MASK = 0x3FF000


def ms_of(text: str) -> int:
    return round(datetime.datetime.fromisoformat(text).timestamp() * 1000)


class Story:
    """Two nodes, and clients that stay connected or come and go. Steps are printed."""

    def __init__(self, folder: Path, monkeypatch: pytest.MonkeyPatch, seed: int) -> None:
        self.rng = random.Random(seed)
        self.clocks = Clocks(monkeypatch)
        control_connections(monkeypatch)
        monkeypatch.setattr(open_sockets, "MIN_DRAIN_S", 0.01)
        self._file = folder / "chat.db"
        entries = [Node(f"n{n}", f"127.0.0.1:{port}") for n, port in enumerate(free_ports(2), 1)]
        retention = Retention(conversations_days=RETENTION_DAYS)
        config = config_of(folder, nodes=entries, limits=GENEROUS, retention=retention)
        config = replace(config, sessions=replace(config.sessions, customer="many", agent="many"))
        self.nodes = [SimulatedNode(config, entry) for entry in entries]
        self._history = History()
        self._readers = [
            Reader(f"{kind} {user}", user, self._history)
            for kind in ("connected", "resuming")
            for user in (DESK, REGULAR)
        ]
        self._names: dict[str, str] = {}  # by customer
        self._past_dated: list[Entry] = []  # written under a clock that was behind
        self._stamps: dict[object, tuple[int, int]] = {}  # by running node
        self._last_ids: dict[int, int] = {}  # by the node's or spare number in them

    @contextlib.asynccontextmanager
    async def running(self) -> AsyncIterator[None]:
        copy_template(self._file)
        async with contextlib.AsyncExitStack() as stack:
            for node in self.nodes:
                stack.push_async_callback(node.stop)
                await node.start()
            await self._add_old_message()
            for reader in self._readers:
                urls = self.rng.sample([node.url for node in self.nodes], 2)
                task = asyncio.create_task(reader.read(urls))
                stack.push_async_callback(_cancel, task)
                await reader.arrive()
            yield

    async def _add_old_message(self) -> None:
        async with Client.connect(self.nodes[0].url, Name(OLD), timeout=PATIENCE_S) as client:
            await client.send(OLD)
        age_ms = ((RETENTION_DAYS - 2) * DAY_S - HOUR_S) * 1000
        self._sql("UPDATE message SET create_time = create_time - ?", age_ms)
        self._sql("UPDATE conversation SET updated_at = updated_at - ?", age_ms)
        await self.wait()

    def _sql(self, statement: str, *values: object) -> list[tuple]:
        with (
            contextlib.closing(sqlite3.connect(self._file, timeout=PATIENCE_S)) as database,
            database,
        ):
            return database.execute(statement, values).fetchall()

    def _word(self) -> str:
        return "".join(self.rng.choices(string.ascii_lowercase, k=10))

    def some_lead_s(self) -> int:
        return self.rng.choice(LEADS_S) * self.rng.choice((1, 1, -1))

    # Steps.

    def set_database_clock(self, lead_s: int) -> None:
        print(f"database's clock {lead_s:+d} s")
        self.clocks.member_leads_s = [lead_s, lead_s]

    def set_member_clock(self, lead_s: int) -> None:
        print(f"the clock of member 1 {lead_s:+d} s")
        self.clocks.member_leads_s[1] = lead_s

    async def step_database_clock(self) -> None:
        self.set_database_clock(self.rng.choice((0, self.some_lead_s(), self.some_lead_s())))

    async def step_node_clock(self) -> None:
        node = self.rng.choice(self.nodes)
        node.machine.lead_s = self.some_lead_s()
        print(f"{node.name}'s clock {node.machine.lead_s:+d} s")

    async def switch_member(self) -> None:
        for node in self.rng.sample(self.nodes, self.rng.randint(1, 2)):
            node.machine.member ^= 1
            print(f"{node.name} uses member {node.machine.member}")

    async def wait(self, seconds: int = TICK_S, ticks: int = 1) -> None:
        print(f"{seconds} s pass")
        for _ in range(ticks):
            self.clocks.skip(seconds // ticks)
            for node in self.nodes:
                await node.tick()
        assert self._sql("SELECT 1 FROM message WHERE msg = ?", OLD), "it has expired early"

    async def restart_one(self) -> None:
        node = self.rng.choice(self.nodes)
        print(f"{node.name} restarts")
        await node.stop()
        await node.start()
        await self._await_readers()

    async def restart_all(self, lead_s: int = 0) -> None:
        """Set the database's clock while no node runs."""
        print("all nodes restart")
        await asyncio.gather(*(node.stop() for node in self.nodes))
        self.set_database_clock(lead_s)
        for node in self.nodes:
            await node.start()
        await self._await_readers()

    async def _await_readers(self) -> None:
        for reader in self._readers:
            if not reader.is_away:
                await reader.arrive()

    async def come_or_go(self) -> None:
        for reader in self._readers[2:]:
            print(reader.observer.name, "returns" if reader.is_away else "leaves")
            await (reader.arrive() if reader.is_away else reader.leave())

    async def resume_and_leave(self) -> None:
        """Let the resuming clients leave with a position by the present clock."""
        if not self._readers[-1].is_away:
            await self.come_or_go()
        await self.come_or_go()
        await self.come_or_go()

    async def chat(self) -> None:
        node = self.rng.choice(self.nodes)
        await self.write(node, REGULAR)
        if self.rng.random() < 0.5:
            await self.write(self.rng.choice(self.nodes), DESK, to=REGULAR)
        await self.add_customer(node)

    async def add_customer(self, node: SimulatedNode) -> Message:
        customer = f"c{len(self._names)}"
        self._names[customer] = name = self._word()
        await node.call(node.running.services.store.write(accounts.save_customer, customer, name))
        return await self.write(node, customer)

    async def write(self, node: SimulatedNode, user: str, to: str | None = None) -> Message:
        """Send a message through this node, and check its times and its id."""
        self._history.send(text := self._word(), 0)
        began_ms = self.clocks.true_ms()
        async with node.client(user) as client:
            message = await client.send(text, to=to)
            assert client.welcome.node == node.name
        print(f"{user} on {node.name}: {text} {message.seq} {message.create_time}")
        self._history.acknowledge(entry_of(message), 0)
        if ms_of(message.create_time) < began_ms - TOLERANCE_MS:
            self._past_dated.append(entry_of(message))
        select = "SELECT updated_at FROM conversation WHERE customer = ?"
        stamps = ms_of(message.create_time), self._sql(select, message.conversation)[0][0]
        before = self._stamps.get(node.running, stamps)
        assert stamps[0] >= before[0], "a running writer's createTime has fallen"
        assert stamps[1] >= before[0], "a running writer's updatedAt has fallen"
        self._stamps[node.running] = stamps
        # Real collisions are too rare to wait for. Ids that only rise for each number have none.
        number = (message_id := int(message.id, 16)) & ID_NUMBER_MASK
        assert message_id > self._last_ids.get(number, 0), "an id could repeat"
        self._last_ids[number] = message_id
        return message

    async def snooze(self, seconds: int) -> str:
        """Snooze a new case through n1, by the true time; return its customer."""
        customer = (await self.add_customer(self.nodes[0])).conversation
        until = iso_time(self.clocks.true_ms() + seconds * 1000)
        body = {"act": "snooze", "until": until, "seq": 1}
        data_of(await ask(f"{self.nodes[0].url}/api/conversations/{customer}/case", body=body))
        assert (await self.cases())[customer]["snoozed"]
        return customer

    async def cases(self) -> dict[str, dict]:
        rows = (await answer(f"{self.nodes[0].url}/api/conversations?limit=1000"))["data"]
        return {row["conversation"]: row["case"] for row in rows}

    # Checks.

    async def check_recovery(self) -> None:
        """Wait for a minute with a right clock, then check all that must have recovered."""
        for node in self.nodes:
            await self.add_customer(node)
        snoozed = await self.snooze(30)
        await self.wait(60, ticks=6)
        assert not (await self.cases())[snoozed]["snoozed"], "no node runs the timed jobs"
        await self._check_search()
        await self._check_deadlines()
        await self._check_deliveries()

    async def check_old_waits(self) -> None:
        """They are moved once the clock is trusted."""
        await self.wait(int(TRUST_AFTER_S) + 30, ticks=2)
        for customer, case in (await self.cases()).items():
            since_ms = ms_of(case["waitingSince"] or iso_time(0))
            assert since_ms <= self.clocks.true_ms() + TOLERANCE_MS, f"{customer} waits from ahead"

    async def _check_search(self) -> None:
        for number, text in enumerate(self._history.sent):
            found = await answer(f"{self.nodes[number % 2].url}/api/search?q={text}")
            assert [hit["message"]["msg"] for hit in found["data"]] == [text], (
                f"{text} is not found"
            )
        for number, (customer, name) in enumerate(self._names.items()):
            found = await answer(f"{self.nodes[number % 2].url}/api/search?q={name}")
            assert [one["user"] for one in found["customers"]] == [customer], "a name is not found"

    async def _check_deadlines(self) -> None:
        for node in self.nodes:
            await self.write(node, DESK, to=REGULAR)
            began_ms = self.clocks.true_ms() - TOLERANCE_MS
            messages = [await self.write(node, REGULAR), await self.add_customer(node)]
            cases, ended_ms = await self.cases(), self.clocks.true_ms() + TOLERANCE_MS
            target_ms = node.running.services.config.desk.targets.chat_s * 1000
            for message in messages:
                deadline_ms = ms_of(cases[message.conversation]["deadline"])
                assert began_ms <= deadline_ms - target_ms <= ended_ms, "a new deadline is wrong"
                assert time_of_id(int(message.id, 16)) <= ended_ms, "a new id is from the future"

    async def _check_deliveries(self) -> None:
        for reader in self._readers:
            await reader.arrive()
        rows = [row for row in rows_of(self._file) if row.conversation != OLD]
        await self.wait(2 * TICK_S, ticks=2)  # the mesh may have lost a frame at a restart
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(PATIENCE_S):
                while self._judge(rows).lost:  # noqa: ASYNC110 - it has no event
                    await asyncio.sleep(0.01)
        verdict = self._judge(rows)
        assert verdict.clean, verdict

    def _judge(self, rows: list[Entry]) -> Verdict:
        """Allow a known limit: clients resume by time, and can miss what is dated in the past."""
        verdict = check(self._history, rows)
        lost = [
            one
            for one in verdict.lost
            if not (one.observer.startswith("resuming") and one.entry in self._past_dated)
        ]
        return verdict._replace(lost=lost)


async def _cancel(task: asyncio.Task[None]) -> None:
    task.cancel()
    with contextlib.suppress(asyncio.CancelledError):
        await task
