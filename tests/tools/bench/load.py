"""Load on the servers: sessions opened, messages kept in flight or sent at a fixed rate.

Everything is bounded in time: a phase by its seconds, the wait for stragglers by five seconds
without any progress.
"""

from __future__ import annotations

import asyncio
import itertools
import math
import time
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from typing import NamedTuple

from tests.support.processes import Process
from tests.tools.bench.clients import PROBE, Client, Customer, customer_name
from tests.tools.bench.entrances import Entrance
from tests.tools.bench.servers import BenchError, Servers, Usage

Figures = dict[str, float]

CONNECTS_AT_ONCE = 50
_POLL_S = 0.002
_TICK_S = 0.001  # of a fixed rate: what is due since the last tick goes out at once
_STALL_S = 5.0
_WARM_UP = 0.2  # the part of a paced phase that goes before it uncounted
_MAX_WARM_UP_S = 120.0
_LATE_S = 0.1  # in which a second copy of the last messages would come
_PROBES = 100
_PROBE_WAIT_S = 0.1


class Bound(NamedTuple):
    """How long a phase of load lasts, and how many messages it sends at most."""

    seconds: float
    messages: int


class Settings(NamedTuple):
    """What the command line may change."""

    seconds: float = 5.0  # of each phase of load
    messages: int = 10_000_000  # of each phase, at most
    warm_up: int = 20_000  # messages before a phase without a pace: engines compile what runs often
    topology: str = "direct"
    client_ids: str = "growing"  # or "random", or "none": then nothing is acknowledged
    auth: str = "open"  # or "accounts"
    stored: int = 0  # messages that the database has before
    rates: Sequence[int] = (500, 1000, 2000, 5000)  # messages a second
    connects: int = 2000
    agents: int = 200  # sessions of the desk in the fan-out
    pin: bool = False


def warm_up_of(settings: Settings) -> Bound:
    """How much load goes before a phase whose speed depends on how warm the servers are.

    It is a number of messages: on a busy machine a time would end before a server is warm.
    """
    return Bound(_MAX_WARM_UP_S, min(settings.warm_up, settings.messages))


class Meter:
    """Wall and CPU time since it was made."""

    def __init__(self, processes: Mapping[str, Process]) -> None:
        self._processes = processes
        self._before = Usage.read(processes)
        self._own_cpu_s = time.process_time()

    def cpu_s(self) -> dict[str, float]:
        return Usage.read(self._processes).since(self._before)

    def figures(self, count: int, what: str = "messages") -> Figures:
        """What ``count`` of something took until now, in all and in each process."""
        usage = Usage.read(self._processes)
        spent = usage.since(self._before)
        elapsed = usage.at - self._before.at
        generator = time.process_time() - self._own_cpu_s
        return {
            what: count,
            f"{what}_per_s": count / elapsed,
            f"{what}_per_cpu_s": count / sum(spent.values()),
            "generator_cpu_percent": 100 * generator / elapsed,
            **{f"cpu_percent_{name}": 100 * cpu / elapsed for name, cpu in spent.items()},
        }


class Flow:
    """Keeps a number of messages in flight for each sender: one comes back, the next goes out."""

    def __init__(self, in_flight: int) -> None:
        self.senders: dict[int, Customer] = {}
        self._in_flight = in_flight
        self._left = 0  # messages that may still go out in this phase
        self._closed = asyncio.Event()

    def echoed(self, number: int, _counter: int) -> None:
        """Send the next message of this sender, unless the phase is over."""
        if self._left:
            self._left -= 1
            self.senders[number].send_next()
            if not self._left:
                self._closed.set()

    async def run(self, bound: Bound) -> None:
        """Send for some seconds, and at most so many messages."""
        self._left = bound.messages
        self._closed.clear()
        for _ in range(self._in_flight):
            for number in self.senders:
                self.echoed(number, 0)
        try:
            async with asyncio.timeout(bound.seconds):
                await self._closed.wait()
        except TimeoutError:
            self._left = 0


async def pace(
    senders: Sequence[Customer], rate: int, count: int, send: Callable[[Customer], None]
) -> None:
    """Send ``count`` messages, ``rate`` a second, each sender in turn, whatever comes back."""
    turns = itertools.cycle(senders)
    start = time.perf_counter()
    sent = 0
    while sent < count:
        due = min(count, int((time.perf_counter() - start) * rate) + 1)
        for sender in itertools.islice(turns, due - sent):
            send(sender)
        sent = due
        await asyncio.sleep(_TICK_S)


async def measure(
    processes: Mapping[str, Process],
    settings: Settings,
    run: Callable[[Bound], Awaitable[None]],
    *,
    missing: Callable[[], int],
    arrived: Callable[[], int],
    what: str = "messages",
    warm_up: Bound | None = None,
) -> Figures:
    """Run a load for a while uncounted, then for as long as the settings say, and count.

    ``missing`` returns how much of what was sent has not arrived yet, ``arrived`` how much has.
    Without a ``warm_up`` a part of the phase goes before it.
    """
    part = Bound(settings.seconds * _WARM_UP, math.ceil(settings.messages * _WARM_UP))
    await run(warm_up or part)
    await settle(missing)
    meter, before = Meter(processes), arrived()
    await run(Bound(settings.seconds, settings.messages))
    await settle(missing)
    figures = meter.figures(arrived() - before, what)
    await asyncio.sleep(_LATE_S)
    return figures


async def settle(missing: Callable[[], int]) -> None:
    """Wait until nothing is missing, or five seconds have brought nothing more."""
    before = missing()
    deadline = time.monotonic() + _STALL_S
    while (now := missing()) > 0 and time.monotonic() < deadline:
        if now != before:
            before, deadline = now, time.monotonic() + _STALL_S
        await asyncio.sleep(_POLL_S)


async def connect_all(clients: Iterable[Client], entrance: Entrance, users: Iterable[str]) -> None:
    """Open a session for each client and its user, fifty at a time."""
    row = zip(clients, users, strict=False)
    while batch := list(itertools.islice(row, CONNECTS_AT_ONCE)):
        await asyncio.gather(*(client.connect(entrance, user) for client, user in batch))


async def disconnect_all(clients: Iterable[Client]) -> None:
    for client in clients:
        if client.connected:
            client.transport.disconnect(graceful=False)
            await client.transport.wait_disconnected()


async def await_mesh(servers: Servers, heard: Callable[[], bool]) -> None:
    """Write from n1 until somebody on n2 has heard it, so that all links have settled.

    Raise `BenchError` after ten seconds. No figure counts these messages.
    """
    probe = Customer(PROBE, "none")
    await probe.connect(servers.entrances["n1"], customer_name(PROBE))
    for _ in range(_PROBES):
        probe.send_next()
        await asyncio.sleep(_PROBE_WAIT_S)
        if heard():
            break
    else:
        raise BenchError(f"n2 heard nothing of n1 in {_PROBES * _PROBE_WAIT_S:g} s")
    await disconnect_all([probe])


def broken(clients: Sequence[Client]) -> Figures:
    """Answers of ERROR, and sessions that ended by themselves; zero when all is well."""
    return {
        "errors": sum(len(client.errors) for client in clients),
        "disconnects": sum(not client.connected for client in clients),
    }
