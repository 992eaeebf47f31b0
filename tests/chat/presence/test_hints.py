"""A node knows whether it has all hints since a time."""

import pytest

from tests.chat.two_nodes import two_nodes
from tests.support.client import until
from zmqchat.chat.presence import hint_log
from zmqchat.chat.presence.hint_log import KEPT_MS, Hint, HintLog
from zmqchat.protocol.client_events import Key

PEER = 2


@pytest.mark.parametrize(
    ("calls", "is_complete"),
    [
        pytest.param([], False, id="silent"),
        pytest.param([("on_heartbeat", PEER, 1, 29_000)], True, id="heard again"),
        pytest.param([("on_ended", PEER, 21_000)], True, id="killed"),
        pytest.param([("on_ended", PEER, 21_000), ("forget", PEER, 29_000)], True, id="forgotten"),
        pytest.param([("on_ended", PEER, 25_000)], False, id="silent, then killed"),
        pytest.param([("on_heartbeat", PEER, 2, 29_000)], False, id="silent, then restarted"),
        pytest.param([("on_ended", PEER, 21_000), ("on_loss", 22_000)], False, id="lost frame"),
    ],
)
def test_what_a_peer_leaves_in_doubt(calls, is_complete):
    log = HintLog(0)
    log.on_heartbeat(PEER, 1, 20_000)
    for method, *arguments in calls:
        getattr(log, method)(*arguments)
    assert log.holds_all(20_000, 30_000, [PEER]) == is_complete


def test_a_node_vouches_neither_for_the_time_before_its_start_nor_for_an_unheard_peer():
    log = HintLog(10_000)
    assert log.holds_all(20_000, 30_000, [])
    assert not log.holds_all(9000, 30_000, [])
    assert not log.holds_all(20_000, 30_000, [PEER])


def test_the_log_is_bounded(monkeypatch):
    monkeypatch.setattr(hint_log, "MAX_HINTS", 2)
    log = HintLog(0)
    for number, name in enumerate("abac", 1):
        log.add(Hint(name, Key.DRAFTS, b"%d" % number, number * 10_000))
    assert [hint.event for hint in log.list_since(0)] == [b"3", b"4"]
    assert [log.holds_all(since, 50_000, []) for since in (20_000, 30_000)] == [False, True]
    log.expire(50_000 + KEPT_MS)
    assert log.list_since(0) == []


async def test_a_changed_customer_is_numbered(tmp_path):
    async with two_nodes(tmp_path) as (here, there, _):
        program = await there.enter("bot", agent=True)
        here.hints.publish_customer("ann", "Ann")
        await until("CUSTOMER", lambda: Key.CUSTOMER in (e["key"] for e in program.events), str)
        assert here.bus.chat_oseq == 1


@pytest.mark.parametrize(
    ("publish", "key"),
    [
        (lambda hints: hints.publish_customer("ann", "Ann"), Key.CUSTOMER),
        (lambda hints: hints.publish_drafts("ann", []), Key.DRAFTS),
        (lambda hints: hints.publish_reply("ann"), Key.LISTS),
    ],
)
async def test_hint_reaches_the_desks_of_both_nodes(tmp_path, publish, key):
    async with two_nodes(tmp_path) as (here, there, _):
        desks = [await node.enter("sam", agent=True) for node in (here, there)]
        for desk, node in zip(desks, (here, there), strict=True):
            desk.session.batcher = node.hub.batcher
        program, customer = await there.enter("bot", agent=True), await there.enter("ann")
        legacy = await there.enter("sam", agent=True, v1=False)
        publish(here.hints)
        for desk in desks:
            assert len(await desk.wait_for(key)) == 1
        assert bool(program.of(key)) == (key is Key.CUSTOMER)
        assert customer.of(key) == legacy.of(key) == []
        assert [hint.key for hint in there.hints.log.list_since(0)] == [key]


def test_forgetting_a_silent_peer_leaves_only_the_past_in_doubt():
    log = HintLog(0)
    log.on_heartbeat(PEER, 1, 20_000)
    log.forget(PEER, 29_000)
    assert [log.has_received_all(since, 30_000, []) for since in (29_000, 29_001)] == [False, True]
