"""Typing and viewing indicators: shown immediately and never stale."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.pages import Windows
from tests.support.browser.speech import hears
from tests.support.browser.staff import Staff
from tests.support.browser.timers import pause_clock
from tests.support.browser.traffic import Traffic, wait_for
from tests.support.client import DESK
from zmqchat.protocol.client_events import Key, Typing

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

NODES = 2

FORGOTTEN_MS = 6000
REPEATED_MS = 4000


def test_typing_is_shown_to_the_others(windows: Windows, staff: Staff) -> None:
    """Typing shows until the message arrives. An agent on another node gets a warning."""
    customer = windows.named_customer(staff.urls[0], "Vincent", "from Vincent")
    anna = staff.desk(windows, staff.hire("Anna"))
    anna.select("Vincent")
    line = customer.page.locator("#typing")
    anna.box.press_sequentially("hm")
    expect(line).to_have_text("Support is typing…")
    hears(customer.page, "Support is typing…")
    anna.box.press("Enter")
    expect(line).to_have_text("")
    customer.box.press_sequentially("wait")
    expect(anna.page.locator("#typing")).to_have_text("typing…")
    expect(anna.person("Vincent")).to_contain_text("typing…")
    customer.box.press("Enter")
    anna.sees("wait")
    expect(anna.page.locator("#typing")).to_have_text("")
    expect(anna.person("Vincent").locator(".line")).to_have_text("wait")

    bob = staff.desk(windows, staff.hire("Bob"), node=1)
    bob.select("Vincent")
    warning = anna.page.locator("#colleague-typing")
    bob.box.press_sequentially("I ")
    expect(warning).to_have_text("Bob is writing an answer too")
    expect(anna.page.locator("#outlook")).to_be_hidden()
    expect(customer.page.locator("#typing")).to_have_text("Support is typing…")
    bob.box.blur()
    expect(warning).to_have_text("")
    expect(customer.page.locator("#typing")).to_have_text("")
    expect(bob.page.locator("#colleague-typing")).to_have_text("")  # Anna only reads


def test_typing_expires_unless_refreshed(windows: Windows, urls: list[str]) -> None:
    """For example when the sender's node dies; the user's own other tabs are ignored."""
    windows.peers.customer(urls[0], "Ursula", "from Ursula")
    traffic = Traffic()
    desk = windows.desk(urls[0], prepare=traffic.prepare)
    desk.select("Ursula")
    pause_clock(desk.page)
    hint = {"conversation": "Ursula", "typing": True, "viewing": True}
    traffic.wires[0].answer(
        {"key": Key.TYPING, "data": {**hint, "user": DESK, "displayName": "me"}}
    )
    traffic.wires[0].answer(
        {"key": Key.TYPING, "data": {**hint, "user": "eve", "displayName": "Eve"}}
    )
    line = desk.page.locator("#colleague-typing")

    def render() -> str:
        desk.page.clock.run_for(20)
        return line.inner_text()

    wait_for(desk, 1, render)
    desk.page.clock.run_for(FORGOTTEN_MS - 1000)
    expect(line).to_have_text("Eve is writing an answer too")
    desk.box.fill("Me too")
    desk.box.press("Enter")
    expect(desk.page.locator("#answered-first")).to_contain_text("Eve is writing an answer too")
    desk.box.press("Enter")
    expect(desk.box).to_have_value("")
    desk.page.clock.run_for(2000)
    expect(line).to_have_text("")


def test_typing_is_refreshed_while_it_lasts(windows: Windows, urls: list[str]) -> None:
    """Every 4 s; an idle draft or a hidden page does not count as typing."""
    windows.peers.customer(urls[0], "Xenia", "from Xenia").close()
    traffic = Traffic()
    customer = windows.named_customer(urls[0], "Xenia", prepare=traffic.prepare)
    expect(customer.status).to_have_text("Connected")
    windows.peers.agent(urls[0]).send(Typing(typing=True, viewing=True, conversation="Xenia"))
    expect(customer.page.locator("#typing")).to_have_text("Support is typing…")
    pause_clock(customer.page)
    customer.box.press_sequentially("so")
    wait_for(customer, 1, lambda: traffic.sent(Key.TYPING))
    customer.page.clock.run_for(REPEATED_MS)
    wait_for(customer, 2, lambda: traffic.sent(Key.TYPING))
    customer.page.clock.run_for(REPEATED_MS)
    wait_for(customer, 3, lambda: traffic.sent(Key.TYPING))
    assert [data["typing"] for data in traffic.sent(Key.TYPING)] == [True, True, False]
    customer.box.press_sequentially(".")
    customer.page.evaluate(
        """() => {
            Object.defineProperty(document, "visibilityState", { get: () => "hidden" });
            document.dispatchEvent(new Event("visibilitychange"));
        }"""
    )
    wait_for(customer, 5, lambda: traffic.sent(Key.TYPING))
    assert [data["typing"] for data in traffic.sent(Key.TYPING)][3:] == [True, False]
    assert {data["viewing"] for data in traffic.sent(Key.TYPING)} == {False}
