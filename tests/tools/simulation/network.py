"""The links between simulated nodes, and how they fail.

Modelled on libzmq: each pipe keeps its order; what is not read is queued up to the high-water mark,
then the newest frames are dropped; a broken pipe reconnects after a while, and frames sent before
the subscription has arrived are lost; a pipe may also die silently. In a direct mesh there is a
pipe from every node to every other; with forwarders, one from each node to each forwarder and one
back.
"""

import random
from collections import deque
from collections.abc import Iterable, Iterator
from typing import Any

HIGH_WATER_MARK = 1000
DELAYS_S = (0.0003, 0.001, 0.003)  # of a pipe, one of these
RECONNECT_S = (0.1, 0.3)

Source = int | str  # a node's number, or a forwarder's name


class Pipe:
    """The state of an impaired one-way link from a source to a node."""

    __slots__ = ("carries", "loss", "queue")

    def __init__(self) -> None:
        self.carries = True
        self.loss = 0.0  # probability of losing each frame
        self.queue: deque[Any] | None = None  # frames queued during a stall

    @property
    def works(self) -> bool:
        return self.carries and not self.loss and self.queue is None


class Network:
    """Connectivity and delays between numbered nodes."""

    def __init__(self, forwarders: Iterable[str], rng: random.Random) -> None:
        self.forwarders = dict.fromkeys(forwarders, True)  # name -> whether it runs
        self._rng = rng
        self._delays: dict[int, float] = {}  # of all pipes to a node
        self._pipes: dict[tuple[Source, int], Pipe] = {}
        self._mute: dict[tuple[int, str], None] = {}  # nodes whose frames no forwarder gets
        self._routes: dict[Source, list[tuple[float, list[int]]]] = {}

    @property
    def direct(self) -> bool:
        return not self.forwarders

    def join(self, node: int) -> None:
        self._delays.setdefault(node, self._rng.choice(DELAYS_S))
        self._routes.clear()

    def delay(self, node: int) -> float:
        """How long a frame to a node travels, in seconds."""
        return self._delays[node]

    def sources(self, origin: int) -> list[Source]:
        """The sources through which a node's frames reach other nodes."""
        if self.direct:
            return [origin]
        return [
            name
            for name, runs in self.forwarders.items()
            if runs and (origin, name) not in self._mute
        ]

    def pipe(self, source: Source, node: int) -> Pipe:
        """Return a pipe for modification; call `changed` afterwards."""
        return self._pipes.setdefault((source, node), Pipe())

    def find(self, source: Source, node: int) -> Pipe | None:
        """Return the pipe if it is impaired."""
        return self._pipes.get((source, node))

    def changed(self) -> None:
        """Note that pipes were changed."""
        self._pipes = {key: pipe for key, pipe in self._pipes.items() if not pipe.works}
        self._routes.clear()

    def mute(self, node: int, forwarder: str, *, muted: bool) -> None:
        if muted:
            self._mute[node, forwarder] = None
        else:
            self._mute.pop((node, forwarder), None)

    def is_mute(self, node: int, forwarder: str) -> bool:
        return (node, forwarder) in self._mute

    def routes(self, source: Source) -> list[tuple[float, list[int]]]:
        """The nodes with a healthy pipe from a source, grouped by delay."""
        if source not in self._routes:
            groups: dict[float, list[int]] = {delay: [] for delay in DELAYS_S}
            for node, delay in self._delays.items():
                if node != source and (source, node) not in self._pipes:
                    groups[delay].append(node)
            self._routes[source] = list(groups.items())
        return self._routes[source]

    def impaired(self, source: Source) -> Iterator[tuple[int, Pipe]]:
        """Yield the impaired pipes of a source."""
        for (start, node), pipe in self._pipes.items():
            if start == source:
                yield node, pipe
