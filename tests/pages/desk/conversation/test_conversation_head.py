"""The desk's rows, heading and empty states, and its layout on small screens."""

from datetime import UTC, datetime, timedelta

import pytest
from playwright.sync_api import expect

from tests.support.browser.phones import SMALL_PHONE, fits, overlay_keyboard
from tests.support.browser.timers import TOAST_MS, hold_timers, release_timers

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

SNOOZED = "/api/conversations?list=snoozed"
IS_ABOVE_KEYBOARD = """() => {
    const { bottom, width } = document.querySelector("#composer").getBoundingClientRect();
    return bottom <= visualViewport.height && width === innerWidth;
}"""


def test_row_and_heading_show_assignee_snooze_and_reminder(windows, staff):
    account = staff.hire("Ben")
    desk = staff.desk(windows, account, prepare=overlay_keyboard)
    page = desk.page
    empty = page.locator("#empty-pane")
    expect(empty.get_by_text("No conversations yet")).to_be_visible()
    expect(page.locator("#first-steps")).to_be_hidden()  # only admins set up the chat

    emma = windows.peers.customer(staff.urls[0], "Emma", "Where is my parcel?")
    ben, case = staff.peer(windows, account), f"/api/conversations/{emma.user}/case"
    ben.request(case, {"act": "take"})
    expect(desk.person("Emma").get_by_title("Yours").locator(".avatar")).to_have_attribute(
        "data-initial", "B"
    )
    until = (datetime.now(UTC) + timedelta(days=2)).isoformat()
    snooze = {"act": "snooze", "until": until, "msg": "Ask the carrier"}
    ben.request(case, {**snooze, "seen": account, "seq": 1})
    expect(empty).to_contain_text("You're all caught up")
    assert [head["conversation"] for head in ben.request(SNOOZED)] == [emma.user]
    desk.filter_by("Status", "Snoozed")
    expect(desk.person("Emma")).to_contain_text("Ask the carrier")
    empty.get_by_role("button", name="Emma").click()
    expect(page.locator("#case-timing")).to_contain_text("snoozed until")

    emma.say("Any news?")
    assert ben.request(SNOOZED) == []
    page.locator("#filter-clear").click()
    desk.open_tab("Waiting")
    expect(desk.person("Emma").locator(".line")).to_have_text("Back: Any news?")
    expect(page.locator("#case-reminder")).to_have_text("Reminder: Ask the carrier")

    hold_timers(page, TOAST_MS)
    desk.act("Copy link")
    expect(page.locator("#toasts")).to_contain_text("copied")
    release_timers(page)
    desk.box.press("ControlOrMeta+v")
    expect(desk.box).to_have_value(page.url.partition("#")[0])

    page.set_viewport_size({"width": 1024, "height": 640})
    desk.act("About this customer")
    expect(page.locator("#customer-name")).to_be_visible()
    fits(page)
    page.get_by_role("button", name="Back to the conversation").click()

    page.set_viewport_size(SMALL_PHONE)
    page.evaluate("visualViewport.cover(300)")
    page.wait_for_function(IS_ABOVE_KEYBOARD)
    expect(page.locator(".app-header")).to_be_hidden()
    expect(desk.bubble("Any news?")).to_be_in_viewport()

    ben.mark_done(emma.user, "Any news?")  # backdating would hide the snooze from its job
    emma.say("One more thing")
    ben.say("One moment, please", to=emma.user)
    desk.sees("One moment, please")
    with staff.transactions() as transactions, transactions.write():
        transactions.database.execute_sql("UPDATE message SET create_time = create_time - 180000")
        transactions.database.execute_sql(
            "UPDATE conversation SET updated_at = updated_at - 180000"
        )
    page = staff.desk(windows, account).page
    expect(page.locator("#empty-pane")).to_contain_text("1 chat has fallen silent.")
