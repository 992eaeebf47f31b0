"""Benchmark scenarios: each starts fresh servers, loads them and returns its figures."""

import asyncio
import shutil
import time
from collections.abc import Callable, Coroutine, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import uvloop

from tests.support.processes import Process
from tests.tools.bench import fanout, relay
from tests.tools.bench.builds import PEER_OPTIONS, PEERS
from tests.tools.bench.clients import Client, customer_name
from tests.tools.bench.entrances import Entrance
from tests.tools.bench.load import Figures, Meter, broken, connect_all, disconnect_all
from tests.tools.bench.servers import Servers, baseline, cluster, pin, socket_io
from tests.tools.bench.settings import Settings

WINDOWED = (10, 20)  # customers, messages in flight of each
WIDE = (200, 1)
ECHO_WIDE = (100, 1)
PACED_CUSTOMERS = 100
STEADY_RATE = 500  # messages per second
_STARTUP_S = 5.0  # until heartbeats have slowed down and the first jobs have run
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


def steady(settings: Settings, folder: Path) -> Result:
    """A hundred customers who together write 500 messages per second."""
    return {"steady": _paced(settings, folder, STEADY_RATE)}


def fixed_rates(settings: Settings, folder: Path) -> Result:
    """The customers of `steady` at other rates."""
    return {f"rate_{rate}": _paced(settings, folder, rate) for rate in settings.rates}


def webhook(settings: Settings, folder: Path) -> Result:
    """The load of `windowed`, with a webhook over HTTP for every message."""
    return {"webhook": _in_flight(settings._replace(webhook="http"), folder, WINDOWED)}


def https(settings: Settings, folder: Path) -> Result:
    """The load of `steady`, with a webhook over HTTPS for every message."""
    return {"https": _paced(settings._replace(webhook="https"), folder, STEADY_RATE)}


def idle(settings: Settings, folder: Path) -> Result:
    """Two nodes without clients. The memory is that of the larger one."""
    with _cluster(settings, folder) as servers:
        time.sleep(_STARTUP_S)
        meter = Meter(servers.processes)
        time.sleep(settings.seconds)
        memory_kib = max(servers.processes[name].rss_kib() for name in servers.entrances)
        figures = {
            "cpu_percent": 100 * sum(meter.cpu_s().values()) / meter.elapsed_s(),
            "wakeups_per_s": meter.wakeups() / meter.elapsed_s(),
            "mb_per_node": memory_kib * 1024 / 1e6,
        }
    return {"idle": figures}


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


SCENARIOS: dict[str, Callable[[Settings, Path], Result]] = {
    "echo": echo,
    "windowed": windowed,
    "wide": wide,
    "steady": steady,
    "rates": fixed_rates,
    "webhook": webhook,
    "https": https,
    "idle": idle,
    "connects": connect,
    "visits": visits,
    "fanout": fan_out,
}
PEER_SCENARIOS = ("windowed", "wide", "steady")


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
    opened = meter.rates(count, "connects")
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


def _paced(settings: Settings, folder: Path, rate: int) -> Figures:
    with _cluster(settings, folder) as servers:
        return _run(relay.keep_pace(servers, PACED_CUSTOMERS, rate, settings))


@contextmanager
def _cluster(settings: Settings, folder: Path) -> Iterator[Servers]:
    with _folder(folder) as own:
        if settings.build in PEERS:
            running = socket_io(own, PEER_OPTIONS[settings.build.name])
        else:
            running = cluster(own, settings)
        with running as servers:
            if settings.pin:
                pin(servers.processes)
            yield servers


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
