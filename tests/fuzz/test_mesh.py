"""Arbitrary mesh frames do not stop a node from serving its clients."""

from __future__ import annotations

import asyncio
import logging
from pathlib import Path

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.fuzz.hostile import logged_errors, run_in_thread, scaled_examples
from tests.support.client import DESK, V1Client, until
from tests.support.jobs import running
from tests.web.one_node import GENEROUS, config_of
from zmqchat.config import Node
from zmqchat.protocol.client_events import Key
from zmqchat.protocol.mesh_codec import MAX_FRAME_BYTES, Codec
from zmqchat.protocol.mesh_frames import (
    MAX_ENTRIES,
    MAX_INTERVAL_MS,
    MAX_RELAYS,
    AccountChanged,
    Audience,
    ChatFrame,
    ChatKind,
    Control,
    DatabaseChanged,
    Delta,
    Heartbeat,
    NodeState,
    Probe,
    ProbeAck,
    SessionEntry,
    Snapshot,
    Suspicion,
    SyncRequest,
    Takeover,
)

SETTLED_S = 1.0  # long enough for all window, gap and reply timers to fire

counts = st.integers(0, 5) | st.sampled_from([2**31, 2**63 - 1, 2**63, 2**64 - 1])
numbers = st.integers(0, 4) | st.sampled_from([1023])
users = st.sampled_from(["u1", "u2", DESK, "", " ", "x" * 64, "a\0b", "\u202e", "e\u0301", "👩‍🚀"])
entries = st.builds(SessionEntry, counts, users, st.booleans())
many_entries = st.builds(
    lambda first, most: [SessionEntry(first + n, f"u{n}", is_agent=False) for n in range(most)],
    st.integers(0, 1000),
    st.sampled_from([100, MAX_ENTRIES]),
)
some_entries = st.lists(entries, max_size=4) | many_entries
relays = st.lists(st.tuples(numbers, counts, counts, counts), max_size=MAX_RELAYS)
beats = st.builds(
    Heartbeat,
    st.integers(0, MAX_INTERVAL_MS),
    counts,
    counts,
    counts,
    st.sampled_from(NodeState),
    counts,
    counts,
    relays,
)
controls: st.SearchStrategy[Control] = st.one_of(
    beats,
    st.builds(Delta, counts, counts, some_entries, st.lists(counts, max_size=4), counts),
    st.builds(Snapshot, counts, counts, st.integers(1, 4), some_entries, counts),
    st.builds(SyncRequest, counts, counts, counts),
    st.builds(Probe, counts, st.booleans()),
    st.builds(ProbeAck, counts, st.booleans()),
    st.builds(Suspicion, numbers, counts, counts),
    st.builds(Takeover, users, counts, st.sampled_from(["", "n1.1.1", "x" * 128])),
    st.builds(AccountChanged),
    st.builds(DatabaseChanged, st.text(max_size=40)),
)
# Payloads for browsers are forwarded unchanged, so they must be valid JSON.
bodies = st.sampled_from(
    [b'{"key":3}', b'{"key":99,"data":"%s"}' % (b"x" * (MAX_FRAME_BYTES // 8))]
)
chats = st.builds(
    ChatFrame,
    st.sampled_from(ChatKind),
    st.sampled_from(Audience),
    users,
    counts,
    bodies,
    st.booleans(),
)
# The sender: its node number, whether it is the current incarnation, and its counter.
lies = st.tuples(st.sampled_from([2, 2, 2, 3, 1023]), st.booleans() | counts, counts, counts)


def framed(origin: Codec, event: ChatFrame | Control) -> bytes:
    """Encode an event as its origin does."""
    if isinstance(event, ChatFrame):
        return origin.encode_chat(event)
    return origin.encode_control(event, to_node=1)


@pytest.mark.long
async def test_faulty_peer_does_not_disrupt_clients(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    """Frames come from a peer, an earlier incarnation of it, or an unknown node."""
    caplog.set_level(logging.WARNING)
    config = config_of(tmp_path, limits=GENEROUS)
    both = [*config.nodes, Node(name="n2", http="127.0.0.1:0")]
    config = msgspec.structs.replace(config, nodes=both)
    async with running(config, both[0]) as here, running(config, both[1]) as liar:
        await asyncio.gather(here.join(), liar.join())
        loop, url = asyncio.get_running_loop(), here.record.url
        bystander = await V1Client("u2").start(url)
        desk = await V1Client(DESK).start(url)
        await desk.wait_for(Key.WELCOME)
        said = 0

        async def go_on(frames: list[bytes]) -> None:
            nonlocal said
            for frame in frames:
                here._bus._dispatcher.dispatch(frame)  # type: ignore[attr-defined]
            said += 1
            await bystander.say("still here", client_id=f"c{said}")
            await bystander.wait_for(Key.ACK, said)

        @scaled_examples()
        @given(lies, st.lists(controls | chats, min_size=1, max_size=8))
        def play(lie: tuple[int, bool | int, int, int], events: list[ChatFrame | Control]) -> None:
            number, life, chat_oseq, control_oseq = lie
            own = liar.record.incarnation
            origin = Codec(config.cluster, number, own if life is True else int(life))
            origin.chat_oseq = min(chat_oseq, 2**63)
            origin.control_oseq = min(control_oseq, 2**63)
            frames = [framed(origin, event) for event in events]
            asyncio.run_coroutine_threadsafe(go_on(frames), loop).result()

        await run_in_thread(play)
        ends = loop.time() + SETTLED_S
        await until("all had its turn", lambda: loop.time() > ends, lambda: said)
        await go_on([])
        for client in (bystander, desk):
            await client.close()
    assert logged_errors(caplog) == []
