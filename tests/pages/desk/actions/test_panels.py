"""The panels for assigning and snoozing."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.speech import hears, spoken

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_snooze_and_assign_panels_validate_input_and_add_notes(staff, windows):
    windows.expect_outage()  # one request is refused
    colleague = staff.peer(windows, staff.hire("Joaquin"))
    staff.hire("Quinn")
    customer = windows.peers.customer(staff.urls[0], "Odile", "Where is my label?")
    desk = staff.desk(windows, staff.hire("Pavel"))
    page, keys = desk.page, desk.page.keyboard
    panel = page.get_by_role("dialog")
    desk.select("Odile")
    desk.sees("Where is my label?")

    desk.act("Snooze")
    expect(panel.get_by_label("Remind me to")).to_be_focused()
    expect(panel).to_contain_text("Odile is waiting for an answer")
    expect(panel.get_by_role("option", name="Until the customer writes")).to_have_count(0)
    page.context.grant_permissions(["clipboard-read", "clipboard-write"])
    page.evaluate("navigator.clipboard.writeText('x'.repeat(257))")
    keys.press("ControlOrMeta+v")
    reminder = panel.get_by_label("Remind me to")
    warning = "The text was shortened to 200 characters."
    expect(reminder).to_have_js_property("validationMessage", warning)
    keys.press("ControlOrMeta+a")
    keys.insert_text("ask the carrier")
    expect(reminder).to_have_js_property("validationMessage", "")
    keys.press("ArrowUp")
    panel.get_by_label("Date and time").fill("2020-01-01T09:00")
    keys.press("Enter")
    expect(panel.get_by_role("alert")).to_contain_text("Choose a future time")
    panel.get_by_role("option", name="In 2 hours").click()
    desk.return_to("Odile")
    expect(desk.log).to_contain_text("Pavel snoozed this conversation")
    customer.say("Any news?")
    expect(desk.person("Odile")).to_contain_text("Back: Any news?")
    # An action records the snooze's end at once. After a faster answer, the reminder would be due.
    path = f"/api/conversations/{customer.user}/case"
    colleague.request(path, {"act": "take"})
    expect(desk.log).to_contain_text("Joaquin")
    desk.act("Done")
    expect(page.locator("#answered-first")).to_contain_text("Odile has no answer yet")
    colleague.say("Not yet.", to=customer.user)
    expect(page.locator("#answered-first")).to_be_empty()
    expect(page.locator("#case-reminder")).to_be_empty()
    colleague.request(path, {"act": "give_back", "seen": colleague.user})
    expect(desk.log).to_contain_text("Joaquin gave this conversation back")
    desk.act("Done")
    expect(panel).to_contain_text("Reminder: ask the carrier")
    expect(panel.get_by_role("button", name="Snooze again")).to_be_focused()
    keys.press("Enter")
    desk.return_to("Odile")
    expect(page.locator("#case-reminder")).to_contain_text("ask the carrier")

    desk.draft_note("See https://tracker.example/7.")
    desk.act("Assign to…")
    expect(panel).to_contain_text("You have an unsent note")
    panel.get_by_role("combobox").fill("no such name")
    panel.get_by_label("Add a note").fill("needs")
    expect(panel.get_by_role("button", name="Assign")).to_be_disabled()
    panel.get_by_label("Add a note").fill("")
    keys.press("Escape")
    expect(panel).to_have_count(0)
    desk.note.press("Enter")
    expect(desk.log.get_by_role("link")).to_have_attribute("href", "https://tracker.example/7")

    desk.act("Assign to…")
    expect(panel.get_by_role("option", name="First admin")).to_have_count(1)
    panel.get_by_role("combobox").fill("quin")
    expect(panel.get_by_role("option", name="Joaquin")).to_be_visible()
    expect(panel.get_by_role("option", selected=True)).to_contain_text("0 open, 0 waiting")
    is_accessible(page)
    keys.press("Tab")
    keys.insert_text("needs a refund")
    keys.press("Enter")
    desk.return_to("Odile")
    assert "Assigned Odile to Quinn." in spoken(page)
    expect(desk.log).to_contain_text("needs a refund")
    keys.press("Alt+r")
    expect(desk.log).to_contain_text("Pavel gave this conversation back")
    expect(page.locator("#case-whose")).to_be_empty()


def test_actions_say_what_they_changed_and_what_a_colleague_did(staff, windows):
    windows.expect_outage()  # one request is refused
    customer = windows.peers.customer(staff.urls[0], "Ulla", "Is it waterproof?")
    vera, will = (staff.desk(windows, staff.hire(name)) for name in ("Vera", "Will"))
    for desk in (vera, will):
        desk.select("Ulla")
    vera.say("It is.")
    will.sees("It is.")

    vera.act("Mark as urgent")
    hears(vera.page, "Urgent, and back in Waiting: Ulla", exact=True)
    expect(will.page.locator("#answered-earlier")).to_contain_text("Vera has already answered")

    vera.act("Unassign")
    hears(vera.page, "Unassigned: Ulla", exact=True)
    vera.page.keyboard.press("Alt+r")
    expect(vera.page.locator("#case-assign-text")).to_have_text("You")

    vera.act("Snooze")
    vera.page.get_by_role("dialog").get_by_role("combobox").wait_for()
    path = f"/api/conversations/{customer.user}/case"
    xaver = staff.peer(windows, staff.hire("Xaver"))
    seq = len(xaver.request(f"/chatMsg/getHistoryChat/{customer.user}"))
    xaver.request(path, {"act": "done", "seq": seq})
    vera.page.get_by_role("option", name="In 2 hours").click()
    expect(vera.page.get_by_role("dialog").get_by_role("alert")).to_contain_text("marked as done")


def test_typing_continues_at_the_caret_after_a_panel_closes(staff, windows):
    windows.peers.customer(staff.urls[0], "Rosa", "Is it in stock?")
    desk = staff.desk(windows, staff.hire("Stefan"))
    keys, panel = desk.page.keyboard, desk.page.get_by_role("dialog")
    desk.select("Rosa")
    desk.sees("Is it in stock?")
    desk.box.fill("()")
    keys.press("ArrowLeft")

    typed = ""
    for letter, closing_key in [("l", "Escape"), ("z", "Escape"), ("o", "Escape"), ("l", "Enter")]:
        keys.press(f"Alt+{letter}")
        expect(panel.locator("input:focus")).to_be_visible()
        keys.type("stock")
        keys.press(closing_key)
        expect(panel).to_have_count(0)
        keys.type(letter)
        typed += letter
        expect(desk.box).to_have_value(f"({typed})")

    keys.press("Control+k")
    expect(desk.page.locator("#search-text")).to_be_focused()
    keys.press("Escape")
    keys.type("k")
    expect(desk.box).to_have_value(f"({typed}k)")
