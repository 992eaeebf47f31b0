"""Replying to, editing, withdrawing and scheduling messages."""

import re
import time

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.pages import ADDRESSES
from tests.support.browser.phones import SMALL_PHONE, fits
from tests.support.browser.speech import hears

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def change(peer, conversation, seq, **body):
    peer.request(f"/api/conversations/{conversation}/messages/{seq}", body)


def test_an_agent_replies_edits_and_schedules(staff, windows):
    customer = windows.peers.customer(staff.urls[0], "Odile", "Order 17")
    desk = staff.desk(windows, staff.hire("Pavel"))
    page, keys, dialog = desk.page, desk.page.keyboard, desk.page.get_by_role("dialog")
    question, answer = (page.locator(f".message[data-seq='{seq}']") for seq in (1, 2))
    desk.select("Odile")
    desk.sees("Order 17")
    desk.box.press("Shift+Tab")
    expect(question).to_be_focused()  # reading back starts at the newest row
    keys.press("ArrowUp")
    expect(page.locator(".day")).to_be_focused()

    change(customer, customer.user, 1, act="edit", msg="Order 71")
    hears(page, "Odile: Order 71")
    desk.sees("Order 71")
    expect(desk.person("Odile")).to_contain_text("Order 71")
    question.get_by_role("button", name="Edited").click()
    expect(dialog).to_contain_text("Order 17")
    keys.press("Escape")
    question.hover()
    expect(question.locator(".message-toolbar button")).to_have_count(1)
    question.get_by_role("button", name="Reply").click()
    desk.say("Monday")
    assert customer.sees("Monday")["replyTo"] == 1
    answer.get_by_role("button", name="In reply to Odile: Order 71").press("Enter")
    expect(question).to_be_focused()

    desk.box.fill("Has it arrived?")
    page.mouse.move(0, 0)
    question.focus()
    for key in ("ArrowDown", "Tab", "Tab", "Tab", "Enter"):  # past the quote and Reply
        keys.press(key)
    expect(dialog.get_by_role("textbox")).to_be_focused()
    keys.type(" week\n")
    expect(answer).to_contain_text("Monday week")
    expect(desk.box).to_be_focused()
    keys.press("ArrowUp")  # in a draft, it only moves the caret
    expect(desk.box).to_be_focused()

    scheduled = page.locator("#scheduled li")
    desk.send_with("Send later")
    dialog.get_by_role("option", name="Pick a date").click()
    dialog.get_by_label("Date and time").fill("2020-01-01T09:00")
    keys.press("Enter")
    expect(dialog.get_by_role("alert")).to_contain_text("Choose a future time")
    dialog.get_by_role("option", name="In 2 hours").click()
    expect(desk.box).to_have_value("")
    expect(scheduled).to_contain_text("Has it arrived?")
    answer.hover()
    is_accessible(page)
    scheduled.get_by_role("button", name="Cancel").click()
    expect(desk.box).to_have_value("Has it arrived?")
    keys.press("Alt+g")
    dialog.get_by_role("listbox").press("Enter")
    expect(desk.box).to_have_value("")
    later = {
        "msg": "Any news?",
        "receiver": customer.user,
        "deliverAt": int(time.time() + 3600) * 1000,
    }
    staff.peer(windows, staff.hire("Rosa")).request("/api/messages", later)
    page.reload()
    expect(scheduled).to_have_count(1)
    expect(page.locator("#colleagues-scheduled li")).to_have_text([re.compile("Rosa.*Any news")])
    assert "Has it arrived?" not in customer.texts()
    scheduled.get_by_role("button", name="Send now").click()
    assert "replyTo" not in customer.sees("Has it arrived?")
    expect(scheduled).to_have_count(0)


def test_a_customer_on_a_phone_replies_and_withdraws(staff, windows):
    windows.expect_outage()  # one request is refused
    windows.context = {"viewport": SMALL_PHONE, "has_touch": True}
    agent = staff.peer(windows, staff.hire("Quinn"))
    customer = windows.customer(staff.urls[0])
    page, dialog = customer.page, customer.page.get_by_role("dialog")
    first, answer, reply = (page.locator(f".message[data-seq='{seq}']") for seq in (1, 2, 3))

    def act(message, name):
        message.dispatch_event("pointerdown", {"pointerType": "touch"})
        message.get_by_role("button", name=name, exact=True).tap()

    customer.box.fill("My PIN is 1234")
    customer.box.press("Control+Enter")
    user = agent.sees("My PIN is 1234")["conversation"]
    expect(first.locator(".author")).to_have_text("You")
    expect(customer.status).to_have_accessible_name("")  # not the node's name
    agent.say("Please remove that", to=user)
    act(answer, "Reply")
    expect(customer.box).to_be_focused()
    customer.box.fill("Sorry")
    customer.box.press("Control+Enter")
    assert agent.sees("Sorry")["replyTo"] == 2
    change(agent, user, 2, act="edit", msg="Please withdraw that message, and never share your PIN")
    expect(reply).to_contain_text("Please withdraw")
    expect(answer).to_contain_text("Edited")
    expect(answer.get_by_role("button", name="Edited")).to_have_count(0)

    expect(page.locator("#log .message")).to_have_count(3)  # nothing is left unsent
    customer.box.press("ArrowUp")
    expect(dialog.get_by_role("textbox")).to_have_value("Sorry")
    dialog.get_by_role("button", name="Cancel").tap()
    act(first, "Edit")
    dialog.get_by_role("textbox").fill(" ")
    dialog.get_by_role("button", name="Save").tap()
    expect(dialog.get_by_role("alert")).to_contain_text("Not changed")
    expect(dialog).to_contain_text("can still see the original text")
    dialog.get_by_role("button", name="Cancel").tap()
    act(first, "Withdraw")
    expect(dialog).to_contain_text("Withdraw this message?")
    expect(dialog).not_to_contain_text("can still see")
    dialog.get_by_role("button", name="Withdraw").tap()
    expect(first.locator(".text")).to_have_text("Message withdrawn")
    expect(page.locator("dialog[open]")).to_have_count(0)

    page.clock.set_fixed_time(page.evaluate("Date.now() / 1000") + 3600)
    reply.dispatch_event("pointerdown", {"pointerType": "touch"})
    expect(reply.locator(".message-toolbar button")).to_have_count(1)  # too late to edit
    fits(page)


def test_a_quote_of_an_unloaded_message_catches_up_after_a_reconnect(staff, windows):
    windows.expect_outage()
    customer = windows.peers.customer(staff.urls[0], "Rosa", "Size M", "Hello?", "Anyone?")
    customer.request("/api/messages", {"msg": "In blue", "replyTo": 1})

    def prepare(page):
        def shorten(route):
            route.continue_(url=route.request.url.replace("limit=100", "limit=2"))

        page.route("**/getHistoryChat/**", shorten)
        page.add_init_script(
            """window.WebSocket = class extends WebSocket {
                constructor(...args) { super(...args); window.socket = this; }
            };"""
        )

    desk = staff.desk(windows, staff.hire("Stefan"), prepare=prepare)
    page, quote = desk.page, desk.log.locator(".quote")
    desk.select("Rosa")
    expect(quote).to_contain_text("Size M")
    expect(desk.bubble("Size M")).to_have_count(0)

    expect(desk.status).to_have_attribute("data-state", "online")
    page.route(ADDRESSES, lambda route: route.abort())
    page.evaluate("socket.close()")
    expect(desk.status).not_to_have_attribute("data-state", "online")
    change(customer, customer.user, 1, act="edit", msg="Size L")
    page.unroute(ADDRESSES)
    expect(quote).to_contain_text("Size L")
    quote.click()
    expect(desk.bubble("Size L")).to_have_attribute("aria-current", "true")
