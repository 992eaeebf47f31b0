"""One build's nodes and database, with earlier conversations, a mailbox and open desks."""

import asyncio
import contextlib
import functools
import math
import os
import shutil
import sqlite3
import subprocess
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Sequence
from pathlib import Path
from typing import Any, NamedTuple, Self

from tests.support.accounts import PASSWORD, Person, ask, data_of, sign_in, visitor
from tests.support.cluster_processes import ClusterProcesses
from tests.support.databases import MariaServer, Server
from tests.support.mail_servers import MailServers
from tests.support.processes import ZMQCHAT, read_thread_files
from tests.tools.bench.builds import Build
from tests.tools.bench.cluster import sqlite_statements, staff
from tests.tools.bench.cluster.simulated_desks import Desk, run_desks
from tests.tools.bench.load import Figures, settle
from tests.tools.bench.servers import BenchError
from tests.tools.faults.links import HOST, Network, RequestFault, Way

SHOP = "https://shop.example"
_AT_ONCE = 20  # while setting up
DESKS_PER_PROCESS = 125
UNINDEXED = (
    "SELECT (SELECT count(*) FROM message) - (SELECT coalesce(sum(seq), 0) FROM search_mark)"
)
_CLOSE_YESTERDAY = (
    "UPDATE conversation SET is_done = 1, waiting_since = NULL, updated_at = updated_at - 86400000"
)


class Shape(NamedTuple):
    """The size of an installation."""

    nodes: int
    agents: int
    teams: int = 1  # with several, an agent sees only the conversations of one
    untouched: int = 0  # further desks, at which no agent works
    absent: int = 0  # further accounts, without a desk
    closed: int = 0  # earlier conversations per team
    waiting: int = 0  # per team; they get no answer
    distance_ms: int | None = None  # added to each round trip to the database server, by a relay

    @property
    def desks(self) -> int:
        return self.agents + self.untouched

    def team(self, number: int) -> str:
        """The team of the agent or customer with this number."""
        return f"team{number % self.teams}" if self.teams > 1 else ""

    def position(self, number: int) -> int:
        """Spreads the desks of each team over all nodes, as a load balancer does."""
        member, team = divmod(number, self.teams)
        return member + team + 1

    def route(self, number: int) -> dict[str, str]:
        return {"page": f"{SHOP}/{self.team(number)}/help"}

    def team_settings(self) -> dict[str, Any]:
        if self.teams == 1:
            return {}
        teams = [self.team(number) for number in range(self.teams)]
        return {
            "teams": [{"id": one, "name": one, "pages": [f"/{one}/"]} for one in teams],
            # Mail matches no page, so the first team gets it.
            "routing": {"visibility": "teams", "default_team": teams[0]},
        }


class CopiedServer(MariaServer):
    """Each installation has its own server, for separate counters. Copying saves seconds."""

    def install(self) -> None:
        template = self.folder.parents[1] / "empty-database"
        if not template.exists():
            MariaServer(template).install()
        shutil.copytree(template, self.folder)


class CountedFile:
    """An SQLite database for one node, which counts its statements in a second file."""

    def __init__(self, folder: Path) -> None:
        self._path = folder / "chat.db"
        self.counter = folder / "statements"
        self.counter.write_bytes(sqlite_statements.COUNTER.pack(0))

    def fresh(self) -> str:
        return f"sqlite:///{self._path}"

    def connection(self, _name: str) -> contextlib.closing[sqlite3.Connection]:
        return contextlib.closing(sqlite3.connect(self._path, isolation_level=None))

    def count_statements(self) -> int:
        return int(*sqlite_statements.COUNTER.unpack(self.counter.read_bytes()))


class Installation:
    """The cluster exists while `running`."""

    def __init__(
        self,
        build: Build,
        shape: Shape,
        server: Server | CountedFile,
        mail: MailServers | None = None,
    ) -> None:
        self.build = build
        self.shape = shape
        self.mailbox = mail.account("support") if mail else None
        self.mail = mail
        self.desks: list[Desk] = []
        self.earlier: list[Person] = []  # the customers of closed conversations, oldest first
        self._server = server
        self._url = server.fresh()

    @contextlib.asynccontextmanager
    async def running(self, folder: Path, **keys: Any) -> AsyncIterator[Self]:
        """``keys`` go to nodes.yaml."""
        create_staff(self.build, self.shape, self._url)
        with (
            self._route_to_database() as url,
            ClusterProcesses(
                folder,
                nodes=self.shape.nodes,
                own_argv=self._node_command,
                **self._settings(url) | keys,
            ) as self.cluster,
            self._server.connection(self._url.rpartition("/")[2]) as self._link,
        ):
            await self._add_history()
            async with contextlib.AsyncExitStack() as stack:
                count = math.ceil(self.shape.desks / DESKS_PER_PROCESS)
                self._generators = [
                    await stack.enter_async_context(run_desks()) for _ in range(count)
                ]
                self.desks = await map_numbers(self._open_desk, self.shape.desks)
                yield self
            self.cluster.kill(*self.cluster.nodes)

    def url(self, number: int) -> str:
        return self.cluster.urls[number % self.shape.nodes]

    def query(self, sql: str) -> int:
        """Return the last column of the only row."""
        return int(self._execute(sql)[0][-1])

    async def await_index(self) -> None:
        await settle(lambda: self.query(UNINDEXED), poll_s=0.25, stall_s=30)
        if count := self.query(UNINDEXED):
            raise BenchError(f"the search index lacks {count} messages")

    async def read_counters(self) -> Figures:
        """Everything that has been used since the start."""
        desks = await asyncio.gather(*(desk("count") for desk in self.desks))
        nodes = [process.pid for process in self.cluster.processes.values()]
        return {
            "seconds": time.monotonic(),
            "cpu_ms": sum(map(_cpu_ms_with_children, nodes)),
            "generator_cpu_ms": sum(read_cpu_ms(one.pid) for one in self._generators),
            **self._read_database_counters(),
            "untouched_requests": sum(one["requests"] for one in desks[self.shape.agents :]),
            **{f"desk_{name}": sum(one[name] for one in desks) for name in desks[0]},
        }

    def read_peaks(self) -> Figures:
        memory_kib = max(process.rss_kib() for process in self.cluster.processes.values())
        peaks = {"mb_per_node": memory_kib * 1024 / 1e6}
        if isinstance(self._server, Server):
            peaks["database_connections"] = self._read_status("Max_used_connections")
        return peaks

    def _read_database_counters(self) -> Figures:
        if isinstance(self._server, CountedFile):  # its CPU time is part of the node's
            return {"database_cpu_ms": 0, "statements": self._server.count_statements()}
        assert self._server.process is not None
        return {
            "database_cpu_ms": read_cpu_ms(self._server.process.pid),
            "statements": self._read_status("Questions"),
        }

    def _read_status(self, name: str) -> int:
        return self.query(f"SHOW GLOBAL STATUS LIKE '{name}'")

    def _execute(self, sql: str) -> Any:
        cursor = self._link.cursor()
        cursor.execute(sql)
        return cursor.fetchall()

    def _node_command(self, _name: str, argv: Sequence[str]) -> Sequence[str]:
        if isinstance(self._server, CountedFile):
            counting = (sqlite_statements.__file__, str(self._server.counter))
            return self.build.command((*counting, *argv[len(ZMQCHAT) :]))
        return self.build.command(argv[1:])

    @contextlib.contextmanager
    def _route_to_database(self) -> Iterator[str]:
        """Yield the URL for the nodes."""
        if self.shape.distance_ms is None:
            yield self._url
            return
        assert isinstance(self._server, Server)
        address = f"{HOST}:{self._server.port}"
        delay = RequestFault(Way.OUT, self.shape.distance_ms / 1000)
        with Network() as network:
            relay = network.link(address)
            relay.choose_fault = lambda _data: delay
            yield self._url.replace(address, relay.address)

    def _settings(self, url: str) -> dict[str, Any]:
        settings: dict[str, Any] = {"database": url, "auth": {"mode": "accounts"}}
        if self.mailbox:
            mailbox = self.mailbox.settings(since="2020-01-01", conversation_per="thread")
            settings["mailboxes"] = [mailbox]
        return settings | self.shape.team_settings()

    async def _add_history(self) -> None:
        self.earlier = await map_numbers(self._add_question, self.shape.closed * self.shape.teams)
        await self.await_index()
        self._execute(_CLOSE_YESTERDAY)
        await map_numbers(self._add_question, self.shape.waiting * self.shape.teams)

    async def _add_question(self, number: int) -> Person:
        customer = await visitor(self.url(number), f"Customer {number}")
        body = {"msg": "Where is my order?", "route": self.shape.route(number)}
        data_of(await ask(f"{self.url(number)}/api/messages", customer, body))
        return customer

    async def _open_desk(self, number: int) -> Desk:
        position = self.shape.position(number)
        url = self.url(position)
        generator = self._generators[position % len(self._generators)]
        agent = await sign_in(url, f"agent{number}")
        desk = functools.partial(generator.call, agent.user)
        await desk("start", url, agent.headers["Cookie"])
        if number // self.shape.teams % 5 == 4:  # a fifth of each team
            await desk("click", "all-tab")
        return desk


def create_staff(build: Build, shape: Shape, url: str) -> None:
    teams = map(shape.team, range(shape.desks + shape.absent))
    subprocess.run(build.command((staff.__file__, url, PASSWORD, *teams)), check=True)


async def map_numbers[T](
    work: Callable[[int], Awaitable[T]], count: int, at_once: int = _AT_ONCE
) -> list[T]:
    slots = asyncio.Semaphore(at_once)

    async def run(number: int) -> T:
        async with slots:
            return await work(number)

    return await asyncio.gather(*map(run, range(count)))


def read_cpu_ms(pid: int) -> float:
    """Unlike `Process.cpu_s`, this includes the threads that have ended."""
    clock = ~pid << 3 | 2  # the result of clock_getcpuclockid(3) on Linux
    return 1000 * time.clock_gettime(clock)


def _cpu_ms_with_children(pid: int) -> float:
    """A node parses mail in a child process, which may have ended."""
    children = " ".join(read_thread_files(pid, "children")).split()
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    ended_ms = 1000 * (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")
    return read_cpu_ms(pid) + sum(read_cpu_ms(int(child)) for child in children) + ended_ms
