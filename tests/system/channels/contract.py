"""What every channel promises, checked on real nodes that are killed while they work."""

import asyncio
import re
from collections import Counter
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from tests.support.cluster_processes import ClusterProcesses
from tests.support.mail_servers.shop import MailShop
from tests.support.messengers.service import Fault, MockFile
from tests.support.processes import PATIENCE_S
from tests.system.channels.outsides import MessengerSide, Side, fault_of
from tests.tools.faults.databases import Database
from tests.tools.faults.mail.observer import SELECT_TEXTS
from zmqchat.store.jobs.leases import LEASE_MS

PER_CUSTOMER = 20
WITH_FILE = 7  # the number of the message that has one
ORDERED = {"telegram", "wechat"}  # the other services let messages overtake each other
ARRIVED = {"sent", "delivered", "read"}
MARK = re.compile(r"mark-[a-z]+-\d+-[a-z0-9]+")
POLL_S = 0.25
STALLED_S = PATIENCE_S + 2 * LEASE_MS / 1000
STAFF_PATHS = (
    "/api/services",
    "/api/settings",
    "/api/messengers",
    "/api/conversations",
    "/metrics",
)


class Customer(NamedTuple):
    """Each text has a mark, which names its channel and customer."""

    side: Side
    number: int

    def mark(self, name: object) -> str:
        return f"mark-{self.side.kind}-{self.number}-{name}"

    def write(self, number: int) -> None:
        self.side.write(self.number, self.mark(number))
        if number == WITH_FILE:
            file = MockFile("note.txt", "text/plain", self.mark("file").encode())
            self.side.write(self.number, "", file)

    def end_states(self, *, is_killed: bool) -> set[str]:
        fault = fault_of(self.number)
        states = {"failed"} if fault is Fault.REJECTED else ARRIVED
        can_be_unknown = (is_killed or fault is Fault.NO_RESPONSE) and self.side.kind != "api"
        return states | {"unknown"} if can_be_unknown else states


class ContractRun:
    """All given channels at the same time, each with ``messages`` incoming texts."""

    def __init__(
        self, cluster: ClusterProcesses, database: Database, sides: Sequence[Side], messages: int
    ) -> None:
        self.figures: Counter[str] = Counter()
        self._cluster = cluster
        self._database = database
        self._sides = sides
        self._messengers = [side for side in sides if isinstance(side, MessengerSide)]
        numbers = range(1, messages // PER_CUSTOMER + 1)
        self._customers = [Customer(side, number) for number in numbers for side in sides]
        self._shop = MailShop(lambda: cluster.urls)
        self._conversations: dict[str, str] = {}  # by mark
        self._states: dict[str, str | None] = {}  # by mark
        for side in self._messengers:
            side.service.nodes = lambda: cluster.urls  # including killed ones

    async def run(self) -> None:
        await self._shop.sign_in(self._database.url)
        accounts = (await self._shop.call("/api/messengers"))["accounts"]
        assert [one["problem"] for one in accounts] == [""] * len(self._messengers), accounts
        await self._receive(range(1))
        await self._answer("calm", is_killed=False)
        # With two nodes, one of these kills hits the reader of each channel.
        await self._receive(range(1, PER_CUSTOMER // 2), victim="n1")
        await self._receive(range(PER_CUSTOMER // 2, PER_CUSTOMER), victim="n2")
        await self._answer("killed", is_killed=True)
        await self._await_none(lambda: [side.kind for side in self._sides if not side.is_idle])
        assert len(self._database.heads()) == len(self._customers)
        for customer in self._customers:
            history = await self._shop.history(self._conversation(customer))
            await self._check_questions(customer, history)
            await self._check_answers(customer, history)
        await self._check_secrets()

    async def _receive(self, numbers: range, victim: str = "") -> None:
        marks = {one.mark(number) for number in numbers for one in self._customers}
        bursts = (asyncio.to_thread(self._write, side, numbers) for side in self._sides)
        writing = asyncio.gather(*bursts)
        if victim:
            await self._await_none(lambda: marks.isdisjoint(self._states), poll_s=0.002)
            self._cluster.kill(victim)
            self._observe()
            self.figures["not yet stored at a kill"] += len(marks - self._states.keys())
            self._cluster.start(victim)
        await writing
        await self._await_none(lambda: marks - self._states.keys())

    def _write(self, side: Side, numbers: range) -> None:
        for number in numbers:
            for customer in self._customers:
                if customer.side is side:
                    customer.write(number)

    async def _answer(self, name: str, *, is_killed: bool) -> None:
        """Answer everyone. A kill hits all nodes while they wait for each messenger's response."""
        if is_killed:
            for side in self._messengers:
                side.is_open.clear()
        for one in self._customers:
            await self._shop.answer(self._conversation(one), one.mark(name))
        if is_killed:
            await self._kill_senders()
        ends = {one.mark(name): one.end_states(is_killed=is_killed) for one in self._customers}
        states = self._states
        await self._await_none(
            lambda: {mark: states[mark] for mark in ends if states[mark] not in ends[mark]}
        )

    async def _kill_senders(self) -> None:
        await self._await_none(lambda: [one.kind for one in self._messengers if not one.is_holding])
        self._cluster.kill(*self._cluster.nodes)
        for side in self._messengers:
            side.is_open.set()
        self._cluster.start(*self._cluster.nodes)

    async def _check_questions(self, customer: Customer, history: list[Any]) -> None:
        """Each message and file is stored once, in its customer's conversation."""
        found = []
        for message in history:
            if file := message.get("file"):
                path = f"/api/files/{message['conversation']}/{file['id']}"
                found.append((await self._shop.fetch(path)).decode())
            elif message["sender"] == message["conversation"]:
                found += MARK.findall(message["msg"])
        written = list(map(customer.mark, range(PER_CUSTOMER)))
        written.insert(WITH_FILE + 1, customer.mark("file"))
        arrange = list if customer.side.kind in ORDERED else sorted
        assert arrange(found) == arrange(written), found
        self.figures["stored once"] += len(found)

    async def _check_answers(self, customer: Customer, history: list[Any]) -> None:
        """The state that the agent sees is true, and no answer has arrived twice."""
        states = await self._shop.states(self._conversation(customer))
        seqs = {message["msg"]: message["seq"] for message in history}
        arrived = Counter(MARK.findall(" ".join(customer.side.texts(customer.number))))
        for mark in map(customer.mark, ("calm", "killed")):
            state, copies = states[seqs[mark]], arrived.pop(mark, 0)
            allowed = {"failed": {0}, "unknown": {0, 1}, **{one: {1} for one in ARRIVED}}
            assert copies in allowed[state], f"{mark} is {state}, and arrived {copies} times"
            self.figures[state] += 1
        strays = [mark for mark in arrived if not mark.startswith(customer.mark(""))]
        assert not strays, strays

    async def _check_secrets(self) -> None:
        texts = {path: (await self._shop.fetch(path)).decode() for path in STAFF_PATHS}
        texts |= {name: self._cluster.log(name) for name in self._cluster.nodes}
        for side in self._sides:
            for place, text in texts.items():
                assert not any(secret in text for secret in side.secrets), (side.kind, place)

    def _conversation(self, customer: Customer) -> str:
        return self._conversations[customer.mark(0)]

    def _observe(self) -> None:
        for conversation, text, state in self._database.query(SELECT_TEXTS):
            for mark in MARK.findall(text):
                self._conversations[mark], self._states[mark] = conversation, state

    async def _await_none(self, find_open: Callable[[], object], poll_s: float = POLL_S) -> None:
        """Wait until nothing is open. A slow machine can take any time, if it makes progress."""
        now, last, deadline = asyncio.get_running_loop().time, None, 0.0
        while True:
            self._observe()
            if not (remaining := find_open()):
                return
            if remaining != last:
                last, deadline = remaining, now() + STALLED_S
            assert now() < deadline, f"stalled with {remaining}"[:2000]
            await asyncio.sleep(poll_s)
