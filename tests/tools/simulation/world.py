"""Simulated nodes: their processes, sessions and links.

Every node runs `zmqchat.cluster.engine.Engine` as a real one does.
"""

import itertools
import math
import random
from collections import deque
from collections.abc import Iterable

from tests.tools.simulation.network import RECONNECT_S, Pipe, Source
from tests.tools.simulation.timeline import Host
from tests.tools.simulation.transport import Transport
from zmqchat.cluster.engine import Engine
from zmqchat.cluster.heartbeats import heartbeat_interval_s
from zmqchat.cluster.members import RELAYS
from zmqchat.protocol.mesh_codec import Codec
from zmqchat.protocol.mesh_frames import Header, Heartbeat, NodeState, SessionEntry

LOST_LINK_S = 0.0015  # until peers notice a killed process
REFUSED_S = 0.25
HEARTBEAT_TIMEOUT_S = 1.5  # until peers notice a paused process
FIRST_INCARNATION = 1_790_000_000_000  # as large as real ones, which are milliseconds


class World(Transport):
    """A cluster of ``nodes`` (numbers from 1), started and settled.

    ``loss`` is the share of frames lost on every pipe; ``decode_each`` decodes every frame at every
    receiver instead of once. Raises `SimulationError` from any step.
    """

    def __init__(
        self,
        nodes: int,
        seed: int,
        *,
        forwarders: Iterable[str] = (),
        loss: float = 0.0,
        decode_each: bool = False,
        relays: int = RELAYS,
        detect_pauses: bool = True,
    ) -> None:
        super().__init__(seed, forwarders, loss=loss, decode_each=decode_each)
        self._relays = relays
        self._guards_pauses = detect_pauses
        self._next_session = itertools.count(1)
        self._given_up: set[int] = set()  # nodes that forwarders currently report as lost
        for number in range(1, nodes + 1):
            self.hosts[number] = Host(number)
            self.network.join(number)
        for host in self.hosts.values():
            self._begin(host, incarnation=FIRST_INCARNATION, initial_cluster_size=nodes)
        self._exchange_heartbeats()

    def _exchange_heartbeats(self) -> None:
        """Deliver one heartbeat from every node to every other."""
        beat = Heartbeat(
            int(heartbeat_interval_s(len(self.hosts)) * 1000), 0, 0, 0, NodeState.UP, 0
        )
        headers = [
            Header(number, host.engine.incarnation, 0) for number, host in self.hosts.items()
        ]
        for host in self.hosts.values():
            members = host.engine.members
            for header in headers:
                if header.node != host.number:
                    members.on_heartbeat(header.node, header.incarnation, beat, self.now)
            members.events.clear()  # the initial membership is not a change
            self._schedule_wake(host)

    # Processes.

    def start(self, number: int) -> None:
        """Start a new or dead node as a new incarnation."""
        host = self.hosts.get(number)
        if host is None:
            host = self.hosts[number] = Host(number)
            self.network.join(number)
            incarnation = FIRST_INCARNATION
        else:
            incarnation = host.engine.incarnation + 1
        self.note(f"start {number}")
        self._begin(host, incarnation, initial_cluster_size=0)
        for other in self._others(number):
            self._reconnect(other.number, number)
            self._reconnect(number, other.number)
        for name in self.network.forwarders:
            self._reconnect_forwarder(host, name)
        self._schedule_wake(host)

    def _begin(self, host: Host, incarnation: int, initial_cluster_size: int) -> None:
        host.running = host.listens = True
        host.started_at = self.now
        host.sessions = {}
        host.backlog.clear()
        host.codec = Codec("simulation", host.number, incarnation)
        host.engine = Engine(
            host.number,
            incarnation,
            random.Random(self.seed * 1_000_003 + host.number * 1009 + incarnation),
            self.clock(host),
            initial_cluster_size=initial_cluster_size,
            relays=self._relays,
            detect_pauses=self._guards_pauses,
        )
        for watcher in self.watchers:
            watcher.on_start(host)

    def kill(self, number: int) -> None:
        """Kill a process; the operating system closes its ports."""
        self.note(f"kill {number}")
        host = self.hosts[number]
        self._end(host)
        for other in self._others(number):
            self._lose_link(number, other.number, LOST_LINK_S + self.network.delay(other.number))
            if self.network.direct:
                self.after(REFUSED_S, self._refuse, other, number, host.engine.incarnation)

    def leave(self, number: int) -> None:
        """Stop a process gracefully."""
        self.note(f"leave {number}")
        host = self.hosts[number]
        self._apply(host, host.engine.leave(self.clock(host)))
        self._end(host)
        for other in self._others(number):
            self._lose_link(number, other.number, 0.2)

    def _end(self, host: Host) -> None:
        host.running = host.listens = False
        host.wake_at = math.inf
        for session, user in list(host.sessions.items()):
            del host.sessions[session]
            for watcher in self.watchers:
                watcher.on_own(host, session, user, opened=False)

    def pause(self, number: int) -> None:
        """Pause a process (SIGSTOP); its frames are queued up to the high-water mark."""
        self.note(f"pause {number}")
        host = self.hosts[number]
        host.listens = False
        host.paused_at = self.now
        for other in self._others(number):
            self.after(HEARTBEAT_TIMEOUT_S, self._time_out, host, other, self.now)

    def _time_out(self, host: Host, other: Host, paused_at: float) -> None:
        """Tell another node that a paused one does not answer its heartbeats."""
        if host.running and not host.listens and host.paused_at == paused_at:
            self._lose_link(host.number, other.number, 0.0)

    def resume(self, number: int) -> None:
        """Resume a paused process, starting with its backlog."""
        self.note(f"resume {number}")
        host = self.hosts[number]
        paused_s = self.now - host.paused_at
        host.listens = True
        if paused_s > HEARTBEAT_TIMEOUT_S:
            # The others gave up on it, and it finds its own links closed.
            for other in self._others(number) if self.network.direct else ():
                self._lose_link(other.number, number, 0.0)
                self._reconnect(other.number, number)
                self._reconnect(number, other.number)
            for name in self.network.forwarders:
                self._lose_forwarder(host, name)
                self._reconnect_forwarder(host, name)
        backlog = list(host.backlog)
        host.backlog.clear()
        for frame in backlog:
            self._take(host, *frame)
        self._schedule_wake(host)

    def jump_clock(self, number: int, seconds: float) -> None:
        """Move a node's clock forward."""
        self.note(f"clock of {number} jumps by {seconds} s")
        host = self.hosts[number]
        host.clock_ahead_s += seconds
        self._schedule_wake(host)

    def _others(self, number: int) -> list[Host]:
        return [host for host in self.hosts.values() if host.number != number and host.running]

    # Sessions.

    def open(self, number: int, user: str) -> int:
        host, session = self.hosts[number], next(self._next_session)
        self.note(f"{user} opens {session} on {number}")
        host.sessions[session] = user
        for watcher in self.watchers:
            watcher.on_own(host, session, user, opened=True)
        entry = SessionEntry(session, user, is_agent=False)
        self._apply(host, host.engine.open(entry, self.clock(host)))
        self._schedule_wake(host)
        return session

    def close(self, number: int, session: int) -> None:
        host = self.hosts[number]
        user = host.sessions.pop(session)
        self.note(f"{user} closes {session} on {number}")
        for watcher in self.watchers:
            watcher.on_own(host, session, user, opened=False)
        self._apply(host, host.engine.close(session, self.clock(host)))
        self._schedule_wake(host)

    # Links.

    def cut(self, source: Source, number: int, *, silent: bool = False) -> None:
        """Cut the link from a source to a node, which notices unless ``silent`` is set."""
        self.note(f"cut {source} -> {number}{' silently' if silent else ''}")
        self.network.pipe(source, number).carries = False
        self.network.changed()
        if not silent:
            self._notify_link(source, number, up=False)

    def heal(self, source: Source, number: int) -> None:
        """Reconnect a cut link after a short delay."""
        self.note(f"heal {source} -> {number}")
        self._reconnect(source, number)

    def stall(self, source: Source, number: int, seconds: float) -> None:
        """Stall a pipe for a while: it fills up, then drops the newest frames."""
        self.note(f"stall {source} -> {number}")
        pipe = self.network.pipe(source, number)
        pipe.queue = pipe.queue if pipe.queue is not None else deque()
        self.network.changed()
        self.after(seconds, self._release, pipe, number)

    def stop_forwarder(self, name: str) -> None:
        """Kill a forwarder; every node sees its links break."""
        self.note(f"stop {name}")
        self.network.forwarders[name] = False
        for host in list(self.hosts.values()):
            if host.running:
                self._lose_forwarder(host, name)

    def start_forwarder(self, name: str) -> None:
        """Restart a forwarder; each node reconnects after a random delay."""
        self.note(f"start {name}")
        self.network.forwarders[name] = True
        for host in list(self.hosts.values()):
            if host.running:
                self._reconnect_forwarder(host, name)

    def _lose_link(self, source: int, number: int, after_s: float) -> None:
        """Notify a node that it lost a peer. With forwarders, at least one must be running."""
        if self.network.direct:
            self.network.pipe(source, number).carries = False
            self.network.changed()
        elif self.network.sources(source):
            self._given_up.add(source)
        else:
            return
        self.after(after_s, self._notify_link, source, number, False)

    def _reconnect(self, source: Source, number: int) -> None:
        if not self.network.direct and isinstance(source, int):
            return
        pipe = self.network.pipe(source, number)
        pipe.carries = False
        self.network.changed()
        self.after(self.rng.uniform(*RECONNECT_S), self._connected, source, number, pipe)

    def _connected(self, source: Source, number: int, pipe: Pipe) -> None:
        ends = [self.hosts[number], *([self.hosts[source]] if isinstance(source, int) else [])]
        if self.network.find(source, number) is not pipe or not all(end.running for end in ends):
            return
        pipe.carries = True
        self.network.changed()
        self._notify_link(source, number, up=True)

    def _lose_forwarder(self, host: Host, name: str) -> None:
        self.network.pipe(name, host.number).carries = False
        self.network.mute(host.number, name, muted=True)
        self.network.changed()
        self.after(LOST_LINK_S, self._notify_link, name, host.number, False)

    def _reconnect_forwarder(self, host: Host, name: str) -> None:
        if self.network.forwarders[name]:
            self.network.pipe(name, host.number).carries = False
            self.network.mute(host.number, name, muted=True)
            self.network.changed()
            self.after(self.rng.uniform(*RECONNECT_S), self._connected_forwarder, host, name)

    def _connected_forwarder(self, host: Host, name: str) -> None:
        if self.network.forwarders[name] and host.running:
            self.network.pipe(name, host.number).carries = True
            self.network.mute(host.number, name, muted=False)
            self.network.changed()
            self._notify_link(name, host.number, up=True)
            if host.number in self._given_up:
                self._given_up.remove(host.number)
                for other in self._others(host.number):
                    self._notify_link(host.number, other.number, up=True)

    def _refuse(self, host: Host, number: int, incarnation: int) -> None:
        gone = self.hosts[number]
        if not gone.running and gone.engine.incarnation == incarnation and host.listens:
            self._call(host, host.engine.on_link(number, self.clock(host), up=False, refused=True))

    def _notify_link(self, source: Source, number: int, up: bool) -> None:
        host = self.hosts[number]
        if not host.listens:
            return
        self.note(f"{number} sees its link to {source} {'up' if up else 'down'}")
        if isinstance(source, int):
            self._call(host, host.engine.on_link(source, self.clock(host), up=up))
            return
        any_up = any(
            runs
            and not self.network.is_mute(number, name)
            and self.network.find(name, number) is None
            for name, runs in self.network.forwarders.items()
        )
        self._call(host, host.engine.on_forwarders(self.clock(host), up=any_up))
