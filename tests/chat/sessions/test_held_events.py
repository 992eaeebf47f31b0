"""Events that wait for the tick of a busy node are released when their desk needs them."""

import asyncio
import contextlib

import pytest

from tests.chat.sessions.team_shop import open_shop
from tests.support.client import until
from zmqchat.chat.sessions import batching
from zmqchat.protocol.client_events import Key, ResumeDesk, Typing
from zmqchat.protocol.client_frames import PING_FRAME
from zmqchat.protocol.mesh_frames import Audience


@contextlib.asynccontextmanager
async def held_event(folder, monkeypatch, agent):
    """Yield a busy node and a desk for which an event about zoe waits. The test runs the ticks."""
    monkeypatch.setattr(batching, "TICK_S", 3600.0)
    monkeypatch.setattr(batching, "QUIET_EVENTS_PER_S", 1e-9)
    async with open_shop(folder) as shop:
        await shop.customer("zoe", "sales")
        node, desk = shop.second, await shop.agent(agent)
        desk.events.clear()
        desk.session.batcher = node.hub.batcher
        while not node.hub.batcher.is_busy:
            node.hub.batcher.count_event()
        node.hub.broadcast("zoe", PING_FRAME, Audience.DESK)
        await shop.settle()
        assert desk.events == []
        yield node, desk


@pytest.mark.parametrize("agent", ["admin", "seller"])
async def test_event_waits_for_only_one_tick(tmp_path, monkeypatch, agent):
    async with held_event(tmp_path, monkeypatch, agent) as (node, desk):
        node.hub.batcher.tick()
        await until("the event", lambda: desk.events, str)


@pytest.mark.parametrize("agent", ["admin", "seller"])
async def test_opening_a_conversation_releases_its_events(tmp_path, monkeypatch, agent):
    async with held_event(tmp_path, monkeypatch, agent) as (node, desk):
        node._track_open_conversation(desk.session, Typing(typing=False, conversation="zoe"))
        await until("the event", lambda: desk.events, str)


@pytest.mark.parametrize("agent", ["admin", "seller"])
async def test_replay_does_not_wait_for_the_tick(tmp_path, monkeypatch, agent):
    async with held_event(tmp_path, monkeypatch, agent) as (node, desk):
        since_ms = node.checkpoints.now_ms() - 120_000
        settings = node.checkpoints.hash_settings(desk.session)
        node.on_event(desk.session, ResumeDesk(since_ms, settings, since_ms, {}))
        (response,) = await desk.wait_for(Key.RESUME)
        assert response["complete"]
        assert [event["row"]["conversation"] for event in desk.of(Key.LISTS)] == ["zoe"]


async def test_waiting_for_held_events_ends_when_the_node_stops(tmp_path, monkeypatch):
    async with held_event(tmp_path, monkeypatch, "seller") as (node, _):
        waiting = asyncio.create_task(node.filter.wait_for_queued())
        await asyncio.sleep(0)
        assert not waiting.done()
        await node.filter.stop()
        await until("the end of the wait", waiting.done, str)
