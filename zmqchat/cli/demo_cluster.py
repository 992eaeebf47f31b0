"""Runs the made-up shop of `zmqchat demo` on two nodes."""

from __future__ import annotations

import asyncio
import contextlib
import random
import re
import socket
import sys
from collections.abc import AsyncIterator, Callable, Iterator, Mapping
from pathlib import Path
from subprocess import PIPE  # nosec B404
from typing import NamedTuple

import aiohttp
import yaml

from zmqchat import config
from zmqchat.cli.supervisor import Child, Timeouts, describe_exit
from zmqchat.cli.up import build_stages
from zmqchat.demo.mail_sink import serve_mail
from zmqchat.demo.server import HOST, desk_routes, serving
from zmqchat.demo.shop.content import ADMIN
from zmqchat.demo.shop.filling import Shop
from zmqchat.errors import StartError

LOOPBACK = "127.0.0.1"
RESTART_AFTER_S = 5.0  # long enough to write a message without the node
_PORTS = range(20_000, 32_768)  # outgoing connections could take a higher port from a killed node
_TIMEOUTS = Timeouts(first_delay_s=RESTART_AFTER_S, max_delay_s=RESTART_AFTER_S, stop_s=3)


class Demo(NamedTuple):
    """A running demo. ``website`` is the origin of its own web server."""

    shop: Shop
    cluster: DemoCluster
    website: str


@contextlib.asynccontextmanager
async def running_demo(folder: Path, report: Callable[[str], None]) -> AsyncIterator[Demo]:
    """Start the servers and the nodes, and fill the shop. ``report`` gets lines for the user."""
    mail = await asyncio.start_server(serve_mail, LOOPBACK, 0)
    with contextlib.closing(mail), socket.create_server((LOOPBACK, 0)) as listener:
        website = f"http://{HOST}:{listener.getsockname()[1]}"
        smtp = f"{LOOPBACK}:{mail.sockets[0].getsockname()[1]}"
        cluster = DemoCluster(folder, report)
        shop = Shop(nodes=cluster.urls, website=website, smtp=smtp)
        cluster.configure(shop.configure(folder))
        routes = [*desk_routes(cluster.urls, ADMIN, shop.password), *shop.routes()]
        async with serving(listener, routes), cluster.running():
            await shop.prepare(folder, cluster.run_command)
            await cluster.wait_until_ready()
            await shop.fill()
            yield Demo(shop, cluster, website)


class DemoCluster:
    """Two supervised nodes, with their configuration and database in ``folder``."""

    def __init__(self, folder: Path, report: Callable[[str], None]) -> None:
        self._file = folder / "nodes.yaml"
        self._report = report
        self._nodes = _choose_addresses()
        self.urls = [node["url"] for node in self._nodes]  # a killed node moves to the end
        self._ready = {url: asyncio.Event() for url in self.urls}
        self._children: dict[str, Child] = {}

    def configure(self, extra_keys: Mapping[str, object]) -> None:
        keys = {
            "cluster": "demo",
            "database": "sqlite:///zmqchat.db",
            "auth": {"mode": "accounts"},
            "mesh": {"topology": "direct"},
            "log": {"level": "error"},
            "nodes": self._nodes,
        }
        self._file.write_text(yaml.safe_dump({**extra_keys, **keys}))

    @contextlib.asynccontextmanager
    async def running(self) -> AsyncIterator[None]:
        """Start the nodes without waiting for them. A failed start cancels the block."""
        _, programs = build_stages(config.load(self._file), self._file, insecure=False)
        self._children = {
            url: Child(program, _TIMEOUTS, self._on_line, self._report, self._ready[url].set)
            for url, program in zip(self.urls, programs, strict=True)
        }
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(_supervise(child)) for child in self._children.values()]
            yield
            for task in tasks:
                task.cancel()

    async def wait_until_ready(self) -> None:
        for ready in self._ready.values():
            await ready.wait()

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

    async def kill_desk_node(self) -> None:
        """Kill the node with the most open desks, and wait until it has restarted."""
        desks = {url: await _count_desks(url) for url in self.urls}
        url = max(desks, key=desks.__getitem__)
        self.urls.remove(url)
        self.urls.append(url)
        other, killed = (self._children[one] for one in self.urls)
        where = f"The desk uses {killed.name}" if desks[url] else "No desk is open"
        self._report(f"{where}. Keep writing: the chats continue on {other.name}.")
        self._ready[url].clear()
        killed.kill()
        await self._ready[url].wait()
        self._report(f"{killed.name} is back.")

    def _on_line(self, name: str, line: str) -> None:
        if not line.startswith(f"{name} ready: "):
            self._report(f"{name} | {line}")


def _free_ports() -> Iterator[int]:
    """Yield free ports in random order, so that demos can start at the same time."""
    for port in random.SystemRandom().sample(_PORTS, 100):
        with contextlib.suppress(OSError):
            socket.create_server((LOOPBACK, port)).close()
            yield port
    raise StartError(f"found no free port between {_PORTS[0]} and {_PORTS[-1]}")


def _choose_addresses() -> list[dict[str, str]]:
    """Return the ``nodes`` of the configuration."""
    ports = _free_ports()
    return [
        {
            "name": name,
            "http": f"{LOOPBACK}:{http}",
            "url": f"http://{HOST}:{http}",
            "mesh": f"tcp://{LOOPBACK}:{mesh}",
        }
        for name, http, mesh in zip(("n1", "n2"), ports, ports, strict=False)
    ]


async def _supervise(child: Child) -> None:
    code = await child.supervise()
    raise StartError(f"{child.name} {describe_exit(code)}")


async def _count_desks(url: str) -> int:
    try:
        async with aiohttp.request("GET", f"{url}/metrics") as response:
            metrics = await response.text()
    except aiohttp.ClientError:
        return 0
    found = re.search(r'zmqchat_sessions\{role="agent"\} (\d+)', metrics)
    return int(found[1]) if found else 0
