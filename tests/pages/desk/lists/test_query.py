"""The list's query: text, dates and filters, its URL, and the next conversation."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.pages import DeskPage
from tests.support.browser.phones import PHONE
from tests.support.browser.search import SearchBox
from tests.support.browser.staff import fill_in

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_a_query_follows_the_history_and_reaches_no_request_url(windows, staff):
    for name, domain, text in (
        ("Ann", "acme", "a refund"),
        ("Bob", "other", "a refund"),
        ("Cat", "acme", "an invoice"),
        ("Dan", "acme", "my refund"),
    ):
        customer = windows.peers.customer(staff.urls[0], name, text)
        customer.request(f"/api/customers/{customer.user}", {"email": f"{name}@{domain}.example"})
    urls = []

    def record(page):
        page.on("request", lambda request: urls.append(request.url.partition("#")[0]))

    windows.expect_outage()  # signed out
    page = windows.page(f"{staff.urls[0]}/desk#list=all&q=refund", prepare=record)
    fill_in(page, staff.hire("Anna"))
    desk, search = DeskPage(page), SearchBox(page)
    expect(search.names).to_have_text(["Dan", "Bob", "Ann"])

    for company in ("acme", "@acme", "acme.example", "@acme.example"):
        search.wait_for_hit(f"{company} refund", "Dan")
        expect(search.selected).to_contain_text("Show all in the list")
    search.field.press("Enter")
    expect(search.names).to_have_text(["Dan", "Ann"])
    expect(search.total).to_contain_text("2 found at")
    expect(search.rows.first).to_be_focused()
    expect(search.rows.first).to_contain_text("Not verified")
    desk.filter_by("Date", "Last month")
    expect(page.get_by_role("tabpanel")).to_have_text("No results. Try fewer or shorter words.")
    page.reload()
    expect(page.locator("#filter-text")).to_have_text("Last month")
    page.go_back()
    expect(search.names).to_have_text(["Dan", "Ann"])

    page.set_viewport_size(PHONE)
    is_accessible(page)
    desk.select("Ann")
    page.evaluate("location.hash = 'list=all&q=@acme.example'")
    expect(search.names).to_have_count(3)
    assert "/desk#" in page.url
    page.go_back()
    expect(desk.bubble("a refund")).to_be_visible()
    page.go_back()
    expect(search.names).to_have_text(["Dan", "Ann"])
    assert "/desk#" in page.url
    assert [url for url in urls if "refund" in url or "acme" in url] == []


def test_only_a_new_search_drops_the_filters(windows, staff):
    windows.peers.customer(staff.urls[0], "Gil", "a torn rucksack")
    desk = staff.desk(windows, staff.hire("Hana"))
    search = SearchBox(desk.page)
    desk.filter_by("Status", "Done")
    search.list_all("rucksack")
    expect(search.names).to_have_text(["Gil"])
    desk.filter_by("Status", "Done")
    search.list_all("torn")
    expect(desk.page).to_have_url(re.compile("q=torn&status=done"))


@pytest.mark.parametrize("kind", ["label", "text"])
def test_done_stays_in_the_list_and_stops_at_its_end(windows, staff, kind):
    colleague = staff.peer(windows, staff.hire("Greta"))
    label = colleague.request("/api/labels", {"name": kind})
    for name in ("Eva", "Finn"):
        windows.peers.absent_customer(staff.urls[0], "Other", "hello")  # a live one would be next
        customer = windows.peers.customer(staff.urls[0], name, f"a return by {kind}")
        colleague.request(f"/api/conversations/{customer.user}/labels", {"add": [label["id"]]})
    desk = staff.desk(windows, staff.hire("Anna"))
    search = SearchBox(desk.page)
    if kind == "label":
        desk.open_tab("All")
        desk.filter_by("Label", kind)
    else:
        search.list_all(f"return {kind}")
    expect(search.names).to_have_count(2)
    names = search.names.all_inner_texts()
    search.rows.first.click()
    for name in names:
        expect(desk.selected).to_have_text(name)
        desk.close_unanswered()
        desk.hears_result(name)
    desk.page.keyboard.press("Alt+u")
    expect(desk.page.locator("#toasts")).to_contain_text("no next conversation")
    expect(desk.selected).to_have_text(names[-1])
    if kind == "text":
        expect(search.rows.locator(".tag")).to_have_text(["Done", "Done"])
