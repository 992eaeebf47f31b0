"""Contract tests for every bus implementation."""

import asyncio
import collections
import gc
import random
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.mesh.buses import (
    CLUSTER,
    KINDS,
    KINDS_WITH_KEYS,
    SEALED_KINDS,
    Mesh,
    Node,
    beat,
    chat,
    request,
)
from tests.support.client import until
from tests.support.linux import require_linux
from tests.support.processes import wait_until
from zmqchat.mesh.bus import DRAIN_LIMIT
from zmqchat.protocol.mesh_codec import COMPRESS_OVER_BYTES, MAX_FRAME_BYTES, Codec
from zmqchat.protocol.mesh_frames import Delta, Probe, SyncRequest, Takeover


@pytest.fixture(params=KINDS)
def mesh(request: pytest.FixtureRequest) -> Iterator[Mesh]:
    """A mesh of each kind in turn."""
    with (KINDS | KINDS_WITH_KEYS | SEALED_KINDS)[request.param]() as mesh:
        try:
            yield mesh
        finally:
            mesh.close()


# For behaviour that encryption could affect: frame integrity and order, connection setup,
# and closing.
encrypted_too = pytest.mark.parametrize(
    "mesh", [*KINDS, *KINDS_WITH_KEYS, *SEALED_KINDS], indirect=True
)


async def _connected_nodes(mesh: Mesh, *numbers: int) -> list[Node]:
    nodes = [mesh.join(number).start() for number in numbers]
    await mesh.meet(*nodes)
    return nodes


@encrypted_too
async def test_frames_of_one_origin_and_class_arrive_intact_and_in_order(mesh: Mesh) -> None:
    a, b, c = await _connected_nodes(mesh, 1, 2, 3)
    for number in range(500):
        for node in (a, b):
            node.bus.publish_chat(chat(number, b"%d " % number * 20))
            node.bus.publish_control(beat(number))
    for node in (a, b):
        await c.gets_beat(node, 499)
        await c.gets_chat(node, 500)
        assert c.sink.beat_numbers(node.number) == list(range(500))
        assert c.sink.chat_numbers(node.number) == list(range(500))
    assert all(event.body == b"%d " % event.seq * 20 for _, event in c.sink.chats)
    await until(
        "every copy",
        lambda: len(c.sink.chats) == 1000 * mesh.copies,
        lambda: len(c.sink.chats),
    )


async def test_frame_arrives_once_per_path(mesh: Mesh) -> None:
    a, b = await _connected_nodes(mesh, 1, 2)
    a.bus.publish_chat(chat(7))
    a.bus.publish_control(beat(7))
    await until(
        "all copies",
        lambda: len(b.sink.chats) == len(b.sink.controls) == mesh.copies,
        lambda: (b.sink.chats, b.sink.controls),
    )


async def test_own_frames_are_not_received(mesh: Mesh) -> None:
    a, b = await _connected_nodes(mesh, 1, 2)
    a.bus.publish_chat(chat(1))
    a.bus.publish_control(beat(1))
    await b.gets_chat(a, 1)
    await b.gets_beat(a, 1)
    b.bus.publish_chat(chat(2))
    b.bus.publish_control(beat(2))
    await a.gets_chat(b, 1)
    await a.gets_beat(b, 2)
    assert a.sink.chat_numbers(1) == a.sink.beat_numbers(1) == []


@encrypted_too
async def test_addressed_frame_reaches_only_its_node(mesh: Mesh) -> None:
    """The topic of node 1 must not match node 10 by prefix."""
    one, ten, sender = await _connected_nodes(mesh, 1, 10, 2)
    sender.bus.publish_control(request(1), to_node=1)
    sender.bus.publish_control(request(10), to_node=10)
    sender.bus.publish_control(beat(1))  # comes after both in its class
    for node in (one, ten):
        await node.gets_beat(sender, 1)
        asked = {c.have_version for _, c in node.sink.controls if isinstance(c, SyncRequest)}
        assert asked == {node.number}


async def test_broadcast_control_frames_reach_all_nodes(mesh: Mesh) -> None:
    news = (beat(1), Delta(1, 2, [], [7]), Takeover("u1", 3, "s"))
    sender, *others = await _connected_nodes(mesh, 1, 2, 10)
    for control in (*news, beat(2)):  # the last one comes after the others in its class
        sender.bus.publish_control(control)
    for node in others:
        await node.gets_beat(sender, 2)
        heard = [control for _, control in node.sink.controls]
        assert all(control in heard for control in news), heard


@encrypted_too
async def test_late_joiner_sends_and_receives(mesh: Mesh) -> None:
    a, b = await _connected_nodes(mesh, 1, 2)
    a.bus.publish_chat(chat(1))
    await b.gets_chat(a, 1)
    late = mesh.join(3).start()
    await mesh.meet(a, b, late)
    a.bus.publish_chat(chat(2))
    late.bus.publish_chat(chat(3))
    await late.gets_chat(a, 1)
    for node in (a, b):
        await node.gets_chat(late, 1)
    assert late.sink.chat_numbers(1) == [2]
    await b.gets_chat(a, 2)


async def test_only_followed_peers_are_received(mesh: Mesh) -> None:
    """Forwarders deliver the frames of all nodes anyway."""
    a, b, c = await _connected_nodes(mesh, 1, 2, 3)
    b.bus.set_peers([c.peer])
    for number in range(100):
        a.bus.publish_chat(chat(number))
    if not mesh.follows:
        await b.gets_chat(a, 100)
        return
    await c.gets_chat(a, 100)
    c.bus.publish_chat(chat(1))
    await b.gets_chat(c, 1)
    await mesh.meet(a, b, c)
    a.bus.publish_chat(chat(500))
    await b.gets_chat(a, 1)
    assert b.sink.chat_numbers(1) == [500]


@encrypted_too
async def test_peer_is_received_at_its_new_endpoint(mesh: Mesh) -> None:
    a, b = await _connected_nodes(mesh, 1, 2)
    a.bus.close()
    a = mesh.join(1).start()
    await mesh.meet(a, b)
    a.bus.publish_chat(chat(1))
    await b.gets_chat(a, 1)


@encrypted_too
async def test_large_frames_are_compressed_and_arrive_whole(mesh: Mesh) -> None:
    """At the threshold, above it, and at the limit, with bytes that do and do not compress."""
    rng = random.Random(1)
    bodies = [
        b"x" * COMPRESS_OVER_BYTES,
        b"x" * (COMPRESS_OVER_BYTES + 1),
        rng.randbytes(COMPRESS_OVER_BYTES + 1),
        b"x" * MAX_FRAME_BYTES,
        rng.randbytes(MAX_FRAME_BYTES),
    ]
    a, b = await _connected_nodes(mesh, 1, 2)
    for number, body in enumerate(bodies):
        a.bus.publish_chat(chat(number, body))
    await b.gets_chat(a, len(bodies))
    assert all(event.body == bodies[event.seq] for _, event in b.sink.chats)


async def test_oversized_body_is_rejected_without_using_a_number(mesh: Mesh) -> None:
    a, b = await _connected_nodes(mesh, 1, 2)
    newest, sent = a.bus.chat_oseq, a.bus.counts.sent
    with pytest.raises(ValueError, match=f"{MAX_FRAME_BYTES + 1} bytes exceeds"):
        a.bus.publish_chat(chat(1, b"x" * (MAX_FRAME_BYTES + 1)))
    a.bus.publish_chat(chat(2))
    await b.gets_chat(a, 1)
    assert b.sink.chat_numbers(1) == [2]
    assert (a.bus.chat_oseq, a.bus.counts.sent) == (newest + 1, sent + 1)


@pytest.mark.parametrize("mesh", [*KINDS, *KINDS_WITH_KEYS], indirect=True)
async def test_hostile_frames_are_counted_by_reason_and_dropped(mesh: Mesh) -> None:
    good = Codec(CLUSTER, 7, 1).encode_chat(chat(1))
    flagged_as_compressed = good[:4] + b"\x01" + good[5:]
    hostile = {
        "truncated": b"m/" + bytes(10),
        "version": b"m/" + b"\xff" + good[3:],
        "cluster": Codec("another", 7, 1).encode_chat(chat(1)),
        "type": good[:3] + b"\x63" + good[4:],
        "malformed": flagged_as_compressed,
        "too_large": good + bytes(MAX_FRAME_BYTES),
    }
    a, b = await _connected_nodes(mesh, 1, 2)
    stranger = mesh.stranger()
    b.bus.set_peers([a.peer, *([stranger.peer] if stranger.peer else [])])

    def all_counted() -> bool:
        for frame in hostile.values():
            stranger.send(frame, b)
        return set(b.bus.counts.dropped) == set(hostile)

    await until("every reason", all_counted, lambda: b.bus.counts.dropped)
    a.bus.publish_chat(chat(1))
    await b.gets_chat(a, 1)
    assert {node for node, _ in b.sink.chats} == {1}
    assert b.bus.counts.broken_links == 0


@pytest.mark.long
async def test_a_burst_of_chat_does_not_delay_a_beat(mesh: Mesh) -> None:
    """A beat sent behind 2,000 chats overtakes them at a receiver that is slow to take them."""
    a, b = await _connected_nodes(mesh, 1, 2)
    b.sink.on_event = lambda: time.sleep(0.002)
    for number in range(2000):
        a.bus.publish_chat(chat(number))
    a.bus.publish_control(beat(1))
    await b.gets_beat(a, 1)
    assert len(b.sink.chat_numbers(1)) < 1500


@pytest.mark.long
async def test_chat_probe_arrives_after_earlier_chat_frames(mesh: Mesh) -> None:
    sender, one, ten = await _connected_nodes(mesh, 2, 1, 10)
    one.sink.on_event = lambda: time.sleep(0.0002)
    for number in range(1000):
        sender.bus.publish_chat(chat(number))
    probe = Probe(7, via_chat_link=True)
    sender.bus.publish_control(probe, to_node=1)
    await until("the probe", lambda: (2, probe) in one.sink.controls, lambda: one.sink.controls)
    assert len(one.sink.chat_numbers(2)) == 1000
    sender.bus.publish_chat(chat(1000))
    await ten.gets_chat(sender, 1001)
    assert ten.sink.controls == []


@pytest.mark.long
async def test_publishing_never_blocks_and_frames_queue_until_start(mesh: Mesh) -> None:
    a, b = await _connected_nodes(mesh, 1, 2)
    deaf = mesh.join(3)
    deaf.bus.set_peers([a.peer])
    for _ in range(10):  # its links are up within a few tries, and it cannot say so
        a.warm_up()
        await asyncio.sleep(0.02)
    before = a.bus.counts.sent
    for number in range(30_000):
        a.bus.publish_chat(chat(number))
    assert a.bus.counts.sent == before + 30_000
    deaf.start()
    await deaf.gets_chat(a, 1000)
    numbers = deaf.sink.chat_numbers(1)
    assert numbers == sorted(numbers)
    assert numbers[0] == 0

    def heard_again() -> bool:
        a.bus.publish_chat(chat(30_001))
        return all(node.sink.chats[-1][1].seq == 30_001 for node in (deaf, b))

    await until("the newest", heard_again, lambda: (deaf.sink.chats[-1], b.sink.chats[-1]))


async def test_reads_per_loop_iteration_are_limited(mesh: Mesh) -> None:
    a, b = await _connected_nodes(mesh, 1, 2)
    rounds: list[int] = [0]
    b.sink.on_event = lambda: rounds.__setitem__(-1, rounds[-1] + 1)
    for number in range(2000):
        a.bus.publish_chat(chat(number))
    time.sleep(0.2)  # noqa: ASYNC251 - so that all of them wait when the loop turns again
    while len(b.sink.chat_numbers(1)) < 2000:
        await asyncio.sleep(0)
        rounds.append(0)
    assert max(rounds) <= DRAIN_LIMIT
    assert max(rounds) > 1


@encrypted_too
async def test_close_sends_queued_frames(mesh: Mesh) -> None:
    a, b = await _connected_nodes(mesh, 1, 2)
    for number in range(1000):
        a.bus.publish_chat(chat(number, bytes(1000)))
    a.bus.close()
    await b.gets_chat(a, 1000)


@encrypted_too
async def test_close_releases_every_socket_and_thread(mesh: Mesh) -> None:
    """Covers connected, unconnected and never started buses."""
    gc.collect()  # garbage of earlier tests
    before = _open_resources()
    nodes = await _connected_nodes(mesh, 1, 2, 3)
    lonely = mesh.join(4).start()
    lonely.bus.set_peers([nodes[0].peer._replace(mesh="tcp://127.0.0.1:20001")])
    lonely.bus.publish_chat(chat(1))
    for node in (*nodes, lonely, mesh.join(5)):
        began = time.monotonic()
        node.bus.close()
        node.bus.close()  # closing twice is harmless
        assert time.monotonic() - began < 10
    # A forwarder keeps running, and closes its ends a moment later.
    wait_until(lambda: not _open_resources() - before, "nothing is left", state=_open_resources)


def _open_resources() -> collections.Counter[str]:
    """Count open descriptors and threads of this process, those of libraries too."""
    require_linux()
    return collections.Counter(
        {kind: len(list(Path("/proc/self", kind).iterdir())) for kind in ("fd", "task")}
    )
