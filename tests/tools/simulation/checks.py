"""Invariants, checked whenever something changes.

- The known version of a node's log never decreases, and its content is what the origin had then.
- Sessions of an ended incarnation are dropped.
- The changes sent to agents add up to the list, and no change lists a user twice.
- A node never reports a user as offline who has a settled session on a peer that it sees alive.
"""

import functools

from tests.tools.simulation.timeline import Host, Watcher
from tests.tools.simulation.world import World
from zmqchat.cluster.heartbeats import heartbeat_interval_s
from zmqchat.cluster.members import Health, MemberEvent, Transition
from zmqchat.cluster.online import LINGER_S, OnlineChange, OnlineStatus
from zmqchat.cluster.session_log import session_hash
from zmqchat.protocol.mesh_frames import SessionEntry

SETTLED_S = LINGER_S  # a newer session may not have propagated yet


class Checks(Watcher):
    """Fails the world when an invariant is broken; counts false deaths."""

    def __init__(self, world: World) -> None:
        self.false_deaths = 0
        self.deaths = 0
        self._world = world
        self._truth: dict[tuple[int, int], list[int]] = {}  # (node, incarnation) -> hash by version
        self._opened: dict[int, float] = {}  # session -> when it opened
        self._homes: dict[str, dict[int, Host]] = {}  # user -> its sessions
        self._versions: dict[
            tuple[int, int], tuple[int, int]
        ] = {}  # (viewer, node) -> inc, version
        self._shown: dict[int, dict[str, OnlineStatus]] = {}  # viewer -> its agents' view
        for host in world.hosts.values():
            self.on_start(host)
        world.watchers.append(self)

    def on_start(self, host: Host) -> None:
        self._truth[host.number, host.engine.incarnation] = [0]
        self._shown[host.number] = {}
        self._versions = {key: at for key, at in self._versions.items() if key[0] != host.number}

    def on_own(self, host: Host, session: int, user: str, *, opened: bool) -> None:
        truth = self._truth[host.number, host.engine.incarnation]
        truth.append(truth[-1] ^ _hash(session, user))
        homes = self._homes.setdefault(user, {})
        if opened:
            homes[session] = host
            self._opened[session] = self._world.now
        else:
            del homes[session]

    def on_log(self, host: Host, node: int) -> None:
        """Compare what a viewer knows of a node's log with the truth at that version."""
        member = host.engine.members.get(node)
        if member is None:
            self._no_sessions(host, node)
            return
        version, known_hash = host.engine.peer_logs.version(node)
        truth = self._truth[node, member.incarnation]
        where = f"{host.number} knows version {version} of {node}"
        if version >= len(truth):
            self._world.fail(f"{where}, which is at {len(truth) - 1}")
        sessions = host.engine.peer_logs.sessions(node)
        content = functools.reduce(int.__xor__, map(session_hash, sessions), 0)
        if not truth[version] == known_hash == content:
            self._world.fail(f"{where} with the wrong sessions")
        before = self._versions.get((host.number, node), (0, 0))
        if (member.incarnation, version) < before:
            self._world.fail(f"{where} after {before}")
        self._versions[host.number, node] = member.incarnation, version

    def on_member_event(self, host: Host, event: MemberEvent) -> None:
        """Count deaths, and check that ended incarnations leave no sessions."""
        if event.transition is Transition.DOWN:
            dead = self._world.hosts[event.node]
            self.deaths += 1
            self.false_deaths += dead.running and dead.listens
        elif event.transition in (Transition.LEFT, Transition.FORGOTTEN):
            self._no_sessions(host, event.node)

    def on_online_change(self, host: Host, change: OnlineChange) -> None:
        shown = self._shown[host.number]
        new = {
            **dict.fromkeys(change.opened, OnlineStatus.ONLINE),
            **dict.fromkeys(change.closed, OnlineStatus.OFFLINE),
            **dict.fromkeys(change.unknown, OnlineStatus.UNKNOWN),
        }
        if len(new) != len(change.opened) + len(change.closed) + len(change.unknown):
            self._world.fail(f"{host.number} reports a user twice")
        for user, state in new.items():
            if shown.get(user, OnlineStatus.OFFLINE) is state:
                self._world.fail(f"{host.number} reports {user} {state.value} again")
            shown[user] = state
            if state is OnlineStatus.OFFLINE:
                del shown[user]
                self._may_be_offline(host, user)
        if shown != host.engine.online.users:
            self._world.fail(f"{host.number} reports changes that don't match its list")

    def _may_be_offline(self, host: Host, user: str) -> None:
        for session, home in self._homes.get(user, {}).items():
            if self._world.now - self._opened[session] < SETTLED_S:
                continue
            if home is host:
                self._world.fail(f"{host.number} reports {user} offline, whom it serves")
            member = host.engine.members.get(home.number)
            if (
                member is not None
                and member.health is Health.ALIVE
                and member.incarnation == home.engine.incarnation
                and host.engine.sync.requester.target(home.number) is None
            ):
                self._world.fail(f"{host.number} reports {user} offline, who is on {home.number}")

    def _no_sessions(self, host: Host, node: int) -> None:
        if host.engine.peer_logs.sessions(node):
            self._world.fail(f"{host.number} keeps sessions of {node}, whose incarnation ended")


def disagreement(world: World) -> str | None:
    """Describe a difference between a node's view and the true state, if there is one."""
    running = [host for host in world.hosts.values() if host.running]
    online = {user for host in running for user in host.sessions.values()}
    for viewer in running:
        for host in running:
            if host is viewer:
                continue
            member = viewer.engine.members.get(host.number)
            if member is None or member.health is not Health.ALIVE:
                return f"{host.number} is not alive to {viewer.number}"
            journal = host.engine.own_log
            if viewer.engine.peer_logs.version(host.number) != (journal.version, journal.hash):
                return f"{viewer.number} does not know the log of {host.number}"
        shown = viewer.engine.online.users
        if missing := sorted(online - {u for u, s in shown.items() if s is OnlineStatus.ONLINE}):
            return f"{missing[0]} is not online to {viewer.number}"
    return None


def expect_agreement(world: World) -> None:
    """Run until all views are correct, for at most two intervals plus half a second."""
    running = sum(host.running for host in world.hosts.values())
    within = 2 * heartbeat_interval_s(running) + 0.5
    start = world.now
    while problem := disagreement(world):
        if world.now - start > within:
            world.fail(f"not within {within} s: views agree; {problem}")
        world.run(0.05)


@functools.lru_cache(maxsize=65536)
def _hash(session: int, user: str) -> int:
    return session_hash(SessionEntry(session, user, is_agent=False))
