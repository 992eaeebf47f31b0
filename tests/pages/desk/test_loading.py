"""The desk while its data is slow or lost."""

import pytest
from playwright.sync_api import Page, expect

from tests.support.browser.pages import DeskPage, Windows
from tests.support.browser.staff import Staff
from tests.support.browser.traffic import Traffic, omit_field

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

NODES = 1

LISTS = "**/api/conversations?*"
HISTORY = "**/getHistoryChat/**"
NOTES = "**/entries"
GENERATED_TEXT = "element => getComputedStyle(element, '::before').content"


def test_lost_data_is_named_and_arrives_by_itself(windows: Windows, staff: Staff) -> None:
    def lose_requests(page: Page) -> None:
        for pattern in (LISTS, HISTORY, NOTES):
            page.route(pattern, lambda route: route.abort())

    def expect_missing(selector: str, name: str) -> None:
        text = f"Not loaded: {name} · Still trying…"
        expect(page.locator(selector)).to_have_attribute("data-load-text", text)
        assert text in page.locator(selector).evaluate(GENERATED_TEXT)

    windows.expect_outage()
    windows.peers.customer(staff.urls[0], "Eva", "a tent, please")
    page = staff.page(windows, staff.hire("Anna"), "/desk", prepare=lose_requests)
    desk = DeskPage(page)
    expect_missing("#waiting-panel", "Waiting")
    expect(page.locator("#waiting-count")).to_be_empty()

    page.unroute(LISTS)
    desk.select("Eva")
    expect_missing("#log", "Messages")

    page.unroute(HISTORY)
    desk.sees("a tent, please")
    expect_missing(".log-frame", "Notes")

    page.unroute(NOTES)
    expect(page.locator("[data-load-text]:visible")).to_have_count(0)


def test_a_disconnected_desk_promises_no_delivery_and_repeats_no_notice(windows, start_cluster):
    windows.expect_outage()
    staff, traffic = start_cluster(), Traffic()
    windows.peers.customer(staff.urls[0], "Ina", "a stove, please")
    desk = staff.desk(windows, staff.hire("Ben"), prepare=traffic.prepare)
    page = desk.page
    omit_field(page, NOTES, "scheduled")
    page.route("**/api/conversations/*/scheduled", lambda route: route.abort())
    desk.select("Ina")
    promise = page.locator("#outlook").get_by_text("is here")
    notice = page.locator("[data-load-text*='Scheduled answers']")
    expect(promise).to_be_visible()
    expect(notice).to_have_count(1)

    page.context.set_offline(True)
    traffic.wires[-1].close()
    expect(promise).to_have_count(0)
    expect(notice).to_have_count(0)

    page.context.set_offline(False)
    expect(promise).to_be_visible()
