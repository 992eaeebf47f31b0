"""Runs the made-up shop of `zmqchat demo` on two nodes."""

import asyncio
import contextlib
import functools
import math
import random
import signal
import socket
import sys
from collections.abc import AsyncIterator, Callable, Iterator, Mapping
from pathlib import Path
from subprocess import PIPE
from typing import NamedTuple

import yaml

from zmqchat import config
from zmqchat.cli.supervisor import Child, Program, Timeouts, describe_exit
from zmqchat.cli.up import build_stages
from zmqchat.client import Account, SiteUser
from zmqchat.demo.customers import SCRIPTS
from zmqchat.demo.failover.control import CUSTOMER, ActionRefusedError, Failover
from zmqchat.demo.failover.freezing import freeze_process
from zmqchat.demo.failover.routes import PATH, failover_routes
from zmqchat.demo.mail_sink import serve_mail
from zmqchat.demo.relay import NodeState, Relay
from zmqchat.demo.server import HOST, desk_route, serving
from zmqchat.demo.shop.content import ADMIN, claims_of
from zmqchat.demo.shop.filling import Shop
from zmqchat.errors import StartError

LOOPBACK = "127.0.0.1"
_PORTS = range(20_000, 32_768)  # outgoing connections could take a higher port from a killed node
_DATABASE = "zmqchat.db"
_TIMEOUTS = Timeouts(
    heartbeat_s=math.inf,  # a frozen node stays so until the user thaws it
    stop_s=10,  # a stopping node first waits 3 s for its load balancer
)


class Demo(NamedTuple):
    """A running demo. ``chat`` is the origin of both nodes, ``website`` that of its own server."""

    shop: Shop
    failover: Failover
    chat: str
    website: str


@contextlib.asynccontextmanager
async def running_demo(folder: Path, report: Callable[[str], None]) -> AsyncIterator[Demo]:
    """Start the servers and the nodes, and fill the shop. ``report`` gets lines for the user."""
    confirmation: asyncio.Future[str] = asyncio.get_running_loop().create_future()
    on_mail = functools.partial(serve_mail, confirmation=confirmation)
    with (
        contextlib.closing(await asyncio.start_server(on_mail, LOOPBACK, 0)) as mail,
        socket.create_server((LOOPBACK, 0)) as balancer,
        socket.create_server((LOOPBACK, 0)) as listener,
    ):
        chat = f"http://{HOST}:{balancer.getsockname()[1]}"
        website = f"http://{HOST}:{listener.getsockname()[1]}"
        smtp = f"{LOOPBACK}:{mail.sockets[0].getsockname()[1]}"
        shop = Shop(chat=chat, website=website, smtp=smtp)
        cluster = DemoCluster(folder, {**shop.configure(folder), "url": chat}, report)
        relay = Relay(cluster.nodes, framed_by=website)

        def make_token() -> str:
            return shop.site_token(claims_of(CUSTOMER))

        customer, agent = SiteUser(make_token), Account(ADMIN, shop.password)
        failover = Failover(cluster.nodes, relay, report, chat=chat, customer=customer, agent=agent)
        routes = [
            desk_route("/desk", SCRIPTS[0].name, chat, ADMIN, shop.password),
            desk_route(f"{PATH}/desk", CUSTOMER, chat, ADMIN, shop.password),
            *failover_routes(failover, website, make_token),
            *shop.routes(),
        ]
        with contextlib.closing(await asyncio.start_server(relay.serve, sock=balancer)):
            async with serving(listener, routes), cluster.running(), failover.running():
                await shop.prepare(folder, cluster.run_command)
                await cluster.wait_until_ready()
                await shop.fill(confirmation)
                yield Demo(shop, failover, chat, website)


class _Node(Child):
    """A supervised node that can be kept dead or frozen."""

    def __init__(
        self, program: Program, port: int, database: Path, report: Callable[[str], None]
    ) -> None:
        def write_line(name: str, line: str) -> None:
            if not line.startswith(f"{name} ready: "):
                report(f"{name} | {line}")

        self.address = (LOOPBACK, port)
        self.ready = asyncio.Event()
        self._database = database
        self._is_frozen = False
        self._exit_codes: asyncio.Queue[int] = asyncio.Queue()
        self._may_restart = asyncio.Event()
        self._may_restart.set()
        super().__init__(program, _TIMEOUTS, write_line, report, self.ready.set)

    @property
    def state(self) -> NodeState:
        if not self._may_restart.is_set():
            return "killed"
        if self._is_frozen:
            return "frozen"
        return "running" if self.ready.is_set() else "starting"

    async def keep_dead(self) -> str:
        self._may_restart.clear()
        self.kill()
        return describe_exit(await self._exit_codes.get())

    async def freeze(self) -> None:
        if self._process is None or not await freeze_process(self._process.pid, self._database):
            raise ActionRefusedError("The database stayed locked, or the node has crashed.")
        self._is_frozen = self.ready.is_set()

    def thaw(self) -> None:
        self._is_frozen = False
        if self._process is not None:
            with contextlib.suppress(ProcessLookupError):
                self._process.send_signal(signal.SIGCONT)

    async def restart(self) -> None:
        self._may_restart.set()
        await self.ready.wait()

    async def wait_for_restart(self, code: int, delay_s: float) -> None:
        self.ready.clear()
        self._is_frozen = False
        if self._may_restart.is_set():
            await super().wait_for_restart(code, delay_s)
        else:
            self._exit_codes.put_nowait(code)
            await self._may_restart.wait()


class DemoCluster:
    """Two supervised nodes, with their configuration and database in ``folder``."""

    def __init__(
        self, folder: Path, extra_keys: Mapping[str, object], report: Callable[[str], None]
    ) -> None:
        self._file = folder / "nodes.yaml"
        ports = _free_ports()
        http_ports = {name: next(ports) for name in ("n1", "n2")}
        addresses = [
            {"name": name, "http": f"{LOOPBACK}:{port}", "mesh": f"tcp://{LOOPBACK}:{next(ports)}"}
            for name, port in http_ports.items()
        ]
        keys = {
            "cluster": "demo",
            "database": f"sqlite:///{_DATABASE}",
            "auth": {"mode": "accounts"},
            "mesh": {"topology": "direct"},
            "log": {"level": "error"},
            "nodes": addresses,
        }
        self._file.write_text(yaml.safe_dump({**extra_keys, **keys}))
        _, programs = build_stages(config.load(self._file), self._file, insecure=False)
        self.nodes = [
            _Node(program, http_ports[program.name], folder / _DATABASE, report)
            for program in programs
        ]

    @contextlib.asynccontextmanager
    async def running(self) -> AsyncIterator[None]:
        """Start the nodes without waiting for them. A failed start cancels the block."""
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(_supervise(node)) for node in self.nodes]
            try:
                yield
            finally:
                for node in self.nodes:
                    node.thaw()  # a frozen process does not handle SIGTERM
            for task in tasks:
                task.cancel()

    async def wait_until_ready(self) -> None:
        for node in self.nodes:
            await node.ready.wait()

    async def run_command(self, *arguments: str, stdin: str = "") -> str:
        """Run a ``zmqchat`` command on this cluster, and return its output."""
        argv = (sys.executable, "-P", "-m", "zmqchat", *arguments, "--config", str(self._file))
        process = await asyncio.create_subprocess_exec(
            *argv, stdin=PIPE, stdout=PIPE, stderr=PIPE, start_new_session=True
        )
        try:
            output, errors = await process.communicate(stdin.encode())
        finally:
            with contextlib.suppress(ProcessLookupError):
                process.kill()
            await process.wait()
        if process.returncode:
            raise StartError(f"zmqchat {arguments[0]} failed: {errors.decode(errors='replace')}")
        return output.decode()


def _free_ports() -> Iterator[int]:
    """Yield free ports in random order, so that demos can start at the same time."""
    for port in random.SystemRandom().sample(_PORTS, 100):
        with contextlib.suppress(OSError):
            socket.create_server((LOOPBACK, port)).close()
            yield port
    raise StartError(f"found no free port between {_PORTS[0]} and {_PORTS[-1]}")


async def _supervise(child: Child) -> None:
    code = await child.supervise()
    raise StartError(f"{child.name} {describe_exit(code)}")
