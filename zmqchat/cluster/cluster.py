"""This node's view of the cluster: which nodes are alive, and which users are online.

`admission`, `engine`, `joining` and `peers` implement the rules; `Cluster` connects them to a
clock, the bus and the ``node`` table.
"""

import asyncio
import logging
import math
import random
from collections.abc import Callable, Collection, Sequence

from zmqchat.cluster.admission import Reaction, Stranger
from zmqchat.cluster.engine import AgentsChange, Effect, Engine, Publish
from zmqchat.cluster.joining import JoinHandshake
from zmqchat.cluster.members import MemberEvent, Transition
from zmqchat.cluster.online import OnlineChange, OnlineUsers
from zmqchat.cluster.peers import Peers
from zmqchat.mesh.bus import Bus
from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.mesh_codec import STRANGER
from zmqchat.protocol.mesh_frames import (
    Audience,
    Control,
    Header,
    NodeState,
    Probe,
    ProbeAck,
    SessionEntry,
)
from zmqchat.store.database import Store
from zmqchat.store.db.records import NodeRecord
from zmqchat.timeouts import scaled

log = logging.getLogger(__name__)

ROUND_UP_S = 0.0005  # uvloop rounds to milliseconds, and a timer that is early would spin
FROZEN_AFTER_S = scaled(4.0)  # clients abandon a handshake after 5 s
THAW_S = 3.0  # to work off the requests that have waited meanwhile
MAX_NAMED_STRANGERS = 5
_MAX_TIME_MS = 2**42  # a stranger's incarnation can be any number
_OTHER_DATABASE = (
    "an installation with another database, such as a staging copy, probably uses the same"
    " forwarder or mesh addresses"
)
_COPIED_ROW = (
    "no reply proves that it has this database; either this database is a copy of a running"
    " cluster's, or that node cannot reach the database or receive this node's frames"
)
_UNREADABLE = (
    "the frames cannot be decrypted; their sender has another cluster secret, another value of"
    " mesh.insecure, or an earlier version"
)

_LOG_LINES: dict[Transition, tuple[int, str]] = {
    Transition.APPEARED: (logging.INFO, "%s joined the cluster"),
    Transition.RECOVERED: (logging.INFO, "%s is reachable again"),
    Transition.SUSPECT: (logging.INFO, "%s is unreachable, the status of its users is unknown"),
    Transition.DOWN: (logging.WARNING, "%s is down"),
    Transition.LEFT: (logging.INFO, "%s left the cluster"),
    Transition.FORGOTTEN: (
        logging.INFO,
        "%s has been down for too long, removed it from the cluster",
    ),
}


class Cluster:
    """Publishes this node's sessions and state, and tracks those of its peers.

    The ``own`` argument is this node's database record. Its node number and incarnation (which
    identifies this run) must match those that the bus puts in its frames. ``configured_names``
    lists the nodes in nodes.yaml.
    """

    def __init__(
        self,
        store: Store,
        bus: Bus,
        own: NodeRecord,
        configured_names: Collection[str],
        rng: random.Random,
    ) -> None:
        self._loop = asyncio.get_running_loop()
        self._bus = bus
        self._has_database_server = store.is_server
        self._engine = Engine(
            own.number,
            own.incarnation,
            rng,
            self._loop.time(),
            chat_oseq=lambda: bus.chat_oseq,
            state=NodeState.JOINING,
        )
        self.peers = Peers(
            store,
            bus,
            self._engine.members,
            own,
            configured_names,
            rng=rng,
            state=lambda: self._engine.state,
            now=self._loop.time,
        )
        self._handshake = JoinHandshake(
            bus, own.incarnation, self.peers.expected_nodes, is_in_sync=self._engine.sync.is_in_sync
        )
        self._on_customers_change: Callable[[OnlineChange], None] = lambda _: None
        self._on_agents_change: Callable[[Sequence[str]], None] = lambda _: None
        self._on_member_event: Callable[[Transition, int], None] = lambda _transition, _node: None
        self._timer: asyncio.TimerHandle | None = None
        self._wake_at = math.inf
        self._thawed_at = -math.inf
        self._is_stopped = False
        self.is_cut_off = False  # from the database, unlike some peers

    def listen(
        self,
        on_customers_change: Callable[[OnlineChange], None],
        on_agents_change: Callable[[Sequence[str]], None],
        on_member_event: Callable[[Transition, int], None],
    ) -> None:
        """Set the callbacks for changes in online customers, connected agents and node health."""
        self._on_customers_change, self._on_agents_change = on_customers_change, on_agents_change
        self._on_member_event = on_member_event

    @property
    def state(self) -> NodeState:
        return NodeState.UP if self.is_cut_off else self._engine.state

    @property
    def online(self) -> OnlineUsers:
        """The customers who are not offline; read-only."""
        return self._engine.online

    @property
    def active_peer_count(self) -> int:
        return len(self._engine.members.active)

    @property
    def is_partitioned(self) -> bool:
        """Whether the frames of a node that may be running do not arrive."""
        return self._engine.members.is_partitioned or self.peers.has_unheard

    def may_have_remote_recipients(self, conversation: str, audience: Audience) -> bool:
        """Whether any recipient in ``audience`` may be connected to another node.

        This can be a false positive if the customer is connected only to this node.
        """
        engine = self._engine
        if not engine.members.active:
            return False
        has_agents = audience is not Audience.CUSTOMER and engine.peer_logs.has_agents()
        has_customer = audience is not Audience.DESK and conversation in engine.online.users
        return has_agents or has_customer

    @property
    def accepts_clients(self) -> bool:
        return self._engine.state is NodeState.UP

    @property
    def can_judge(self) -> bool:
        """Whether this node is healthy enough to give a verdict on a client's socket."""
        engine = self._engine
        has_database = engine.has_database or not self._has_database_server
        return self.accepts_clients and has_database and not engine.members.is_disconnected

    @property
    def is_thawing(self) -> bool:
        """Whether this process was just frozen, so that a request may be long abandoned."""
        return self._is_overdue or self._loop.time() < self._thawed_at + THAW_S

    @property
    def _is_overdue(self) -> bool:
        return self._loop.time() > self._wake_at + FROZEN_AFTER_S

    def pick_less_loaded(self) -> NodeRecord:
        return self.peers.pick_less_loaded(len(self._engine.own_log))

    def not_ready_reason(self) -> str | None:
        """Return why this node is not accepting sessions, or None if it is ready."""
        if self.state is NodeState.UP:
            return None
        if self.state is NodeState.JOINING:
            return f"starting; no answer yet from {self._unresponsive_node_names() or 'any node'}"
        return "stopping"

    def _unresponsive_node_names(self) -> str:
        return ", ".join(sorted(map(self.peers.node_name, self._handshake.missing())))

    # Starting and stopping.

    def start(self) -> None:
        """Start sending heartbeats; the bus must have been started."""
        self._apply(self._engine.on_tick(self._loop.time()))

    async def join(self) -> None:
        if await self._handshake.finish():
            log.warning("no answer from %s, starting without it", self._unresponsive_node_names())
        self._apply(self._engine.change_state(NodeState.UP, self._loop.time()))

    def report_database(self, *, has_database: bool, is_cut_off: bool) -> None:
        """Update the heartbeats. Peers see a cut-off node as draining, and send it no clients."""
        self._engine.has_database = has_database
        if self.state is NodeState.UP and is_cut_off != self.is_cut_off:
            self.is_cut_off = is_cut_off
            state = NodeState.DRAINING if is_cut_off else NodeState.UP
            self._apply(self._engine.change_state(state, self._loop.time()))

    def drain(self) -> None:
        self.is_cut_off = False
        self._apply(self._engine.change_state(NodeState.DRAINING, self._loop.time()))

    def leave(self) -> None:
        """Notify peers that this node is stopping, and publish nothing after that."""
        self._apply(self._engine.leave(self._loop.time()))
        self._is_stopped = True
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None

    # This node's sessions.

    def open(self, entry: SessionEntry) -> None:
        self._apply(self._engine.open(entry, self._loop.time()))

    def close(self, session: int) -> None:
        """Remove a session by its number; do nothing if `open` was never called for it."""
        if session in self._engine.own_log:
            self._apply(self._engine.close(session, self._loop.time()))

    def flush_online(self) -> None:
        """Send pending changes to agents now, so that the online list matches its version."""
        self._apply(self._engine.flush_online(self._loop.time()))

    # Bus callbacks.

    def admits(self, header: Header, control: Control) -> bool:
        """Whether a control frame comes from a node of this database; see `admission`."""
        if self.peers.admission.admits(header, control):
            return True
        self.on_dropped(header, control)
        return False

    def on_dropped(self, header: Header, control: Control | None = None) -> None:
        """Handle a frame whose origin is not accepted. Once it is, the frame counts as lost."""
        if self._is_stopped:
            return
        reaction = self.peers.admission.on_dropped(header, control, self._loop.time())
        if Reaction.READ_TABLE in reaction:
            self.peers.refresh_task.run_soon()
        if Reaction.ANSWER in reaction and isinstance(control, Probe):
            self._bus.publish_control(ProbeAck(control.number, control.via_chat_link), header.node)
        if Reaction.PROBE in reaction:
            self._bus.publish_control(Probe(self.peers.own.incarnation), header.node)
        if Reaction.COUNT in reaction:
            self._bus.counts.dropped[STRANGER] += 1
        self._warn_of_strangers(reaction)

    def on_unreadable(self, header: Header) -> None:
        """Handle a frame that the bus could not open, and has counted."""
        self._warn_of_strangers(self.peers.admission.on_unreadable(header, self._loop.time()))

    def _warn_of_strangers(self, reaction: Reaction) -> None:
        if Reaction.WARN in reaction:
            log.warning("mesh: ignoring frames from %s", self.describe_strangers())

    def describe_strangers(self) -> str:
        """Name the origins that are not accepted, with the likely cause; "" if there are none."""
        strangers = self.peers.admission.list_strangers(self._loop.time())
        if not strangers:
            return ""
        names = [self._describe_stranger(one) for one in strangers[:MAX_NAMED_STRANGERS]]
        if more := len(strangers) - len(names):
            names.append(f"{more} more")
        cause = _COPIED_ROW if all(one.is_registered for one in strangers) else _OTHER_DATABASE
        if all(one.is_registered and one.is_unreadable for one in strangers):
            cause = _UNREADABLE
        return f"{', '.join(names)}: {cause}"

    def _describe_stranger(self, stranger: Stranger) -> str:
        name = self.peers.node_name(stranger.node)
        if name == f"node {stranger.node}":  # the table has no such number
            name = f"an unregistered {name}"
        elif not stranger.is_registered:
            name = f"an unregistered node with the same number as {name}"
        started = iso_time(min(stranger.incarnation, _MAX_TIME_MS))
        return f"{name} (started {started})"

    def on_control(self, header: Header, control: Control) -> None:
        """Handle a frame that `admits` has let pass."""
        self._handshake.on_control(header, control)
        self._apply(self._engine.on_frame(header, control, self._loop.time()))

    def on_link(self, node: int, *, up: bool, refused: bool = False) -> None:
        self._apply(self._engine.on_link(node, self._loop.time(), up=up, refused=refused))

    def on_forwarders(self, *, up: bool) -> None:
        self._apply(self._engine.on_forwarders(self._loop.time(), up=up))

    # Running the engine.

    def _wake(self) -> None:
        if self._is_overdue:
            self._thawed_at = self._loop.time()
        self._timer = None
        self._apply(self._engine.on_tick(self._loop.time()))

    def _apply(self, effects: Sequence[Effect]) -> None:
        if self._is_stopped:
            return
        for effect in effects:
            match effect:
                case Publish(control, to_node):
                    self._bus.publish_control(control, to_node)
                case MemberEvent(transition, node):
                    level, template = _LOG_LINES[transition]
                    log.log(level, template, self.peers.node_name(node))
                    if transition in (Transition.APPEARED, Transition.LEFT):
                        self.peers.refresh_task.run_soon()
                    self._on_member_event(transition, node)
                case OnlineChange():
                    self._on_customers_change(effect)
                case AgentsChange(connected):
                    self._on_agents_change(connected)
        self._arm_timer()

    def _arm_timer(self) -> None:
        wake_at = max(self._engine.next_wakeup + ROUND_UP_S, self._loop.time())
        if self._timer is not None:
            if self._wake_at <= wake_at:
                return
            self._timer.cancel()
        self._wake_at = wake_at
        self._timer = self._loop.call_at(wake_at, self._wake)
