"""The filter of the desk's lists."""

import pytest
from playwright.sync_api import expect

from tests.pages.desk.lists.backlog import store_mails
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.phones import PHONE
from tests.support.browser.search import SearchBox
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_filters_combine_and_survive_a_reload(windows, staff):
    ada, bea, _ = (windows.peers.customer(staff.urls[0], n, "hi") for n in ("Ada", "Bea", "Cem"))
    ben = staff.peer(windows, staff.hire("Ben", role=Role.ADMIN))
    ben.request("/api/settings/team/sales", {"changes": {"name": "Sales"}})
    ben.request(f"/api/conversations/{ada.user}/case", {"act": "give", "team": "sales"})
    for customer in (ada, bea):
        ben.say("hello", to=customer.user)
    ben.request(f"/api/conversations/{bea.user}/case", {"act": "done", "seen": ben.user})
    desk = staff.desk(windows, staff.hire("Anna"))
    page, names = desk.page, desk.page.get_by_role("tabpanel").locator(".name")
    expect(names).to_have_text(["Cem"])

    for field, choice, expected in (
        ("Assigned to", "Ben", ["Bea", "Ada"]),
        ("Status", "Done", ["Bea"]),
        ("Team", "Sales", []),
        ("Status", "Open", ["Ada"]),
    ):
        desk.filter_by(field, choice)
        expect(names).to_have_text(expected)
    page.reload()
    expect(page.locator("#filter-text")).to_have_text("Open · Assigned to Ben · Sales")
    expect(names).to_have_text(["Ada"])
    page.locator("#filter-open").click()
    is_accessible(page)
    page.keyboard.press("Escape")

    desk.open_tab("Waiting")
    expect(names).to_have_text(["Cem"])
    desk.filter_by("Status", "Done")
    expect(page.locator("#waiting-count")).to_have_text("1")

    page.set_viewport_size(PHONE)
    page.get_by_role("button", name="Clear", exact=True).click()
    desk.filter_by("Assigned to", "Not assigned yet")
    expect(names).to_have_text(["Cem"])
    is_accessible(page)
    page.get_by_role("button", name="Personal settings").click()
    desk.set_status("Away")
    expect(page.locator("#away")).to_have_text("Away")


def test_a_phone_keeps_the_filter_of_the_queue_and_counts_the_rest(windows, staff):
    ben = staff.peer(windows, staff.hire("Ben"))
    label = ben.request("/api/labels", {"name": "Returns"})
    users = [windows.peers.customer(staff.urls[0], name, "hi").user for name in "ABCD"]
    for user in users[:3]:
        ben.request(f"/api/conversations/{user}/case", {"act": "take"})
    for user in users[1:]:
        ben.request(f"/api/conversations/{user}/labels", {"add": [label["id"]]})
    windows.context = {"viewport": PHONE}
    desk = staff.desk(windows, staff.hire("Anna"))
    queue = desk.page.locator("#waiting-panel")
    expect(queue).to_contain_text("3 more wait for colleagues")
    desk.filter_by("Label", "Returns")
    expect(queue).to_contain_text("2 more wait for colleagues")

    page = desk.page
    page.get_by_role("button", name="Show colleagues' customers").click()
    expect(page.locator("#filter-hidden")).to_have_text("1 hidden")
    place = page.locator("#filter-open").bounding_box()
    SearchBox(page).list_all("hi")
    expect(page.locator("#waiting-tab")).to_contain_text("3/4")
    assert page.locator("#filter-open").bounding_box() == place
    desk.open_tab("Waiting")
    expect(page.locator("#filter-text")).to_have_text("Returns")
    page.goto(f"{staff.urls[0]}/desk")
    expect(page.locator("#filter-text")).to_have_text("Returns")
    page.locator("#filter-clear").click()
    page.reload()
    expect(queue).to_contain_text("3 more wait for colleagues")


def test_hidden_customers_are_reached_and_the_filter_stays(windows, staff):
    store_mails(staff, 1)
    staff.peer(windows, staff.hire("Ben")).request("/api/labels", {"name": "Returns"})
    anna = staff.hire("Anna")
    desk = staff.desk(windows, anna)
    page = desk.page
    desk.filter_by("Label", "Returns")
    page.locator("#open-waiting").click()
    expect(page.locator("#case-done")).to_be_visible()
    ada, _ = (windows.peers.customer(staff.urls[0], name, "hi") for name in ("Ada", "Bea"))
    expect(page.locator("#online-count")).to_have_text("2")
    for count, name in ((2, "Ada"), (1, "Bea")):
        page.get_by_role("button", name=f"{count} here now").click()
        expect(desk.selected).to_have_text(name)
    page.keyboard.press("Alt+u")
    expect(desk.selected).to_have_text("Ada")
    expect(page.locator("#filter-text")).to_have_text("Returns")
    expect(page.locator("#filter-hidden")).to_have_text("3 hidden")

    staff.peer(windows, anna).request(f"/api/conversations/{ada.user}/case", {"act": "take"})
    expect(page.locator("#waiting-panel")).to_contain_text("Ada")  # a running chat
    expect(page.locator("#filter-hidden")).to_have_text("2 hidden")
