"""Failure detection based on heartbeats, link state and other nodes' suspicions.

- Each start of a node is a new *incarnation*, and only the newest counts. An incarnation is
  discovered only through its own frames, but relayed heartbeats can keep it alive.
- The timeout D is 3.5 heartbeat intervals, and at least 5 s. A node becomes suspect after 0.6 D
  without a heartbeat, or when its link is lost. It is down after D (sooner if enough other nodes
  have lost their links too), and is forgotten after 10 minutes. Any new heartbeat revives it.
- If this node was paused, has no links, or suspects many peers at once, the fault is probably
  local, so it waits longer before marking any peer as down.
"""

import array
import enum
import math
from collections.abc import Callable
from typing import NamedTuple

from zmqchat.cluster.deadlines import Deadlines
from zmqchat.protocol.mesh_frames import MAX_NODE, Heartbeat, NodeState, RelayedHeartbeat, Suspicion

MIN_DOWN_S = 5.0  # lower bound for the timeout D
DOWN_INTERVALS = 3.5
SUSPECT_FRACTION = 0.6  # fraction of D without a heartbeat before a node is suspect
FORGET_AFTER_S = 600.0
# A client that still has a socket to a peer after this silence shows that only the mesh is cut.
# A client whose move did not help follows no verdict for 30 s, so none moves back and forth.
JUST_LOST_S = 20.0
PROBES = 3  # number of probes sent to a suspect
PROBE_INTERVAL_S = 0.5
REPORTERS = 3  # number of other nodes needed to confirm a suspicion
CONFIRM_AFTER_S = 1.0  # a confirmed suspect with a broken link is down after this time
REFUSED_TIMEOUT_S = 2.0  # timeout for the last remaining peer if its port is closed
ISOLATION_MIN_NODES = 8  # minimum cluster size for detecting that this node is isolated
ISOLATION_FRACTION = 0.3  # fraction of peers under unconfirmed suspicion that indicates isolation
ISOLATION_GRACE_S = 10.0  # how long an isolated node waits before marking peers as down
RELAYS = 8  # number of other nodes' heartbeats that each heartbeat relays
URGENT_RELAYS = 8  # additional relays, for nodes that others suspect
PLACEHOLDER_HEARTBEAT = Heartbeat(1000, 0, 0, 0, NodeState.JOINING, 0)  # until one arrives
MAX_NUMBER = 2**64 - 1  # upper bound for heartbeat numbers


class Health(enum.Enum):
    """Whether a node is considered to be running."""

    ALIVE = "alive"
    SUSPECT = "suspect"
    DOWN = "down"


class Transition(enum.Enum):
    """A change of a node's state."""

    APPEARED = "appeared"  # a node, or a new incarnation of one
    RECOVERED = "recovered"  # a suspect or down node is sending heartbeats again
    SUSPECT = "suspect"
    DOWN = "down"
    LEFT = "left"  # a clean shutdown
    FORGOTTEN = "forgotten"


class MemberEvent(NamedTuple):
    """A node's transition and its previous health (None for a new node)."""

    transition: Transition
    node: int
    previous_health: Health | None


class _Tombstone(NamedTuple):
    """A node's most recently ended incarnation, and that incarnation's last heartbeat number."""

    incarnation: int
    number: int


class _SuspectState:
    """What is known about a suspected node."""

    __slots__ = ("probes", "reporters", "since")

    def __init__(self) -> None:
        self.since = math.inf  # when the node became suspect
        self.probes = 0  # number of probes sent so far
        self.reporters: dict[int, float] = {}  # reporting node -> time of its report


class Member:
    """One incarnation of another node."""

    __slots__ = ("down_after_s", "health", "heartbeat", "incarnation", "last_seen_at", "suspicion")

    def __init__(self, incarnation: int, last_seen_at: float) -> None:
        self.incarnation = incarnation
        self.last_seen_at = last_seen_at
        self.heartbeat = PLACEHOLDER_HEARTBEAT  # the newest one received directly, not relayed
        self.down_after_s = MIN_DOWN_S
        self.health = Health.ALIVE
        self.suspicion: _SuspectState | None = None


class Members:
    """Tracks peer health. The caller consumes ``events``, ``suspicions`` and ``probes``."""

    def __init__(self, *, relays: int = RELAYS) -> None:
        self.events: list[MemberEvent] = []
        self.suspicions: list[Suspicion] = []  # suspicions to broadcast
        self.probes: list[int] = []  # nodes to probe
        self._relays = relays
        # Each node's newest heartbeat number. Unknown nodes have MAX_NUMBER, so a single
        # array lookup decides whether a relayed heartbeat can be ignored.
        self._heartbeat_numbers = array.array("Q", [MAX_NUMBER]) * (MAX_NODE + 1)
        self._members: dict[int, Member] = {}
        self._tombstones: dict[int, _Tombstone] = {}
        self._broken_links: dict[int, bool] = {}  # node -> whether the connection was refused
        self._urgent_relays: dict[int, None] = {}  # nodes that others suspect but we know are alive
        self._deadlines: Deadlines[int] = Deadlines()
        self._is_disconnected = False
        self._grace_until = -math.inf  # no node is marked as down before this
        self._isolation_ends_at = math.inf
        self._deferred_until: float | None = None  # caches `_defer_if_isolated` for one tick

    def get(self, node: int) -> Member | None:
        return self._members.get(node)

    @property
    def active(self) -> dict[int, Member]:
        """The nodes that are alive or suspect, by number."""
        return {
            node: member
            for node, member in self._members.items()
            if member.health is not Health.DOWN
        }

    @property
    def is_disconnected(self) -> bool:
        return self._is_disconnected

    @property
    def is_partitioned(self) -> bool:
        """Whether some node that may be alive is not responding, or its link is broken."""
        return self._is_disconnected or any(
            member.health is not Health.ALIVE or node in self._broken_links
            for node, member in self._members.items()
        )

    def has_just_lost(self, node: int, incarnation: int, now: float) -> bool:
        """Whether an incarnation has recently fallen silent, and no outage of ours explains it."""
        member = self._members.get(node)
        if member is None or member.incarnation != incarnation or member.health is Health.ALIVE:
            return False
        if self._is_disconnected or now < self._grace_until:
            return False
        silent_s = now - member.last_seen_at  # starts again when a forwarder returns
        is_overdue = silent_s >= SUSPECT_FRACTION * member.down_after_s
        return (is_overdue or node in self._broken_links) and silent_s < JUST_LOST_S

    @property
    def next_due(self) -> float:
        due = max(self._deadlines.next_due, self._grace_until)
        return math.inf if self._is_disconnected else due

    # Received frames.

    def on_frame(self, node: int, incarnation: int, now: float) -> bool:
        """Handle a frame other than a heartbeat; return False if its incarnation has ended."""
        member = self._find_or_add(node, incarnation, -1, now)
        if member is None:
            return False
        self._mark_seen(node, member, now, now)
        return True

    def on_heartbeat(self, node: int, incarnation: int, heartbeat: Heartbeat, now: float) -> bool:
        """Handle a heartbeat and any relayed ones; return False if its incarnation has ended."""
        member = self._members.get(node)
        if member is None or member.incarnation != incarnation:
            member = self._find_or_add(node, incarnation, heartbeat.number, now)
            if member is None:
                return False
        numbers = self._heartbeat_numbers
        if heartbeat.number > numbers[node]:
            numbers[node] = heartbeat.number
            member.last_seen_at = now
            if member.suspicion is not None:
                self._mark_seen(node, member, now, now)
        previous = member.heartbeat
        if heartbeat.number >= previous.number:
            member.heartbeat = heartbeat
            has_new_interval = heartbeat.interval_ms != previous.interval_ms
            if has_new_interval or heartbeat.state is not previous.state:
                self._apply_state(node, member)
        for other, incarnation, number, age_ms in heartbeat.relays:
            if number > numbers[other]:
                self._on_relay(other, incarnation, number, now - age_ms / 1000, now)
        return True

    def _on_relay(
        self, node: int, incarnation: int, number: int, seen_at: float, now: float
    ) -> None:
        member = self._members[node]
        if member.incarnation == incarnation:
            self._heartbeat_numbers[node] = number
            self._mark_seen(node, member, seen_at, now)

    def _find_or_add(self, node: int, incarnation: int, number: int, now: float) -> Member | None:
        """Find or add the incarnation that sent a frame; return None if it has ended."""
        member = self._members.get(node)
        if member is not None and member.incarnation >= incarnation:
            return member if member.incarnation == incarnation else None
        if _Tombstone(incarnation, number) <= self._tombstones.get(node, (0, 0)):
            return None
        if member is not None:
            self._tombstones[node] = _Tombstone(member.incarnation, MAX_NUMBER)
        self._members[node] = Member(incarnation, now)
        self._heartbeat_numbers[node] = 0
        self._broken_links.pop(node, None)
        self._deadlines.add(node, now + SUSPECT_FRACTION * MIN_DOWN_S)
        self.events.append(
            MemberEvent(Transition.APPEARED, node, member.health if member is not None else None)
        )
        return self._members[node]

    def _mark_seen(self, node: int, member: Member, seen_at: float, now: float) -> None:
        """Record that a node was alive at ``seen_at``, reviving it if it was suspect or down."""
        member.last_seen_at = max(member.last_seen_at, seen_at)
        if member.health is Health.ALIVE:
            if member.suspicion is not None and seen_at >= max(
                member.suspicion.reporters.values(), default=0.0
            ):
                member.suspicion = None
            return
        suspicion = member.suspicion
        # Ignore a heartbeat that was sent before the link was lost.
        if node in self._broken_links and suspicion is not None and seen_at < suspicion.since:
            return
        if now - member.last_seen_at >= SUSPECT_FRACTION * member.down_after_s:
            return
        self.events.append(MemberEvent(Transition.RECOVERED, node, member.health))
        member.health, member.suspicion = Health.ALIVE, None
        self._deadlines.add(node, member.last_seen_at + SUSPECT_FRACTION * member.down_after_s)

    def _apply_state(self, node: int, member: Member) -> None:
        heartbeat = member.heartbeat
        member.down_after_s = max(MIN_DOWN_S, DOWN_INTERVALS * heartbeat.interval_ms / 1000)
        if heartbeat.state is NodeState.LEAVING:
            self._remove(node, Transition.LEFT, MAX_NUMBER)

    def forget(self, node: int, incarnation: int) -> None:
        """Forget an unregistered node at once, if it is down. A new heartbeat revives it."""
        member = self._members.get(node)
        if member and member.incarnation <= incarnation and member.health is Health.DOWN:
            self._remove(node, Transition.FORGOTTEN, self._heartbeat_numbers[node])

    def _remove(self, node: int, transition: Transition, number: int) -> None:
        member = self._members.pop(node)
        self._heartbeat_numbers[node] = MAX_NUMBER
        self._tombstones[node] = _Tombstone(member.incarnation, number)
        self._deadlines.discard(node)
        self._urgent_relays.pop(node, None)
        self.events.append(MemberEvent(transition, node, member.health))

    def choose_relays(
        self, now: float, sample: Callable[[list[int], int], list[int]]
    ) -> list[RelayedHeartbeat]:
        """Choose the heartbeats to relay: those of suspected nodes, and a random selection."""
        members, numbers = self._members, self._heartbeat_numbers
        if not self._relays:
            return []
        others, urgent = list(members), list(self._urgent_relays)
        self._urgent_relays.clear()
        # Sample randomly, so that different nodes refute different suspicions.
        chosen = sample(urgent, min(URGENT_RELAYS, len(urgent)))
        chosen += sample(others, min(self._relays, len(others)))
        return [
            (node, member.incarnation, numbers[node], int((now - member.last_seen_at) * 1000))
            for node in dict.fromkeys(chosen)
            if (member := members[node]).health is Health.ALIVE and numbers[node]
        ]

    # Suspicions.

    def on_link(self, node: int, now: float, *, up: bool, refused: bool = False) -> None:
        member = self._members.get(node)
        if member is None or up:
            self._broken_links.pop(node, None)
            return
        self._broken_links[node] = refused or self._broken_links.get(node, False)
        if member.health is Health.ALIVE:
            self._suspect(node, member, now)
        elif member.health is Health.SUSPECT:
            self._deadlines.add(node, now)

    def on_suspicion(self, reporter: int, suspicion: Suspicion, now: float) -> None:
        node = suspicion.node
        member = self._members.get(node)
        if member is None or member.incarnation != suspicion.incarnation or node == reporter:
            return
        if self._heartbeat_numbers[node] > suspicion.number and member.health is Health.ALIVE:
            self._urgent_relays[node] = None
        if member.suspicion is None:
            member.suspicion = _SuspectState()
        member.suspicion.reporters[reporter] = now
        if member.health is Health.SUSPECT:
            self._deadlines.add(node, now)

    def _suspect(self, node: int, member: Member, now: float) -> None:
        suspicion = member.suspicion = member.suspicion or _SuspectState()
        suspicion.since, suspicion.probes = now, 0
        member.health = Health.SUSPECT
        self.events.append(MemberEvent(Transition.SUSPECT, node, Health.ALIVE))
        if node in self._broken_links or len(suspicion.reporters) < REPORTERS:
            self.suspicions.append(
                Suspicion(node, member.incarnation, self._heartbeat_numbers[node])
            )
        self._deadlines.add(node, now)

    # Timeouts.

    def on_tick(self, now: float) -> None:
        if self._is_disconnected or now < self._grace_until:
            return
        self._deferred_until = None
        if self._isolation_ends_at != math.inf:
            self._defer_if_isolated(now)  # notices its end, so that the next one is deferred too
        for node in self._deadlines.due(now):
            member = self._members[node]
            if member.health is Health.ALIVE:
                suspect_at = member.last_seen_at + SUSPECT_FRACTION * member.down_after_s
                if now < suspect_at:
                    self._deadlines.add(node, suspect_at)
                else:
                    self._suspect(node, member, now)
            elif member.health is Health.SUSPECT:
                self._check_suspect(node, member, now)
            elif now >= member.last_seen_at + FORGET_AFTER_S:
                self._remove(node, Transition.FORGOTTEN, self._heartbeat_numbers[node])
            else:
                self._deadlines.add(node, member.last_seen_at + FORGET_AFTER_S)

    def _check_suspect(self, node: int, member: Member, now: float) -> None:
        suspicion = member.suspicion
        assert suspicion is not None  # noqa: S101 - always set for a suspect
        down_at = self._down_at(node, member, suspicion)
        if now >= down_at:
            if self._deferred_until is None:
                self._deferred_until = self._defer_if_isolated(now)
            down_at = self._deferred_until
        if now >= down_at:
            member.health = Health.DOWN
            self.events.append(MemberEvent(Transition.DOWN, node, Health.SUSPECT))
            self._deadlines.add(node, now + FORGET_AFTER_S)
            return
        probe_at = suspicion.since + suspicion.probes * PROBE_INTERVAL_S
        if suspicion.probes < PROBES and now >= probe_at:
            self.probes.append(node)
            suspicion.probes += 1
            probe_at += PROBE_INTERVAL_S
        self._deadlines.add(node, min(down_at, probe_at) if suspicion.probes < PROBES else down_at)

    def _down_at(self, node: int, member: Member, suspicion: _SuspectState) -> float:
        """Return when to mark a suspect as down if no heartbeat arrives."""
        down_at = member.last_seen_at + member.down_after_s
        if node not in self._broken_links:
            return down_at
        others = [peer.health for other, peer in self._members.items() if other != node]
        if all(health is Health.DOWN for health in others):
            is_refused = self._broken_links[node]
            return min(down_at, suspicion.since + REFUSED_TIMEOUT_S) if is_refused else down_at
        needed = max(1, min(REPORTERS, others.count(Health.ALIVE)))
        if len(suspicion.reporters) >= needed:
            down_at = min(down_at, suspicion.since + CONFIRM_AFTER_S)
        return down_at

    def _defer_if_isolated(self, now: float) -> float:
        """Return ``now``, or a later deadline for suspects if this node is probably isolated."""
        unconfirmed = sum(
            1
            for member in self._members.values()
            if member.health is Health.SUSPECT
            and member.suspicion
            and not member.suspicion.reporters
        )
        nodes = len(self.active) + 1
        if nodes < ISOLATION_MIN_NODES or unconfirmed <= ISOLATION_FRACTION * (nodes - 1):
            self._isolation_ends_at = math.inf
            return now
        if self._isolation_ends_at == math.inf:
            self._isolation_ends_at = now + ISOLATION_GRACE_S
        return max(now, self._isolation_ends_at)

    # Handling this node's own pauses and outages.

    def pause(self, paused_s: float, grace_until: float, now: float) -> None:
        """Postpone deadlines after a process pause; mark no node down before ``grace_until``."""
        for member in self._members.values():
            member.last_seen_at = min(now, member.last_seen_at + paused_s)
            if member.health is Health.SUSPECT and member.suspicion is not None:
                member.suspicion.since = min(now, member.suspicion.since + paused_s)
        self._grace_until = max(self._grace_until, grace_until)

    def on_disconnected(self, now: float) -> None:
        """Handle losing all links: suspect all nodes, but mark none down until a link is up."""
        self._is_disconnected = True
        for node, member in self._members.items():
            if member.health is Health.ALIVE:
                member.suspicion = member.suspicion or _SuspectState()
                member.suspicion.since, member.suspicion.probes = now, 0
                member.health = Health.SUSPECT
                self.events.append(MemberEvent(Transition.SUSPECT, node, Health.ALIVE))

    def on_reconnected(self, now: float) -> None:
        """Restart all deadlines, since a link is up again."""
        self._is_disconnected = False
        for node, member in self._members.items():
            if member.health is Health.DOWN:
                continue
            member.last_seen_at = now
            if member.suspicion is not None:
                member.suspicion.since = now
                member.suspicion.reporters.clear()
            self._deadlines.add(node, now)
