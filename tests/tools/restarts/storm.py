"""Thousands of customers connect at once, while an agent and a few customers are chatting.

They either open their pages within seconds, or lose the node that they all use.
"""

import asyncio
import contextlib
import itertools
from collections.abc import AsyncIterator, Awaitable, Sequence
from typing import NamedTuple

from tests.support.client import DESK, Event, V1Client, until
from tests.support.cluster_processes import ClusterProcesses
from tests.tools.restarts.clients import OnlineList
from tests.tools.restarts.crowd import Arrival, Crowd
from tests.tools.simulation.measure import Spread
from zmqchat.protocol.client_events import Key

AGENT_ON, WORKERS_ON, VICTIM = "n1", "n2", "n3"
WORKERS = 5  # customers who chat during the storm
PAUSE_S = 0.1  # interval between messages, per customer and direction
QUIET_S = 5.0  # measured before a storm
CONNECTS_PER_S = 300  # a rate that causes no storm
POLL_S = 0.1


class Period(NamedTuple):
    """Latency and memory use during a period."""

    agent_s: Spread  # from the agent's sending of a message to its arrival at a customer
    customer_s: Spread  # the other way
    peak_mib: float  # resident memory of the largest node


class Storm(NamedTuple):
    """The results of a storm, for the crowd and for the chatting clients."""

    arrival: Arrival
    quiet: Period
    busy: Period  # until all were connected
    reported_offline: int  # customers wrongly reported as offline


class _Worker(V1Client):
    """Times incoming messages; the agent also tracks presence."""

    def __init__(self, user: str, sent_at: dict[str, float]) -> None:
        super().__init__(user)
        self.list = OnlineList()
        self.delays_s: list[float] = []
        self._sent_at = sent_at

    def on_event(self, event: Event) -> None:
        self.list.on_event(event)
        if event["key"] == Key.MESSAGE and event["data"]["sender"] != self.user:
            sent_at = self._sent_at.pop(event["data"]["msg"])
            self.delays_s.append(asyncio.get_running_loop().time() - sent_at)


class Work:
    """An agent on one node and customers on another, who write to each other all the time."""

    def __init__(self, cluster: ClusterProcesses) -> None:
        self._cluster = cluster
        self._sent_at: dict[str, float] = {}  # by text, while a message is on its way
        self._agent = _Worker(DESK, self._sent_at)
        self._customers = [_Worker(f"worker{i}", self._sent_at) for i in range(WORKERS)]

    @classmethod
    @contextlib.asynccontextmanager
    async def going_on(cls, cluster: ClusterProcesses) -> AsyncIterator[Work]:
        work = cls(cluster)
        await work._agent.start(cluster.url_of[AGENT_ON])
        for customer in work._customers:
            await customer.start(cluster.url_of[WORKERS_ON])
        writing = asyncio.create_task(work._write())
        yield work
        writing.cancel()
        await asyncio.wait([writing])
        for one in (work._agent, *work._customers):
            await one.close()

    async def _write(self) -> None:
        loop = asyncio.get_running_loop()
        for number, customer in enumerate(itertools.cycle(self._customers)):
            for writer, receiver in ((customer, self._agent), (self._agent, customer)):
                text = f"{number} to {receiver.user}"
                self._sent_at[text] = loop.time()
                await writer.say(text, receiver.user)
            await asyncio.sleep(PAUSE_S / WORKERS)

    async def during[T](self, something: Awaitable[T]) -> tuple[T, Period]:
        """Measure the chat while awaiting an operation."""
        for one in (self._agent, *self._customers):
            one.delays_s.clear()
        peak_mib = 0.0
        task = asyncio.ensure_future(something)
        while not task.done():
            peak_mib = max(peak_mib, *self._mib())
            await asyncio.wait([task], timeout=POLL_S)
        to_customers = itertools.chain.from_iterable(one.delays_s for one in self._customers)
        agent_s, customer_s = Spread.of(to_customers), Spread.of(self._agent.delays_s)
        return task.result(), Period(agent_s, customer_s, peak_mib)

    def _mib(self) -> Sequence[float]:
        return [self._cluster.processes[name].rss_kib() / 1024 for name in (AGENT_ON, WORKERS_ON)]

    async def all_online(self, customers: int) -> int:
        """Wait until the agent sees all customers online; return how many were reported offline."""
        expected = customers + WORKERS
        await until(
            f"{expected} customers online",
            lambda: list(self._agent.list.shown.values()) == ["online"] * expected,
            lambda: len(self._agent.list.shown),
        )
        return len({user for _, event in self._agent.list.changes for user in event["closed"]})


async def arriving(cluster: ClusterProcesses, customers: int, within_s: float) -> Storm:
    """Connect the customers within the given time."""
    with Crowd.of(cluster.urls, customers) as crowd:
        async with Work.going_on(cluster) as work:
            _, quiet = await work.during(asyncio.sleep(QUIET_S))
            arrival, busy = await work.during(crowd.arrives(within_s))
            return Storm(arrival, quiet, busy, await work.all_online(customers))


async def returning(cluster: ClusterProcesses, customers: int) -> Storm:
    """Kill the node that all customers are on."""
    with Crowd.of(cluster.urls, customers) as crowd:
        async with Work.going_on(cluster) as work:
            await crowd.arrives(customers / CONNECTS_PER_S, cluster.url_of[VICTIM])
            await work.all_online(customers)
            _, quiet = await work.during(asyncio.sleep(QUIET_S))
            cluster.kill(VICTIM)
            arrival, busy = await work.during(crowd.returns())
            return Storm(arrival, quiet, busy, await work.all_online(customers))
