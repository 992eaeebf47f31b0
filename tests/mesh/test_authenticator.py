"""Peers without a mesh key can neither send nor receive, and cannot flood the log."""

import contextlib
import socket as sockets
from collections.abc import Callable, Iterator

import pytest
import zmq

from tests.mesh.buses import (
    ANY_PORT,
    CLUSTER,
    KEYS,
    Mesh,
    Node,
    Stranger,
    beat,
    chat,
    direct,
    running_forwarder,
)
from tests.mesh.strangers import raw_socket
from tests.support.client import until
from tests.support.processes import PATIENCE_S
from zmqchat.mesh.authenticator import ZAP_ENDPOINT, Authenticator
from zmqchat.mesh.bus import HANDSHAKE_INCOMPLETE, NO_KEY, WRONG_KEY, BusCounts
from zmqchat.mesh.keys import KeyPair, Keys
from zmqchat.mesh.socket_options import bind, open_socket
from zmqchat.mesh.zeromq import DirectBus, ForwardedBus
from zmqchat.protocol.mesh_codec import Codec

OURS = KeyPair.from_secret("5e" * 32)
THEIRS = KeyPair.from_secret("7f" * 32)

# The key settings that are possible without the mesh secret.
Approach = Callable[[zmq.SyncSocket], None]


def _without_curve(_socket: zmq.SyncSocket) -> None:
    """Leave CURVE off."""


def _with_another_key(socket: zmq.SyncSocket) -> None:
    _set_curve_keys(socket, THEIRS, THEIRS.public)


def _knowing_our_public_key(socket: zmq.SyncSocket) -> None:
    _set_curve_keys(socket, THEIRS, OURS.public)


def _set_curve_keys(socket: zmq.SyncSocket, pair: KeyPair, expected: bytes) -> None:
    socket.setsockopt(zmq.CURVE_PUBLICKEY, pair.public)
    socket.setsockopt(zmq.CURVE_SECRETKEY, pair.secret)
    socket.setsockopt(zmq.CURVE_SERVERKEY, expected)


STRANGERS = (_without_curve, _with_another_key, _knowing_our_public_key)


@contextlib.contextmanager
def _stranger(kind: zmq.SocketType, approach: Approach, endpoint: str) -> Iterator[zmq.SyncSocket]:
    with raw_socket(kind) as stranger:
        stranger.setsockopt(zmq.RECONNECT_IVL, 20)
        approach(stranger)
        if kind == zmq.SUB:
            stranger.setsockopt(zmq.SUBSCRIBE, b"")
        stranger.connect(endpoint)
        yield stranger


async def _refused(counts: BusCounts, times: int, *reasons: str) -> None:
    await until(
        f"{times} refusals",
        lambda: sum(counts.refused[reason] for reason in reasons) >= times,
        lambda: counts.refused,
    )


async def _refused_at(counts: BusCounts, approach: Approach, ports: int) -> None:
    """Wait until a stranger was rejected at this many ports."""
    if approach is _without_curve:  # either end may notice the mechanism mismatch first
        await _refused(counts, ports, NO_KEY, HANDSHAKE_INCOMPLETE)
    else:
        await _refused(counts, 2 * ports, WRONG_KEY)


@pytest.mark.parametrize("approach", STRANGERS)
async def test_stranger_receives_nothing_from_a_node(
    approach: Approach, caplog: pytest.LogCaptureFixture
) -> None:
    """Every attempt is counted, but only one is logged."""
    with direct(KEYS) as mesh:
        a, b = await _connected_nodes(mesh)
        with _stranger(zmq.SUB, approach, a.peer.mesh) as listening:
            await _refused_at(a.bus.counts, approach, 1)
            await _talk(a, b)
            assert not listening.poll(0)
        mesh.close()
    _assert_logged_once(caplog, approach)


@pytest.mark.parametrize("approach", STRANGERS)
async def test_stranger_cannot_send_or_receive_through_a_forwarder(
    approach: Approach, caplog: pytest.LogCaptureFixture
) -> None:
    forged = Codec(CLUSTER, 9, 1).encode_chat(chat(1))
    with running_forwarder(keys=KEYS) as forwarder:
        ends = [(forwarder.xsub, forwarder.xpub)]
        mesh = Mesh(lambda codec: ForwardedBus(codec, ends, KEYS), _no_strangers)
        a, b = await _connected_nodes(mesh)
        with (
            _stranger(zmq.SUB, approach, forwarder.xpub) as listening,
            _stranger(zmq.XPUB, approach, forwarder.xsub) as publishing,
        ):
            publishing.send(forged)
            await _refused_at(forwarder.counts, approach, 2)
            publishing.send(forged)
            await _talk(a, b)
            assert not listening.poll(0)
            assert not publishing.poll(0)
        assert {node for node, _ in b.sink.chats} == {1}
        mesh.close()
    _assert_logged_once(caplog, approach)


def _no_strangers() -> Stranger:
    raise AssertionError("nobody asked for one")


async def _connected_nodes(mesh: Mesh) -> tuple[Node, Node]:
    a, b = mesh.join(1).start(), mesh.join(2).start()
    await mesh.meet(a, b)
    return a, b


async def _talk(a: Node, b: Node) -> None:
    for number in range(100):
        a.bus.publish_chat(chat(number))
        a.bus.publish_control(beat(number))
    await b.gets_chat(a, 100)
    await b.gets_beat(a, 99)


def _assert_logged_once(caplog: pytest.LogCaptureFixture, approach: Approach) -> None:
    lines = [record.getMessage() for record in caplog.records]
    assert lines or approach is _without_curve
    assert len(set(lines)) == len(lines)
    assert all("rejected a connection" in line and "127.0.0.1" in line for line in lines)


async def test_nodes_connect_only_once_both_have_keys() -> None:
    plain = Node(1, DirectBus(Codec(CLUSTER, 1, 1), ANY_PORT)).start()
    keyed = Node(2, DirectBus(Codec(CLUSTER, 2, 1), ANY_PORT, KEYS)).start()
    plain.bus.set_peers([keyed.peer])
    keyed.bus.set_peers([plain.peer])
    await _refused(keyed.bus.counts, 1, NO_KEY, HANDSHAKE_INCOMPLETE)
    await until(
        "a link given up",
        lambda: keyed.bus.counts.broken_links > 0,
        lambda: vars(keyed.bus.counts),
    )
    for node in (plain, keyed):
        node.warm_up()
    assert plain.sink.warm_ups == keyed.sink.warm_ups == []
    plain.bus.close()
    again = Node(1, DirectBus(Codec(CLUSTER, 1, 2), plain.peer.mesh, KEYS)).start()
    again.bus.set_peers([keyed.peer])
    await _hears(again, keyed)
    await _hears(keyed, again)
    for node in (again, keyed):
        node.bus.close()


async def _hears(node: Node, other: Node) -> None:
    def heard() -> bool:
        other.warm_up()
        return any(origin == other.number for origin, _, _ in node.sink.warm_ups)

    await until("a frame", heard, lambda: vars(node.bus.counts))


async def test_half_open_connections_time_out_and_block_no_peer() -> None:
    with direct(KEYS) as mesh, contextlib.ExitStack() as stack:
        a, b = await _connected_nodes(mesh)
        host, _, port = a.peer.mesh.removeprefix("tcp://").partition(":")
        for _ in range(1000):
            stack.enter_context(sockets.create_connection((host, int(port)), PATIENCE_S))
        assert a.bus.counts.refused[HANDSHAKE_INCOMPLETE] < 1000
        await _talk(a, b)
        late = mesh.join(3).start()
        await mesh.meet(a, late)
        await _refused(a.bus.counts, 1000, HANDSHAKE_INCOMPLETE)
        mesh.close()


# -- the handler itself -------------------------------------------------------------------------


@contextlib.contextmanager
def _zap_client(keys: Keys = KEYS) -> Iterator[tuple[zmq.SyncSocket, BusCounts]]:
    """Send ZAP requests as libzmq does."""
    counts = BusCounts()
    with (
        zmq.Context() as context,
        contextlib.closing(Authenticator(context, keys, counts)),
        context.socket(zmq.DEALER) as asking,
    ):
        asking.setsockopt(zmq.LINGER, 0)
        asking.connect(ZAP_ENDPOINT)
        yield asking, counts


def _request(key: bytes, **other: bytes) -> list[bytes]:
    fields = {
        "version": b"1.0",
        "number": b"7",
        "domain": b"zmqchat",
        "address": b"192.0.2.1",
        "identity": b"",
        "mechanism": b"CURVE",
    } | other
    return [b"", *fields.values(), key]


GOOD = _request(next(iter(KEYS.public)))


def test_both_mesh_keys_are_accepted() -> None:
    """Any other key gets a temporary error, and is counted."""
    both = Keys(["5e" * 32, "7f" * 32])
    with _zap_client(both) as (asking, counts):
        for key in both.public:
            asking.send_multipart(_request(key))
            assert asking.recv_multipart()[:4] == [b"", b"1.0", b"7", b"200"]
        asking.send_multipart(_request(b"k" * 32))
        assert asking.recv_multipart()[:4] == [b"", b"1.0", b"7", b"300"]
        assert counts.refused == {WRONG_KEY: 1}


@pytest.mark.parametrize(
    "bad",
    [
        [],
        [b""],
        GOOD[:-1],
        [*GOOD, b"more"],
        [b"x", *GOOD[1:]],
        [b"\xff" * 1000] * 20,
        _request(GOOD[-1], version=b"2.0"),
        _request(GOOD[-1], domain=b""),
        _request(GOOD[-1], mechanism=b"NULL"),
        _request(b"", address=b"\xff\xfe"),
    ],
)
def test_malformed_zap_request_is_never_accepted(bad: list[bytes]) -> None:
    with _zap_client() as (asking, _):
        asking.send_multipart(bad or [b""])
        asking.send_multipart(_request(GOOD[-1], number=b"8"))
        while (answer := asking.recv_multipart())[2] != b"8":
            assert answer[3] == b"300"
        assert answer[3] == b"200"


def test_busy_event_loop_does_not_block_authentication() -> None:
    bus = DirectBus(Codec(CLUSTER, 1, 1), ANY_PORT, KEYS)
    with raw_socket(zmq.SUB) as peer:
        _set_curve_keys(peer, OURS, OURS.public)
        with contextlib.closing(peer.get_monitor_socket(zmq.EVENT_HANDSHAKE_SUCCEEDED)) as monitor:
            peer.connect(bus.endpoint)
            assert monitor.poll(5000)
            peer.disable_monitor()
    bus.close()


def test_socket_without_authenticator_rejects_all_peers() -> None:
    """Without the enforced ZAP domain, CURVE would accept any key."""
    with zmq.Context() as context, open_socket(context, zmq.PUB) as publisher:
        KEYS.configure_server(publisher)
        endpoint = bind(publisher, ANY_PORT)
        with raw_socket(zmq.SUB) as peer:
            peer.setsockopt(zmq.SUBSCRIBE, b"")
            _set_curve_keys(peer, OURS, OURS.public)
            lost = peer.get_monitor_socket(zmq.EVENT_DISCONNECTED | zmq.EVENT_HANDSHAKE_SUCCEEDED)
            peer.connect(endpoint)
            assert lost.poll(5000)
            event = int.from_bytes(lost.recv_multipart()[0][:2], "little")
            assert event == zmq.EVENT_DISCONNECTED
            peer.disable_monitor()
            lost.close()
