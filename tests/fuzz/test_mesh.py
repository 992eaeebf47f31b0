"""Arbitrary mesh frames do not stop a node from serving its clients."""

import asyncio
import functools
import json
import logging
from collections.abc import Iterator
from pathlib import Path
from typing import get_args

import pytest
import zmq
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from tests.fuzz.bodies import declared_json
from tests.fuzz.hostile import (
    json_values,
    keep_chatting,
    logged_errors,
    run_in_thread,
    scaled_examples,
)
from tests.fuzz.reach import Reach, simplest
from tests.support.client import DESK, V1, Connection, V1Client, socket_address, until
from tests.support.jobs import running
from tests.web.one_node import GENEROUS, config_of
from zmqchat.chat.chat import Chat
from zmqchat.client.events import encode
from zmqchat.config import Node
from zmqchat.protocol.cases import Case, Entry
from zmqchat.protocol.client_events import Key, Send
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
from zmqchat.running_node import RunningNode
from zmqchat.store.db import nodes

KINDS = (*ChatKind, *get_args(Control))
CURRENT = -1  # stands for a running incarnation, which differs between runs
NEW = "<new>"  # stands for a conversation whose feed and case no earlier example has advanced
SETTLED_S = 1.0  # long enough for all window, gap and reply timers to fire

counts = st.integers(0, 5) | st.sampled_from([2**31, 2**63 - 1, 2**63, 2**64 - 1])
versions = st.just(0) | counts  # a new session log continues only from 0
incarnations = st.just(CURRENT) | counts
numbers = st.integers(0, 4) | st.sampled_from([1023])
users = st.sampled_from(["u1", "u2", DESK, "", " ", "x" * 64, "a\0b", "\u202e", "e\u0301", "👩‍🚀"])
logins = users.map(lambda user: "u1" if user in ("u2", DESK) else user)  # those must stay connected
entries = st.builds(SessionEntry, counts, users, st.booleans())
many_entries = st.builds(
    lambda first, most: [SessionEntry(first + n, f"u{n}", is_agent=False) for n in range(most)],
    st.integers(0, 1000),
    st.sampled_from([100, MAX_ENTRIES]),
)
some_entries = st.lists(entries, max_size=4) | many_entries
relays = st.lists(st.tuples(numbers, incarnations, counts, counts), max_size=MAX_RELAYS)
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
    st.booleans(),
)
controls = {
    Heartbeat: beats,
    Delta: st.builds(Delta, versions, counts, some_entries, st.lists(counts, max_size=4), counts),
    Snapshot: st.builds(Snapshot, counts, versions, st.integers(1, 2), some_entries, counts),
    SyncRequest: st.builds(SyncRequest, incarnations, counts, counts),
    Probe: st.builds(Probe, counts, st.booleans()),
    ProbeAck: st.builds(ProbeAck, incarnations, st.booleans()),
    Suspicion: st.builds(Suspicion, numbers, incarnations, counts),
    Takeover: st.builds(Takeover, logins, counts, st.sampled_from(["", "n1.1.1", "x" * 128])),
    AccountChanged: st.builds(AccountChanged),
    DatabaseChanged: st.builds(DatabaseChanged, st.text(max_size=40)),
}
# Payloads for browsers are forwarded unchanged, so they must be valid JSON.
payloads = st.fixed_dictionaries(
    {"key": st.sampled_from([Key.CUSTOMER, Key.MESSAGE, Key.CASE, 99])},
    optional={"data": json_values | st.just("x" * (MAX_FRAME_BYTES // 8))},
)
cases = st.fixed_dictionaries(
    {"conversation": users, "case": declared_json(Case), "entry": declared_json(Entry | None)}
).map(lambda data: {"key": Key.CASE, "data": data})


def frames_of(kind: ChatKind | type) -> st.SearchStrategy[ChatFrame | Control]:
    if not isinstance(kind, ChatKind):
        return controls[kind]
    events = (cases if kind is ChatKind.CASE else json_values) | payloads
    bodies = events.map(lambda event: json.dumps(event).encode())
    audiences, names = st.sampled_from(Audience), st.sampled_from([NEW, NEW, "u2"]) | users
    return st.builds(ChatFrame, st.just(kind), audiences, names, counts, bodies, st.booleans())


frames = st.sampled_from(KINDS).flatmap(functools.cache(frames_of))
strangers = st.tuples(numbers, counts, frames)


def framed(origin: Codec, event: ChatFrame | Control) -> bytes:
    """Encode an event as its origin does."""
    if isinstance(event, ChatFrame):
        return origin.encode_chat(event)
    return origin.encode_control(event, to_node=1)


def resolve(event: ChatFrame | Control, real: dict[int, int]) -> ChatFrame | Control:
    """Replace `NEW`, and `CURRENT` with the incarnation of the named node or the receiver."""
    if isinstance(event, ChatFrame) and event.conversation == NEW:
        return replace(event, conversation=f"u{max(real.values())}")
    if isinstance(event, Heartbeat):
        relayed = [
            (node, real.get(node, 0) if incarnation == CURRENT else incarnation, *rest)
            for node, incarnation, *rest in event.relays
        ]
        return replace(event, relays=relayed)
    names = [name for name in event.__struct_fields__ if getattr(event, name) == CURRENT]
    return replace(event, **dict.fromkeys(names, real.get(getattr(event, "node", 1), 0)))


def watch_handlers(chat: Chat) -> Reach:
    reach, engine = Reach(), chat.cluster._engine
    reach.watch_table(engine._handlers)
    for kind, (component, name) in {
        ChatKind.MESSAGE: (chat.feeds, "on_message"),
        ChatKind.READ: (chat.hub, "broadcast"),
        ChatKind.TYPING: (chat.typing, "on_chat"),
        ChatKind.CASE: (chat.cases, "on_chat"),
        ChatKind.HINT: (chat.hints, "on_chat"),
        Heartbeat: (engine.members, "on_heartbeat"),
        Takeover: (chat.single_session, "on_takeover"),
        AccountChanged: (chat.revocation.recheck, "run_soon"),
        DatabaseChanged: (chat.polls, "on_database_changed"),
    }.items():
        setattr(component, name, reach.counting(kind, getattr(component, name)))
    return reach


class Listener(Connection):
    """A client that accepts any JSON."""

    def on_event(self, event: object) -> None:
        pass


async def restart_peer(node: RunningNode, name: str, mesh: str) -> Codec:
    """Register an incarnation that the node accepts, and that no earlier frame has ended."""
    services, own = node.services, node.record
    peer, _ = await services.store.write(
        nodes.register, name, http=own.http, url=own.url, mesh=mesh
    )
    await node.jobs.run("read the list of nodes")
    return Codec(services.config.cluster, peer.number, peer.incarnation)


@pytest.fixture
def silent_endpoint() -> Iterator[str]:
    with zmq.Context() as context, context.socket(zmq.PUB) as publisher:
        publisher.bind("tcp://127.0.0.1:*")
        yield publisher.last_endpoint.decode()


@pytest.mark.long
async def test_faulty_peer_does_not_disrupt_clients(
    tmp_path: Path, caplog: pytest.LogCaptureFixture, silent_endpoint: str
) -> None:
    """Frames come from an accepted peer, an earlier incarnation of it, or an unknown node."""
    caplog.set_level(logging.WARNING)
    config = config_of(tmp_path, limits=GENEROUS)
    both = [*config.nodes, Node(name="n2", http="127.0.0.1:0")]
    config = replace(config, nodes=both)
    async with running(config, both[0]) as here, running(config, both[1]) as honest:
        await asyncio.gather(here.join(), honest.join())
        loop, url = asyncio.get_running_loop(), here.record.url
        reach, dispatch = watch_handlers(here.services.chat), here._bus._dispatcher.dispatch
        bystander = await V1Client("bystander").start(url)
        customer, desk = Listener("u2"), Listener(DESK)
        await customer.open(socket_address(url, "u2"), V1)
        await customer.send_raw(encode(Send("hello", "u2", DESK)))
        await desk.open(socket_address(url, DESK) + "?batch=1", V1)
        await desk.send_raw(json.dumps({"key": Key.LISTS, "data": {"rows": True, "online": True}}))

        async def receive(events, oseq=0, foreign=()) -> set[object]:
            """Return the types whose handlers the peer's frames have reached."""
            peer = await restart_peer(here, "n3", silent_endpoint)
            peer.chat_oseq = peer.control_oseq = min(oseq, 2**63)
            real = {1: here.record.incarnation, **here.services.cluster.peers.admission.accepted}
            replaced = Listener("u1")
            if any(isinstance(event, Takeover) for event in events):
                await replaced.open(socket_address(url, "u1"), V1)
            before = reach.copy()
            for event in events:
                dispatch(framed(peer, resolve(event, real)))
            reached = set(reach - before)
            for number, incarnation, event in foreign:
                stranger = Codec(config.cluster, number, incarnation)
                dispatch(framed(stranger, resolve(event, real)))
            await keep_chatting(bystander)
            await replaced.close()
            return reached

        @scaled_examples()
        @given(st.lists(frames, min_size=1, max_size=8), counts, st.lists(strangers, max_size=1))
        def play(events, oseq, foreign) -> None:
            asyncio.run_coroutine_threadsafe(receive(events, oseq, foreign), loop).result()

        for kind in KINDS:
            assert kind in await receive([simplest(frames_of(kind))])
        await run_in_thread(play)
        ends = loop.time() + SETTLED_S
        await until("all timers have fired", lambda: loop.time() > ends, loop.time)
        await keep_chatting(bystander)
        for client in (bystander, customer, desk):
            assert client.close_code is None
            await client.close()
    assert logged_errors(caplog) == []
