"""Load on the servers: sessions opened, messages kept in flight or sent at a fixed rate.

Everything is bounded in time: a phase by its seconds, and a wait by a period without progress.
"""

import asyncio
import itertools
import math
import time
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from typing import NamedTuple

from tests.support.processes import Process
from tests.tools.bench.backlog import read_backlog
from tests.tools.bench.clients import PROBE, Client, Customer, customer_name
from tests.tools.bench.entrances import Entrance
from tests.tools.bench.servers import BenchError, Servers, Usage
from tests.tools.bench.settings import Settings

Figures = dict[str, float]

CONNECTS_AT_ONCE = 50
_POLL_S = 0.002
_TICK_S = 0.001  # at a fixed rate, each tick sends all messages that are due
_STALL_S = 5.0
_BACKLOG_POLL_S = 0.05
_BACKLOG_STALL_S = 30.0  # longer than any pause of the indexer
_WARM_UP = 0.2  # warm-up of a paced phase, as a fraction of its length
_MAX_WARM_UP_S = 120.0
_LATE_S = 0.1  # wait for duplicates of the last messages
_PROBES = 100
_PROBE_WAIT_S = 0.1


class Bound(NamedTuple):
    """How long a phase of load lasts, and how many messages it sends at most."""

    seconds: float
    messages: int


def warm_up_bound(settings: Settings) -> Bound:
    """The warm-up load for a throughput phase.

    It is a number of messages, because a fixed time would be too short on a busy machine.
    """
    return Bound(_MAX_WARM_UP_S, min(settings.warm_up, settings.messages))


class Meter:
    """Measures wall and CPU time from its creation."""

    def __init__(self, processes: Mapping[str, Process]) -> None:
        self._processes = processes
        self._before = Usage.read(processes)
        self._own_cpu_s = time.process_time()

    def cpu_s(self) -> dict[str, float]:
        return Usage.read(self._processes).since(self._before)

    def wakeups(self) -> int:
        return Usage.read(self._processes).wakeups - self._before.wakeups

    def elapsed_s(self) -> float:
        return time.perf_counter() - self._before.at

    def cost(self, count: int, what: str) -> Figures:
        """The cost of ``count`` operations so far, in all processes together."""
        cpu_s = sum(self.cpu_s().values())
        return {
            f"{what}_per_cpu_s": count / cpu_s,
            "cpu_us_each": 1e6 * cpu_s / max(1, count),
            "wakeups_each": self.wakeups() / max(1, count),
        }

    def rates(self, count: int, what: str = "messages") -> Figures:
        """The rate of ``count`` operations so far, and the load on each process."""
        spent, elapsed = self.cpu_s(), self.elapsed_s()
        generator = time.process_time() - self._own_cpu_s
        return {
            what: count,
            f"{what}_per_s": count / elapsed,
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
        """Send until the time or message limit is reached."""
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
    """Send ``count`` messages at ``rate`` per second, round-robin, without awaiting responses."""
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
    servers: Servers,
    settings: Settings,
    run: Callable[[Bound], Awaitable[None]],
    *,
    missing: Callable[[], int],
    arrived: Callable[[], int],
    what: str = "messages",
    warm_up: Bound | None = None,
) -> Figures:
    """Warm up, then run a load, and count its cost until the servers have caught up.

    ``missing`` and ``arrived`` return the numbers of outstanding and delivered messages.
    ``warm_up`` defaults to a fraction of the phase.
    """
    part = Bound(settings.seconds * _WARM_UP, math.ceil(settings.messages * _WARM_UP))
    if settings.warm_up:
        await run(warm_up or part)
        await settle(missing)
        if any((backlog := await catch_up(servers)).values()):
            raise BenchError(f"the nodes did not catch up after the warm-up: {backlog}")
    meter, before = Meter(servers.processes), arrived()
    await run(Bound(settings.seconds, settings.messages))
    await settle(missing)
    count, delivered_s = arrived() - before, meter.elapsed_s()
    figures = meter.rates(count, what)
    figures |= await catch_up(servers)
    figures |= {**meter.cost(count, what), "catch_up_s": meter.elapsed_s() - delivered_s}
    await asyncio.sleep(_LATE_S)
    return figures


async def catch_up(servers: Servers) -> dict[str, int]:
    """Wait for the search index and the queues; return their remaining backlog."""
    database = servers.database
    await settle(lambda: sum(read_backlog(database).values()), _BACKLOG_POLL_S, _BACKLOG_STALL_S)
    return read_backlog(database)


async def settle(
    missing: Callable[[], int], poll_s: float = _POLL_S, stall_s: float = _STALL_S
) -> None:
    """Wait until nothing is outstanding, or ``stall_s`` pass without progress."""
    least = missing()
    deadline = time.monotonic() + stall_s
    while (now := missing()) > 0 and time.monotonic() < deadline:
        if now < least:
            least, deadline = now, time.monotonic() + stall_s
        await asyncio.sleep(poll_s)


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
    """Send probes from n1 until one arrives on n2, which shows that the links are up.

    Raise `BenchError` after ten seconds. Probes are not counted in the results.
    """
    probe = Customer(PROBE, Settings(client_ids="none", texts="same"))
    await probe.connect(servers.entrances["n1"], customer_name(PROBE))
    for _ in range(_PROBES):
        probe.send_next()
        await asyncio.sleep(_PROBE_WAIT_S)
        if heard():
            break
    else:
        raise BenchError(f"n2 received nothing from n1 in {_PROBES * _PROBE_WAIT_S:g} s")
    await disconnect_all([probe])


def broken(clients: Sequence[Client]) -> Figures:
    """Count ERROR events and unexpected disconnects."""
    return {
        "errors": sum(len(client.errors) for client in clients),
        "disconnects": sum(not client.connected for client in clients),
    }
