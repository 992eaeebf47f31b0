"""Benchmark scenarios: each starts fresh servers, loads them and returns its figures."""

from __future__ import annotations

import asyncio
import shutil
from collections.abc import Callable, Coroutine, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import uvloop

from tests.support.processes import Process
from tests.tools.bench import fanout, relay
from tests.tools.bench.clients import Client, customer_name
from tests.tools.bench.entrances import Entrance
from tests.tools.bench.load import Figures, Meter, Settings, broken, connect_all, disconnect_all
from tests.tools.bench.servers import Servers, baseline, cluster, pin, socket_io
from tests.tools.bench.shop import Shop

WINDOWED = (10, 20)  # customers, messages in flight of each
WIDE = (200, 1)
ECHO_WIDE = (100, 1)
PACED_CUSTOMERS = 100
_WARM_UP = 100  # sessions opened beforehand, to exclude one-time costs
_QUIET_S = 1.0  # until presence batches are sent and memory use is stable

Result = dict[str, Figures]


def echo(settings: Settings, folder: Path) -> Result:
    """A bare Tornado echo server under the same clients, as the machine's baseline."""
    result = {}
    for name, load in (("echo_windowed", WINDOWED), ("echo_wide", ECHO_WIDE)):
        with _baseline("echo", settings, folder) as (processes, url):
            result[name] = _run(relay.echo(processes, url, load, settings))
    return result


def windowed(settings: Settings, folder: Path) -> Result:
    """Ten customers with twenty messages in flight each."""
    return {"windowed": _in_flight(settings, folder, WINDOWED)}


def wide(settings: Settings, folder: Path) -> Result:
    """Two hundred customers with one message in flight each."""
    return {"wide": _in_flight(settings, folder, WIDE)}


def fixed_rates(settings: Settings, folder: Path) -> Result:
    """A hundred customers who together write at a fixed rate."""
    result = {}
    for rate in settings.rates:
        with _cluster(settings, folder) as servers:
            figures = _run(relay.keep_pace(servers, PACED_CUSTOMERS, rate, settings))
            result[f"rate_{rate}"] = figures
    return result


def connect(settings: Settings, folder: Path) -> Result:
    """Idle sessions on one of two nodes, and on a bare handler with pings."""
    with _cluster(settings, folder) as servers:
        entrance = servers.entrances["n1"]
        ours = _run(open_sessions(servers.processes, entrance, settings.connects))
    with _baseline("pings", settings, folder) as (processes, url):
        bare = _run(open_sessions(processes, Entrance(url), settings.connects))
    return {"connects": ours, "bare_connects": bare}


def visits(settings: Settings, folder: Path) -> Result:
    """An address request and a connect, as pages do, with and without accounts."""
    result = {}
    for auth in ("open", "accounts"):
        with _cluster(settings._replace(auth=auth, shop=""), folder) as servers:
            entrance = servers.entrances["n1"].for_visits()
            figures = _run(open_sessions(servers.processes, entrance, settings.connects))
            result[f"visits_{auth}"] = figures
    return result


def fan_out(settings: Settings, folder: Path) -> Result:
    """One customer, many sessions of the desk on the other node."""
    with _cluster(settings, folder) as servers:
        return {"fanout": _run(fanout.fan_out(servers, settings))}


def peers(settings: Settings, folder: Path) -> Result:
    """The loads of `windowed` and `wide` on two nodes of Node with socket.io and Redis."""
    result = {}
    for name, load in (("socketio_windowed", WINDOWED), ("socketio_wide", WIDE)):
        with _folder(folder) as own, socket_io(own) as servers:
            result[name] = _run(relay.keep_in_flight(servers, load, settings))
    return result


SCENARIOS: dict[str, Callable[[Settings, Path], Result]] = {
    "echo": echo,
    "windowed": windowed,
    "wide": wide,
    "rates": fixed_rates,
    "connects": connect,
    "visits": visits,
    "fanout": fan_out,
}


async def open_sessions(
    processes: Mapping[str, Process], entrance: Entrance, count: int
) -> Figures:
    """Open sessions on the first process, and measure their cost.

    Reports the CPU time of all processes, and the CPU time and memory of the first.
    """
    name, server = next(iter(processes.items()))
    warm = [Client() for _ in range(_WARM_UP)]
    clients = [Client() for _ in range(count)]
    await connect_all(warm, entrance, map(customer_name, range(count, count + _WARM_UP)))
    await asyncio.sleep(_QUIET_S)
    memory_kib = server.rss_kib()
    meter = Meter(processes)
    await connect_all(clients, entrance, map(customer_name, range(count)))
    opened = meter.figures(count, "connects")
    await asyncio.sleep(_QUIET_S)
    spent = meter.cpu_s()
    figures = {
        "connects": count,
        "connects_per_s": opened["connects_per_s"],
        "cpu_ms_per_connect": 1000 * sum(spent.values()) / count,
        "cpu_ms_per_connect_there": 1000 * spent[name] / count,
        "kib_per_connection": (server.rss_kib() - memory_kib) / count,
        "generator_cpu_percent": opened["generator_cpu_percent"],
        **broken([*warm, *clients]),
    }
    await disconnect_all([*warm, *clients])
    return figures


def _in_flight(settings: Settings, folder: Path, load: tuple[int, int]) -> Figures:
    with _cluster(settings, folder) as servers:
        return _run(relay.keep_in_flight(servers, load, settings))


@contextmanager
def _cluster(settings: Settings, folder: Path) -> Iterator[Servers]:
    with (
        _folder(folder) as own,
        _shop(settings, own) as shop,
        cluster(
            own,
            settings.build,
            topology=settings.topology,
            auth="accounts" if shop else settings.auth,  # teams require accounts
            stored=settings.stored,
            shop=shop,
        ) as servers,
    ):
        if settings.pin:
            pin(servers.processes)
        yield servers


@contextmanager
def _shop(settings: Settings, folder: Path) -> Iterator[Shop | None]:
    """Run the shop's receiver, unless the build is a release, which has no teams or alerts."""
    if not settings.shop or settings.build.is_release:
        yield None
        return
    with baseline("receiver", folder) as (_, url):
        yield Shop(folder, url, settings.shop, settings.events)


@contextmanager
def _folder(parent: Path) -> Iterator[Path]:
    """A new folder each time, for a new database."""
    own = parent / "servers"
    own.mkdir()
    try:
        yield own
    finally:
        shutil.rmtree(own)


@contextmanager
def _baseline(
    kind: str, settings: Settings, folder: Path
) -> Iterator[tuple[dict[str, Process], str]]:
    with baseline(kind, folder) as (processes, url):
        if settings.pin:
            pin(processes)
        yield processes, url


def _run(load: Coroutine[Any, Any, Figures]) -> Figures:
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        return runner.run(load)
