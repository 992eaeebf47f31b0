"""Runs the made-up shop of `zmqchat demo` on two nodes."""

from __future__ import annotations

import asyncio
import contextlib
import random
import socket
import sys
import time
from collections.abc import AsyncIterator, Callable, Iterator, Mapping
from pathlib import Path
from subprocess import PIPE  # nosec B404
from typing import NamedTuple

import yaml

from zmqchat import config
from zmqchat.cli.supervisor import Child, Program, Timeouts, describe_exit
from zmqchat.cli.up import build_stages
from zmqchat.demo.mail_sink import serve_mail
from zmqchat.demo.relay import relay
from zmqchat.demo.server import HOST, desk_route, serving
from zmqchat.demo.shop.content import ADMIN
from zmqchat.demo.shop.filling import Shop
from zmqchat.errors import StartError

LOOPBACK = "127.0.0.1"
_PORTS = range(20_000, 32_768)  # outgoing connections could take a higher port from a killed node
_TIMEOUTS = Timeouts(stop_s=10)  # a stopping node first waits 3 s for its load balancer


class Demo(NamedTuple):
    """A running demo. ``chat`` is the origin of both nodes, ``website`` that of its own server."""

    shop: Shop
    cluster: DemoCluster
    chat: str
    website: str


@contextlib.asynccontextmanager
async def running_demo(folder: Path, report: Callable[[str], None]) -> AsyncIterator[Demo]:
    """Start the servers and the nodes, and fill the shop. ``report`` gets lines for the user."""
    cluster = DemoCluster(folder, report)
    with (
        contextlib.closing(await asyncio.start_server(serve_mail, LOOPBACK, 0)) as mail,
        contextlib.closing(await asyncio.start_server(cluster.serve, LOOPBACK, 0)) as balancer,
        socket.create_server((LOOPBACK, 0)) as listener,
    ):
        chat = f"http://{HOST}:{balancer.sockets[0].getsockname()[1]}"
        website = f"http://{HOST}:{listener.getsockname()[1]}"
        smtp = f"{LOOPBACK}:{mail.sockets[0].getsockname()[1]}"
        shop = Shop(chat=chat, website=website, smtp=smtp)
        cluster.configure({**shop.configure(folder), "url": chat})
        routes = [desk_route(chat, ADMIN, shop.password), *shop.routes()]
        async with serving(listener, routes), cluster.running():
            await shop.prepare(folder, cluster.run_command)
            await cluster.wait_until_ready()
            await shop.fill()
            yield Demo(shop, cluster, chat, website)


class _Node(Child):
    """A supervised node that can be kept dead."""

    def __init__(self, program: Program, report: Callable[[str], None]) -> None:
        def write_line(name: str, line: str) -> None:
            if not line.startswith(f"{name} ready: "):
                report(f"{name} | {line}")

        self.ready = asyncio.Event()
        self.last_exit = 0.0
        self._exit_codes: asyncio.Queue[int] = asyncio.Queue()
        self._may_restart = asyncio.Event()
        self._may_restart.set()
        super().__init__(program, _TIMEOUTS, write_line, report, self.ready.set)

    async def keep_dead(self) -> int:
        """Kill the node, and return its exit code."""
        await self.ready.wait()
        self._may_restart.clear()
        self.kill()
        return await self._exit_codes.get()

    async def restart(self) -> None:
        self._may_restart.set()
        await self.ready.wait()

    async def wait_for_restart(self, code: int, delay_s: float) -> None:
        self.ready.clear()
        self.last_exit = time.monotonic()
        if self._may_restart.is_set():
            await super().wait_for_restart(code, delay_s)
        else:
            self._exit_codes.put_nowait(code)
            await self._may_restart.wait()


class DemoCluster:
    """Two supervised nodes, with their configuration and database in ``folder``."""

    def __init__(self, folder: Path, report: Callable[[str], None]) -> None:
        self._file = folder / "nodes.yaml"
        self._report = report
        ports = _free_ports()
        self._http_ports = {name: next(ports) for name in ("n1", "n2")}
        self._addresses = [
            {"name": name, "http": f"{LOOPBACK}:{port}", "mesh": f"tcp://{LOOPBACK}:{next(ports)}"}
            for name, port in self._http_ports.items()
        ]
        self._nodes: list[_Node] = []

    def configure(self, extra_keys: Mapping[str, object]) -> None:
        keys = {
            "cluster": "demo",
            "database": "sqlite:///zmqchat.db",
            "auth": {"mode": "accounts"},
            "mesh": {"topology": "direct"},
            "log": {"level": "error"},
            "nodes": self._addresses,
        }
        self._file.write_text(yaml.safe_dump({**extra_keys, **keys}))

    @contextlib.asynccontextmanager
    async def running(self) -> AsyncIterator[None]:
        """Start the nodes without waiting for them. A failed start cancels the block."""
        _, programs = build_stages(config.load(self._file), self._file, insecure=False)
        self._nodes = [_Node(program, self._report) for program in programs]
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(_supervise(node)) for node in self._nodes]
            yield
            for task in tasks:
                task.cancel()

    async def wait_until_ready(self) -> None:
        for node in self._nodes:
            await node.ready.wait()

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Serve one connection to the nodes' shared address."""
        nodes = [(LOOPBACK, self._http_ports[node.name]) for node in self._oldest_first()]
        await relay(nodes, reader, writer)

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

    @contextlib.asynccontextmanager
    async def outage(self) -> AsyncIterator[None]:
        """Kill the node that has the clients, and restart it after the block."""
        node, other = self._oldest_first()
        code = await node.keep_dead()
        self._report(f"{node.name} {describe_exit(code)}. Keep writing: {other.name} takes over.")
        yield
        self._report(f"Restarting {node.name} ...")
        await node.restart()
        self._report(f"{node.name} is back.")

    def _oldest_first(self) -> list[_Node]:
        """All clients use the first of these nodes, also after the other has restarted."""
        return sorted(self._nodes, key=lambda node: node.last_exit)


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
