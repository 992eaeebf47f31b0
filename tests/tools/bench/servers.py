"""The processes under test, and their resource usage."""

import contextlib
import json
import os
import sys
import time
import urllib.request
from collections.abc import Iterator, Mapping
from pathlib import Path
from shutil import which
from typing import Any, NamedTuple

from tests.support.client import DESK
from tests.support.cluster_processes import ClusterProcesses
from tests.support.linux import IS_LINUX
from tests.support.processes import PATIENCE_S, Process, read_thread_files
from tests.tools.bench.entrances import Entrance, SocketIo, Tickets, first_word
from tests.tools.bench.filled import fill
from tests.tools.bench.receiver import RunningReceiver, run_receiver
from tests.tools.bench.settings import Settings
from tests.tools.bench.shop import AGENT, add_agents, shop_config
from zmqchat.protocol.tokens import Tokens
from zmqchat.store.db import nodes
from zmqchat.store.db.transactions import open_database

CLUSTER = "test"
MESSAGES_PER_CONVERSATION = 50  # messages per conversation in a prefilled database
_CORES = sorted(os.sched_getaffinity(0)) if IS_LINUX else []


class BenchError(Exception):
    """The benchmark cannot run. The message is shown to the user."""


class Usage(NamedTuple):
    """CPU seconds of each process, by name, the wakeups of all threads, and the time."""

    cpu_s: dict[str, float]
    wakeups: int
    at: float

    @classmethod
    def read(cls, processes: Mapping[str, Process]) -> Usage:
        spent = {name: process.cpu_s() for name, process in processes.items()}
        wakeups = sum(
            int(status.partition("\nvoluntary_ctxt_switches:")[2].split()[0])
            for process in processes.values()
            for status in read_thread_files(process.pid, "status")
        )
        return cls(spent, wakeups, time.perf_counter())

    def since(self, before: Usage) -> dict[str, float]:
        """CPU seconds spent since an earlier reading, by name."""
        return {name: spent - before.cpu_s[name] for name, spent in self.cpu_s.items()}


class Servers(NamedTuple):
    """The servers under load: customers send to n1, and the desk receives on n2."""

    processes: Mapping[str, Process]
    entrances: Mapping[str, Entrance]
    agent: str = DESK  # the account of the desk's sessions
    database: Path | None = None  # if the servers leave work for later
    receiver: RunningReceiver | None = None


@contextlib.contextmanager
def cluster(folder: Path, settings: Settings, **keys: object) -> Iterator[Servers]:
    """Run the nodes n1 and n2, and a receiver if they have a webhook. ``keys`` go to nodes.yaml."""
    build, is_open = settings.build, settings.auth == "open" and not settings.shop
    if build.is_release and (settings.stored or not is_open):
        raise BenchError(f"release {build.name} cannot run with accounts, --shop or --stored")
    with contextlib.ExitStack() as stack:
        receiver = None
        if settings.shop or settings.webhook:
            receiver = stack.enter_context(run_receiver(folder, https=settings.webhook == "https"))
        running = stack.enter_context(_prepare_cluster(folder, settings, receiver, keys))
        if is_open:
            entrances = {name: Entrance(url) for name, url in running.url_of.items()}
        else:
            with open_database(f"sqlite:///{running.database}") as transactions:
                tokens = Tokens(nodes.cluster_secret(transactions), CLUSTER)
                records = nodes.list_registered(transactions.database)
            entrances = {node.name: Tickets(node, tokens) for node in records}
        agent = AGENT if settings.shop else DESK
        yield Servers(running.processes, entrances, agent, running.database, receiver)
        _check_alive(running.processes)


def _prepare_cluster(
    folder: Path, settings: Settings, receiver: RunningReceiver | None, keys: Mapping[str, object]
) -> ClusterProcesses:
    config: dict[str, Any] = {"auth": {"mode": settings.auth}, **keys}
    if receiver and settings.shop:
        config |= shop_config(receiver, settings.shop)
    if receiver and settings.webhook:
        config["webhooks"] = [receiver.webhook()]
    trust = ("env", f"SSL_CERT_FILE={receiver.ca_file}") if receiver and receiver.ca_file else ()
    prepared = ClusterProcesses(
        folder,
        topology=settings.topology,
        forwarders=int(settings.topology == "forwarder"),
        # Start fresh processes, as `zmqchat up` does, instead of forking a running one.
        own_argv=lambda _name, argv: (*trust, *settings.build.command(argv[1:])),
        sessions={"agent": "many"},  # a fan-out has many desks
        **config,
    )
    if settings.stored:
        fill(prepared.database, settings.stored, settings.stored // MESSAGES_PER_CONVERSATION)
    if settings.shop:
        add_agents(prepared.database)
    return prepared


@contextlib.contextmanager
def socket_io(folder: Path, options: tuple[str, ...]) -> Iterator[Servers]:
    """Run an equivalent chat on Node.js, with socket.io, Redis and SQLite."""
    home, node, redis = Path(__file__).parent / "socketio", which("node"), which("redis-server")
    if node is None or redis is None:
        raise BenchError("needs node and redis-server; on Debian: apt-get install nodejs redis")
    if not (home / "node_modules").exists():
        raise BenchError(f"dependencies are missing: cd {home} && npm install --no-package-lock")
    with contextlib.ExitStack() as stack:
        channel = str(folder / "redis.sock")
        argv = [redis, "--port", "0", "--unixsocket", channel, "--save", "", "--dir", str(folder)]
        processes = {"redis": Process(folder / "redis.log", argv)}
        stack.enter_context(processes["redis"])
        processes["redis"].expect(".*[Rr]eady to accept connections (at .*|unix)")
        entrances = {}
        for name in ("n1", "n2"):
            own = (name, channel, str(folder / "chat.db"), str(os.getpid()), *options)
            processes[name] = Process(folder / f"{name}.log", [node, str(home / "server.js"), *own])
            stack.enter_context(processes[name])
            entrances[name] = SocketIo(processes[name].expect(rf"{name} ready: (http://\S+)")[1])
        yield Servers(processes, entrances)
        _check_alive(processes)
        if "search" in options:
            _check_search(entrances["n2"].url)


def _check_search(url: str) -> None:
    """Search the Node.js chat for a part of the first word that the first customer sent."""
    word = first_word(1, 1)
    with urllib.request.urlopen(f"{url}/search?q={word[1:]}", timeout=PATIENCE_S) as response:
        found = json.load(response)
    if not any(text.startswith(word) for text in found):
        raise BenchError(f"the search of the Node.js chat did not find {word}, but {found}")


@contextlib.contextmanager
def baseline(kind: str, folder: Path) -> Iterator[tuple[dict[str, Process], str]]:
    """Run a bare Tornado server; yield it by its name, and its url."""
    argv = (sys.executable, "-m", "tests.tools.bench.baselines", kind, "--parent", str(os.getpid()))
    with Process(folder / f"{kind}.log", argv) as process:
        url = process.expect(rf"{kind} ready: (http://\S+)")[1]
        yield {kind: process}, url
        _check_alive({kind: process})


def pin(processes: Mapping[str, Process]) -> None:
    """Give the load generator the first core to itself, and the servers the others."""
    if len(_CORES) < 2:
        raise BenchError(f"pinning needs 2 cores; this process may use {len(_CORES)}")
    os.sched_setaffinity(0, _CORES[:1])
    for process in processes.values():
        for task in Path(f"/proc/{process.pid}/task").iterdir():
            os.sched_setaffinity(int(task.name), _CORES[1:])


def _check_alive(processes: Mapping[str, Process]) -> None:
    for name, process in processes.items():
        if process.returncode is not None:
            raise BenchError(f"{name} exited with {process.returncode}:\n{process.output_tail}")
