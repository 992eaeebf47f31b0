"""Random faults: users come and go while links, processes and forwarders fail.

Afterwards everything is repaired, and all views must converge.
"""

import functools
import random
from collections.abc import Callable

from tests.tools.simulation.network import RECONNECT_S
from tests.tools.simulation.world import World

USERS = 12
OPEN_PROBABILITY = 0.5  # probability that a user's step opens a session
REPAIR_S = RECONNECT_S[1] + 0.01  # until the last link is up


class RandomFaults:
    """Injects random faults into a world, with a separate seed."""

    def __init__(self, world: World, seed: int) -> None:
        self._world = world
        self._rng = random.Random(seed)
        self._undo: list[tuple[int | None, Callable[[], None]]] = []  # with the node it is about
        self._stalled_until = 0.0
        self._most_nodes = len(world.hosts) + 2
        self._makers: list[Callable[[], None]] = [
            self._process,
            self._link,
            self._stall,
            self._clock,
        ]
        if world.network.forwarders:
            self._makers += [self._forwarder]

    def make(self, seconds: float) -> None:
        """Simulate user churn, faults and repairs for the given time."""
        end = self._world.now + seconds
        while self._world.now < end:
            self._world.run(self._rng.expovariate(5.0))
            if self._rng.random() < 0.7:
                self._user()
            elif self._undo and self._rng.random() < 0.5:
                self._undo.pop(self._rng.randrange(len(self._undo)))[1]()
            else:
                self._rng.choice(self._makers)()

    def repair(self) -> None:
        """Undo every fault, and wait until the last link is up."""
        for _, repair in self._undo:
            repair()
        self._undo = []
        self._world.run(max(REPAIR_S, self._stalled_until - self._world.now))

    def _user(self) -> None:
        hosts = [host for host in self._world.hosts.values() if host.listens]
        if not hosts:
            return
        host = self._rng.choice(hosts)
        if host.sessions and self._rng.random() >= OPEN_PROBABILITY:
            self._world.close(host.number, self._rng.choice(list(host.sessions)))
        else:
            self._world.open(host.number, f"u{self._rng.randrange(USERS)}")

    def _listening(self) -> int | None:
        """Choose a healthy node, unless it is the last one."""
        touched = {node for node, _ in self._undo}
        numbers = [
            host.number
            for host in self._world.hosts.values()
            if host.listens and host.number not in touched
        ]
        return self._rng.choice(numbers) if len(numbers) > 1 else None

    def _process(self) -> None:
        node, world = self._listening(), self._world
        if node is None:
            return
        repairs = {world.kill: world.start, world.leave: world.start, world.pause: world.resume}
        has_room = len(world.hosts) < self._most_nodes
        fault = self._rng.choice([*repairs, *([None] if has_room else [])])
        if fault is None:
            world.start(max(world.hosts) + 1)
        else:
            fault(node)
            self._undo.append((node, functools.partial(repairs[fault], node)))

    def _link(self) -> None:
        node, source = self._listening(), self._listening()
        if node is None or source is None or node == source or self._world.network.forwarders:
            return
        self._world.cut(source, node, silent=self._rng.random() < 0.5)
        self._undo.append((node, functools.partial(self._world.heal, source, node)))

    def _stall(self) -> None:
        node, source = self._listening(), self._listening()
        if node is None or source is None or node == source:
            return
        names = self._running_forwarders()
        if self._world.network.forwarders and not names:
            return
        start = self._rng.choice(names) if names else source
        seconds = self._rng.uniform(0.1, 3.0)
        self._stalled_until = max(self._stalled_until, self._world.now + seconds)
        self._world.stall(start, node, seconds)

    def _clock(self) -> None:
        node = self._listening()
        if node is not None:
            self._world.jump_clock(node, self._rng.uniform(0.1, 20.0))

    def _forwarder(self) -> None:
        if names := self._running_forwarders():
            name = self._rng.choice(names)
            self._world.stop_forwarder(name)
            self._undo.append((None, functools.partial(self._world.start_forwarder, name)))

    def _running_forwarders(self) -> list[str]:
        return [name for name, runs in self._world.network.forwarders.items() if runs]
