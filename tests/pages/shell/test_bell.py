"""The bell: assignments and mentions reach an agent on every page and node."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.speech import hears
from zmqchat.protocol.client_events import MarkRead

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

NODES = 2


def test_assignment_and_mention_are_marked_until_opened(windows, staff):
    mia, max_ = (
        windows.peers.customer(staff.urls[0], name, "hello") for name in ("Mia Peak", "Max Peak")
    )
    account = staff.hire("Gudrun")
    bodo, desk = staff.peer(windows, staff.hire("Bodo")), staff.desk(windows, account, node=1)
    page, bell = desk.page, desk.page.locator("#bell")
    expect(desk.status).to_have_text("Connected")
    for customer in (mia, max_):  # so that no row is bold for being unread
        bodo.send(MarkRead(customer.user, 1))
    bodo.request(f"/api/conversations/{mia.user}/case", {"act": "give", "to": account})
    hears(page, "Bodo assigned Mia Peak to you", exact=True)
    bodo.say("I will ask a colleague", to=max_.user)
    bodo.request(f"/api/conversations/{max_.user}/entries", {"msg": "@gudrun, any idea?"})
    hears(page, "Bodo mentioned you")
    expect(bell).to_have_accessible_name("For me: 1 new")  # the assignment has its row

    page.reload()
    desk.open_tab("Mine")
    expect(page.locator("#mine-panel .name")).to_have_text(["Mia Peak"])
    expect(desk.person("Mia Peak")).to_contain_text("from Bodo")
    expect(desk.person("Mia Peak").locator(".name")).to_have_css("font-weight", "600")
    desk.filter_by("Status", "Done")
    expect(bell).to_have_accessible_name("For me: 2 new")  # the row is out of view
    desk.open_tab("Mine")
    expect(bell).to_have_accessible_name("For me: 1 new")
    with page.expect_response("**/api/notifications/read"):
        desk.select("Mia Peak")
    expect(desk.person("Mia Peak")).not_to_contain_text("from Bodo")

    page.goto(f"{staff.urls[1]}/profile")
    expect(bell).to_have_accessible_name("For me: 1 new")
    bell.click()
    expect(page.locator(".bell-title")).to_have_text(
        ["Bodo mentioned you in the conversation with Max Peak", "Bodo assigned Mia Peak to you"]
    )
    page.get_by_role("button", name="Reply").click()
    expect(desk.log.locator("[aria-current]")).to_contain_text("any idea?")
    expect(desk.note).to_be_focused()
    expect(desk.note).to_have_value("@Bodo ")
    expect(bell).to_have_accessible_name("For me")

    # A mention in the open conversation stays in the bell until it is answered.
    bodo.request(f"/api/conversations/{max_.user}/entries", {"msg": "@gudrun, hurry"})
    expect(bell).to_have_accessible_name("For me: 1 new")
    page.keyboard.type("on it")
    expect(bell).to_have_accessible_name("For me: 1 new")
    page.keyboard.press("Enter")
    expect(bell).to_have_accessible_name("For me")


def test_the_bell_counts_an_assignment_whose_row_is_out_of_view(windows, start_cluster):
    """The row is scrolled away, or a phone shows a conversation instead of the list."""
    staff = start_cluster()
    windows.context = {"viewport": {"width": 390, "height": 300}}
    customers = [windows.peers.customer(staff.urls[0], name, "hi") for name in "ABCDEF"]
    account, bodo = staff.hire("Gudrun"), staff.peer(windows, staff.hire("Bodo"))
    bodo.request(f"/api/conversations/{customers[3].user}/case", {"act": "give", "to": account})
    desk = staff.desk(windows, account)
    page, count = desk.page, desk.page.locator("#bell-count")
    desk.open_tab("Waiting")
    expect(desk.person("D")).to_contain_text("from Bodo")
    expect(count).to_have_text("0")
    page.locator("#waiting-panel").evaluate("(panel) => panel.scrollBy(0, 100)")
    expect(count).to_have_text("1")
    page.locator("#waiting-panel").evaluate("(panel) => panel.scrollTo(0, 0)")
    expect(count).to_have_text("0")
    desk.select("A")
    page.wait_for_function("() => getComputedStyle(back, '::after').content !== 'none'")


def test_panel_and_suggestions_work_by_keyboard(windows, staff):
    lou = windows.peers.customer(staff.urls[0], "Lou Peak", "hello")
    account, quirin = staff.hire("Gero"), staff.peer(windows, staff.hire("Quirin"))
    for text in ("first", "second"):
        quirin.request(f"/api/conversations/{lou.user}/entries", {"msg": f"@{account} {text}"})
    desk = staff.desk(windows, account)
    page, bell = desk.page, desk.page.locator("#bell")
    expect(bell).to_have_accessible_name("For me: 2 new")
    bell.press("Enter")
    expect(page.locator(".bell-item").first).to_be_focused()
    page.get_by_role("button", name="Mark all as read").press("Enter")
    expect(page.locator("#bell-count")).to_be_hidden()
    page.keyboard.press("ArrowDown")
    page.keyboard.press("Enter")
    expect(desk.log.locator("[aria-current]")).to_contain_text("first")
    expect(desk.note).to_be_focused()
    page.keyboard.press("Escape")

    suggestions = page.get_by_role("listbox", name="Colleagues and teams")
    desk.draft_note("@Xerxes or @qu")
    expect(suggestions).to_contain_text("Quirin")
    page.keyboard.press("Escape")
    expect(suggestions).to_be_hidden()
    page.keyboard.type("i\n")
    expect(desk.note).to_have_value("@Xerxes or @Quirin ")
    page.keyboard.press("Enter")
    hears(page, "No colleague is called @Xerxes.")
    assert [one["text"] for one in quirin.request("/api/notifications")] == ["@Xerxes or @Quirin"]
