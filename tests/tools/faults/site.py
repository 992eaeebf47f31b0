"""A cluster in which every link can be broken.

Each node has a separate configuration that routes it to the forwarders through links. A fault
claims its target, so that no two faults share one. One node always stays healthy.
"""

import asyncio
import contextlib
import functools
import itertools
import random
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from tests.support.cluster_processes import ClusterProcesses, OwnArgv
from tests.support.resource import Resource
from tests.tools.faults.databases import Database
from tests.tools.faults.links import HOST, Link, Network
from tests.tools.faults.wires import Wire, namespace_problem

INWARD, OUTWARD = "xpub", "xsub"  # the forwarder sockets that a node receives from and sends to
ENDS = (INWARD, OUTWARD)
SUPERVISOR_PAUSE_S = 0.5


class Taken(Exception):  # noqa: N818 - a state of the site
    """Another fault has claimed what this one wants to break."""


class Site(Resource):
    """A running cluster with forwarders.

    ``lossy`` links can drop single frames, but are slower. They choose a frame by its content, so
    the mesh is then insecure. A ``shared`` site serves several tests.
    With ``wires`` each node runs in a network namespace, if the machine allows it.
    """

    def __init__(
        self,
        folder: Path,
        database: Database,
        *,
        nodes: int = 3,
        forwarders: int = 2,
        lossy: bool = False,
        shared: bool = False,
        wires: bool = False,
        own_argv: OwnArgv | None = None,
        **settings: Any,
    ) -> None:
        self.database = database
        self.network = Network()
        self._make_cluster = functools.partial(
            ClusterProcesses,
            folder,
            nodes=nodes,
            topology="forwarder",
            forwarders=forwarders,
            own_config=self._own_config,
            own_argv=self._own_argv,
            shared=shared,
            operators=["127.0.0.1", "10.0.0.0/8"],  # includes our end of each wire
            **settings,
        )
        self._lossy = lossy
        self._inner_argv = own_argv
        self._links: dict[tuple[str, str, str], Link] = {}  # by node, forwarder and end
        self.database_links: dict[str, Link] = {}  # by node; none if the database is a file
        self.wires: dict[str, Wire] = {}  # by node
        self.wires_problem = (
            namespace_problem() if wires else "network namespaces were not requested"
        )
        self._wire_count = 0 if self.wires_problem else nodes
        self._claimed: set[str] = set()

    def held(self) -> Iterator[None]:
        with self.database, self.network, contextlib.ExitStack() as wires:
            for number in range(1, self._wire_count + 1):
                self.wires[f"n{number}"] = wires.enter_context(Wire(number))
            self.cluster = self._make_cluster(database=self.database.url)
            with self.cluster:
                yield

    def urls(self) -> Mapping[str, str]:
        """The URLs of the running nodes, including frozen ones."""
        processes = self.cluster.processes
        return {
            name: self.cluster.url_of[name]
            for name in self.cluster.nodes
            if processes[name].returncode is None
        }

    @property
    def missing(self) -> Mapping[str, str]:
        """Unsupported faults, each with the reason."""
        wireless = {"pull-wire": self.wires_problem} if self.wires_problem else {}
        return {**self.database.missing, **wireless}

    def links(
        self,
        nodes: Sequence[str] | None = None,
        forwarders: Sequence[str] | None = None,
        ends: Sequence[str] = ENDS,
    ) -> list[Link]:
        """The links that match the given nodes, forwarders and ends; by default all."""
        wanted = itertools.product(
            nodes or self.cluster.nodes, forwarders or self.cluster.forwarders, ends
        )
        return [self._links[key] for key in wanted]

    @contextlib.contextmanager
    def claim(self, rng: random.Random, names: Sequence[str], *, leave: int = 0) -> Iterator[str]:
        """Claim one of these targets; raise `Taken` unless more than ``leave`` are free."""
        free = [name for name in names if name not in self._claimed]
        if len(free) <= leave:
            raise Taken(", ".join(names))
        name = rng.choice(free)
        self._claimed.add(name)
        try:
            yield name
        finally:
            self._claimed.discard(name)

    async def revive(self, name: str) -> None:
        """Restart a process until it stays up, as a supervisor does."""
        while True:
            self.cluster.launch(name)
            try:
                await asyncio.to_thread(self.cluster.await_ready, name)
            except AssertionError:
                if self.cluster.processes[name].returncode is None:
                    raise
                await asyncio.sleep(SUPERVISOR_PAUSE_S)
            else:
                return

    async def repair(self) -> None:
        """Heal all links, restart dead processes, and wait until the mesh is complete."""
        for link in (*self._links.values(), *self.database_links.values()):
            link.heal()
        for wire in self.wires.values():
            wire.plug()
        for name in (*self.cluster.forwarders, *self.cluster.nodes):
            if self.cluster.processes[name].returncode is not None:
                await self.revive(name)
        await asyncio.to_thread(self.cluster.await_all_joined)

    def _own_config(self, node: str, config: dict[str, Any]) -> dict[str, Any]:
        """Route a node through separate links, at our end of its wire if it has one."""
        host = HOST
        if self._lossy:
            config["mesh"]["insecure"] = True
        if (wire := self.wires.get(node)) is not None:
            host = wire.near
            config["mesh"]["insecure"] = True
            for row in config["nodes"]:
                row["http"] = f"{wire.far}:0" if row["name"] == node else row["http"]
        if self.database.address is not None:
            link = self.network.link(self.database.address, host=host)
            self.database_links[node] = link
            config["database"] = config["database"].replace(self.database.address, link.address)
        for forwarder in config["forwarders"]:
            for end in ENDS:
                link = self.network.link(
                    forwarder[end].removeprefix("tcp://"), host=host, zeromq=self._lossy
                )
                self._links[node, forwarder["name"], end] = link
                forwarder[end] = f"tcp://{link.address}"
        return config

    def _own_argv(self, node: str, argv: Sequence[str]) -> Sequence[str]:
        """Start a node in its own network, if it has one; that is beyond loopback."""
        if self._inner_argv is not None:
            argv = self._inner_argv(node, argv)
        wire = self.wires.get(node)
        return argv if wire is None else (*wire.inside, *argv, "--insecure")
