"""Fault injection in the in-memory network."""

import asyncio
import random
from collections.abc import Awaitable, Callable

import pytest

from tests.mesh.buses import Node, beat, chat
from tests.support.client import until
from tests.support.memory_bus import FrameClass, MemoryNetwork, chance, first
from zmqchat.protocol.mesh_codec import Codec

Story = Callable[[MemoryNetwork, Node, Node], Awaitable[None]]


def _run_scenario(story: Story) -> None:
    """Run a scenario with two connected nodes."""

    async def main() -> None:
        network = MemoryNetwork()
        a, b = (Node(number, network.bus(Codec("memory", number, 1))).start() for number in (1, 2))
        a.bus.set_peers([b.peer])
        b.bus.set_peers([a.peer])
        await story(network, a, b)
        a.bus.close()
        b.bus.close()

    asyncio.run(main())


def test_a_cut_is_one_way_and_heals() -> None:
    """Frames sent during the cut are lost; the reverse direction and later frames are not."""

    async def story(network: MemoryNetwork, a: Node, b: Node) -> None:
        network.cut(1, 2)
        a.bus.publish_chat(chat(1))
        b.bus.publish_chat(chat(2))
        await a.gets_chat(b, 1)
        network.heal(1, 2)
        a.bus.publish_chat(chat(3))
        await b.gets_chat(a, 1)
        assert b.sink.chat_numbers(1) == [3]

    _run_scenario(story)


def test_fault_can_affect_a_single_frame_class() -> None:
    """Chat frames still arrive while control is cut."""

    async def story(network: MemoryNetwork, a: Node, b: Node) -> None:
        network.cut(1, 2, [FrameClass.CONTROL])
        a.bus.publish_control(beat(1))
        a.bus.publish_chat(chat(1))
        await b.gets_chat(a, 1)
        assert b.sink.controls == []

    _run_scenario(story)


def test_a_delay_holds_frames_back_and_keeps_their_order() -> None:
    """After the delay is reduced, new frames do not overtake earlier ones on the same link."""

    async def story(network: MemoryNetwork, a: Node, b: Node) -> None:
        loop = asyncio.get_running_loop()
        began = loop.time()
        for number, delay_s in enumerate([0.05, 0.02, 0.0, 0.0]):
            network.delay(1, 2, delay_s)
            a.bus.publish_chat(chat(number))
        b.bus.publish_chat(chat(9))
        await a.gets_chat(b, 1)
        assert b.sink.chats == []
        await b.gets_chat(a, 4)
        assert b.sink.chat_numbers(1) == [0, 1, 2, 3]
        assert loop.time() - began >= 0.05

    _run_scenario(story)


def test_frames_are_dropped_by_count_predicate_or_probability() -> None:
    """The same seed drops the same frames."""

    async def story(network: MemoryNetwork, a: Node, b: Node) -> None:
        network.drop(1, 2, first(2))
        for number in range(4):
            a.bus.publish_chat(chat(number))
        network.drop(1, 2, lambda frame: b"drop me" in frame)
        for number, body in ((4, b"drop me"), (5, b"keep me")):
            a.bus.publish_chat(chat(number, body))
        await b.gets_chat(a, 3)
        assert b.sink.chat_numbers(1) == [2, 3, 5]

        network.drop(1, 2, chance(0.5, random.Random(7)))
        for number in range(100, 300):
            a.bus.publish_chat(chat(number))
        network.heal(1, 2)
        a.bus.publish_chat(chat(999))
        await until("the fence", lambda: 999 in b.sink.chat_numbers(1), lambda: b.sink.chats[-1:])
        rng = random.Random(7)
        kept = [number for number in range(100, 300) if rng.random() >= 0.5]
        assert b.sink.chat_numbers(1)[3:-1] == kept

    _run_scenario(story)


@pytest.mark.parametrize("frame", [b"", b"m/", b"h/ nonsense", b"anything"])
def test_injected_bytes_are_counted_and_dropped(frame: bytes) -> None:
    """They reach only the target node."""

    async def story(network: MemoryNetwork, a: Node, b: Node) -> None:
        network.inject(frame, 2)
        await until(
            "the count", lambda: b.bus.counts.dropped.total() == 1, lambda: b.bus.counts.dropped
        )
        assert not a.bus.counts.dropped
        assert not b.sink.chats
        assert not b.sink.controls

    _run_scenario(story)


def test_frames_in_flight_survive_closing_the_sender_but_not_the_receiver() -> None:

    async def story(network: MemoryNetwork, a: Node, b: Node) -> None:
        network.delay(1, 2, 0.02)
        network.delay(2, 1, 0.02)
        a.bus.publish_chat(chat(1))
        b.bus.publish_chat(chat(2))
        a.bus.close()
        await b.gets_chat(a, 1)
        assert a.sink.chats == []

    _run_scenario(story)
