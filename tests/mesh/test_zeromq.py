"""Behaviour specific to the ZeroMQ buses; the rest is in the contract tests."""

import asyncio
import contextlib
import time

import pytest
import uvloop
import zmq

from tests.mesh.buses import ANY_PORT, CLUSTER, Kind, Mesh, Node, beat, chat, direct, forwarded
from tests.mesh.strangers import (
    HUGE,
    bind_anywhere,
    raw_socket,
    wait_for_subscription,
    watching_losses,
)
from tests.support.client import until
from zmqchat.errors import StartError
from zmqchat.mesh.bus import Peer
from zmqchat.mesh.zeromq import DirectBus, ForwardedBus
from zmqchat.protocol.mesh_codec import TOPIC_CHAT, Codec


async def _connected_nodes(mesh: Mesh, *numbers: int) -> list[Node]:
    nodes = [mesh.join(number).start() for number in numbers]
    await mesh.meet(*nodes)
    return nodes


def _restarted(node: Node) -> Node:
    """A new incarnation of a node at the same endpoint."""
    node.bus.close()
    again = DirectBus(Codec(CLUSTER, node.number, 2), node.peer.mesh)
    return Node(node.number, again).start()


async def test_all_topics_are_resubscribed_after_a_peer_restart() -> None:
    with direct() as mesh:
        a, b = await _connected_nodes(mesh, 1, 2)
        assert b.sink.links == [(1, True, False)]
        a = _restarted(a)
        await mesh.meet(a, b)
        assert b.sink.links[1] == (1, False, False)
        assert b.sink.links[-1] == (1, True, False)
        a.bus.publish_chat(chat(1))
        await b.gets_chat(a, 1)
        assert b.bus.counts.broken_links == 0
        a.bus.close()
        mesh.close()


@pytest.mark.parametrize("kind", [direct, lambda: forwarded(1)], ids=["direct", "forwarder"])
async def test_each_lost_link_is_reported_for_its_own_node_only(kind: Kind) -> None:
    def lost() -> set[int]:
        return {node for node, up, _ in watcher.sink.links if not up}

    with kind() as mesh, contextlib.closing(mesh):
        watcher, second, third, unfollowed = await _connected_nodes(mesh, 1, 2, 3, 4)
        await until("three links", lambda: len(watcher.sink.links) >= 3, lost)
        watcher.bus.set_peers([second.peer, third.peer])
        second.bus.close()
        await until("the first loss", lambda: 2 in lost(), lost)
        assert lost() == {2}
        third.bus.close()
        await until("the second loss", lambda: 3 in lost(), lost)
        assert unfollowed.number not in lost()


async def test_deferred_frame_leaves_with_the_next_frame_or_after_its_delay() -> None:
    with direct() as mesh:
        a, b = await _connected_nodes(mesh, 1, 2)
        a.bus.publish_chat(chat(1), 3600.0)
        b.bus.publish_chat(chat(1))
        await a.gets_chat(b, 1)
        assert len(a.bus._unsent) == 1
        a.bus.publish_chat(chat(2))
        await b.gets_chat(a, 2)
        a.bus.publish_chat(chat(3), 3600.0)
        a.bus.publish_control(beat(1))
        await b.gets_chat(a, 3)
        a.bus.publish_chat(chat(4), 0.01)
        await b.gets_chat(a, 4)
        assert b.sink.chat_numbers(1) == [1, 2, 3, 4]
        mesh.close()


async def test_oversized_frame_breaks_one_link_which_is_repaired() -> None:
    with direct() as mesh:
        a, b = await _connected_nodes(mesh, 1, 2)
        with raw_socket(zmq.XPUB) as hostile:
            endpoint = bind_anywhere(hostile)
            b.bus.set_peers([a.peer, Peer(3, "n3", endpoint)])
            await wait_for_subscription(hostile, TOPIC_CHAT)
            hostile.send(HUGE)
            await until(
                "the broken link",
                lambda: b.bus.counts.broken_links == 1,
                lambda: vars(b.bus.counts),
            )
        a.bus.publish_chat(chat(1))
        await b.gets_chat(a, 1)
        proper = Node(3, DirectBus(Codec(CLUSTER, 3, 1), endpoint)).start()
        await mesh.meet(a, b, proper)
        proper.bus.publish_chat(chat(2))
        await b.gets_chat(proper, 1)
        assert b.bus.counts.repaired_links == 1
        assert not b.bus.counts.dropped
        proper.bus.close()
        mesh.close()


async def test_a_huge_frame_to_the_port_of_a_node_is_cut_off() -> None:
    """A stranger that connects to a node's PUB and sends 10 MB loses its connection."""
    with direct() as mesh, raw_socket(zmq.XSUB) as stranger:
        a, b = await _connected_nodes(mesh, 1, 2)
        stranger.connect(a.peer.mesh)
        with watching_losses(stranger) as lost:
            stranger.send(HUGE)
            await until("the cut", lost, lambda: vars(a.bus.counts))
        a.bus.publish_chat(chat(1))
        await b.gets_chat(a, 1)
        mesh.close()


def test_a_taken_endpoint_is_a_start_error_and_leaves_nothing_open() -> None:
    """The text names the endpoint; unclosed sockets would fail this test as warnings."""
    first = DirectBus(Codec(CLUSTER, 1, 1), ANY_PORT)
    with pytest.raises(StartError, match=f"cannot listen on {first.endpoint}: the port is in use"):
        DirectBus(Codec(CLUSTER, 2, 1), first.endpoint)
    first.close()


async def test_own_node_and_peers_without_endpoint_are_not_followed() -> None:
    with direct() as mesh:
        a, b = await _connected_nodes(mesh, 1, 2)
        b.bus.set_peers([a.peer, b.peer, Peer(3, "n3", "")])
        a.bus.publish_chat(chat(1))
        await b.gets_chat(a, 1)
        mesh.close()


@pytest.mark.parametrize("kind", [direct, lambda: forwarded(2)], ids=["direct", "two forwarders"])
def test_buses_run_on_uvloop(kind: Kind) -> None:
    """A thousand frames arrive in order on the faster loop, in both topologies."""

    async def main() -> None:
        with kind() as mesh:
            a, b = await _connected_nodes(mesh, 1, 2)
            for number in range(1000):
                a.bus.publish_chat(chat(number))
            await b.gets_chat(a, 1000)
            assert b.sink.chat_numbers(1) == list(range(1000))
            mesh.close()

    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        runner.run(main())


def test_close_times_out_if_the_forwarder_is_gone() -> None:
    bus = ForwardedBus(Codec(CLUSTER, 1, 1), [("tcp://127.0.0.1:20001", "tcp://127.0.0.1:20002")])
    bus.publish_chat(chat(1))
    began = time.monotonic()
    bus.close()
    assert 0.9 < time.monotonic() - began < 10


async def test_close_times_out_if_a_peer_does_not_read() -> None:
    with direct() as mesh:
        a = mesh.join(1).start()
        with raw_socket(zmq.SUB) as frozen:
            frozen.setsockopt(zmq.RCVHWM, 1)
            frozen.setsockopt(zmq.SUBSCRIBE, TOPIC_CHAT)
            frozen.connect(a.peer.mesh)

            def taken() -> bool:
                a.bus.publish_chat(chat(1))
                return bool(frozen.poll(0))

            await until("the subscription", taken, lambda: vars(a.bus.counts))
            for number in range(9000):
                a.bus.publish_chat(chat(number, b"%d" % number * 500))
            began = time.monotonic()
            a.bus.close()
            assert time.monotonic() - began < 10
