"""Customers rate a conversation that is done, on any node, and agents see the rating."""

from pathlib import Path

import pytest

from tests.chat.two_nodes import Client, two_nodes
from tests.support.cases import author_of
from tests.support.client import DESK, Event, until
from zmqchat.errors import Refused
from zmqchat.protocol.cases import Rating
from zmqchat.protocol.client_events import Key, Rate
from zmqchat.store.cases.case_events import Close, Reopen


def events_with_key(client: Client, key: Key) -> list[Event]:
    """The data of a client's events with this key."""
    return [event["data"] for event in client.events if event["key"] == key]


def entries(desk: Client) -> list[tuple[str, str, str]]:
    """The kind, author and text of each entry that a desk has received."""
    found = (case["entry"] for case in events_with_key(desk, Key.CASE))
    return [(entry["kind"], entry["author"], entry["msg"]) for entry in found if entry]


async def wait_for_rate_event(client: Client, **expected: object) -> None:
    """Wait until the customer's last RATE event matches."""
    expected = {"mayRate": True, "rating": None, "msg": ""} | expected
    await until(
        f"{expected}", lambda: events_with_key(client, Key.RATE)[-1:] == [expected], lambda: client
    )


async def test_customer_rates_a_done_conversation(tmp_path: Path) -> None:
    """Sessions on both nodes and later ones are notified; legacy clients are not."""
    async with two_nodes(tmp_path) as (here, there, _):
        phone, original = await here.enter("u1"), await here.enter("u1", v1=False)
        desk = await there.enter(DESK)
        agent = desk.session.identity
        await here.say(phone, "help")
        await there.cases.act(agent, "u1", Close(author_of(agent)))
        await wait_for_rate_event(phone)
        here.on_event(phone.session, Rate(Rating.BAD, "slow"))
        await wait_for_rate_event(phone, rating="bad", msg="slow")
        await until(
            "the rating at the desk",
            lambda: entries(desk)[-1:] == [("bad", "u1", "slow")],
            lambda: entries(desk),
        )
        laptop = await there.enter("u1")
        await there.publish_session(laptop.session)
        await wait_for_rate_event(laptop, rating="bad", msg="slow")
        with pytest.raises(Refused, match="only customers"):
            there.on_event(desk.session, Rate(Rating.GOOD))

        await there.cases.act(agent, "u1", Reopen(author_of(agent)))
        for client in (phone, laptop):
            await wait_for_rate_event(client, mayRate=False)
        here.on_event(phone.session, Rate(Rating.GOOD))  # it was in transit
        await until(
            "an answer", lambda: len(events_with_key(phone, Key.RATE)) == 4, lambda: phone.events
        )
        await wait_for_rate_event(phone, mayRate=False)
        assert {event["key"] for event in original.events} == {Key.MESSAGE}


async def test_last_rating_sent_during_a_write_is_stored(tmp_path: Path) -> None:
    async with two_nodes(tmp_path) as (here, there, _):
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        await here.say(customer, "help")
        await there.cases.act(desk.session.identity, "u1", Close(author_of(desk.session.identity)))
        await wait_for_rate_event(customer)
        for text in ("", "quick", "quick & kind"):
            here.on_event(customer.session, Rate(Rating.GOOD, text))
        await wait_for_rate_event(customer, rating="good", msg="quick & kind")
        here.on_event(customer.session, Rate(Rating.BAD))
        await wait_for_rate_event(customer, rating="bad")


async def test_customer_is_asked_again_after_saying_thanks(tmp_path: Path) -> None:
    """The page hides its rating form after any message."""
    async with two_nodes(tmp_path) as (here, there, _):
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        await here.say(customer, "help")
        await there.cases.act(desk.session.identity, "u1", Close(author_of(desk.session.identity)))
        await wait_for_rate_event(customer)
        await here.say(customer, "Thanks!")
        await until(
            "a new offer", lambda: len(events_with_key(customer, Key.RATE)) == 2, lambda: customer
        )
        await wait_for_rate_event(customer)
