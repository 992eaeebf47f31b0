"""Viewing and presence cause few access checks, and skip none."""

import math
from unittest import mock

import pytest

from tests.chat.sessions.team_shop import open_shop, receive, received
from zmqchat.chat.presence import typing_status, viewing
from zmqchat.chat.sessions import event_filter
from zmqchat.protocol.client_events import Key, Typing
from zmqchat.protocol.client_frames import encode_customer, encode_typing_for_desk
from zmqchat.store.messages import owners

VIEWS = Typing(typing=False, viewing=True, conversation="zoe")


@pytest.fixture
def any_repeat_waits(monkeypatch):
    monkeypatch.setattr(typing_status, "REPEAT_AFTER_S", 0)
    monkeypatch.setattr(viewing, "PUNCTUAL_S", math.inf)
    monkeypatch.setattr(event_filter, "REPEAT_DELAY_S", 3600)


def count_checks():
    return mock.patch.object(owners, "read", wraps=owners.read)


def test_only_a_punctual_unchanged_view_is_a_repeat():
    repeats = viewing.ViewingRepeats()

    def record(now, name="zoe", typing=False, views=True):
        body = encode_typing_for_desk(name, "anna", "Anna", typing=typing, viewing=views)
        return repeats.record(body, now)

    assert [record(now) for now in (0, 4, 9, 13)] == [False, True, False, True]
    assert not any([record(14, views=False), record(15), record(16, "max"), record(17)])
    assert not any([record(18, typing=True), record(19, typing=True), record(20)])
    assert not repeats.record(encode_customer("zoe", "Zoe"), 21)


async def test_one_check_covers_the_viewer_and_the_colleagues(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.customer("zoe", "sales")
        seller, lead, other = [await shop.agent(name) for name in ("seller", "lead", "supporter")]
        with count_checks() as read:
            shop.second.on_event(seller.session, VIEWS)
            await receive(lead, Key.TYPING)
        assert (read.call_count, other.events) == (1, [])


@pytest.mark.usefixtures("any_repeat_waits")
async def test_repeats_share_a_check_that_sees_a_lost_transfer(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.customer("zoe", "sales")
        admin = await shop.agent("admin", shop.first)
        seller, other, bot = [await shop.agent(name) for name in ("seller", "supporter", "bot")]
        shop.first.on_event(admin.session, VIEWS)
        await receive(seller, Key.TYPING)
        with count_checks() as read:
            for count in range(2, 7):
                shop.first.on_event(admin.session, VIEWS)
                await receive(bot, Key.TYPING, count)
            shop.network.cut(1, 2)
            await shop.give("zoe", "support")
            shop.second.on_event(bot.session, VIEWS)
            events = await receive(other, Key.TYPING, 6)
        assert [event["user"] for event in events] == ["admin"] * 5 + ["bot"]
        assert (read.call_count, len(received(seller, Key.TYPING))) == (1, 1)


@pytest.mark.usefixtures("any_repeat_waits")
async def test_a_lone_repeat_arrives(tmp_path, monkeypatch):
    monkeypatch.setattr(event_filter, "REPEAT_DELAY_S", 0.01)
    async with open_shop(tmp_path) as shop:
        await shop.customer("zoe", "sales")
        admin, seller = await shop.agent("admin"), await shop.agent("seller")
        for count in range(1, 4):
            shop.second.on_event(admin.session, VIEWS)
            await receive(seller, Key.TYPING, count)


async def test_presence_reads_nothing_for_an_assignment_or_a_departure(tmp_path, monkeypatch):
    monkeypatch.setattr("zmqchat.cluster.engine.LINGER_S", 0.01)
    # After a pause of the process, her status would first be unknown, which needs a check.
    monkeypatch.setattr("zmqchat.cluster.presence.ClusterPresence.hold_until", mock.Mock())
    async with open_shop(tmp_path) as shop:
        await shop.customer("zoe", "sales")
        seller, zoe = await shop.agent("seller"), await shop.second.enter("zoe")
        await shop.second.publish_session(zoe.session)
        shop.second.cluster.flush_online()
        await receive(seller, Key.OPEN)
        with count_checks() as read:
            await shop.give("zoe", to="lead")
            await receive(seller, Key.CASE)
            await shop.settle()
            zoe.leave()
            shop.second.cluster.flush_online()
            await receive(seller, Key.CLOSE)
        assert read.call_count == 1  # for the CASE event
