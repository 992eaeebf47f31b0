"""A busy node writes to a desk once per tick."""

from unittest.mock import Mock

import pytest

from tests.chat.two_nodes import two_nodes
from tests.support.client import identity_of, until
from zmqchat.chat.sessions.batching import BURST_EVENTS, TICK_S, TickBatcher
from zmqchat.chat.sessions.hub import MAX_HELD_BYTES, MAX_OUTBOX_EVENTS, Hub, Session
from zmqchat.errors import CloseCode
from zmqchat.protocol.client_events import Key, MarkRead


@pytest.fixture
def hub():
    hub = Hub()
    hub.on_message = Mock()
    hub.batcher = TickBatcher(lambda: 0.0)
    while not hub.batcher.is_busy:
        hub.deliver("ann", b"")
    return hub


def join(hub, *, batches=True):
    identity = identity_of("sam", agent=True)
    session = Session(len(hub), identity, v1=True, wake=Mock(), drain=Mock(), end=Mock())
    session.batcher, session.open_conversation = hub.batcher if batches else None, "zoe"
    hub.add(session)
    return session


def test_node_is_busy_only_while_events_follow_closely():
    now = Mock(return_value=0.0)
    batcher = TickBatcher(now)
    steps = (0.0, BURST_EVENTS, False), (0.2, 500, False), (0.05, 500, True), (2.0, 1, False)
    for gap_s, count, is_busy in steps:
        for _ in range(int(count)):
            now.return_value += gap_s
            batcher.count_event()
        assert batcher.is_busy is is_busy


def test_nothing_waits_for_a_message_once_a_burst_is_over():
    now = Mock(return_value=0.0)
    batcher = TickBatcher(now)
    for _ in range(500):
        batcher.count_event()
    assert batcher.max_delay_s() == TICK_S
    now.return_value = 2.0
    assert batcher.max_delay_s() == 0


async def test_only_a_client_that_asked_waits_for_the_tick(hub):
    desk, bot = join(hub), join(hub, batches=False)
    hub.deliver("ann", b"1")
    hub.broadcast("bob", b"2")
    assert (desk.wake.call_count, bot.wake.call_count) == (0, 1)
    hub.batcher.tick()
    assert desk.wake.call_count == 1
    assert desk.outbox.take() == bot.outbox.take() == b"12"


async def test_urgent_and_large_events_take_earlier_ones_along(hub):
    desk = join(hub)
    for conversation, event in ("zoe", b"2"), ("bob", b"2" * MAX_HELD_BYTES):
        desk.wake.reset_mock()
        hub.deliver("ann", b"1")
        hub.deliver(conversation, event)
        assert (desk.wake.call_count, desk.outbox.take()) == (1, b"1" + event)


async def test_slow_desk_is_woken_while_it_has_room_and_then_disconnected(hub):
    desk = join(hub)
    for _ in range(MAX_OUTBOX_EVENTS + 1):
        hub.deliver("ann", b"1")
        assert desk.wake.called or desk.outbox.has_room()
    desk.end.assert_called_once_with(CloseCode.TOO_SLOW)


@pytest.mark.parametrize("batches", [True, False])
async def test_read_mark_waits_only_if_the_agent_asked_for_batches(tmp_path, hub, batches):
    async with two_nodes(tmp_path) as (here, there, _):
        customer, agent = await there.enter("u1"), await here.enter("sam", agent=True)
        await there.say(customer, "?")
        await agent.shows(["?"])
        here.hub.batcher = hub.batcher
        agent.session.batcher = hub.batcher if batches else None
        here.on_event(agent.session, MarkRead("u1", 1))
        assert (here.store._writer._deferral_timer is not None) is batches
        await until("READ", lambda: any(one["key"] == Key.READ for one in customer.events), str)


@pytest.mark.parametrize(("seq", "waits"), [(1, True), (2, False)])
async def test_read_mark_does_not_wait_for_a_message_that_it_would_cover(tmp_path, hub, seq, waits):
    async with two_nodes(tmp_path) as (here, _, _):
        customer = await here.enter("u1")
        await here.say(customer, "?")
        await customer.shows(["?"])
        here.hub.batcher = hub.batcher
        here.on_event(customer.session, MarkRead("u1", seq))
        assert (here.store._writer._deferral_timer is not None) is waits
