"""The desk on a phone: one pane at a time, operated by its buttons."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.phones import (
    LARGE_TEXT,
    PHONE,
    PHONE_WITH_KEYBOARD,
    SMALL_PHONE,
    TOUCH,
    fits,
)
from tests.support.browser.scrolling import scroll
from tests.support.browser.speech import hears
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_replies_labels_and_assignment_work_by_buttons(staff, windows):
    customer = windows.peers.customer(staff.urls[0], "Thea", "Is it waterproof?")
    ben = staff.peer(windows, staff.hire("Ben"))
    ben.say("One moment", to=customer.user)
    staff.hire("Greta")
    windows.context = {"viewport": SMALL_PHONE, **TOUCH}
    desk = staff.desk(windows, staff.hire("Mina"))
    page, panel = desk.page, desk.page.get_by_role("dialog")
    desk.select("Thea")
    desk.sees("One moment")

    expect(page.locator("#send")).to_be_hidden()  # until there is text
    page.get_by_role("button", name="Add a file, saved reply or note").click()
    is_accessible(page)
    page.get_by_role("menuitem", name="Saved replies").click()
    expect(page.locator("#replies")).to_be_visible()
    desk.log.click(position={"x": 2, "y": 2})
    expect(page.locator("#replies")).to_be_hidden()
    expect(desk.box).to_have_value("")

    desk.act("Label…")
    panel.get_by_role("combobox").fill("Tents")
    panel.get_by_role("option").click()
    expect(page.locator("#customer-case")).to_contain_text("Tents")
    expect(page.locator("#case-labels")).to_be_hidden()  # the name and the wait need the room
    desk.act("Mark as urgent")
    for text in ("Urgent", "waiting", "With Ben"):
        expect(page.locator(".case-status").get_by_text(text)).to_be_in_viewport()

    desk.selected.click()
    customer.say("A long list\n" * 40)
    page.locator("#customer").get_by_role("button", name="1 new message").click()
    expect(page.locator("#newest")).to_be_empty()
    desk.log.hover()  # waits until the layout is stable
    scroll(desk.log, "log => { log.scrollTop = 0; }")
    customer.say("And the pegs?")
    expect(page.locator("#newest")).to_be_visible()
    desk.act("Snooze…")
    expect(desk.log.get_by_text("And the pegs?")).to_be_in_viewport()
    expect(panel).to_have_count(0)

    desk.choose("Assign to…")
    expect(
        panel.get_by_role("option", name="Ben Currently assigned", selected=False)
    ).to_be_visible()
    panel.get_by_label("Add a note").fill("knows tents")
    panel.get_by_role("option", name="Greta").click()
    hears(page, "Assigned Thea to Greta", exact=True)


def test_phone_shows_one_pane_at_a_time(staff, windows):
    """Selecting shows the conversation and Back the lists; unseen messages stay unread."""
    windows.context = {"viewport": PHONE, **TOUCH}
    desk = staff.desk(windows, staff.hire("Anna"))
    windows.peers.customer(staff.urls[0], "Oskar", "are you there?")
    expect(desk.person("Oskar")).to_have_attribute("data-unread", "true")
    expect(desk.log).to_be_hidden()
    desk.person("Oskar").click()
    desk.sees("are you there?")
    back = desk.page.get_by_role("button", name="Back to the lists")
    expect(back).to_be_focused()
    fits(desk.page)
    expect(desk.page.locator("#outlook")).to_contain_text("Oskar is here")
    assert desk.log.bounding_box()["height"] > 0.8 * PHONE["height"]  # the bars take the rest
    desk.page.set_viewport_size(PHONE_WITH_KEYBOARD)
    expect(desk.page.locator("html")).to_contain_class("cramped")
    expect(desk.page.locator("#outlook")).to_be_in_viewport()
    fits(desk.page)
    back.click()
    expect(desk.page).not_to_have_url(re.compile("/desk/c/"))
    expect(desk.person("Oskar")).to_be_focused()
    expect(desk.person("Oskar")).to_have_attribute("data-unread", "false")


def test_waiting_customers_get_the_room(staff, windows):
    """One row of tabs, the checklist after the rows, and a list that stays where it was."""
    for number in range(8):
        windows.peers.customer(staff.urls[0], f"Customer {number}", "hello")
    windows.context = {"viewport": SMALL_PHONE, **TOUCH}
    desk = staff.desk(windows, staff.hire("Anna", role=Role.ADMIN))
    page, rows = desk.page, desk.page.locator("#waiting-panel .person")
    expect(page.locator("#checklist")).to_be_visible()
    expect(rows).to_have_count(8)
    expect(rows.last).to_be_in_viewport(ratio=1)
    rows.last.click()
    desk.sees("hello")
    page.locator("#back").click()
    expect(rows.last).to_be_focused()
    expect(rows.first).to_be_in_viewport(ratio=1)

    page.evaluate(f"() => {{ {LARGE_TEXT} }}")
    assert len({tab.bounding_box()["y"] for tab in page.get_by_role("tab").all()}) == 1
    rows.first.click()
    timing = page.locator("#case-timing")
    expect(timing).to_contain_text("min")
    assert timing.evaluate("(text) => text.scrollWidth <= text.clientWidth")
