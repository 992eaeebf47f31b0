"""A bus reports each change of its links, and reads its sockets, without further traffic."""

import asyncio
import contextlib
import select

import pytest

from tests.mesh.buses import CLUSTER, KEYS, Node, beat, chat, direct, forwarded, running_forwarder
from tests.support.client import until
from tests.support.processes import PATIENCE_S
from zmqchat.mesh import host_names
from zmqchat.mesh.bus import Peer
from zmqchat.mesh.host_names import HostResolver
from zmqchat.mesh.keys import NO_KEYS
from zmqchat.mesh.zeromq import DirectBus, ForwardedBus
from zmqchat.protocol.mesh_codec import Codec

NEVER_S = 3600.0


@contextlib.asynccontextmanager
async def two_nodes(kind):
    with kind as mesh, contextlib.closing(mesh):
        nodes = [mesh.join(number).start() for number in (1, 2)]
        await mesh.meet(*nodes)
        yield nodes


async def reports(node, condition):
    await until("the report", condition, lambda: vars(node.sink))


def block_until_signalled(reader):
    """Wait for a socket's descriptor, without letting the event loop see it."""
    poll = select.poll()
    poll.register(reader._descriptor, select.POLLIN)
    assert poll.poll(PATIENCE_S * 1000)


@pytest.mark.parametrize("keys", [NO_KEYS, KEYS], ids=["without keys", "with keys"])
async def test_connection_from_an_unknown_node_is_reported(keys):
    with direct(keys) as mesh, contextlib.closing(mesh):
        known, newcomer = (mesh.join(number).start() for number in (1, 2))
        assert known.sink.connections == 0
        newcomer.bus.set_peers([known.peer])
        await reports(known, lambda: known.sink.connections)
        assert newcomer.sink.connections == 0


async def test_stopped_peer_is_reported_as_lost_and_then_as_refused():
    async with two_nodes(direct()) as (a, b):
        b.bus.close()
        expected = [(2, True, False), (2, False, False), (2, False, True)]
        await reports(a, lambda: a.sink.links == expected)


async def test_only_the_first_and_the_last_forwarder_are_reported():
    with running_forwarder() as first, running_forwarder() as second:
        ends = [(one.xsub, one.xpub) for one in (first, second)]
        with contextlib.closing(ForwardedBus(Codec(CLUSTER, 1, 1), ends)) as bus:
            node = Node(1, bus).start()
            await reports(node, lambda: bus.forwarders_up == [True, True])
            first.stop()
            await reports(node, lambda: bus.forwarders_up == [False, True])
            assert node.sink.forwarders == [True]
            second.stop()
            await reports(node, lambda: node.sink.forwarders == [True, False])
            assert node.sink.links == []
            bus._close_sockets(linger_ms=0)  # no forwarder is left to wait for


async def test_peer_behind_a_forwarder_is_reported_although_a_send_took_the_signal():
    async with two_nodes(forwarded(1)) as (a, b):
        await reports(a, lambda: a.sink.links == [(2, True, False)])
        b.bus.close()
        block_until_signalled(a.bus._subscriptions)
        a.bus.publish_control(beat(1))
        await reports(a, lambda: a.sink.links == [(2, True, False), (2, False, False)])


@pytest.mark.parametrize("kind", [direct, lambda: forwarded(1)], ids=["direct", "forwarded"])
async def test_last_frames_are_delivered_before_the_loss_of_their_link(kind):
    async with two_nodes(kind()) as (a, b):
        await reports(a, lambda: a.sink.links)
        b.bus.publish_control(beat(1))
        await a.gets_beat(b, 1)  # and so has read all earlier ones
        reader, links_at_frame = a.bus._control.reader, []
        asyncio.get_running_loop().remove_reader(reader._descriptor)  # the loss is seen first
        a.sink.on_event = lambda: links_at_frame.extend(a.sink.links)
        b.bus.publish_control(beat(2))
        block_until_signalled(reader)
        b.bus.close()
        await reports(a, lambda: (2, False, False) in a.sink.links)
        assert links_at_frame == [(2, True, False)]


@pytest.mark.parametrize("call", ["connect", "reconnect"])
async def test_frame_is_read_although_a_call_on_the_socket_took_the_signal(call):
    """The endpoint is invalid, so that no new connection signals again."""
    async with two_nodes(direct()) as (a, b):
        b.bus.publish_chat(chat(1))
        await a.gets_chat(b, 1)  # and so has read all earlier ones
        b.bus.publish_chat(chat(2))
        b.bus.publish_control(beat(1))  # sends the chat frame now
        block_until_signalled(a.bus._chat.reader)
        if call == "connect":
            a.bus.set_peers([b.peer, Peer(3, "n3", "no endpoint")])
        else:
            a.bus._chat.links._reconnect("no endpoint")
        await a.gets_chat(b, 2)


async def test_host_name_is_resolved_when_it_is_new_and_when_its_link_is_lost(monkeypatch):
    monkeypatch.setattr(host_names, "RETRY_S", NEVER_S)
    monkeypatch.setattr(host_names, "REFRESH_S", NEVER_S)
    names = []

    def look_up(name):
        names.append(name)
        return ["127.0.0.1"]

    bus = DirectBus(Codec(CLUSTER, 1, 1), "tcp://127.0.0.1:0", look_up=look_up)
    with contextlib.closing(bus), direct() as mesh, contextlib.closing(mesh):
        a, b = Node(1, bus).start(), mesh.join(2).start()
        b.peer = b.peer._replace(mesh=b.peer.mesh.replace("127.0.0.1", "n2.test"))
        await mesh.meet(a, b)
        await reports(a, lambda: a.sink.links)
        assert names == ["n2.test"]
        b.bus.close()
        await until("another lookup", lambda: len(names) > 1, lambda: names)


async def test_resolver_notifies_only_of_a_new_address(monkeypatch):
    monkeypatch.setattr(host_names, "RETRY_S", 0.0)
    monkeypatch.setattr(host_names, "REFRESH_S", NEVER_S)
    answers, seen, endpoint = ["127.0.0.1", "127.0.0.1"], [], "tcp://n2.test:1"
    resolver = HostResolver(lambda _: [answers.pop() if answers else "127.0.0.2"])

    def on_change():
        seen.append(resolver.resolved(endpoint))
        if not answers:
            resolver.close()

    with contextlib.closing(resolver):
        resolver.on_change(on_change)
        assert resolver.resolved(endpoint) is None
        resolver.start()
        await until("two addresses", lambda: len(seen) == 2, lambda: seen)
    assert seen == ["tcp://127.0.0.1:1", "tcp://127.0.0.2:1"]
