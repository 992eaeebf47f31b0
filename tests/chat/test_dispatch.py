"""Which sessions and events `Chat` passes on to its components, and which it does not."""

import pytest

from tests.chat.two_nodes import two_nodes
from tests.support.cases import author_of
from tests.support.client import DESK
from zmqchat.errors import Refused
from zmqchat.protocol.client_events import FollowLists, Key, MarkRead, Ping, Resume, Send, Typing
from zmqchat.protocol.client_frames import encode_customer
from zmqchat.protocol.mesh_frames import Audience, ChatFrame, ChatKind, Header
from zmqchat.store.cases.case_events import Close


def record_calls(monkeypatch, component, name):
    calls, method = [], getattr(component, name)
    monkeypatch.setattr(component, name, lambda session: calls.append(session) or method(session))
    return calls


async def test_only_a_done_conversation_costs_a_read_for_its_rating(tmp_path, monkeypatch):
    async with two_nodes(tmp_path) as (here, there, _):
        agent = (await there.enter(DESK)).session.identity
        for user in ("open", "done"):
            await there.say(await there.enter(user), "help")
        await there.cases.act(agent, "done", Close(author_of(agent)))
        offers = record_calls(monkeypatch, here.cases, "offer_rating")
        done, empty = await here.enter("done"), await here.enter("empty")
        empty.session.case = done.session.case
        for client in (await here.enter("open"), await here.enter("done", v1=False), empty, done):
            await here.publish_session(client.session)
        assert offers == [done.session]
        await done.wait_for(Key.RATE)


async def test_only_an_agents_v1_session_gets_the_teams_presence(tmp_path, monkeypatch):
    async with two_nodes(tmp_path) as (here, _, _):
        clients = [await here.enter(DESK), await here.enter(DESK, v1=False), await here.enter("u1")]
        sent = record_calls(monkeypatch, here.availability, "send_team_presence")
        for client in clients:
            await here.publish_session(client.session)
        assert sent == [clients[0].session]


async def test_standby_session_can_only_ping_and_follow_lists(tmp_path):
    async with two_nodes(tmp_path) as (here, _, _):
        desk = await here.enter(DESK)
        desk.session.is_standby = True
        for event in (FollowLists(), Ping()):
            here.on_event(desk.session, event)
        await desk.wait_for(Key.PING)
        for event, client_id in ((Send("hi", DESK, "u1", "c1"), "c1"), (MarkRead("u1", 1), None)):
            with pytest.raises(Refused, match="standby") as refusal:
                here.on_event(desk.session, event)
            assert refusal.value.client_id == client_id


async def test_only_a_batching_desk_shows_the_conversation_that_it_named_last(tmp_path):
    async with two_nodes(tmp_path) as (here, _, _):
        plain, batching = await here.enter(DESK), await here.enter(DESK)
        batching.session.batcher = here.hub.batcher
        for event, shown in (
            (Send("hi", DESK, "u1"), "u1"),
            (Typing(typing=False, conversation="u2"), "u2"),
            (MarkRead("u3", 1), "u3"),
            (Resume("u4", 0), "u4"),
            (Ping(), "u4"),
        ):
            for desk, expected in ((plain, ""), (batching, shown)):
                here.on_event(desk.session, event)
                assert desk.session.open_conversation == expected


async def test_frame_of_another_incarnation_is_dropped(tmp_path):
    async with two_nodes(tmp_path) as (here, there, _):
        desk, peer = await here.enter(DESK), there.header
        for incarnation, name in ((peer.incarnation + 1, "Copy"), (peer.incarnation, "Ann")):
            frame = ChatFrame(ChatKind.HINT, Audience.DESK, "u1", 0, encode_customer("u1", name))
            here.on_chat(Header(peer.node, incarnation, 1), frame)
        assert [one["displayName"] for one in await desk.wait_for(Key.CUSTOMER)] == ["Ann"]
