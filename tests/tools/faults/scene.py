"""The building blocks of faults: claiming a target, cutting links, freezing a process."""

import asyncio
import contextlib
import random
from collections.abc import Awaitable, Callable, Iterable, Iterator, Sequence
from signal import SIGCONT, SIGSTOP, Signals
from typing import NamedTuple

from tests.support.database_clusters import DatabaseCluster
from tests.support.databases import Server
from tests.tools.faults.history import History
from tests.tools.faults.links import Link, Way
from tests.tools.faults.people import Customer
from tests.tools.faults.site import Site

DATABASE, MESH = "database", "mesh"  # targets that one fault at a time can claim


class Scene(NamedTuple):
    """The targets available to a fault, and its random number generator."""

    site: Site
    history: History
    customers: Sequence[Customer]
    burst: int  # messages per customer in a burst
    rng: random.Random

    async def pause(self, min_s: float, max_s: float) -> None:
        await asyncio.sleep(self.rng.uniform(min_s, max_s))

    def some_node(self) -> contextlib.AbstractContextManager[str]:
        """Claim a node; another one is left alone."""
        return self.site.claim(self.rng, self.site.cluster.nodes, leave=1)

    def some_forwarder(self) -> contextlib.AbstractContextManager[str]:
        """Claim a forwarder; it may be the last one."""
        return self.site.claim(self.rng, self.site.cluster.forwarders)

    def claim(self, name: str) -> contextlib.AbstractContextManager[str]:
        return self.site.claim(self.rng, [name])

    @property
    def server(self) -> Server:
        assert self.site.database.server is not None, "there is no server to break"
        return self.site.database.server

    @property
    def databases(self) -> DatabaseCluster:
        assert self.site.database.cluster is not None, "there is no cluster to break"
        return self.site.database.cluster


Fault = Callable[[Scene], Awaitable[str]]


@contextlib.contextmanager
def cut(links: Iterable[Link], way: Way | None = None) -> Iterator[None]:
    """Cut links while the block runs. Given a direction, stall them in that direction instead."""
    for link in links:
        if way is None:
            link.cut()
        else:
            link.hold(way)
    try:
        yield
    finally:
        for link in links:
            link.heal()


@contextlib.contextmanager
def frozen(send: Callable[[Signals], None]) -> Iterator[None]:
    send(SIGSTOP)
    try:
        yield
    finally:
        send(SIGCONT)
