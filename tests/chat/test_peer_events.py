"""A change in the mesh makes a node look at once for what it may have missed."""

import contextlib
import math
import time

import pytest

from tests.chat.two_nodes import two_nodes
from tests.support.client import DESK, until
from zmqchat.chat.messages import frame_tracker
from zmqchat.chat.presence.hint_log import MAX_SILENCE_MS
from zmqchat.cluster.members import Transition
from zmqchat.config import Config, SessionRules
from zmqchat.errors import CloseCode
from zmqchat.protocol.client_events import FollowLists, Key, Send
from zmqchat.protocol.client_frames import encode_read
from zmqchat.protocol.mesh_frames import (
    MAX_INTERVAL_MS,
    Audience,
    ChatFrame,
    ChatKind,
    Header,
    Heartbeat,
    NodeState,
)

PEER = 1
ONE_SESSION = Config(nodes=[], sessions=SessionRules(agent="one"))


def beat(node, peer, frames=0, state=NodeState.UP):
    """The interval is so long that the peer never becomes suspect by itself."""
    node.on_control(peer.header, Heartbeat(MAX_INTERVAL_MS, 1, 0, 0, state, frames))


@contextlib.asynccontextmanager
async def cut_off_node(folder):
    """Yield a node that gets no frames from its peer, and the peer."""
    async with two_nodes(folder, ONE_SESSION) as (peer, node, network):
        network.cut(1, 2)
        network.cut(2, 1)
        node.repeat(node.recovery.recheck)
        node.repeat(node.single_session.recheck)
        await node.finish_jobs()
        yield node, peer


@pytest.mark.parametrize(
    "cause",
    [
        pytest.param(lambda node, _: node.on_link(PEER, up=True), id="link up"),
        pytest.param(lambda node, _: node.on_link(PEER, up=False), id="link down"),
        pytest.param(lambda node, _: node.on_forwarders(up=True), id="forwarder up"),
        pytest.param(lambda node, _: node.on_forwarders(up=False), id="forwarders down"),
        pytest.param(beat, id="peer appears"),
    ],
)
async def test_lost_messages_and_logins_are_found(tmp_path, cause):
    async with cut_off_node(tmp_path) as (node, peer):
        customer, replaced = await node.enter("u1"), await node.enter(DESK)
        await peer.say(await peer.enter("u1"), "lost")
        await peer.enter(DESK)
        node.on_link(PEER + 7, up=True)  # not a node of this cluster
        await node.finish_jobs()
        assert (node.recovery.recheck_count, replaced.ended_with) == (0, None)

        cause(node, peer)
        await replaced.wait_closed(CloseCode.LOGGED_IN_ELSEWHERE)
        await customer.shows(["lost"])


async def test_new_connection_reveals_an_unheard_node(tmp_path):
    async with cut_off_node(tmp_path) as (node, peer):
        node.repeat(node.cluster.peers.refresh_task)
        replaced = await node.enter(DESK)
        beat(node, peer)
        await node.finish_jobs()
        await peer.enter(DESK)
        await peer.store.register("n3", http="h:1", url="http://h:1", mesh="")
        assert replaced.ended_with is None

        node.on_connected()
        await replaced.wait_closed(CloseCode.LOGGED_IN_ELSEWHERE)


async def test_write_of_a_replaced_session_closes_it(tmp_path):
    async with cut_off_node(tmp_path) as (node, peer):
        replaced = await node.enter(DESK)
        newer = await peer.enter(DESK)
        node.on_event(replaced.session, Send("hello", DESK, "u1"))
        await replaced.wait_closed(CloseCode.LOGGED_IN_ELSEWHERE)
        assert [error["code"] for error in replaced.of(Key.ERROR)] == ["superseded"]
        assert newer.ended_with is None


async def test_heartbeat_reveals_a_lost_message(tmp_path):
    async with cut_off_node(tmp_path) as (node, peer):
        beat(node, peer)
        tracker = node.recovery.tracker
        await until("no gap", lambda: tracker.next_due == math.inf, str)
        await node.finish_jobs()
        customer = await node.enter("u1")
        await peer.say(await peer.enter("u1"), "lost")
        beat(node, peer, peer.bus.chat_oseq)
        await customer.shows(["lost"])


def leave(frames):
    return lambda node, peer: beat(node, peer, frames, NodeState.LEAVING)


def break_link(*, refused):
    return lambda node, _: node.on_link(PEER, up=False, refused=refused)


def forget_with_a_gap(node, peer):
    beat(node, peer, frames=1)
    node._on_member_event(Transition.FORGOTTEN, PEER)


@pytest.mark.parametrize(
    ("cause", "has_hints_now", "has_hints_later", "is_reported"),
    [
        pytest.param(beat, True, False, False, id="silent"),
        pytest.param(leave(0), True, True, False, id="left"),
        pytest.param(leave(1), False, False, True, id="left after a lost frame"),
        pytest.param(break_link(refused=True), True, True, True, id="killed"),
        pytest.param(break_link(refused=False), True, False, True, id="unreachable"),
        pytest.param(
            lambda node, _: node.on_forwarders(up=False), True, False, True, id="no forwarder"
        ),
        pytest.param(forget_with_a_gap, False, False, True, id="forgotten with a gap"),
    ],
)
async def test_peer_leaves_hints_in_doubt(
    tmp_path, cause, has_hints_now, has_hints_later, is_reported
):
    def has_hints(after_ms):
        return node.hints.log.has_received_all(now_ms - 1, now_ms + after_ms, [PEER])

    async with cut_off_node(tmp_path) as (node, peer):
        now_ms = time.time_ns() // 1_000_000 + 60_000
        node.hints._now_ms = lambda: now_ms
        desk = await node.enter(DESK)
        node.on_event(desk.session, FollowLists(rows=True))
        assert not has_hints(0)
        beat(node, peer)
        cause(node, peer)
        assert (has_hints(0), has_hints(2 * MAX_SILENCE_MS)) == (has_hints_now, has_hints_later)
        await node.lists.recheck.run_once()  # nothing wakes it, so that reloads are rare
        assert ({"missed": True} in desk.of(Key.LISTS)) == is_reported


@pytest.mark.parametrize("lost_count", [0, 1])
@pytest.mark.parametrize("first", ["heartbeat", "frame"])
async def test_first_contact_reveals_earlier_frames(tmp_path, first, lost_count):
    async with two_nodes(tmp_path) as (peer, node, network):
        desk = await node.enter(DESK)
        node.on_event(desk.session, FollowLists(rows=True))
        network.cut(1, 2)
        network.cut(2, 1)
        for _ in range(lost_count):
            peer.hints.publish_reply("u1")
        if first == "heartbeat":
            beat(node, peer, lost_count)
        else:
            network.heal(1, 2)
            peer.hints.publish_customer("u1", "Ann")
            await desk.wait_for(Key.CUSTOMER)
        await node.lists.recheck.run_once()
        assert desk.of(Key.LISTS).count({"missed": True}) == lost_count


async def test_broken_links_reach_the_cluster(tmp_path):
    async with cut_off_node(tmp_path) as (node, peer):
        members = node.cluster._engine.members
        beat(node, peer)
        assert node.cluster.peers.health_by_name() == {"n1": "alive"}
        for is_up in (False, True):
            node.on_forwarders(up=is_up)
            assert members.is_disconnected is not is_up


async def test_frame_of_an_unknown_node_reveals_that_node(tmp_path):
    async with cut_off_node(tmp_path) as (node, peer):
        peers = node.cluster.peers
        node.repeat(peers.refresh_task)
        desk = await node.enter(DESK)
        await node.finish_jobs()
        new = await peer.store.register("n3", http="h:1", url="http://h:1", mesh="")
        frame = ChatFrame(ChatKind.READ, Audience.ALL, "u1", 1, encode_read("u1", 1, "u1"))
        node.on_chat(Header(new.number, new.incarnation, 1), frame)
        await until("n3 is known", lambda: "n3" in peers.health_by_name(), peers.health_by_name)
        assert desk.of(Key.READ) == []


async def test_gap_is_noticed_although_an_earlier_check_was_pending(tmp_path, monkeypatch):
    async with cut_off_node(tmp_path) as (node, peer):
        desk = await node.enter(DESK)
        node.on_event(desk.session, FollowLists(rows=True))
        beat(node, peer)
        monkeypatch.setattr(frame_tracker, "WINDOW_S", 2 * frame_tracker.WINDOW_S)
        beat(node, peer, frames=1)
        await until("no gap", lambda: node.recovery.tracker.next_due == math.inf, str)
        await node.lists.recheck.run_once()
        assert {"missed": True} in desk.of(Key.LISTS)
