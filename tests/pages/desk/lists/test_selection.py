"""Selecting rows, and acting on all of them at once."""

import pytest
from playwright.sync_api import expect

from tests.pages.desk.lists.backlog import first_row, row, store_mails
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.speech import hears
from tests.support.messengers.service import Fault
from tests.support.messengers.telegram import MockTelegram

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

REFUSAL = {"code": 0, "error": "forbidden"}
# Presses Alt+U between the end of an action and the render that returns the focus to the list.
PRESS_NEXT_WHEN_DONE = """(bar) => {
    const key = { key: "u", code: "KeyU", altKey: true, bubbles: true, cancelable: true };
    const press = () => document.activeElement.dispatchEvent(new KeyboardEvent("keydown", key));
    new MutationObserver(() => setTimeout(press)).observe(bar, { attributeFilter: ["aria-busy"] });
}"""


def press(page, name):
    page.locator("#bulk-bar").get_by_role("button", name=name).click()


def undo(page, count):
    page.locator(".action-result button").click()
    hears(page, f"Undone for {count} conversations.", exact=True)


def test_done_asks_once_skips_a_changed_row_and_is_undone(windows, staff):
    mails = store_mails(staff, 120)
    ada = windows.peers.customer(staff.urls[0], "Ada", "hi")
    page = staff.desk(windows, staff.hire("Anna")).page
    row(page, mails[0]).hover()
    row(page, mails[0]).locator(".pick-box").click()
    row(page, mails[2]).click(modifiers=["Shift"])
    expect(page.locator("#bulk-count")).to_have_text("3 selected")
    expect(page.locator("#selected")).to_have_text(mails[2])
    expect(page.locator("#composer")).to_be_hidden()
    press(page, "Select all 120")
    expect(row(page, ada.user)).to_have_attribute("aria-pressed", "false")
    row(page, ada.user).click()
    ada.say("one more thing")

    press(page, "Done")
    expect(page.get_by_role("dialog")).to_contain_text("121 of these")
    page.get_by_role("button", name="Close anyway").click()
    hears(page, "120 conversations closed. 1 was skipped")
    expect(page.locator("#waiting-panel .name")).to_have_text(["Ada"])
    windows.expect_outage()
    page.route("**/case", lambda route: route.fulfill(status=403, json=REFUSAL))
    page.locator(".action-result button").click()
    expect(page.locator(".action-result", has_text="120")).to_have_count(0)
    page.unroute("**/case")
    undo(page, 120)
    expect(page.locator("#waiting-count")).to_have_text("121")
    expect(row(page, mails[0]).locator(".overdue")).to_have_text("1 h late")


def test_select_all_loads_the_rest_and_an_interruption_is_reported(windows, staff):
    mails = store_mails(staff, 170)

    def hold_others(page):  # before it loads: requests can slip past a route that is just added
        page.route("**/case", lambda route: mails[0] in route.request.url and route.continue_())

    page = staff.desk(windows, staff.hire("Anna"), prepare=hold_others).page
    expect(page.locator("#waiting-count")).to_have_text("170")
    row(page, mails[0]).press("Space")
    press(page, "Select all")
    expect(page.locator("#bulk-count")).to_have_text("170 selected")

    windows.expect_outage()
    page.keyboard.press("Alt+y")
    expect(page.locator("#toasts")).to_contain_text("1 of 170…")
    page.on("dialog", lambda dialog: dialog.accept())
    with page.expect_event("dialog"):
        page.reload()
    hears(page, "interrupted after 1 of 170")


def test_assign_reports_an_ended_snooze_which_undo_restores(windows, staff):
    mails = store_mails(staff, 2)
    page = staff.desk(windows, staff.hire("Anna")).page
    row(page, mails[0]).press("Space")
    page.keyboard.press("Alt+z")
    page.keyboard.type("tomorrow")
    page.keyboard.press("Enter")
    expect(page.locator("#bulk-bar")).to_be_hidden()
    page.locator("#all-tab").click()
    page.locator(f'#all-panel [data-name="{mails[0]}"]').click(modifiers=["Control"])
    press(page, "Select all 2")
    page.keyboard.press("Alt+y")
    result = "2 conversations assigned. 1 is no longer snoozed."
    hears(page, result, exact=True)
    undo(page, 2)
    expect(page.locator("#waiting-count")).to_have_text("1")

    staff.peer(windows, staff.hire("Bert")).request(
        f"/api/conversations/{mails[0]}/case", {"act": "wait"}
    )
    expect(page.locator("#waiting-count")).to_have_text("2")
    page.locator("#waiting-tab").click()
    row(page, mails[0]).press("Space")
    press(page, "Select all 2")
    press(page, "Done")
    page.get_by_role("dialog").get_by_role("button", name="No answer needed").click()
    expect(page.get_by_role("button", name="Close the others")).to_be_focused()
    page.keyboard.press("Enter")
    expect(page.locator("#waiting-count")).to_have_text("1")
    expect(row(page, mails[0])).to_be_visible()


def test_the_focus_moves_to_the_row_after_the_closed_ones(windows, staff):
    mails = store_mails(staff, 8)
    page = staff.desk(windows, staff.hire("Anna")).page
    for name in mails[1:4]:
        row(page, name).press("Space")
    page.keyboard.press("Alt+c")
    page.get_by_role("dialog").get_by_role("button", name="No answer needed").press("Enter")
    expect(page.get_by_role("log")).to_contain_text("no answer needed")
    expect(row(page, mails[4])).to_be_focused()


def test_the_next_customer_can_be_answered_after_an_action(windows, staff):
    mails = store_mails(staff, 2)
    page = staff.desk(windows, staff.hire("Anna")).page
    held = []
    page.route("**/case", lambda route: held.append(route))  # noqa: PLW0108
    row(page, mails[0]).press("Space")
    with page.expect_request("**/case"):
        page.keyboard.press("Alt+y")
    expect(page.locator("#bulk-bar")).to_be_hidden()
    windows.peers.customer(staff.urls[0], "Ada", "hi")
    expect(page.locator("#waiting-count")).to_have_text("3")
    page.locator("#bulk-bar").evaluate(PRESS_NEXT_WHEN_DONE)
    held.pop().continue_()
    expect(page.locator("#text")).to_have_attribute("aria-label", "Message to Ada")
    windows.peers.customer(staff.urls[0], "Bob", "hi")
    expect(page.locator("#waiting-count")).to_have_text("4")
    expect(page.locator("#text")).to_be_focused()


def test_assign_snooze_and_label_by_keyboard(windows, staff):
    mails = store_mails(staff, 4)
    staff.hire("Greta")
    page = staff.desk(windows, staff.hire("Anna")).page
    for keys, text, changed, before, after in [
        ("Alt+o", "Greta", "#waiting-panel .assignee:visible", 0, 2),
        ("Alt+z", "later", "#waiting-panel .person", 4, 2),
        ("Alt+l", "Parcel", "#case-labels:not(:empty)", 0, 1),
    ]:
        row(page, mails[0]).press("Space")
        page.keyboard.press("Shift+ArrowDown")
        expect(page.locator("#bulk-count")).to_have_text("2 selected")
        page.keyboard.press(keys)
        page.keyboard.type(text)
        page.keyboard.press("Enter")
        expect(page.locator("#bulk-bar")).to_be_hidden()
        expect(page.locator(changed)).to_have_count(after)
        undo(page, 2)
        expect(page.locator(changed)).to_have_count(before)
        expect(first_row(page)).to_contain_text("1 h late")
    row(page, mails[0]).press("Space")
    expect(page.locator("#bulk-bar")).to_be_visible()
    expect(page.locator("#tabs")).to_be_visible()
    page.keyboard.press("Escape")
    expect(page.locator("#bulk-bar")).to_be_hidden()

    # The draft of a reminder ends with its selection.
    is_stored = "() => JSON.stringify([localStorage, sessionStorage]).includes('Call back')"
    row(page, mails[0]).press("Space")
    page.keyboard.press("Alt+z")
    page.get_by_role("dialog").locator("input[maxlength='200']").fill("Call back")
    page.keyboard.press("Escape")
    assert page.evaluate(is_stored)
    page.locator("#bulk-end").click()
    expect(page.locator("#bulk-bar")).to_be_hidden()
    assert not page.evaluate(is_stored)

    # A running action refuses a second one, and leaves the new selection alone.
    held = []
    page.route("**/case", lambda route: held.append(route))  # noqa: PLW0108
    row(page, mails[0]).press("Space")
    with page.expect_request("**/case"):
        page.keyboard.press("Alt+y")
    row(page, mails[1]).press("Space")
    press(page, "Done")
    hears(page, "The previous action is still running.")
    held.pop().continue_()
    hears(page, "1 conversation assigned.", exact=True)
    expect(row(page, mails[1])).to_have_attribute("aria-pressed", "true")
    expect(page.locator("#bulk-count")).to_have_text("1 selected")


def test_an_unconfirmed_answer_is_shown_and_counts_as_none(windows, start_cluster, tmp_path):
    with MockTelegram() as telegram:
        staff = start_cluster(**telegram.settings(tmp_path))
        telegram.nodes = lambda: staff.urls
        telegram.write(1, "Where is my refund?")
        desk = staff.desk(windows, staff.hire("Anna"))
        page = desk.page
        first_row(page).click()
        page.mouse.move(0, 0)
        telegram.faults.append(Fault.NO_RESPONSE)
        desk.say("On its way.")
        expect(first_row(page)).to_contain_text("May not have arrived")
        page.reload()
        expect(first_row(page)).to_contain_text("May not have arrived")

        page.locator("#case-done").click()
        expect(page.locator("#composer")).to_contain_text("no answer yet")
        first_row(page).click(modifiers=["Control"])
        press(page, "Done")
        expect(page.get_by_role("dialog")).to_contain_text("1 of these")
        page.get_by_role("dialog").get_by_role("button", name="Cancel").click()
        press(page, "End selection")

        page.get_by_role("button", name="It arrived").click()
        expect(page.locator("#waiting-count")).to_have_text("0")
        desk.act("Mark as unanswered")
        expect(page.locator("#waiting-count")).to_have_text("1")
        expect(first_row(page)).not_to_contain_text("May not have arrived")
        first_row(page).click(modifiers=["Control"])
        press(page, "Done")
        expect(page.get_by_role("dialog")).to_contain_text("1 of these")
        page.get_by_role("button", name="Close anyway").click()
        expect(page.locator("#waiting-count")).to_have_text("0")
        expect(page.locator("#waiting-tab")).to_be_focused()


def test_a_long_press_selects_on_a_phone(windows, staff):
    mails = store_mails(staff, 3)
    windows.context = {"viewport": {"width": 320, "height": 640}, "has_touch": True}
    page = staff.desk(windows, staff.hire("Anna")).page
    place = row(page, mails[0]).bounding_box()
    touch = page.context.new_cdp_session(page)
    point = {"x": 150, "y": place["y"] + 20}
    touch.send("Input.dispatchTouchEvent", {"type": "touchStart", "touchPoints": [point]})
    expect(page.locator("#bulk-count")).to_have_text("1 selected")
    touch.send("Input.dispatchTouchEvent", {"type": "touchEnd", "touchPoints": []})
    row(page, mails[1]).tap()
    expect(page.locator("#bulk-count")).to_have_text("2 selected")
    assert row(page, mails[0]).bounding_box() == place
    expect(page.locator("#bulk-more")).to_be_in_viewport(ratio=1)
    is_accessible(page)
    press(page, "More actions")
    page.get_by_role("menuitem", name="No answer needed").tap()
    expect(page.locator("#waiting-count")).to_have_text("1")


def test_no_answer_needed_from_the_menu_and_the_palette(windows, staff):
    mails = store_mails(staff, 2)
    desk = staff.desk(windows, staff.hire("Anna"))
    page = desk.page
    row(page, mails[0]).click()
    page.get_by_role("button", name="More ways to close").click()
    page.get_by_role("menuitem", name="No answer needed").click()
    expect(desk.selected).to_have_text(mails[1])
    desk.wait_for_actions()
    page.keyboard.press("Control+k")
    page.keyboard.type("no answer")
    page.get_by_role("option", name="No answer needed").click()
    expect(page.locator("#waiting-count")).to_have_text("0")
    with staff.transactions() as transactions:
        reasons = transactions.database.execute_sql("SELECT reason FROM ended_wait").fetchall()
    assert ("closed",) not in reasons
