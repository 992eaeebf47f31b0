"""A closed shop says once when it is back, and the customer keeps waiting."""

import asyncio
import contextlib
from datetime import UTC, datetime, timedelta

import pytest

from tests.features.messengers.receiving.shop import ANN, BOB, Fast, open_shop, says, text_file
from tests.support.browser.staff import Staff
from tests.support.client import eventually
from tests.support.cluster_processes import ClusterProcesses
from tests.support.messengers.api import MockBridge
from zmqchat.errors import StoreUnavailable
from zmqchat.features.messengers.interface.errors import RejectedError
from zmqchat.features.messengers.interface.updates import OutsideUser
from zmqchat.features.messengers.receiving.appending import MessageAppender
from zmqchat.features.messengers.receiving.intake import MessengerIntake
from zmqchat.features.messengers.sending import departure
from zmqchat.i18n.catalogues import languages
from zmqchat.i18n.translator import ChatTranslator
from zmqchat.protocol.channels import Capabilities, ReplyRoute
from zmqchat.store.cases import cases
from zmqchat.store.channels.automatic_replies import describe_opening, get_announced_opening
from zmqchat.store.models import MessageTable
from zmqchat.store.outbound.channel_answers import QueuedAnswer

DAYS = ("mon", "tue", "wed", "thu", "fri", "sat", "sun")


async def open_in(shop, days):
    """Open on only one day of the week, and return the away reply."""
    day = datetime.now(UTC) + timedelta(days=days)
    week = {f"hours.{one}": "closed" for one in DAYS} | {
        f"hours.{DAYS[day.weekday()]}": "9:00-17:00"
    }
    await shop.change("site/shop", week | {"hours.time_zone": "UTC"})
    return f"Your message has arrived. Back on {day:%A} at 09:00 UTC."


@contextlib.asynccontextmanager
async def closed_shop(folder, **members):
    account = {"awayReply": True, "automatic": False}
    async with open_shop(folder, type("Kind", (Fast,), members), account=account) as shop:
        await shop.change("site/shop", {"origins": ["https://shop.example"]})
        await shop.save(site="shop")
        yield shop, await open_in(shop, 3)


async def test_it_leaves_only_the_question_unread(tmp_path):
    async with closed_shop(tmp_path) as (shop, away):
        await shop.receive(says("a"))
        (row,) = await shop.call("/api/conversations")
        assert (row["lastMessage"]["msg"], row["unread"]) == (away, 1)


async def test_a_messenger_without_a_site_has_the_hours_of_the_only_site(tmp_path):
    async with open_shop(tmp_path, Fast, account={"awayReply": True}) as shop:
        await shop.change("site/shop", {"origins": ["https://shop.example"]})
        away = await open_in(shop, 3)
        [received] = await shop.receive(says("a"))
        assert await shop.texts() == ["a", away]

        def days_to_deadline(customer):
            now_ms = int(datetime.now(UTC).timestamp() * 1000)
            return (
                shop.store.deadline_rules.deadline(customer, now_ms, team=None) - now_ms
            ) / 86_400_000

        assert days_to_deadline(received.customer) > 2
        assert days_to_deadline("v-0123456789abcdef") < 1  # a chat has the hours of the desk

        await shop.change("site/other", {"origins": ["https://other.example"]})
        await shop.receive(says("b", BOB))
        assert await shop.texts(BOB) == ["b"]
        assert days_to_deadline(received.customer) < 1


async def test_one_reply_per_customer_and_period(tmp_path):
    async with closed_shop(tmp_path) as (shop, away):
        await shop.receive(says("a"), says("b"), says("c", BOB))
        await shop.receive(says("a"), says("d"))
        assert await shop.texts() == ["a", "b", away, "d"]
        assert await shop.texts(BOB) == ["c", away]
        bob = (await shop.address(BOB)).customer
        await shop.wait_for_states(bob, "sent")
        assert await shop.store.read(cases.needs_answer, bob)
        later = await open_in(shop, 4)
        await shop.receive(says("e", BOB))
        assert await shop.texts(BOB) == ["c", away, "e", later]


async def test_a_lost_commit_and_rival_intakes_leave_one_reply(tmp_path, monkeypatch):
    reply = MessageAppender.reply

    def crash(appender):
        reply(appender)
        raise StoreUnavailable("gone")

    async with closed_shop(tmp_path) as (shop, away):
        with monkeypatch.context() as patch:
            patch.setattr(MessageAppender, "reply", crash)
            with pytest.raises(StoreUnavailable):
                await shop.receive(says("a"))
        rivals = {text: MessengerIntake(shop.services, lambda: None) for text in "abc"}
        await asyncio.gather(
            *(one.receive(shop.messenger, [says(text)]) for text, one in rivals.items())
        )
        assert sorted(await shop.texts()) == [away, "a", "b", "c"]


@pytest.mark.cluster
def test_two_nodes_store_one_reply_per_customer(tmp_path):
    hours = {DAYS[(datetime.now(UTC).weekday() + 3) % 7]: "9:00-17:00", "time_zone": "UTC"}
    with MockBridge() as bridge:
        keys = bridge.settings(tmp_path, away_reply=True) | {"support": {"hours": hours}}
        with ClusterProcesses(tmp_path, nodes=2, auth={"mode": "accounts"}, **keys) as cluster:
            bridge.nodes = lambda: cluster.urls
            bodies = ({"user": {"id": str(n // 6)}, "id": str(n), "text": "Hi?"} for n in range(30))
            requests = [bridge.post("messages", body) for body in bodies]
            assert {one.result().status for one in requests} == {200}
            query = MessageTable.select(MessageTable.conversation).where(MessageTable.is_interim)
            with Staff(cluster).transactions() as transactions:
                replies = list(query.tuples().execute(transactions.database))
    assert len(replies) == len(set(replies)) == 5


async def test_it_follows_a_download_in_the_customers_language(tmp_path):
    user = OutsideUser("3", language="de")
    async with closed_shop(tmp_path) as (shop, _):
        await shop.receive(says("a", user, files=(text_file("x"),)))
        await eventually(lambda: shop.texts(user), bool)
        assert "um 09:00 UTC" in (await shop.texts(user))[1]


@pytest.mark.parametrize("hours", ["", "0:00-24:00"])
async def test_an_open_shop_sends_none(tmp_path, hours):
    async with closed_shop(tmp_path) as (shop, _):
        await shop.change("site/shop", {f"hours.{day}": hours for day in DAYS})
        await shop.receive(says("a"))
        assert await shop.texts() == ["a"]


async def test_it_needs_the_switch_and_a_question(tmp_path):
    async with closed_shop(tmp_path) as (shop, away):
        await shop.save(awayReply=False)
        await shop.receive(says("a"))
        await shop.act("done", seq=1)
        await shop.save(awayReply=True)
        await shop.receive(says("Thanks"))
        await shop.receive(says("c"))
        assert await shop.texts() == ["a", "Thanks", "c", away]


@pytest.mark.parametrize("can", [Capabilities(quota=1), Capabilities(window_s=60)])
async def test_it_respects_the_window_and_the_agents_quota(tmp_path, can):
    async with closed_shop(tmp_path, capabilities=can) as (shop, _):
        await shop.receive(says("a", ANN, sent_at_ms=1000))
        assert await shop.texts() == ["a"]


async def test_a_failed_reply_is_not_sent_after_the_opening(tmp_path):
    async def refuse(*_):
        raise RejectedError("no")

    async with closed_shop(tmp_path, send=refuse) as (shop, _):
        [received] = await shop.receive(says("a"))
        await shop.wait_for_states(received.customer, "refused")
        assert await shop.store.read(cases.needs_answer, received.customer)
        _, reply = await shop.messages()
        retry = QueuedAnswer(0, reply, ReplyRoute(), 2, is_automatic=True, is_claimed=False)
        plan, opens_at = (departure.plan, [retry], Capabilities()), get_announced_opening(reply)
        assert (await shop.store.read(*plan, opens_at - 1)).piece.text == reply.msg
        assert (await shop.store.read(*plan, opens_at)).state == "failed"


def describe(language, opening):
    times = (datetime.fromisoformat(one) for one in ("2027-03-26T23:30Z", opening))
    now_ms, opens_at = (int(one.timestamp() * 1000) for one in times)
    return describe_opening(ChatTranslator(language), "Europe/Berlin", now_ms, opens_at)


@pytest.mark.parametrize(
    ("opening", "expected"),
    [
        ("2027-03-27T08:00Z", "at 09:00 CET"),
        ("2027-03-29T07:00Z", "on Monday at 09:00 CEST"),
        ("2027-04-03T07:00Z", "on 3 April 2027 at 09:00 CEST"),
    ],
)
def test_the_opening_is_in_the_shops_time(opening, expected):
    assert describe("en", opening) == f"Your message has arrived. Back {expected}."


@pytest.mark.long
def test_every_language_has_its_own_text():
    for language in languages().keys() - {"en"}:
        text = describe(language, "2027-03-29T07:00Z")
        assert "CEST" in text
        assert "Monday" not in text
        assert "arrived" not in text
