"""Unsent messages are retained and retried; only the user can discard them."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.pages import CustomerPage, Windows, pin
from tests.support.browser.traffic import Event, Traffic, Wire, wait_for
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

NODES = 2

STATES = '.message[data-state="{}"]'


def test_pending_messages_are_sent_after_a_reload(windows: Windows, urls: list[str]) -> None:
    """Once and in order; the draft stays too, even if unsaved."""
    traffic = Traffic(lets_out=lambda wire, event: wire.number > 1 or event["key"] != Key.MESSAGE)
    customer = windows.named_customer(urls[0], "Ulrike", prepare=traffic.prepare)
    for text in ("one", "two"):
        customer.say(text)
    wait_for(customer, 1, lambda: traffic.sent(Key.MESSAGE))
    customer.box.fill("not yet")
    customer.page.reload()
    for text in ("one", "two"):
        customer.sees(text)
    assert customer.texts() == ["one", "two"]
    expect(customer.box).to_have_value("not yet")
    ids = [data["clientId"] for data in traffic.sent(Key.MESSAGE)]
    assert set(ids[:-1]) == {ids[0]} != {ids[-1]}  # the second message waits for the first


def test_refused_messages_are_retried_or_left_to_the_user(
    windows: Windows, urls: list[str]
) -> None:
    """A temporary refusal is retried with the same client id. Others are left to the user."""
    busy = {"code": "busy", "msg": "later", "retryable": True}
    final = {"code": "x", "msg": "not today", "retryable": False}
    refusals = {"patience": [busy, busy], "again": [final], "never": [final]}

    def refuse(wire: Wire, event: Event) -> bool:
        if event["key"] != Key.MESSAGE or not (left := refusals[event["data"]["msg"]]):
            return True
        wire.answer(
            {"key": Key.ERROR, "data": {**left.pop(), "clientId": event["data"]["clientId"]}}
        )
        return False

    traffic = Traffic(lets_out=refuse)
    customer = windows.named_customer(urls[0], "Xerxes", prepare=traffic.prepare)
    customer.say("patience")
    customer.sees("patience")
    ids = [data["clientId"] for data in traffic.sent(Key.MESSAGE)]
    assert (len(ids), len(set(ids))) == (3, 1)

    customer.say("again")
    customer.say("never")
    refused = customer.page.locator(STATES.format("refused"))
    expect(refused).to_have_count(2)
    customer.page.reload()
    expect(refused).to_have_count(2)
    expect(refused.first).to_contain_text("Not sent: not today")
    assert len(traffic.sent(Key.MESSAGE)) == 5
    customer.bubble("again").get_by_role("button", name="Try again").click()
    customer.sees("again")
    customer.bubble("never").get_by_role("button", name="Delete").click()
    customer.page.reload()
    customer.sees("again")
    assert customer.texts() == ["patience", "again"]
    assert len(traffic.sent(Key.MESSAGE)) == 6  # stored messages are no longer pending


def test_another_tab_sends_a_pending_message_once(windows: Windows, urls: list[str]) -> None:
    """A second tab sends what the first one could not; both show a single message."""
    traffic = Traffic(
        lets_out=lambda _wire, event: event["key"] != Key.MESSAGE,
        lets_in=lambda _wire, event: event["key"] not in {Key.MESSAGE, Key.ACK},
    )
    first = windows.named_customer(urls[0], "Yolanda", prepare=traffic.prepare)
    first.say("from a tab")
    wait_for(first, 1, lambda: traffic.sent(Key.MESSAGE))
    page = first.page.context.new_page()
    pin(page, urls[1])
    page.goto(f"{urls[0]}/")
    second = CustomerPage(page)
    second.enter("Yolanda")
    second.sees("from a tab")
    assert second.texts() == ["from a tab"]
    expect(first.bubble("from a tab")).to_have_count(0)  # no longer pending here
    first.page.reload()
    first.sees("from a tab")
    assert first.texts() == ["from a tab"]
