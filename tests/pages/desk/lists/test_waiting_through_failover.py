"""Many customers, agents on a node each, and a node that dies: no customer is missed."""

import contextlib
import itertools
import sqlite3
from collections.abc import Iterator
from functools import partial

import pytest
from playwright.sync_api import expect

from tests.support.accounts import address_for, connected_at, visitor
from tests.support.browser.pages import DeskPage, Windows, unpin
from tests.support.browser.staff import Staff
from tests.support.loop_thread import LoopThread
from tests.support.processes import PATIENCE_S, wait_until
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

ORDER = """() => [...document.querySelectorAll("#waiting-panel .person")].map(
    (row) => [row.querySelector(".name").textContent, !row.textContent.includes("sent ·")])"""


class Customer:
    """A customer who writes occasionally and reconnects when their node dies."""

    def __init__(self, number: int) -> None:
        self.name = f"Customer {number:02}"
        self._texts = itertools.count(1)

    async def come(self, url: str) -> None:
        """Become a new visitor."""
        self._person = await visitor(url, self.name)
        await self.connect(url)

    async def connect(self, url: str) -> None:
        """Ask a node where to connect, retrying if it names a dead node."""
        while True:
            self._address = await address_for(url, self._person)
            with contextlib.suppress(OSError):
                self._client = await connected_at(self._address, self._person)
                return

    def is_at(self, url: str) -> bool:
        """Whether the customer is connected to this node."""
        return self._address.startswith(url.replace("http", "ws", 1))

    async def write(self) -> None:
        """Send a question, and wait until it is stored."""
        text = f"question {next(self._texts)}"
        acks = len(self._client.of(Key.ACK))
        await self._client.say(text, client_id=text)
        await self._client.wait_for(Key.ACK, acks + 1)

    async def leave(self) -> None:
        """Close the page."""
        await self._client.close()


class Queue:
    """The expected state of the conversations, and the desks that must show it."""

    def __init__(self, desks: dict[str, DeskPage]) -> None:
        self.desks = desks
        self.waiting: list[str] = []  # longest wait first
        self.agent_of: dict[str, str] = {}  # of open cases, in the order of their first answers
        self._texts = itertools.count(1)

    def asked(self, customer: Customer) -> None:
        """Record that a customer wrote."""
        if customer.name not in self.waiting:
            self.waiting.append(customer.name)

    def answer_next(self, agent: str, key: str = "Alt+U") -> str:
        """Have an agent answer their longest-waiting customer; return that customer."""
        desk, name = self.desks[agent], self.waits_for(agent)[0]
        desk.page.keyboard.press(key)
        expect(desk.selected).to_have_text(name)
        text = f"answer {next(self._texts)}"
        desk.say(text)
        desk.sees(text)  # wait until stored: an earlier question would count as answered
        self.waiting.remove(name)
        self.agent_of.setdefault(name, agent)
        return name

    def waits_for(self, agent: str) -> list[str]:
        """The customers waiting for this agent or for any agent."""
        return [name for name in self.waiting if self.agent_of.get(name, agent) == agent]

    def check(self) -> None:
        """Compare each agent's list and count with the expected state."""
        for agent, desk in self.desks.items():
            wait_until(
                partial(self._is_right, agent, desk),
                f"{agent} to see {self.waits_for(agent)}",
                state=partial(desk.page.evaluate, ORDER),
            )

    def _is_right(self, agent: str, desk: DeskPage) -> bool:
        names = self.waits_for(agent)
        count = desk.page.locator("#waiting-count").text_content()
        running = [name for name, owner in self.agent_of.items() if owner == agent]
        rows = [[name, name in names] for name in dict.fromkeys(running + names)]
        return desk.page.evaluate(ORDER) == rows and count == str(len(names))


@pytest.fixture
def staff(start_cluster, nodes):
    """Start the nodes, of which one will die."""
    return start_cluster(nodes)


@pytest.fixture
def thread() -> Iterator[LoopThread]:
    """Start the thread that runs the customers."""
    with LoopThread("customers", PATIENCE_S) as thread:
        yield thread


@pytest.mark.parametrize(("nodes", "count"), [(2, 6), pytest.param(3, 30, marks=pytest.mark.large)])
def test_no_waiting_customer_is_missed(
    windows: Windows, staff: Staff, thread: LoopThread, nodes: int, count: int
) -> None:
    """Every agent's "Waiting" list is exact at each step, and all are answered at the end."""
    windows.expect_outage()
    desks = {}
    for node, name in enumerate(("Anna", "Ben", "Cleo")[:nodes]):
        desk = staff.desk(
            windows,
            staff.hire(name),
            node=node,
            prepare=partial(staff.steer, node=staff.urls[node]),
        )
        desk.page.set_viewport_size({"width": 1280, "height": 300 + 90 * count})  # all rows fit
        desk.is_connected(f"n{node + 1}")
        unpin(desk.page)
        desk.open_tab("Waiting")
        desks[name] = desk
    queue = Queue(desks)

    customers = [Customer(number) for number in range(1, count + 1)]
    by_name = {customer.name: customer for customer in customers}
    for number, customer in enumerate(customers):
        thread.wait(customer.come(staff.urls[number % nodes]))
        thread.wait(customer.write())
        queue.asked(customer)
        if (number + 1) % (count // 3) == 0:
            queue.check()

    # They are answered in turn; some are then done, some ask again.
    agents = itertools.cycle(desks)
    answered = 0
    while queue.waiting:
        agent = next(agents)
        if not queue.waits_for(agent):
            continue
        name = queue.answer_next(agent)
        answered += 1
        if answered % 4 == 0 and queue.waits_for(agent):
            queue.answer_next(agent, "Alt+C")  # Done opens the next customer
            del queue.agent_of[name]
        elif answered % 4 == 1 and answered < count:
            thread.wait(by_name[name].write())
            queue.asked(by_name[name])
        if answered == count // 2:
            staff.cluster.kill("n2")
            for customer in customers:
                if customer.is_at(staff.urls[1]):
                    thread.wait(customer.connect(staff.urls[0]))
        queue.check()

    for customer in customers:
        thread.wait(customer.leave())
    with contextlib.closing(sqlite3.connect(staff.cluster.database)) as database:
        ((conversations, waiting),) = database.execute(
            "SELECT COUNT(*), COUNT(waiting_since) FROM conversation"
        )
    assert (conversations, waiting) == (count, 0)
