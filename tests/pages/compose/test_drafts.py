"""Drafts, and how the browser retains them until the message is stored."""

from typing import Any

import pytest
from playwright.sync_api import Page, expect

from tests.support.browser.contexts import DENY
from tests.support.browser.pages import CustomerPage, Windows
from tests.support.browser.traffic import Traffic, wait_for
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

KEPT = """() => Object.entries(localStorage)
    .filter(([key]) => key.startsWith("zmqchat-draft/"))
    .map(([key, value]) => [decodeURIComponent(key.split("/").pop()), JSON.parse(value).text])"""


def kept(page: Page) -> Any:
    """Return the drafts in browser storage, by conversation."""
    return dict(page.evaluate(KEPT))


def test_a_draft_is_cleared_when_another_tab_sends_it(windows: Windows, urls: list[str]) -> None:
    """It stays if it was edited here meanwhile."""
    customer = windows.named_customer(urls[0], "Alma")
    customer.box.fill("where is it?")
    customer.page.wait_for_function("() => JSON.stringify(localStorage).includes('where is it')")
    other = CustomerPage(customer.page.context.new_page())
    other.page.goto(f"{urls[0]}/")
    other.enter("Alma")
    expect(other.box).to_have_value("where is it?")
    other.box.press("Enter")
    customer.sees("where is it?")
    expect(customer.box).to_have_value("")
    other.box.fill("mine")
    expect(customer.box).to_have_value("mine")  # as a reload would show it
    customer.box.evaluate("(box) => { box.value = 'my own'; }")
    other.box.press("Enter")
    customer.sees("mine")
    expect(customer.box).to_have_value("my own")


def test_a_draft_is_saved_at_once_and_outlives_its_tab(windows: Windows, urls: list[str]) -> None:
    customer = windows.named_customer(urls[0], "Birk")
    expect(customer.box).to_be_focused()  # all listeners are attached by then
    stored = customer.box.evaluate(
        """(box) => {
            box.value = "many letters";
            box.dispatchEvent(new Event("input"));
            return JSON.stringify(localStorage);
        }"""
    )
    assert "many letters" in stored
    assert kept(customer.page) == {"Birk": "many letters"}

    page = customer.page.context.new_page()
    customer.page.close()
    page.goto(f"{urls[0]}/")
    other = CustomerPage(page)
    other.enter("Birk")
    expect(other.box).to_have_value("many letters")
    expect(page.get_by_role("button", name="Send")).to_be_enabled()


def test_a_draft_is_retained_until_its_message_is_settled(
    windows: Windows, urls: list[str]
) -> None:
    """It is deleted when its message is stored or deleted, or its conversation is forgotten.

    While its message is pending, it is retained but not shown in the box.
    """
    held = Traffic(lets_out=lambda wire, event: wire.number > 2 or event["key"] != Key.MESSAGE)
    customer = windows.named_customer(urls[0], "Cleo D", prepare=held.prepare)
    customer.say("on its way")
    wait_for(customer, 1, lambda: held.sent(Key.MESSAGE))
    assert kept(customer.page) == {"Cleo D": "on its way"}
    customer.page.reload()
    expect(customer.bubble("on its way")).to_be_visible()
    wait_for(customer, 2, lambda: held.sent(Key.MESSAGE))
    expect(customer.box).to_have_value("")
    assert kept(customer.page) == {"Cleo D": "on its way"}
    held.wires[-1].close()
    customer.sees("on its way")
    assert kept(customer.page) == {}

    customer.box.fill("never mind")  # starts a new draft
    customer.page.wait_for_function("() => JSON.stringify(localStorage).includes('never mind')")
    assert kept(customer.page) == {"Cleo D": "never mind"}
    held.lets_out = lambda _wire, event: event["key"] != Key.MESSAGE
    customer.box.press("Enter")
    wait_for(customer, 4, lambda: held.sent(Key.MESSAGE))
    client_id = held.sent(Key.MESSAGE)[-1]["clientId"]
    failure = {"code": "forbidden", "msg": "", "retryable": False, "clientId": client_id}
    held.wires[-1].answer({"key": Key.ERROR, "data": failure})
    customer.bubble("never mind").get_by_role("button", name="Delete").click()
    assert kept(customer.page) == {}

    customer.box.fill("secret")
    with customer.page.expect_navigation():
        customer.forget()
    expect(customer.name).to_be_visible()
    assert kept(customer.page) == {}
    assert "secret" not in customer.page.evaluate("JSON.stringify({...localStorage})")


def test_drafts_stay_in_memory_when_storage_is_denied(windows: Windows, urls: list[str]) -> None:
    for name in ("Edda", "Emil"):
        windows.peers.customer(urls[0], name)

    def prepare(page: Page) -> None:
        page.add_init_script(DENY)

    desk = windows.desk(urls[0], prepare=prepare)
    desk.select("Edda")
    desk.box.fill("for Edda")
    desk.select("Emil")
    expect(desk.box).to_have_value("")
    desk.select("Edda")
    expect(desk.box).to_have_value("for Edda")


def test_a_note_survives_a_reload(windows: Windows, urls: list[str]) -> None:
    """It stays separate from the draft of the answer."""
    windows.peers.customer(urls[0], "Fanny")
    desk = windows.desk(urls[0])
    desk.select("Fanny")
    desk.box.fill("half an answer")
    desk.draft_note("half a note")
    desk.page.locator("#picker").set_input_files(__file__)
    expect(desk.page.locator("#file-problem")).to_have_text("Notes cannot have files.")
    desk.page.reload()
    desk.select("Fanny")
    desk.page.get_by_role("button", name="Note (draft)").click()
    expect(desk.note).to_have_value("half a note")
    expect(desk.box).to_be_hidden()
    desk.page.keyboard.press("Alt+Enter")  # must not send the hidden answer
    desk.page.keyboard.press("Escape")
    expect(desk.box).to_be_focused()
    expect(desk.box).to_have_value("half an answer")
