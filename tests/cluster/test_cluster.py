"""The cluster on real event loops, over the bus in memory and over ZeroMQ."""

import asyncio
import random
from collections.abc import Callable, Sequence
from pathlib import Path

from tests.support.client import DESK, until
from tests.support.memory_bus import MemoryNetwork
from tests.support.template_database import copy_template
from zmqchat.cluster.cluster import Cluster
from zmqchat.cluster.members import Transition
from zmqchat.cluster.online import OnlineChange, OnlineStatus
from zmqchat.mesh.bus import Bus, Peer
from zmqchat.mesh.zeromq import DirectBus
from zmqchat.protocol.mesh_codec import Codec
from zmqchat.protocol.mesh_frames import Audience, ChatFrame, Control, Header, SessionEntry
from zmqchat.store.database import Store
from zmqchat.store.db.records import NodeRecord

ONLINE, UNKNOWN = OnlineStatus.ONLINE, OnlineStatus.UNKNOWN
INCARNATION = 100
USERS = 1500  # more than one frame holds


class Node:
    """A bus and its cluster, without peer discovery."""

    def __init__(self, number: int, bus: Bus, folder: Path) -> None:
        self.number = number
        self.bus = bus
        self.changes: list[OnlineChange] = []
        self.teams: list[Sequence[str]] = []
        self.events: list[tuple[Transition, int]] = []
        own = NodeRecord(number, f"n{number}", INCARNATION, http="h:1", url="http://h:1", mesh="")
        copy_template(folder / "chat.db")
        self.store = Store.open(f"sqlite:///{folder}/chat.db", asyncio.get_running_loop())
        self.cluster = Cluster(self.store, bus, own, [], random.Random(number))
        self.cluster.listen(
            self.changes.append, self.teams.append, lambda *event: self.events.append(event)
        )

    def on_chat(self, header: Header, chat: ChatFrame) -> None:
        """Unused: these tests send no chat frames."""
        raise NotImplementedError

    def on_control(self, header: Header, control: Control) -> None:
        self.cluster.on_control(header, control)

    def on_link(self, node: int, *, up: bool, refused: bool = False) -> None:
        self.cluster.on_link(node, up=up, refused=refused)

    def on_unreadable(self, header: Header) -> None:
        self.cluster.on_unreadable(header)

    def on_connected(self) -> None:
        """Do nothing: the test sets the peers."""

    def on_forwarders(self, *, up: bool) -> None:
        self.cluster.on_forwarders(up=up)

    def open(self, number: int, user: str) -> int:
        """Open a session, and return its number."""
        self.cluster.open(SessionEntry(number, user, is_agent=user == DESK))
        return number

    def shows(self, user: str) -> OnlineStatus:
        """A user's online status on this node."""
        return self.cluster.online.users.get(user, OnlineStatus.OFFLINE)


def start(*nodes: Node) -> None:
    """Connect the nodes and start their heartbeats."""
    peers = [Peer(node.number, f"n{node.number}", node.bus.endpoint) for node in nodes]
    for node in nodes:
        node.bus.start(node)
        node.bus.set_peers(peer for peer in peers if peer.node != node.number)
    for node in nodes:
        node.cluster.start()


async def close(*nodes: Node) -> None:
    """Leave the cluster and release all resources."""
    for node in nodes:
        node.cluster.leave()
    for node in nodes:
        node.bus.close()
        await node.store.close()


def _in_memory() -> Callable[[int], Bus]:
    network = MemoryNetwork()
    return lambda number: network.bus(Codec("c", number, INCARNATION))


def _over_zeromq() -> Callable[[int], Bus]:
    return lambda number: DirectBus(Codec("c", number, INCARNATION), "tcp://127.0.0.1:0")


async def test_new_node_syncs_existing_sessions(tmp_path: Path) -> None:
    """The log spans several frames; a page reload causes no change."""
    make = _over_zeromq()
    first = Node(1, make(1), tmp_path)
    sessions = [first.open(number, f"u{number}") for number in range(USERS)]
    first.cluster.start()
    await asyncio.sleep(0)
    second = Node(2, make(2), tmp_path)
    start(first, second)
    users = second.cluster.online.users
    await until("all are known", lambda: len(users) == USERS, lambda: len(users))
    first.cluster.close(sessions[0])
    first.open(USERS, "u0")
    first.open(USERS + 1, "marker")
    await until("the marker", lambda: second.shows("marker") is ONLINE, lambda: users)
    await until("a change", lambda: len(second.changes) >= 1, lambda: second.changes)
    assert [user for change in second.changes for user in change.closed] == []
    await close(first, second)


async def test_partitioned_node_is_suspect_and_recovers(tmp_path: Path) -> None:
    """Its users are unknown from the moment the link breaks."""
    network = MemoryNetwork()
    nodes = [
        Node(number, network.bus(Codec("c", number, INCARNATION)), tmp_path) for number in (1, 2)
    ]
    start(*nodes)
    first, second = nodes
    first.open(1, "u1")
    await until("online", lambda: second.shows("u1") is ONLINE, lambda: second.changes)
    network.cut(1, 2)
    second.cluster.on_link(1, up=False)
    assert second.shows("u1") is UNKNOWN
    network.heal(1, 2)
    second.cluster.on_link(1, up=True)
    await until("back", lambda: second.shows("u1") is ONLINE, lambda: second.events)
    assert second.events == [
        (Transition.APPEARED, 1),
        (Transition.SUSPECT, 1),
        (Transition.RECOVERED, 1),
    ]
    await close(*nodes)


async def test_remote_users_are_unknown_while_forwarders_are_down(tmp_path: Path) -> None:
    make = _in_memory()
    first, second = Node(1, make(1), tmp_path), Node(2, make(2), tmp_path)
    start(first, second)
    first.open(1, "u1")
    await until("online", lambda: second.shows("u1") is ONLINE, lambda: second.changes)
    second.cluster.on_forwarders(up=False)
    assert second.shows("u1") is UNKNOWN
    second.cluster.on_forwarders(up=True)
    await until("back", lambda: second.shows("u1") is ONLINE, lambda: second.events)
    await close(first, second)


async def test_may_be_elsewhere_depends_on_peers_and_audience(tmp_path: Path) -> None:
    make = _in_memory()
    first, second = Node(1, make(1), tmp_path), Node(2, make(2), tmp_path)

    def found() -> list[bool]:
        asked = [("u1", Audience.DESK), ("u1", Audience.CUSTOMER), ("u2", Audience.CUSTOMER)]
        return [first.cluster.may_have_remote_recipients(*each) for each in asked]

    first.open(1, "u1")
    assert found() == [False, False, False]
    start(first, second)
    second.open(1, DESK)
    await until("both", lambda: found() == [True, True, False], found)
    assert not second.cluster.may_have_remote_recipients("u2", Audience.ALL)
    await close(first, second)


async def test_leaving_node_is_removed_at_once_and_stays_silent(tmp_path: Path) -> None:
    make = _in_memory()
    first, second = Node(1, make(1), tmp_path), Node(2, make(2), tmp_path)
    start(first, second)
    session = first.open(1, "u1")
    both = first.events, second.events
    await until("they know each other", lambda: all(both), lambda: both)
    first.cluster.drain()
    first.cluster.leave()
    await until("it left", lambda: (Transition.LEFT, 1) in second.events, lambda: second.events)
    sent = first.bus.counts.sent
    second.open(1, "u2")
    first.cluster.close(session)
    await until("told", lambda: bool(second.changes), lambda: second.changes)
    assert first.bus.counts.sent == sent
    assert second.cluster.active_peer_count == 0
    await close(first, second)


async def test_node_that_has_never_heard_a_registered_peer_is_partitioned(tmp_path):
    node = Node(2, _in_memory()(2), tmp_path)
    try:
        assert not node.cluster.is_partitioned
        await node.store.register("n1", http="h:2", url="http://h:2", mesh="")
        await node.cluster.peers.refresh()
        assert node.cluster.is_partitioned
    finally:
        await close(node)
