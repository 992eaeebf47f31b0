"""A rolling restart under customers and desks that reconnect.

Half of the customers have pages of version 1, half those of the original. A desk is on every node.
What a desk shows is checked at each change.
"""

import asyncio
import random
from typing import NamedTuple

from tests.support.client import V1, until
from tests.support.cluster_processes import ClusterProcesses
from tests.tools.restarts.clients import Reconnecting, ReconnectingDesk
from zmqchat.cluster.online import LINGER_S

CONCURRENT_CONNECTS = 20  # concurrent connects at startup
POLL_S = 0.05


class Rolled(NamedTuple):
    """Reconnect times in seconds, and presence errors.

    It is an error if a desk omits a customer who is connected or within the linger period.
    """

    outages_s: list[float]
    mistakes: list[str]


class Crowd:
    """Customers and desks spread over the nodes of a cluster."""

    def __init__(self, cluster: ClusterProcesses, customers: int, seed: int = 1) -> None:
        self._cluster = cluster
        self._rng = random.Random(seed)
        self._mistakes: list[str] = []
        self._watched = False
        self._customers = {
            user: Reconnecting(user, self._urls, self._rng, *([V1] if number % 2 else []))
            for number in range(customers)
            for user in [f"u{number:03}"]
        }
        self._desks = [ReconnectingDesk(self._urls, self._rng, self._look) for _ in cluster.nodes]

    async def start(self) -> None:
        urls = self._urls()
        for desk, url in zip(self._desks, urls, strict=True):
            await desk.start(url)
        customers = list(self._customers.values())
        for first in range(0, len(customers), CONCURRENT_CONNECTS):
            some = enumerate(customers[first : first + CONCURRENT_CONNECTS], first)
            await asyncio.gather(*(one.start(urls[i % len(urls)]) for i, one in some))
        await self._agrees()
        self._watched = True

    async def roll(self) -> Rolled:
        """Restart each node in turn, when all clients of the one before are connected again."""
        for name in self._cluster.nodes:
            await self.restart(name)
        await self._agrees()
        return self.rolled

    async def restart(self, name: str) -> None:
        """Restart a node when its clients are connected to others."""
        await asyncio.to_thread(self._cluster.stop, name)
        await self._all_back(f"after {name} stopped")
        self._cluster.launch(name)
        await asyncio.to_thread(self._cluster.await_ready, name)

    @property
    def rolled(self) -> Rolled:
        """The results of the restarts so far."""
        return Rolled([s for one in self._all for s in one.outages_s], self._mistakes)

    async def stop(self) -> None:
        self._watched = False
        await asyncio.gather(*(one.stop() for one in self._all))

    @property
    def _all(self) -> list[Reconnecting]:
        return [*self._customers.values(), *self._desks]

    def _urls(self) -> list[str]:
        return self._cluster.urls

    def _look(self, desk: ReconnectingDesk) -> None:
        """Record the customers that a desk wrongly omits."""
        if not self._watched:
            return
        now = asyncio.get_running_loop().time()
        shown = desk.list.shown
        missing = [
            user
            for user, customer in self._customers.items()
            if user not in shown and customer.gone_for_s(now) <= LINGER_S
        ]
        if missing:
            self._mistakes.append(f"a desk shows {len(shown)}, without {', '.join(missing)}")

    async def _all_back(self, when: str) -> None:
        await until(
            f"everybody back {when}",
            lambda: all(one.lost_at is None for one in self._all),
            lambda: [one.user for one in self._all if one.lost_at is not None],
        )

    async def _agrees(self) -> None:
        expected = dict.fromkeys(self._customers, "online")
        await until(
            f"{len(expected)} customers online at every desk",
            lambda: all(desk.list.shown == expected for desk in self._desks),
            lambda: [len(desk.list.shown) for desk in self._desks],
        )
