"""Peer discovery: which nodes are expected, followed, or marked as gone."""

import asyncio
import contextlib
import random
from collections.abc import AsyncIterator, Iterable
from pathlib import Path

import pytest

from tests.support.memory_bus import MemoryBus, MemoryNetwork
from tests.support.template_database import copy_template
from zmqchat.cluster.members import FORGET_AFTER_S, Members
from zmqchat.cluster.peers import Peers
from zmqchat.mesh.bus import Bus, Peer
from zmqchat.protocol.mesh_codec import Codec
from zmqchat.protocol.mesh_frames import Heartbeat, NodeState
from zmqchat.store.database import Store
from zmqchat.store.db import nodes
from zmqchat.store.db.records import NodeRecord


class FollowingBus(MemoryBus):
    """A bus that records the peers it follows."""

    names: frozenset[str] = frozenset()

    def set_peers(self, peers: Iterable[Peer]) -> None:
        self.names = frozenset(peer.name for peer in peers)


class Registry:
    """A store with the nodes n1 (under test) and n2, and a manual clock."""

    def __init__(self, store: Store, own: NodeRecord, other: NodeRecord) -> None:
        self.store = store
        self.own = own
        self.other = other
        self.now = 0.0
        self.state = NodeState.UP
        self.members = Members()
        self.bus: Bus = FollowingBus(MemoryNetwork(), Codec("c", own.number, 1), "memory://own")
        self.peers = Peers(
            store,
            self.bus,
            self.members,
            own,
            ["n1", "n2"],
            rng=random.Random(1),
            state=lambda: self.state,
            now=lambda: self.now,
        )

    @property
    def followed(self) -> frozenset[str]:
        """The names of the followed peers."""
        assert isinstance(self.bus, FollowingBus)
        return self.bus.names

    def hear(self, state: NodeState, number: int, node: NodeRecord | None = None) -> None:
        """Receive a beat, by default of n2."""
        node = node or self.other
        beat = Heartbeat(500, number, 0, 0, state, 0)
        self.members.on_heartbeat(node.number, node.incarnation, beat, self.now)

    async def http_of(self, number: int) -> str:
        """A node's HTTP address in the table."""
        return {one.number: one.http for one in await self.store.read(nodes.list_registered)}[
            number
        ]


@contextlib.asynccontextmanager
async def open_registry(folder: Path) -> AsyncIterator[Registry]:
    """Open a database with two nodes."""
    copy_template(folder / "chat.db")
    url = f"sqlite:///{folder}/chat.db"
    store = await asyncio.to_thread(Store.open, url, asyncio.get_running_loop())
    try:
        other = await store.register("n2", http="h:2", url="http://h:2", mesh="memory://n2")
        own = await store.register("n1", http="h:1", url="http://h:1", mesh="")
        yield Registry(store, own, other)
    finally:
        await store.close()


async def test_node_that_left_is_followed_only_until_its_last_beat(
    tmp_path: Path,
) -> None:
    async with open_registry(tmp_path) as one:
        await one.peers.refresh()
        assert one.peers.expected_nodes() == [one.other.number]
        one.hear(NodeState.DRAINING, 1)
        await one.store.write(nodes.mark_stopped, one.other.number, one.other.incarnation)
        await one.peers.refresh()
        assert one.peers.expected_nodes() == []
        assert one.followed == {"n2"}
        one.hear(NodeState.LEAVING, 2)
        await one.peers.refresh()
        assert one.followed == frozenset()


async def test_node_silent_for_ten_minutes_is_marked_as_gone(tmp_path: Path) -> None:
    async with open_registry(tmp_path) as one:
        await one.peers.refresh()
        one.now = FORGET_AFTER_S - 1
        await one.peers.refresh()
        assert await one.http_of(one.other.number) == "h:2"
        one.hear(NodeState.UP, 1)
        one.now = FORGET_AFTER_S
        await one.peers.refresh()
        assert await one.http_of(one.other.number) == "h:2"
        one.hear(NodeState.LEAVING, 2)
        for now in (one.now, one.now + FORGET_AFTER_S):
            one.now = now
            await one.peers.refresh()
        assert await one.http_of(one.other.number) == ""


async def test_live_node_marked_as_gone_registers_again(tmp_path: Path) -> None:
    """This happens after a partition. A node that is leaving keeps the mark."""
    async with open_registry(tmp_path) as one:
        await one.store.write(nodes.mark_stopped, one.own.number, one.own.incarnation)
        await one.peers.refresh()
        assert await one.http_of(one.own.number) == "h:1"
        one.state = NodeState.DRAINING
        await one.peers.unregister()
        await one.peers.refresh()
        assert await one.http_of(one.own.number) == ""


async def test_an_instance_that_was_replaced_notices(tmp_path: Path) -> None:
    """It leaves the row of the newer one alone. One that stops anyway reports nothing."""
    async with open_registry(tmp_path) as one:
        await one.peers.refresh()
        newer = await one.store.register("n1", http="h:9", url="http://h:9", mesh="")
        one.state = NodeState.DRAINING
        await one.peers.refresh()
        assert not one.peers.replaced.is_set()
        one.state = NodeState.UP
        await one.peers.refresh()
        assert one.peers.replaced.is_set()
        assert one.peers.replaced_by == newer
        await one.store.write(
            nodes.update_addresses, one.own.number, one.own.incarnation, http="h:1", mesh=""
        )
        await one.peers.unregister()
        assert await one.http_of(one.own.number) == "h:9"
        found = await one.store.read(nodes.last_replaced, "n1")
        assert found is not None
        assert found.http == "h:1"
        here = {"http": "h:1", "host": found.host}
        early, late = found.at_ms + 1, found.at_ms + nodes.REPLACED_TTL_MS
        for now_ms, address, expected in (
            (early, here, newer),
            (early, here | {"host": "another machine"}, None),
            (late, here, None),
        ):
            answer = await one.store.read(nodes.find_replacement, "n1", now_ms=now_ms, **address)
            assert answer == expected


@pytest.mark.parametrize("after_s", [30, FORGET_AFTER_S], ids=["unlisted", "listed"])
async def test_crashed_node_is_forgotten_after_one_timeout(tmp_path, after_s):
    async with open_registry(tmp_path) as one:
        if after_s != FORGET_AFTER_S:
            await one.store.write(nodes.mark_unlisted, one.other, after_s)
        one.hear(NodeState.UP, 1)
        for now in (3.0, 5.0):
            one.members.on_tick(now)
        for now, http in ((5, "h:2"), (4 + after_s, "h:2"), (5 + after_s, "")):
            one.now = now
            await one.peers.refresh()
            assert await one.http_of(one.other.number) == http
        await one.peers.refresh()
        assert not one.members.is_partitioned
        assert one.followed == frozenset()
        one.hear(NodeState.UP, 2)
        assert one.other.number in one.members.active


async def test_only_the_number_of_a_stopped_unlisted_node_is_reused(tmp_path, monkeypatch):
    async with open_registry(tmp_path) as one:

        async def register(name):
            return await one.store.register(name, http="h:9", url="http://h:9", mesh="")

        await one.store.write(nodes.mark_unlisted, one.own, 60)
        await one.store.write(nodes.mark_stopped, one.other.number, one.other.incarnation)
        assert (await register("while-running")).number == 3
        await one.store.write(nodes.mark_stopped, one.own.number, one.own.incarnation)
        monkeypatch.setattr(nodes, "REUSE_AFTER_MS", 3_600_000)
        assert (await register("too-early")).number == 4
        monkeypatch.setattr(nodes, "REUSE_AFTER_MS", -3_600_000)
        heir = await register("heir")
        assert heir.number == one.own.number
        await one.peers.refresh()
        assert one.peers.replaced_by == heir
        assert await one.store.read(nodes.last_replaced, "n1") is None  # it may restart at once


async def test_node_that_has_lost_only_the_mesh_is_not_forgotten(tmp_path):
    async with open_registry(tmp_path) as one:
        other = Registry(one.store, one.other, one.own)
        await one.store.write(nodes.mark_unlisted, one.other, 60)
        one.hear(NodeState.UP, 1)
        for now in range(5, 200, 10):
            one.now = other.now = now
            one.members.on_tick(now)
            await other.peers.refresh()
            await one.peers.refresh()
            assert await one.http_of(one.other.number) == "h:2"
        assert one.members.is_partitioned  # so it keeps checking for messages twice a second
        for _ in range(2):  # now the other has crashed
            one.now += 60
            await one.peers.refresh()
        assert await one.http_of(one.other.number) == ""


async def test_unheard_peer_counts_until_it_is_heard_or_unregistered(tmp_path):
    async with open_registry(tmp_path) as one:
        reported_at = []
        one.peers.on_unheard = lambda: reported_at.append(one.now)
        for now, has_unheard in ((0, True), (FORGET_AFTER_S - 1, True), (FORGET_AFTER_S, False)):
            one.now = now
            await one.peers.refresh()
            await one.peers.refresh()
            assert one.peers.has_unheard is has_unheard
        await Registry(one.store, one.other, one.own).peers.refresh()  # it lacks only the mesh
        await one.peers.refresh()
        assert reported_at == [0, FORGET_AFTER_S]
        one.hear(NodeState.UP, 1)
        assert not one.peers.has_unheard


async def test_only_configured_and_active_nodes_are_trusted(tmp_path):
    """The configured node n2 is never heard. Two unlisted nodes come and go."""
    async with open_registry(tmp_path) as one:
        third = await one.store.register("n3", http="h:3", url="http://h:3", mesh="")
        fourth = await one.store.register("n4", http="h:4", url="http://h:4", mesh="")
        await one.peers.refresh()
        configured = [one.own.url, one.other.url]
        assert one.peers.all_urls() == configured
        for node, state, unlisted in (
            (third, NodeState.UP, [third.url]),
            (fourth, NodeState.UP, [third.url, fourth.url]),
            (third, NodeState.LEAVING, [fourth.url]),
            (fourth, NodeState.LEAVING, []),
        ):
            one.hear(state, 1, node)
            assert sorted(one.peers.all_urls()) == configured + unlisted


async def test_crashed_node_is_unregistered_each_time_and_a_third_node_never(tmp_path):
    async with open_registry(tmp_path) as one:
        one.hear(NodeState.UP, 1)
        for _ in range(2):
            crashed = await one.store.register("n3", http="h:3", url="http://h:3", mesh="")
            for elapsed_s, http in ((0, "h:3"), (FORGET_AFTER_S - 1, "h:3"), (1, "")):
                one.now += elapsed_s
                await one.peers.refresh()
                assert await one.http_of(crashed.number) == http
            await one.peers.refresh()
            assert one.followed == {"n2"}
            assert one.peers.live_records() == [one.own, one.other]


async def test_lost_link_is_no_verdict_on_a_third_node(tmp_path):
    async with open_registry(tmp_path) as one:
        third = await one.store.register("n3", http="h:3", url="http://h:3", mesh="")
        await one.peers.refresh()
        for node in (one.other, third):
            one.hear(NodeState.UP, 1, node)
        one.members.on_link(third.number, one.now, up=False)
        assert one.peers.has_just_lost("n3", third.incarnation)
        assert not one.peers.has_just_lost("n2", third.incarnation)
        assert one.peers.live_urls() == [one.own.url, one.other.url]
