"""The cluster state machine: which nodes are alive, and which users are online.

The inputs are frames, link changes and the monotonic time in seconds; the outputs are effects.
`on_tick` must be called no later than `next_wakeup`. The rules are:

1. Each node keeps a replicated log of its local sessions. It publishes changes as deltas. Every
   heartbeat carries the log's version and hash.
2. A node that is missing part of another node's log requests it from that node, the log's
   owner. Only the owner can change a log.
3. Heartbeats, links and other nodes' suspicions decide whether a node is alive, suspect or down.
4. Users connected to a suspect node have the status "unknown". Sessions on a node that is down are
   ignored, but its log is kept until the node is forgotten, so one heartbeat restores the sessions.
5. A user stays online for a grace period (linger) after their last session closes. The period is
   longer if a node with many sessions failed, because all its clients reconnect at once.
6. If this process is paused, no node is marked as down and no user goes offline until the frames
   that arrived during the pause are processed. The same applies while no link is up.
"""

import math
import random
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from zmqchat.cluster.heartbeats import HeartbeatSchedule, heartbeat_interval_s
from zmqchat.cluster.members import RELAYS, Health, MemberEvent, Members, Transition
from zmqchat.cluster.online import (
    LINGER_S,
    LONG_LINGER_S,
    POST_OUTAGE_LINGER_S,
    Certainty,
    OnlineChange,
)
from zmqchat.cluster.presence import ClusterPresence
from zmqchat.cluster.session_log import PeerLogs, SessionLog
from zmqchat.cluster.sync import LogSync
from zmqchat.protocol.mesh_frames import (
    Control,
    Delta,
    Header,
    Heartbeat,
    NodeState,
    Probe,
    ProbeAck,
    SessionEntry,
    Snapshot,
    Suspicion,
    SyncRequest,
)

# Broadcast heartbeats are frequent for this long after startup, so new peers need no extra one.
STARTUP_S = 3.0
LEAVING_HEARTBEATS = 3  # the final heartbeat is repeated in case one is lost
PUBLISH_AFTER_S = 0.1  # how long changes are batched before they are sent to peers
NOTIFY_AFTER_S = 0.2  # how long changes are batched before they are sent to agents
TICKS_PER_INTERVAL = 5  # maximum number of health checks per heartbeat interval
MIN_PAUSE_S = 0.5  # a shorter delay does not count as a pause of this process
POST_PAUSE_GRACE_S = 1.0  # after a pause, wait this long before marking any node as down
RECONNECTS_PER_S = 100  # expected rate at which a failed node's customers reconnect
# On average, only this many nodes report a suspect node. This avoids a flood in large clusters.
TARGET_REPORTERS = 16

_CERTAINTY_BY_HEALTH = {
    Health.ALIVE: Certainty.CONFIRMED,
    Health.SUSPECT: Certainty.SUSPECT,
    Health.DOWN: None,
}
_HEALTH_AFTER = {
    Transition.RECOVERED: Health.ALIVE,
    Transition.SUSPECT: Health.SUSPECT,
    Transition.DOWN: Health.DOWN,
}
_STOPPING_STATES = frozenset({NodeState.DRAINING, NodeState.LEAVING})


class Publish(NamedTuple):
    """Send a frame to all nodes, or to one."""

    control: Control
    to_node: int | None = None


class AgentsChange(NamedTuple):
    """The connected agents have changed."""

    connected: list[str]


Effect = Publish | OnlineChange | AgentsChange | MemberEvent


class Engine:
    """Applies the rules above for one node.

    ``incarnation`` identifies this run of the node. ``chat_oseq`` returns the origin sequence
    number (oseq) of the last chat frame that the node published.

    The last three arguments exist for simulations. If ``initial_cluster_size`` is set, this node
    starts as a member of a running cluster. ``relays`` is the number of other nodes' heartbeats
    included in each heartbeat. Relaying and pause detection can be disabled to measure the effect.
    """

    def __init__(
        self,
        node: int,
        incarnation: int,
        rng: random.Random,
        now: float,
        *,
        chat_oseq: Callable[[], int] = lambda: 0,
        state: NodeState = NodeState.UP,
        initial_cluster_size: int = 0,
        relays: int = RELAYS,
        detect_pauses: bool = True,
    ) -> None:
        self.node = node
        self.incarnation = incarnation
        self.own_log = SessionLog()
        self.peer_logs = PeerLogs()
        self.members = Members(relays=relays)
        self.sync = LogSync(incarnation, self.own_log, self.peer_logs, self.members, rng.uniform)
        self._presence = ClusterPresence(self.members, self.sync)
        self.online = self._presence.customers
        self.state = state
        self.has_database = False
        self.next_wakeup = now
        self._rng = rng
        self._chat_oseq = chat_oseq
        self._detect_pauses = detect_pauses
        self._effects: list[Effect] = []
        self._started_at = now
        self._heartbeats = HeartbeatSchedule(rng, now, initial_cluster_size)
        self._publish_at = math.inf
        self._notify_at = math.inf
        self._checked_at = now
        self._disconnected_at = -math.inf
        self._handlers: dict[type, Callable[[Header, Any, float], None]] = {
            Delta: self._on_log_frame,
            Snapshot: self._on_log_frame,
            SyncRequest: self.sync.on_request,
            Probe: self._on_probe,
            ProbeAck: lambda *_: None,  # only shows that the sender is alive
            Suspicion: self._on_suspicion,
        }

    # This node's sessions.

    def open(self, entry: SessionEntry, now: float) -> Sequence[Effect]:
        self.own_log.open(entry)
        self._presence.update_sessions([entry], now, None, Certainty.CONFIRMED)
        return self._schedule_publish(now)

    def close(self, session: int, now: float) -> Sequence[Effect]:
        entry = self.own_log.close(session)
        linger_s = _linger_s(self.state)
        self._presence.update_sessions([entry], now, Certainty.CONFIRMED, None, linger_s)
        return self._schedule_publish(now)

    def _schedule_publish(self, now: float) -> Sequence[Effect]:
        self._publish_at = min(self._publish_at, now + PUBLISH_AFTER_S)
        return self._collect_effects(now)

    # Frames from peers.

    def on_frame(self, header: Header, control: Control, now: float) -> Sequence[Effect]:
        node, incarnation = header.node, header.incarnation
        if type(control) is not Heartbeat:
            if not self.members.on_frame(node, incarnation, now):
                return ()
            self._handle_member_events(now)
            self._handlers[type(control)](header, control, now)
            return self._collect_effects(now)
        if not self.members.on_heartbeat(node, incarnation, control, now):
            return ()
        if not self.members.events and self.peer_logs.is_up_to_date(
            node, incarnation, control.version, control.hash
        ):
            return ()
        self._handle_member_events(now)
        self.sync.request_if_behind(header, (control.version, control.hash), now)
        return self._collect_effects(now)

    def _on_log_frame(self, header: Header, frame: Delta | Snapshot, now: float) -> None:
        """Apply a part of a peer's log, and update the users whose sessions opened or closed."""
        changes = self.sync.on_log(header, frame, now)
        member = self.members.get(header.node)
        if member is None or (certainty := _CERTAINTY_BY_HEALTH[member.health]) is None:
            return
        self._presence.update_sessions(changes.opened, now, None, certainty)
        linger_s = _linger_s(member.heartbeat.state)
        if self._presence.had_long_outage and linger_s == LINGER_S:
            linger_s = POST_OUTAGE_LINGER_S
        self._presence.update_sessions(changes.closed, now, certainty, None, linger_s)

    def _on_probe(self, header: Header, probe: Probe, now: float) -> None:
        self._effects.append(Publish(ProbeAck(probe.number, probe.via_chat_link), header.node))
        if probe.via_chat_link:  # the sender is joining, and needs a heartbeat now
            self._send_heartbeat(header.node, now)

    def _on_suspicion(self, header: Header, suspicion: Suspicion, now: float) -> None:
        if suspicion.node != self.node:
            self.members.on_suspicion(header.node, suspicion, now)
        elif suspicion.incarnation == self.incarnation:
            self._heartbeats.on_suspected(now)

    # Links.

    def on_link(
        self, node: int, now: float, *, up: bool, refused: bool = False
    ) -> Sequence[Effect]:
        """Handle a peer's link going up or down. ``refused`` means that its port is closed."""
        self.members.on_link(node, now, up=up, refused=refused)
        return self._collect_effects(now)

    def on_forwarders(self, now: float, *, up: bool) -> Sequence[Effect]:
        """Handle the first forwarder link coming up, or the last one going down."""
        if up == self.members.is_disconnected:
            if up:
                self.members.on_reconnected(now)
                self._presence.had_long_outage = now - self._disconnected_at > LINGER_S
                self._heartbeats.on_reconnected(now)
                self._presence.hold_until(
                    now + max(POST_PAUSE_GRACE_S, self._heartbeats.interval_s)
                )
            else:
                self.members.on_disconnected(now)
                self._disconnected_at = now
        return self._collect_effects(now)

    def change_state(self, state: NodeState, now: float) -> Sequence[Effect]:
        self.state = state
        self._heartbeats.on_state_change(now)
        return self.on_tick(now)

    def leave(self, now: float) -> Sequence[Effect]:
        """Notify other nodes that this one is stopping. This must be the last call."""
        self.state = NodeState.LEAVING
        self._publish_deltas()
        for _ in range(LEAVING_HEARTBEATS):
            self._broadcast_heartbeat(now)
        return self._collect_effects(now)

    # Timers.

    def on_tick(self, now: float) -> Sequence[Effect]:
        self._guard_against_pause(now)
        if now >= self._publish_at:
            self._publish_deltas()
        if now >= self._heartbeats.next_due:
            self._broadcast_heartbeat(now)
        if now >= self._next_health_check():
            self._checked_at = now
            self.members.on_tick(now)
        self._effects += [Publish(frame, node) for frame, node in self.sync.due(now)]
        self._presence.expire(now)
        self._handle_member_events(now)
        if now >= self._notify_at:
            self._notify_agents()
        return self._collect_effects(now)

    def flush_online(self, now: float) -> Sequence[Effect]:
        """Flush the presence changes that are waiting to be sent to agents."""
        self._handle_member_events(now)
        self._notify_agents()
        return self._collect_effects(now)

    def _notify_agents(self) -> None:
        self._notify_at = math.inf
        if (change := self.online.take_change()) is not None:
            self._effects.append(change)
        if self._presence.agents.take_change() is not None:
            self._effects.append(AgentsChange(sorted(self._presence.agents.users)))

    def _guard_against_pause(self, now: float) -> None:
        paused_s = now - self.next_wakeup
        if paused_s <= max(MIN_PAUSE_S, self._heartbeats.interval_s / 2) or not self._detect_pauses:
            return
        grace_until = now + max(POST_PAUSE_GRACE_S, self._heartbeats.interval_s)
        self.members.pause(paused_s, grace_until, now)
        self._presence.hold_until(grace_until)

    def _publish_deltas(self) -> None:
        self._publish_at = math.inf
        self._effects += [Publish(delta) for delta in self.own_log.take_deltas()]

    def _broadcast_heartbeat(self, now: float) -> None:
        self._heartbeats.interval_s = heartbeat_interval_s(len(self.members.active) + 1)
        self._effects.append(Publish(self._make_heartbeat(now)))
        self._heartbeats.schedule_next(now)

    def _send_heartbeat(self, node: int, now: float) -> None:
        self._effects.append(Publish(self._make_heartbeat(now), node))

    def _make_heartbeat(self, now: float) -> Heartbeat:
        self._heartbeats.number += 1
        return Heartbeat(
            interval_ms=int(self._heartbeats.interval_s * 1000),
            number=self._heartbeats.number,
            version=self.own_log.version,
            sessions=len(self.own_log),
            state=self.state,
            chat_oseq=self._chat_oseq(),
            hash=self.own_log.hash,
            relays=self.members.choose_relays(now, self._rng.sample),
            has_database=self.has_database,
        )

    def _next_health_check(self) -> float:
        return max(
            self.members.next_due,
            self._checked_at + self._heartbeats.interval_s / TICKS_PER_INTERVAL,
        )

    def _collect_effects(self, now: float) -> Sequence[Effect]:
        """Return the effects, and set `next_wakeup`."""
        self._handle_member_events(now)
        if self._presence.has_changes and self._notify_at == math.inf:
            self._notify_at = now + NOTIFY_AFTER_S
        self.next_wakeup = min(
            self._publish_at,
            self._heartbeats.next_due,
            self._notify_at,
            self._next_health_check(),
            self.sync.next_due,
            self._presence.next_due,
        )
        effects, self._effects = self._effects, []
        return effects

    def _handle_member_events(self, now: float) -> None:
        members = self.members
        if members.events:
            events, members.events = members.events, []
            for event in events:
                self._on_member_event(event, now)
        if members.suspicions:
            peer_count = len(members.active)
            self._effects += [
                Publish(suspicion)
                for suspicion in members.suspicions
                if self._rng.random() * peer_count < TARGET_REPORTERS
            ]
            members.suspicions = []
        if members.probes:
            self._effects += [
                Publish(Probe(self._heartbeats.number), node) for node in members.probes
            ]
            members.probes = []

    def _on_member_event(self, event: MemberEvent, now: float) -> None:
        transition, node, previous_health = event
        previous = _CERTAINTY_BY_HEALTH[previous_health] if previous_health is not None else None
        if transition in _HEALTH_AFTER:
            sessions = list(self.peer_logs.sessions(node))
            linger_s = min(LONG_LINGER_S, LINGER_S + len(sessions) / RECONNECTS_PER_S)
            self._presence.update_sessions(
                sessions, now, previous, _CERTAINTY_BY_HEALTH[_HEALTH_AFTER[transition]], linger_s
            )
        else:  # this incarnation has ended, so its log is dropped
            linger_s = LONG_LINGER_S if transition is Transition.LEFT else LINGER_S
            self._presence.update_sessions(self.peer_logs.drop(node), now, previous, None, linger_s)
        if transition in (Transition.DOWN, Transition.LEFT, Transition.APPEARED):
            self.sync.requester.close(node, now)
        is_established = now > self._started_at + STARTUP_S and self.state not in _STOPPING_STATES
        if transition is Transition.APPEARED and is_established:
            self._send_heartbeat(node, now)  # so the new node does not have to wait for one
        self._effects.append(event)


def _linger_s(state: NodeState) -> float:
    return LONG_LINGER_S if state in _STOPPING_STATES else LINGER_S
