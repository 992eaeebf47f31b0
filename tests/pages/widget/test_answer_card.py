"""The card that previews an answer while the chat is closed."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import passes_axe
from tests.support.browser.phones import PHONE, TOUCH
from tests.support.browser.sites import AGENT, open_page, who
from tests.support.browser.timers import hold_timers

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

PHONE_TIMEOUT_MS = 10_000  # as in widget/answer-card.js
CAPTURE_TIMER = """(delay) => {
    const start = setTimeout;
    window.setTimeout = (fn, ms) => (ms === delay ? void (window.fireTimer = fn) : start(fn, ms));
}"""


def test_card_follows_edits_and_survives_a_reload(windows, shop, agent):
    address = shop.origin + shop.page(f'zmqchat("identify", {who("card", "Paula")})')
    widget = open_page(windows, address)
    page, card = widget.page, widget.card
    widget.launcher.click()
    widget.say("is it in stock?")
    page.reload()
    expect(widget.bubble("is it in stock?")).to_be_visible()
    expect(page.locator("zmqchat-widget .panel")).to_have_css("animation-name", "none")
    assert page.evaluate("document.activeElement === document.body")

    expect(widget.status).to_have_text("Connected")
    widget.close()
    page.locator("#own").focus()
    agent.say("<b>no</b>", to=widget.user)
    announcer = page.locator("zmqchat-widget [aria-live=polite]")
    expect(announcer).to_have_text("New message from Support: <b>no</b>")
    expect(page.locator("#own")).to_be_focused()
    passes_axe(page)
    seq = agent.sees("<b>no</b>")["seq"]
    path = f"/api/conversations/{widget.user}/messages/{seq}"
    agent.request(path, {"act": "edit", "msg": "tomorrow"})
    expect(card).to_contain_text("tomorrow")
    agent.request(path, {"act": "withdraw"})
    expect(card).to_be_hidden()
    widget.is_labelled("Open chat")

    agent.say("it has arrived", to=widget.user)
    page.set_viewport_size(PHONE)  # a zoomed window, where the card does not expire
    page.add_init_script(f"({CAPTURE_TIMER})({PHONE_TIMEOUT_MS})")
    page.reload()
    expect(card).to_contain_text("it has arrived")
    assert not page.evaluate("'fireTimer' in window")
    card.get_by_role("button", name="Dismiss message").press("Enter")
    expect(card).to_be_hidden()
    expect(widget.launcher).to_be_focused()
    widget.is_labelled("Open chat, 1 unread")


def test_card_on_a_phone_opens_the_chat_or_expires(windows, shop, agent):
    windows.context = {"viewport": PHONE, **TOUCH}
    widget = open_page(windows, shop.origin + shop.page())
    widget.launcher.tap()
    widget.is_new()
    widget.page.reload()
    widget.is_labelled("Open chat")
    hold_timers(widget.page, PHONE_TIMEOUT_MS)
    agent.say("can we help?", to=widget.user)
    expect(widget.card.get_by_text("can we help?")).to_have_css("-webkit-line-clamp", "2")
    widget.card.tap()
    expect(widget.box).to_be_focused()
    expect(widget.card).to_be_hidden()

    widget.page.reload()
    widget.page.evaluate(CAPTURE_TIMER, PHONE_TIMEOUT_MS)
    agent.say("still there?", to=widget.user)
    expect(widget.card).to_contain_text("still there?")
    widget.page.evaluate("fireTimer()")
    expect(widget.card).to_be_hidden()
    expect(widget.page.locator("zmqchat-widget .count")).to_be_visible()


def test_an_erasure_removes_the_card(windows, admin_shop):
    windows.expect_outage()
    shop, staff = admin_shop
    widget = open_page(windows, shop.origin + shop.page())
    widget.launcher.click()
    widget.say("is it in stock?")
    user = widget.user
    widget.close()
    staff.peer(windows, AGENT).say("it has arrived", to=user)
    expect(widget.card).to_contain_text("it has arrived")
    widget.is_labelled("Open chat, 1 unread")
    staff.erase(user)
    expect(widget.card).to_be_hidden()
    widget.is_labelled("Open chat")
