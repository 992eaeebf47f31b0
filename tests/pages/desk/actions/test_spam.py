"""Spam in chats: many at once, one by mistake, and the way back."""

import pytest
from playwright.sync_api import expect

from tests.pages.desk.lists.backlog import first_row, row
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.speech import hears
from tests.support.browser.traffic import disable_timeouts, wait_for

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_junk_is_blocked_together_and_a_mistake_loses_nothing(windows, start_cluster):
    staff = start_cluster()
    for name in ("Ann", "Links", "Pills"):
        windows.peers.absent_customer(staff.urls[0], name, f"This is {name}")
    colleague = staff.peer(windows, staff.hire("Tom"))
    ada = windows.peers.customer(staff.urls[0], "Ada", "hi")
    desk = staff.desk(windows, staff.hire("Anna"))
    page = desk.page
    waiting = page.locator("#waiting-panel .name")
    everybody = ["Ada", "Ann", "Links", "Pills"]
    desk.open_tab("Waiting")
    expect(waiting).to_have_text(everybody)

    def mark_all_as_spam(message=""):
        desk.person("Links").press("Space")
        page.locator("#bulk-all").click()
        if message:
            row(page, ada.user).click()
            ada.say(message)
        page.locator("#bulk-bar").get_by_role("button", name="Spam").click()

    # A live customer is served while the action runs.
    disable_timeouts(page)
    held = []
    page.route("**/case", lambda route: held.append(route))  # noqa: PLW0108 - needs a function
    mark_all_as_spam()
    wait_for(page, 3, held)
    row(page, ada.user).click()
    desk.box.fill("One moment")
    still_trying = page.get_by_text("Still trying…")
    expect(still_trying).to_be_visible()
    held.pop().continue_()
    expect(still_trying).to_be_hidden()
    while held:
        held.pop().continue_()
    hears(page, "Marked as spam: 3. 1 live chat was left out.", exact=True)
    page.unroute("**/case")
    expect(desk.box).to_be_focused()
    expect(page.locator("#bulk-bar")).to_be_hidden()
    desk.box.fill("")
    page.keyboard.press("Alt+r")
    hears(page, "Undone for 3 conversations.", exact=True)
    expect(waiting).to_have_text(everybody)
    expect(page.locator("#waiting-panel .tag:visible")).to_have_count(0)

    windows.expect_outage()  # the node may be the first to know of the message
    mark_all_as_spam("one more thing")
    hears(page, "Marked as spam: 3. 1 was skipped because it has changed: Ada.", exact=True)
    expect(waiting).to_have_text(["Ada"])
    first_row(page).click()
    desk.sees("one more thing")
    desk.box.fill("Your tent left on")
    for keys, action in (("Alt+c", "Done"), ("Alt+q", "Spam")):
        desk.wait_for_actions()
        page.keyboard.press(keys)
        expect(page.locator("#answered-first")).to_contain_text(f"draft. Choose {action} again")
    desk.wait_for_actions()
    page.keyboard.press("Alt+q")
    hears(page, "Spam: Ada", exact=True)

    page.reload()  # which ends "Undo"
    desk.wait_for_lists()
    page.keyboard.press("Control+k")
    page.keyboard.type("This is Pills")
    expect(page.get_by_role("option", name="Blocked · This is Pills")).to_be_visible()
    page.keyboard.press("Escape")
    desk.filter_by("Status", "Blocked")
    expect(page.locator("#all-panel .tag")).to_have_text(["Blocked"] * 4)
    desk.select("Ann")
    is_accessible(page)
    page.get_by_role("button", name="Not spam").click()
    expect(page.locator("#case-done")).to_have_text("Done")
    expect(page.locator("#customer-blocked")).to_be_empty()
    desk.sees("This is Ann")
    page.locator("#filter-clear").click()
    desk.open_tab("Waiting")
    expect(waiting).to_have_text(["Ann"])

    desk.box.fill("Sorry")
    page.locator("#customer-menu").click()
    page.get_by_role("menuitem", name="Block…").click()
    expect(page.locator(".question")).to_contain_text("only this browser on this website")
    expect(page.locator(".question")).to_contain_text("unsent draft for Ann.")
    page.get_by_role("button", name="Block", exact=True).click()
    expect(waiting).to_have_count(0)
    desk.wait_for_actions()
    page.get_by_role("button", name="Unblock").click()
    expect(waiting).to_have_text(["Ann"])

    # The node accepts "Undo" after a colleague's answer, but not after his decision.
    bea = windows.peers.customer(staff.urls[0], "Bea", "hi")
    cem = windows.peers.customer(staff.urls[0], "Cem", "hi")
    expect(waiting).to_have_count(3)
    desk.person("Ann").press("Space")
    for customer in (bea, cem):
        row(page, customer.user).click()
    page.locator("#bulk-bar").get_by_role("button", name="Spam").click()
    expect(page.get_by_role("dialog")).to_contain_text("unsent draft for Ann.")
    page.get_by_role("button", name="Close anyway").click()
    hears(page, "Marked as spam: 3.", exact=True)
    colleague.request(f"/api/conversations/{cem.user}/case", {"act": "block"})
    colleague.say("We will send a new one", to=bea.user)
    desk.filter_by("Status", "Blocked")
    expect(page.locator("#all-panel")).to_contain_text("We will send a new one")
    page.keyboard.press("Alt+r")
    hears(
        page, "Undone for 2 conversations. 1 was skipped because it has changed: Cem.", exact=True
    )
