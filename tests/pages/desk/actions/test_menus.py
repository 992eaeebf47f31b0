"""The menus above the conversation and beside "Send"."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.speech import hears

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_menu_works_by_keyboard(staff, windows):
    customer = windows.peers.customer(staff.urls[0], "Ilse", "hello")
    colleague = staff.peer(windows, staff.hire("Jon"))
    desk = staff.desk(windows, staff.hire("Kira"))
    page, keys, focused = desk.page, desk.page.keyboard, desk.page.locator(":focus")
    desk.select("Ilse")
    desk.sees("hello")
    page.locator("#case-more").press("Enter")
    expect(focused).to_have_id("case-label")
    is_accessible(page)
    for key, item in (("ArrowDown", "case-urgent"), ("c", "copy-link"), ("Home", "case-label")):
        keys.press(key)
        expect(focused).to_have_id(item)
    keys.press("Escape")
    expect(focused).to_have_id("case-more")

    # An item keeps its meaning if a colleague is faster, and its shortcut works in the menu.
    keys.press("Enter")
    colleague.request(f"/api/conversations/{customer.user}/case", {"act": "urgent"})
    expect(page.locator("#case-urgency")).to_have_text("Urgent")
    with page.expect_request("**/case") as request:
        keys.press("Alt+x")
    assert request.value.post_data_json["act"] == "urgent"
    expect(page.get_by_role("menu")).to_have_count(0)
    desk.act("No longer urgent")
    expect(page.locator("#case-urgency")).to_be_empty()


def test_send_and_snooze_sends_only_once_a_time_is_chosen(staff, windows):
    customer = windows.peers.customer(staff.urls[0], "Lena", "Is it back in stock?")
    desk = staff.desk(windows, staff.hire("Milo"))
    page = desk.page
    desk.select("Lena")
    desk.sees("Is it back in stock?")
    desk.box.fill("cancelled")
    desk.send_with("Send and snooze")
    page.keyboard.press("Escape")
    expect(desk.box).to_have_value("cancelled")

    desk.box.fill("I will ask")
    desk.send_with("Send and snooze")
    page.get_by_role("option", name="Until the customer writes").click()
    customer.sees("I will ask")
    assert "cancelled" not in customer.texts()
    desk.return_to("Lena")
    expect(desk.bubble("I will ask").locator(".author")).to_have_text("You")
    expect(page.locator("#case-timing")).to_have_text("snoozed until the customer writes")


def test_done_case_cannot_be_snoozed_and_stays_done_after_an_undone_handover(staff, windows):
    windows.peers.customer(staff.urls[0], "Nora", "hello")
    staff.hire("Otto")
    desk = staff.desk(windows, staff.hire("Pia"))
    page = desk.page
    desk.select("Nora")
    desk.sees("hello")
    desk.box.fill("all set")
    desk.box.press("Alt+Enter")
    desk.return_to("Nora")
    desk.box.fill("one more thing")
    expect(page.locator("#case-done")).to_have_text("Reopen")
    for button in ("#case-snooze", "#send-snooze"):
        expect(page.locator(button)).to_have_attribute("disabled", "")

    desk.assign("Otto")
    hears(page, "Assigned Nora to Otto", exact=True)
    page.keyboard.press("Alt+r")
    expect(desk.log.get_by_text("marked this as done")).to_have_count(2)
    expect(page.locator("#case-done")).to_have_text("Reopen")
    expect(page.locator("#case-assign-text")).to_have_text("You")


def test_a_late_response_hides_no_newer_entry(staff, windows):
    quinn, rosa = (windows.peers.customer(staff.urls[0], one, "hello") for one in ("Quinn", "Rosa"))
    colleague = staff.peer(windows, staff.hire("Sven"))
    for customer in (quinn, rosa):
        note = {"msg": f"about {customer.user}"}
        colleague.request(f"/api/conversations/{customer.user}/entries", note)
    desk = staff.desk(windows, staff.hire("Tina"))
    desk.select("Quinn")
    expect(desk.log).to_contain_text(f"about {quinn.user}")

    def respond_after_a_change(route):
        response = route.fetch()
        colleague.request(f"/api/conversations/{rosa.user}/case", {"act": "done", "seq": 1})
        expect(desk.log).to_contain_text("marked this as done")
        route.fulfill(response=response)

    desk.page.route(f"**/{rosa.user}/entries", respond_after_a_change, times=1)
    desk.select("Rosa")
    expect(desk.log).to_contain_text(f"about {rosa.user}")
    expect(desk.log).to_contain_text("marked this as done")
