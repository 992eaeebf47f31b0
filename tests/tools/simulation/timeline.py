"""The events of a discrete-event simulation, and the processes they happen to.

Events are ordered by time, then by when they were scheduled; nothing depends on hashes or on a real
clock.
"""

import hashlib
import heapq
import itertools
import math
from collections import deque
from collections.abc import Callable
from typing import Any

from zmqchat.cluster.engine import Engine
from zmqchat.cluster.members import MemberEvent
from zmqchat.cluster.online import OnlineChange
from zmqchat.protocol.mesh_codec import Codec
from zmqchat.protocol.mesh_frames import Control, Header

EVENTS_SHOWN = 40
FRAME = tuple[Header, Control, bytes]


class SimulationError(AssertionError):
    """An invariant was broken; the text names the seed and the last events."""


class Host:
    """One simulated process."""

    __slots__ = (
        "backlog",
        "clock_ahead_s",
        "codec",
        "engine",
        "listens",
        "number",
        "paused_at",
        "running",
        "sessions",
        "started_at",
        "wake_at",
    )

    def __init__(self, number: int) -> None:
        self.number = number
        self.running = False
        self.listens = False  # runs, and is not paused
        self.paused_at = -math.inf
        self.started_at = 0.0
        self.clock_ahead_s = 0.0
        self.wake_at = math.inf
        self.backlog: deque[FRAME] = deque()
        self.sessions: dict[int, str] = {}
        self.engine: Engine
        self.codec: Codec


class Watcher:
    """An observer of all nodes; see `checks` and `measure`."""

    def on_member_event(self, host: Host, event: MemberEvent) -> None:
        """A host saw a peer change state."""

    def on_online_change(self, host: Host, change: OnlineChange) -> None:
        """A host notified its agents of a presence change."""

    def on_log(self, host: Host, node: int) -> None:
        """A host may have applied entries of a node's log."""

    def on_own(self, host: Host, session: int, user: str, *, opened: bool) -> None:
        """A session opened or closed on a host."""

    def on_start(self, host: Host) -> None:
        """A host started a new incarnation."""


class Timeline:
    """Simulated time, what is scheduled in it, and a trace of what happened."""

    def __init__(self, seed: int) -> None:
        self.seed = seed
        self.now = 0.0
        self.last_events: deque[tuple[float, str]] = deque(maxlen=EVENTS_SHOWN)
        self._queue: list[tuple[float, int, Callable[..., None], tuple[Any, ...]]] = []
        self._order = itertools.count()
        self._trace = hashlib.blake2b(digest_size=16)

    @property
    def trace(self) -> str:
        """A hash of everything that happened so far."""
        return self._trace.hexdigest()

    def at(self, moment: float, call: Callable[..., None], *arguments: Any) -> None:
        heapq.heappush(self._queue, (moment, next(self._order), call, arguments))

    def after(self, seconds: float, call: Callable[..., None], *arguments: Any) -> None:
        self.at(self.now + seconds, call, *arguments)

    def run(self, seconds: float) -> None:
        self.run_to(self.now + seconds)

    def run_to(self, end: float) -> None:
        queue, pop = self._queue, heapq.heappop
        while queue and queue[0][0] <= end:
            self.now, _, call, arguments = pop(queue)
            call(*arguments)
        self.now = end

    def fail(self, what: str) -> None:
        """Raise an error with the seed and the last events."""
        events = "\n".join(f"  {at:10.4f} {text}" for at, text in self.last_events)
        raise SimulationError(f"{what}\nseed {self.seed}, {self.now:.4f} s, last events:\n{events}")

    def note(self, text: str) -> None:
        """Record an event for the trace and for failure reports."""
        self.last_events.append((self.now, text))
        self._trace.update(f"{self.now:.6f} {text}\n".encode())
