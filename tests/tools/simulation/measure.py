"""Latency, failure detection and traffic of a simulated cluster."""

import gc
import math
import random
from collections.abc import Iterable
from typing import NamedTuple

from tests.tools.simulation.checks import Checks, expect_agreement
from tests.tools.simulation.random_faults import RandomFaults
from tests.tools.simulation.timeline import Host, Watcher
from tests.tools.simulation.world import World
from zmqchat.cluster.members import RELAYS, MemberEvent, Transition

CHANGES = 40  # sessions opened and closed to measure propagation
CHANGES_EVERY_S = 0.23
MAX_SESSION_NODES = 40  # nodes that have sessions: each costs memory at every other
CRASHES = 5  # one after the other


class Spread(NamedTuple):
    """Median, 99th percentile and maximum, in seconds."""

    p50: float
    p99: float
    max: float

    @classmethod
    def of(cls, values: Iterable[float]) -> Spread:
        """Summarise; all are infinite if there are none."""
        ranked = sorted(values)
        if not ranked:
            return cls(math.inf, math.inf, math.inf)
        return cls(
            ranked[len(ranked) // 2],
            ranked[min(len(ranked) - 1, math.ceil(len(ranked) * 0.99) - 1)],
            ranked[-1],
        )


class Quiet(NamedTuple):
    """Results under user churn, with frame loss as the only fault."""

    false_deaths: int
    visible: Spread  # a session's opening or closing, at each other node
    bytes_per_second: float  # received by a node
    trace: str


class Crash(NamedTuple):
    """How soon the other nodes notice that a node has stopped."""

    unknown: Spread  # its users are shown as unknown
    down: Spread


class Case(NamedTuple):
    """A cluster, and how long it is watched."""

    nodes: int
    loss: float
    direct: bool
    seconds: float


class Row(NamedTuple):
    """The results of a case."""

    case: Case
    quiet: Quiet
    crash: Crash | None
    converged_s: float | None


class _Visibility(Watcher):
    """Measures how long each change takes to each other node."""

    def __init__(self, world: World) -> None:
        self.seconds: list[float] = []
        self._world = world
        self._waiting: dict[int, dict[int, float]] = {}  # node -> version -> when it changed
        self._versions: dict[int, int] = {}
        self._known: dict[tuple[int, int], int] = {}
        world.watchers.append(self)

    def on_own(self, host: Host, session: int, user: str, *, opened: bool) -> None:
        """Remember when a version began."""
        del session, user, opened
        node = host.number
        self._versions[node] = self._versions.get(node, 0) + 1
        self._waiting.setdefault(node, {})[self._versions[node]] = self._world.now

    def on_log(self, host: Host, node: int) -> None:
        """Record the versions that a node has received."""
        version, _ = host.engine.peer_logs.version(node)
        known = self._known.get((host.number, node), 0)
        if version <= known:
            return
        self._known[host.number, node] = version
        changed_at = self._waiting[node]
        for one in range(known + 1, version + 1):
            self.seconds.append(self._world.now - changed_at[one])

    def missing(self, nodes: int) -> int:
        """The number of (change, node) pairs that are still undelivered."""
        return sum(self._versions.values()) * (nodes - 1) - len(self.seconds)


class _Detection(Watcher):
    """Measures how long each other node takes to notice that one has stopped."""

    def __init__(self, world: World) -> None:
        self.unknown: list[float] = []
        self.down: list[float] = []
        self._world = world
        self._node = 0
        self._since = 0.0
        world.watchers.append(self)

    def begin(self, node: int) -> None:
        self._node, self._since = node, self._world.now

    def on_member_event(self, host: Host, event: MemberEvent) -> None:
        del host
        if event.node == self._node and event.transition is Transition.SUSPECT:
            self.unknown.append(self._world.now - self._since)
        elif event.node == self._node and event.transition is Transition.DOWN:
            self.down.append(self._world.now - self._since)


def make_world(
    nodes: int,
    seed: int,
    *,
    direct: bool = False,
    loss: float = 0.0,
    relays: int = RELAYS,
    detect_pauses: bool = True,
    decode_each: bool = False,
) -> World:
    """Create a settled cluster, and exempt its millions of objects from garbage collection."""
    gc.disable()
    world = World(
        nodes,
        seed,
        forwarders=() if direct else ("f1",),
        loss=loss,
        relays=relays,
        detect_pauses=detect_pauses,
        decode_each=decode_each,
    )
    gc.freeze()
    gc.enable()
    return world


def quiet(world: World, seconds: float) -> Quiet:
    """Simulate user churn without faults."""
    checks, visibility = Checks(world), _Visibility(world)
    rng = random.Random(world.seed)
    homes = list(world.hosts.values())[:MAX_SESSION_NODES]
    end = world.now + seconds
    first_bytes = world.bytes
    for number in range(CHANGES):
        host = rng.choice(homes)
        if host.sessions and rng.random() < 0.5:
            world.close(host.number, rng.choice(list(host.sessions)))
        else:
            world.open(host.number, f"u{number}")
        world.run(CHANGES_EVERY_S)
    world.run_to(max(end, world.now + 1.0))
    if not world.loss and visibility.missing(len(world.hosts)):
        world.fail(f"{visibility.missing(len(world.hosts))} changes did not arrive")
    return Quiet(
        checks.false_deaths,
        Spread.of(visibility.seconds),
        (world.bytes - first_bytes) / len(world.hosts) / (world.now - (end - seconds)),
        world.trace,
    )


def crash(world: World, *, paused: bool = False) -> Crash:
    Checks(world)
    detection = _Detection(world)
    rng = random.Random(world.seed)
    for number in rng.sample(sorted(world.hosts), min(CRASHES, len(world.hosts) - 1)):
        world.open(number, f"u{number}")
        world.run(2 + rng.random())
        detection.begin(number)
        (world.pause if paused else world.kill)(number)
        world.run(20.0)
        (world.resume if paused else world.start)(number)
        world.run(5.0)
    return Crash(Spread.of(detection.unknown), Spread.of(detection.down))


def convergence_time(world: World, seconds: float) -> float:
    Checks(world)
    faults = RandomFaults(world, world.seed)
    faults.make(seconds)
    faults.repair()
    start = world.now
    expect_agreement(world)
    return world.now - start
