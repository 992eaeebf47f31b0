"""Nodes behind one address are restarted and killed, while customers chat and pages are loaded."""

import asyncio
import contextlib
import dataclasses
import itertools
import random
import re
import signal
import time
from collections.abc import AsyncIterator, Iterator
from concurrent.futures import ThreadPoolExecutor

import aiohttp

from tests.support.accounts import PASSWORD
from tests.support.balancers import BalancedCluster
from tests.support.browser.pages import CustomerPage, Windows
from tests.support.browser.staff import Staff
from tests.support.client import DESK
from tests.support.processes import PATIENCE_S, wait_until
from tests.support.resource import Resource
from tests.tools.restarts.rolling import CONCURRENT_CONNECTS
from zmqchat.client import Account, Client, Message, Visitor, Welcome
from zmqchat.client.logins import Login
from zmqchat.client.rest import PAGE_SIZE

PAUSE_PER_CUSTOMER_S = 0.02  # together, they ask up to about 100 questions per second
PAGE_PAUSE_S = 0.05
PAGES = ("/", "/desk")
PAGE_FILE = re.compile(r'(?:src|href)="(/pages/[^"]+)"')


@dataclasses.dataclass
class TrafficReport:
    """The wait for each answer, the number of customers' WebSockets, and the page loads."""

    answers_s: list[float] = dataclasses.field(default_factory=list)
    connections: int = 0
    pages: int = 0
    page_failures: list[str] = dataclasses.field(default_factory=list)


def restart_and_kill(
    cluster: BalancedCluster, windows: Windows, customers: int, victims: int
) -> TrafficReport:
    """Restart ``victims`` nodes, then kill as many; fail on a lost or duplicated message.

    During each fault, the browser chats in a new page with an empty cache, and in an open one.
    """
    windows.context = {"ignore_https_errors": True}
    windows.expect_outage()
    faults = [signal.SIGTERM] * victims + [signal.SIGKILL] * victims
    with ShopTraffic(cluster, customers) as traffic, contextlib.closing(windows):
        open_page = windows.customer(cluster.url)
        _ask(open_page, "hello")
        for fault, name in zip(faults, itertools.cycle(cluster.nodes)):
            cluster.send(name, fault)
            new_page = windows.customer(cluster.url)
            _ask(new_page, "hello")
            new_page.page.close()
            assert cluster.processes[name].wait() in {0, -signal.SIGKILL}
            _ask(open_page, f"{fault.name} for {name}")
            traffic.await_answers()
            cluster.start(name)
            cluster.await_all_joined()
            traffic.await_answers()
    traffic.report.page_failures += windows.complaints
    return traffic.report


def _ask(page: CustomerPage, question: str) -> None:
    page.say(question)
    page.sees(question)
    page.sees(_answer_to(question))


def _answer_to(question: str) -> str:
    return f"re {question}"


class ShopTraffic(Resource):
    """Customers who ask, an agent who answers, and page loads, in a separate thread."""

    def __init__(self, cluster: BalancedCluster, customers: int) -> None:
        self.report = TrafficReport()
        self._cluster = cluster
        self._agent = Account(Staff(cluster).hire("Bob"), PASSWORD)
        self._answered = [0] * customers
        self._connecting = asyncio.Semaphore(CONCURRENT_CONNECTS)
        self._all_connected = asyncio.Barrier(customers)
        self._is_over = False

    def held(self) -> Iterator[None]:
        with ThreadPoolExecutor(1) as thread:
            self._running = thread.submit(asyncio.run, self._run())
            try:
                self.await_answers()
                yield
            finally:
                self._is_over = True
                self._running.result()

    def await_answers(self) -> None:
        """Wait until every customer has received another answer."""
        before = self._answered.copy()

        def waiting() -> int:
            assert not self._running.done(), "the traffic has failed"
            return sum(old == new for old, new in zip(before, self._answered, strict=True))

        wait_until(lambda: not waiting(), "an answer to each customer", state=waiting)

    async def _run(self) -> None:
        async with self._connect(self._agent) as agent, asyncio.TaskGroup() as group:
            answering = group.create_task(self._answer(agent, group))
            group.create_task(self._load_pages())
            await asyncio.wait(
                [group.create_task(self._chat(i)) for i in range(len(self._answered))]
            )
            answering.cancel()

    def _connect(self, login: Login) -> contextlib.AbstractAsyncContextManager[Client]:
        return Client.connect(self._cluster.url, login, tls=self._cluster.tls, retries=100)

    async def _answer(self, agent: Client, group: asyncio.TaskGroup) -> None:
        async for event in agent:
            if isinstance(event, Message) and event.sender != DESK:
                group.create_task(agent.send(_answer_to(event.msg), to=event.conversation))

    async def _chat(self, index: int) -> None:
        async with contextlib.AsyncExitStack() as stack:
            async with self._connecting:
                customer = await stack.enter_async_context(self._connect(Visitor(f"Ann {index}")))
            await self._all_connected.wait()
            received, expected = self._texts(customer), []
            while not self._is_over:
                await asyncio.sleep(random.uniform(0, len(self._answered) * PAUSE_PER_CUSTOMER_S))
                question, started = f"question {self._answered[index]}", time.monotonic()
                expected += [question, _answer_to(question)]
                async with asyncio.timeout(PATIENCE_S):
                    await customer.send(question)
                    texts = [await anext(received), await anext(received)]
                assert texts == expected[-2:], (texts, question)
                self.report.answers_s.append(time.monotonic() - started)
                self._answered[index] += 1
            stored = [message.msg for message in await customer.history(customer.welcome.user)]
            assert stored == expected[-PAGE_SIZE:], stored

    async def _texts(self, customer: Client) -> AsyncIterator[str]:
        async for event in customer:
            if isinstance(event, Welcome):
                self.report.connections += 1
            elif isinstance(event, Message):
                yield event.msg

    async def _load_pages(self) -> None:
        connector, paths = aiohttp.TCPConnector(ssl=self._cluster.tls), itertools.cycle(PAGES)
        async with aiohttp.ClientSession(self._cluster.url, connector=connector) as session:
            while not self._is_over:
                try:
                    await _load_page(session, next(paths))
                    self.report.pages += 1
                except aiohttp.ClientError as error:
                    self.report.page_failures.append(str(error))
                await asyncio.sleep(PAGE_PAUSE_S)


async def _load_page(session: aiohttp.ClientSession, path: str) -> None:
    """Fetch a page with its scripts and styles."""
    files = PAGE_FILE.findall(await _fetch(session, path))
    assert files, f"{path} is blank"
    for file in files:
        assert await _fetch(session, file), f"{file} is empty"


async def _fetch(session: aiohttp.ClientSession, path: str) -> str:
    async with session.get(path, raise_for_status=True) as response:
        return await response.text()
