"""The key that a link expects, and rolling key rotation."""

import itertools

import pytest
import zmq

from tests.mesh.buses import ANY_PORT, CLUSTER, Node, chat, running_forwarder
from tests.mesh.strangers import raw_socket
from tests.support.client import until
from zmqchat.mesh.keys import MAX_FAILURES, NO_KEYS, Keys, ServerKeys
from zmqchat.mesh.zeromq import DirectBus, ForwardedBus
from zmqchat.protocol.mesh_codec import Codec

OLD, NEW = "01" * 32, "02" * 32
PHASES = ([OLD], [OLD, NEW], [NEW, OLD], [NEW])


def test_other_key_is_tried_after_two_consecutive_failures() -> None:
    """A successful handshake resets the count of its link only."""
    server_keys = ServerKeys(Keys([OLD, NEW]))
    failures = [server_keys.record_failure("a") for _ in range(3 * MAX_FAILURES)]
    assert failures == [False, True] * 3
    assert not server_keys.record_failure("a")
    server_keys.record_success("a")
    assert not server_keys.record_failure("a")
    assert not server_keys.record_failure("b")
    assert server_keys.record_failure("a")


def test_one_link_rotates_through_the_keys_twice_while_another_keeps_its_key() -> None:
    server_keys = ServerKeys(Keys([OLD, NEW]))
    with raw_socket(zmq.SUB) as socket:
        for _ in range(MAX_FAILURES):
            server_keys.record_failure("b")
        for index in (1, 0, 1, 0):
            for _ in range(MAX_FAILURES):
                server_keys.record_failure("a")
            server_keys.forget("c")
            server_keys.prepare(socket, "a")
            assert server_keys._expected == {"a": index, "b": 1}  # pyzmq cannot read the option


@pytest.mark.parametrize("keys", [NO_KEYS, Keys([OLD])])
def test_single_key_leaves_retries_to_libzmq(keys: Keys) -> None:
    server_keys = ServerKeys(keys)
    assert not any(server_keys.record_failure("a") for _ in range(10))


async def test_only_adjacent_rotation_phases_can_connect() -> None:
    nodes = [
        Node(number, DirectBus(Codec(CLUSTER, number, 1), ANY_PORT, Keys(phase))).start()
        for number, phase in enumerate(PHASES, 1)
    ]
    for node in nodes:
        node.bus.set_peers(other.peer for other in nodes if other is not node)
    neighbours = {
        (a.number, b.number) for pair in itertools.pairwise(nodes) for a, b in (pair, pair[::-1])
    }

    def heard() -> set[tuple[int, int]]:
        return {(node.number, one[0]) for node in nodes for one in node.sink.warm_ups}

    def all_heard() -> bool:
        for node in nodes:
            node.warm_up()
        return heard() >= neighbours

    await until("neighbours", all_heard, heard)
    assert (1, 4) not in heard()
    assert (4, 1) not in heard()
    for node in nodes:
        node.bus.close()


async def test_nodes_reconnect_to_a_forwarder_with_the_other_key() -> None:
    with running_forwarder(keys=Keys([OLD, NEW])) as forwarder:
        ends = [(forwarder.xsub, forwarder.xpub)]
        a, b = (
            Node(number, ForwardedBus(Codec(CLUSTER, number, 1), ends, Keys([OLD, NEW])))
            for number in (1, 2)
        )
        await _hears(a.start(), b.start())
    with running_forwarder(*ends[0], keys=Keys([NEW, OLD])):
        await _hears(a, b)
        for node in (a, b):
            node.bus.close()


_numbers = itertools.count(1)


async def _hears(node: Node, other: Node) -> None:
    def heard() -> bool:
        number = next(_numbers)
        other.bus.publish_chat(chat(number))
        return bool(node.sink.chats) and node.sink.chats[-1][1].seq > number - 50

    node.sink.chats.clear()
    await until("a frame", heard, lambda: vars(node.bus.counts))
