"""Typing and viewing indicators on two nodes."""

import asyncio
import math
from pathlib import Path

import pytest

import zmqchat.chat.presence.typing_status
from tests.chat.two_nodes import Client, Node, two_nodes
from tests.support.client import DESK, Event, until
from tests.support.memory_bus import first
from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import Key, Typing
from zmqchat.protocol.mesh_codec import Codec
from zmqchat.protocol.mesh_frames import Audience, ChatFrame, ChatKind, Header

TYPES = Typing(typing=True, viewing=True, conversation="u1")
LOOKS = Typing(typing=False, viewing=True, conversation="u1")
NOTHING = Typing(typing=False, viewing=False, conversation="u1")

# For each sender: all fields that agents see, and all that the customer sees.
FROM_CUSTOMER = {"conversation": "u1", "user": "u1", "displayName": "u1"}
FROM_AGENT = {"conversation": "u1", "user": "anna", "displayName": "anna"}
FROM_DESK = {"conversation": "u1", "user": DESK, "displayName": DESK}
DESK_TYPES = {"conversation": "u1", "user": DESK, "typing": True}
SEEN: list[tuple[str, Typing, Event | None, Event | None]] = [
    ("customer", TYPES, {**FROM_CUSTOMER, "typing": True, "viewing": False}, None),
    ("customer", LOOKS, None, None),
    ("agent", TYPES, {**FROM_AGENT, "typing": True, "viewing": True}, DESK_TYPES),
    ("agent", LOOKS, {**FROM_AGENT, "typing": False, "viewing": True}, None),
    ("desk", TYPES, {**FROM_DESK, "typing": True, "viewing": True}, DESK_TYPES),
    ("desk", LOOKS, {**FROM_DESK, "typing": False, "viewing": True}, None),
]
USERS = {"customer": "u1", "agent": "anna", "desk": DESK, "stranger": "u2"}
AGENTS = ("agent", "desk")


async def settle(here: Node, there: Node) -> None:
    """Flush frames in transit, by waiting for a later message in another conversation."""
    for origin, target in ((here, there), (there, here)):
        watcher = await target.enter("marker")
        await origin.say(await origin.enter("marker"), "mark")
        await watcher.shows(["mark"])


def typing_events(client: Client) -> list[Event]:
    return [event["data"] for event in client.events if event["key"] == 7]


# -- privacy -------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("sender", "typing", "by_agents", "by_customer"),
    SEEN,
    ids=[f"{sender} {'types' if typing.typing else 'looks'}" for sender, typing, *_ in SEEN],
)
async def test_each_role_sees_only_its_fields(
    tmp_path: Path,
    sender: str,
    typing: Typing,
    by_agents: Event | None,
    by_customer: Event | None,
) -> None:
    """Legacy clients get nothing."""
    sees = {"agent": by_agents, "desk": by_agents, "customer": by_customer, "stranger": None}
    async with two_nodes(tmp_path) as (here, there, _):
        by = await here.enter(USERS[sender], agent=sender in AGENTS)
        others = [
            (role, v1, await node.enter(user, agent=role in AGENTS, v1=v1))
            for node in (here, there)
            for role, user in USERS.items()
            for v1 in (True, False)
        ]
        here.typing.on_typing(by.session, typing)
        await settle(here, there)
        assert typing_events(by) == []
        for role, v1, client in others:
            seen = sees[role] if v1 else None
            assert typing_events(client) == ([seen] if seen is not None else []), (role, v1)


async def test_customer_never_sees_agent_names_or_viewing(tmp_path: Path) -> None:
    async with two_nodes(tmp_path) as (here, there, _):
        customers = [await here.enter("u1"), await there.enter("u1")]
        anna = await here.enter("anna", agent=True)
        for typing in (LOOKS, TYPES, LOOKS, NOTHING, TYPES):
            here.typing.on_typing(anna.session, typing)
        here.typing.on_typing(anna.session, Typing(typing=True, viewing=True, conversation="u2"))
        here.typing.on_typing(anna.session, LOOKS)
        here.typing.close(anna.session)
        await settle(here, there)
        for customer in customers:
            assert [event["typing"] for event in typing_events(customer)] == [
                True,
                False,
                True,
                False,
            ]
            assert all(
                set(event) == {"conversation", "user", "typing"}
                for event in typing_events(customer)
            )
            assert "anna" not in str(customer.events)


async def test_customer_types_only_in_their_own_conversation(tmp_path: Path) -> None:
    async with two_nodes(tmp_path) as (here, there, _):
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        with pytest.raises(Refused) as refused:
            here.typing.on_typing(
                customer.session, Typing(typing=True, viewing=False, conversation="u2")
            )
        assert refused.value.code is ErrorCode.FORBIDDEN
        here.typing.on_typing(customer.session, Typing(typing=True))
        await settle(here, there)
        assert [event["conversation"] for event in typing_events(desk)] == ["u1"]


# -- timing -------------------------------------------------------------------------------------


async def test_flood_is_throttled_to_one_frame(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(zmqchat.chat.presence.typing_status, "REPEAT_AFTER_S", 60.0)
    async with two_nodes(tmp_path) as (here, there, _):
        customer, mates = await here.enter("u1"), [await here.enter(DESK), await there.enter(DESK)]
        sent = here.bus.counts.sent
        for _repeat in range(100):
            here.typing.on_typing(customer.session, TYPES)
        assert here.bus.counts.sent == sent + 1
        await settle(here, there)
        assert [len(typing_events(mate)) for mate in mates] == [1, 1]


async def test_disconnect_ends_typing(tmp_path: Path) -> None:
    async with two_nodes(tmp_path) as (here, there, _):
        customer, mate = await there.enter("u1"), await there.enter("bob", agent=True)
        anna, carl = await here.enter("anna", agent=True), await here.enter("carl", agent=True)
        here.typing.on_typing(anna.session, TYPES)
        for client in (anna, carl):
            here.typing.close(client.session)
            here.close(client.session)
        await settle(here, there)
        assert [event["typing"] for event in typing_events(customer)] == [True, False]
        assert [(event["typing"], event["viewing"]) for event in typing_events(mate)] == [
            (True, True),
            (False, False),
        ]


async def test_nothing_is_published_without_a_remote_audience(tmp_path: Path) -> None:
    async with two_nodes(tmp_path) as (here, there, _):
        anna, mate = await here.enter("anna", agent=True), await there.enter(DESK)
        customer = await here.enter("u1")
        here.quiet.nowhere = {("u1", Audience.CUSTOMER)}
        sent = here.bus.counts.sent
        here.typing.on_typing(anna.session, TYPES)
        assert here.bus.counts.sent == sent + 1
        here.quiet.nowhere |= {("u1", Audience.DESK)}
        here.typing.on_typing(anna.session, NOTHING)
        assert here.bus.counts.sent == sent + 1
        await settle(here, there)
        assert [event["typing"] for event in typing_events(customer)] == [True, False]
        assert [event["typing"] for event in typing_events(mate)] == [True]


# -- the mesh ------------------------------------------------------------------------------------


async def test_lost_typing_frame_triggers_no_recovery(tmp_path: Path) -> None:
    async with two_nodes(tmp_path) as (here, there, network):
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        await here.say(customer, "one")
        await desk.shows(["one"])
        await until(
            "the case was told",
            lambda: any(event["key"] == Key.CASE for event in desk.events),
            lambda: desk.events,
        )
        tracker = there.recovery.tracker
        tracker.check_for_missed(
            tracker.next_due
        )  # the first frame of a new node triggers a recheck
        network.drop(1, 2, first(2))
        here.typing.on_typing(customer.session, TYPES)
        here.typing.on_typing(customer.session, NOTHING)
        here.typing.on_typing(customer.session, TYPES)
        await here.say(customer, "two")
        await desk.shows(["one", "two"])
        there.take_beat(here)  # an earlier beat could overtake the message, and open a gap
        assert [event["typing"] for event in typing_events(desk)] == [True]
        assert tracker.next_due == math.inf
        network.drop(1, 2, first(1))
        await here.say(customer, "three")
        there.take_beat(here)
        assert tracker.next_due < math.inf


async def test_typing_does_not_overtake_a_message(tmp_path: Path) -> None:
    async with two_nodes(tmp_path) as (here, there, _):
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        await here.say(customer, "one")
        here.typing.on_typing(customer.session, TYPES)
        await settle(here, there)
        events = [event for event in desk.events if event["key"] != Key.CASE]
        keys = [(event["key"], event["data"]["conversation"]) for event in events]
        assert keys[:2] == [(3, "u1"), (7, "u1")]


async def test_duplicate_and_late_frames_are_dropped(tmp_path: Path) -> None:
    """A restarted node numbers its frames from one again."""
    async with two_nodes(tmp_path) as (_here, there, __):
        desk = await there.enter(DESK)

        def come(life: int, number: int) -> None:
            body = b'{"key":7,"data":{"number":%d}}' % number
            frame = ChatFrame(ChatKind.TYPING, Audience.DESK, "u1", number, body)
            there.typing.on_chat(Header(1, life, 0), frame)

        for life, number in ((5, 1), (5, 1), (5, 3), (5, 2), (5, 3), (4, 9), (6, 1), (5, 4)):
            come(life, number)
        await asyncio.sleep(0)
        assert [event["number"] for event in typing_events(desk)] == [1, 3, 1]


@pytest.mark.parametrize("place", [0, 1], ids=["kind", "audience"])
async def test_unknown_kind_or_audience_is_counted_and_dropped(tmp_path: Path, place: int) -> None:
    async with two_nodes(tmp_path) as (here, there, network):
        desk = await there.enter(DESK)
        chat = ChatFrame(ChatKind.TYPING, Audience.DESK, "u1", 1, b'{"key":7,"data":{}}')
        frame = bytearray(Codec("test", 9, 1).encode_chat(chat))
        frame[2 + 26 + place] = 77
        network.inject(bytes(frame), 2)
        here.typing.on_typing((await here.enter("u1")).session, TYPES)
        await settle(here, there)
        assert there.bus.counts.dropped == {"type": 1}
        assert len(typing_events(desk)) == 1
