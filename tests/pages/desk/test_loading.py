"""The desk while its data is slow or lost."""

import pytest
from playwright.sync_api import Page, expect

from tests.support.browser.pages import DeskPage, Windows
from tests.support.browser.staff import Staff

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
