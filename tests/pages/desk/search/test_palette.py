"""Commands in the palette: which are offered, and when Enter runs one."""

import pytest
from playwright.sync_api import Route, expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.pages import Windows
from tests.support.browser.search import SearchBox
from tests.support.browser.speech import hears
from tests.support.browser.staff import Staff
from tests.support.browser.traffic import disable_timeouts, wait_for
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_enter_after_a_name_changes_nothing(windows: Windows, staff: Staff) -> None:
    """Only the server knows the customer. While it is slow or fails, Enter runs no command."""
    windows.expect_outage()
    tomas = windows.peers.customer(staff.urls[0], "Tomas", "from Tomas")
    tomas.request(f"/api/customers/{tomas.user}", {"email": "mark@example.com"})
    windows.peers.customer(staff.urls[0], "Paula", "hello")
    desk = staff.desk(windows, staff.hire("Anna"))
    page, search = desk.page, SearchBox(desk.page)
    desk.select("Paula")
    search.wait_for_hit("mark", "mark@example.com")
    search.find("")
    page.route("**/api/conversation-search*", lambda route: route.abort())
    search.open_first("mark")
    expect(search.status).to_contain_text("Not loaded")
    expect(search.selected).to_contain_text("Show all in the list")
    page.unroute("**/api/conversation-search*")

    held: list[Route] = []
    disable_timeouts(page)
    page.route("**/api/conversation-search*", lambda route, _request: held.append(route))
    search.field.press("Enter")
    wait_for(desk, 1, held)
    expect(search.selected).to_contain_text("Show all in the list")
    held[0].continue_()
    expect(desk.selected).to_have_text("Tomas")

    desk.sees("from Tomas")
    search.open().fill("mark urgent")  # a command that the agent selects does not wait
    wait_for(desk, 2, held)
    for key in ("ArrowDown", "Enter"):
        search.field.press(key)
    expect(page.locator("#case-urgent")).to_have_attribute("title", "No longer urgent (Alt+X)")
    expect(desk.selected).to_have_text("Tomas")
    held[1].continue_()


def test_a_word_that_names_a_command_is_searched(windows: Windows, staff: Staff) -> None:
    for name, text in (("Ann", "hello"), ("Ben", "urgent order"), ("Cat", "my order is urgent")):
        windows.peers.customer(staff.urls[0], name, text)
    desk = staff.desk(windows, staff.hire("Olga", role=Role.ADMIN))
    page, search = desk.page, SearchBox(desk.page)
    desk.select("Ann")
    desk.wait_for_actions()
    search.wait_for_hit("urgent", "my order is urgent")
    for word, count in (("urgent", 2), ("done", 0), ("order", 2)):
        search.open_first(word)
        expect(search.field).to_be_hidden()
        expect(search.rows).to_have_count(count)
    search.clear_button.click()

    for text in ("f", "?"):  # too short to search for
        search.open_first(text)
        expect(search.field).to_have_value(text)
        expect(search.selected).to_have_count(0)
        search.field.press("ArrowDown")
        expect(search.result.get_by_role("option").first).to_have_attribute("aria-selected", "true")

    held: list[Route] = []
    disable_timeouts(page)
    page.route("**/api/conversation-search*", lambda route, _request: held.append(route))
    search.field.fill("urgent")
    search.field.press("ArrowDown")
    wait_for(desk, 1, held)
    held[0].continue_()
    expect(search.hit("my order is urgent")).to_be_visible()
    expect(search.selected).to_contain_text("Mark as urgent")
    expect(search.selected).to_contain_text("Ann")
    expect(page.locator("#case-done")).to_contain_text("Done")


def test_commands_act_on_the_open_conversation(windows: Windows, staff: Staff) -> None:
    cem, _ = (windows.peers.customer(staff.urls[0], name, "hi") for name in ("Cem", "Dora"))
    greta = staff.peer(windows, staff.hire("Greta"))
    greta.request("/api/labels", {"name": "Returns"})
    desk = staff.desk(windows, staff.hire("Anna"))
    page, search = desk.page, SearchBox(desk.page)
    desk.select("Dora")
    expect(page.locator("#case-assign")).to_be_visible()
    search.open()
    expect(search.group("With Dora").first).to_have_text("Assign to…AltO")
    is_accessible(page)
    search.wait_for_hit("waiting", "Next waiting customer")
    expect(search.group("Commands").locator(".hit-name").first).to_have_text("Waiting")
    search.wait_for_hit("assign gre", "Assign to Greta")
    search.find("greta")
    expect(search.status).to_have_text("No results. Try fewer or shorter words.")
    search.wait_for_hit("label ret", "Add label: Returns")
    search.run_command("label ret")
    expect(search.field).to_be_hidden()
    search.wait_for_hit("label ret", "Remove label: Returns")
    search.run_command("assign gre")
    hears(page, "Assigned Dora to Greta", exact=True)

    desk.select("Cem")
    desk.wait_for_actions()
    search.find("mark as urgent")
    search.field.press("ArrowDown")
    greta.request(f"/api/conversations/{cem.user}/case", {"act": "urgent"})
    expect(page.locator("#case-urgent")).to_have_attribute("title", "No longer urgent (Alt+X)")
    search.field.press("Enter")  # must not reverse what the colleague did
    expect(search.field).to_be_hidden()
    search.find("urgent")
    search.field.press("ArrowDown")
    expect(search.selected).to_contain_text("No longer urgent")
    search.run_command("snooze tomorrow")
    hears(page, "Snoozed: Cem", exact=True)


def test_commands_depend_on_the_role_and_the_state(windows: Windows, staff: Staff) -> None:
    desk = staff.desk(windows, staff.hire("Anna"))
    page, search = desk.page, SearchBox(desk.page)
    search.open()
    search.hit("All commands").click()
    expect(search.hit("Your profile")).to_be_visible()
    for text in ("Settings", "Statistics", "Mark as done", "Write a note"):
        expect(search.hit(text)).to_have_count(0)
    search.find("opening hours")
    expect(search.status).to_have_text("No results. Try fewer or shorter words.")
    search.find("")
    search.hit("Set yourself away").click()
    expect(page.locator("#away")).to_have_text("Away")
    search.run_command("dark")
    expect(page.locator("html")).to_have_css("color-scheme", "dark")
    search.run_command("online list")
    expect(page.locator("#online-tab")).to_have_attribute("aria-selected", "true")

    admin = staff.desk(windows, staff.hire("Olga", role=Role.ADMIN)).page
    search = SearchBox(admin)
    for word, title in (("routing", "Inbox rules"), ("signature", "Channels")):
        search.find(word)
        expect(search.group("Commands")).to_contain_text(title)
    search.find("settings")
    offered = search.group("Commands").locator(".hit-name").all_text_contents()
    search.run_command("opening hours")
    admin.wait_for_url("**/settings/hours")
    pages = admin.locator("#settings-nav a")
    expect(pages).to_have_count(10)
    expect(pages.first).not_to_have_text("")
    titles = {text.strip() for text in pages.all_text_contents()}
    assert titles | {"AI translation and drafts", "Orders"} == {*offered, "Team"} - {"Settings"}
