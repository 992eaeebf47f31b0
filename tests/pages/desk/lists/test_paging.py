"""Lists that are longer than a page. The rules are tested in desk-paging.test.mjs."""

import time

import pytest
from playwright.sync_api import expect

from tests.pages.desk.lists.backlog import HOUR_MS, first_row
from tests.support.waits import StoredWait, store_waits

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_counts_and_next_reach_beyond_the_loaded_rows(windows, staff):
    anna = staff.hire("Anna")
    greta = staff.hire("Greta")
    start = int(time.time() * 1000) - HOUR_MS
    assignees = [greta] * 200 + [None] * 400 + [anna] * 300
    waits = [
        StoredWait(f"c{n}", start + n, start + n, assignee=one) for n, one in enumerate(assignees)
    ]
    with staff.transactions() as transactions:
        store_waits(transactions, waits)
    colleague = staff.peer(windows, greta)
    desk = staff.desk(windows, anna)
    page = desk.page
    desk.open_tab("Waiting")
    panel = page.locator("#waiting-panel")
    expect(page.locator("#waiting-count")).to_have_text("700")
    expect(page.locator("#mine-count")).to_have_text("300")
    expect(page).to_have_title("(700) Inbox")
    expect(panel.locator(".empty")).to_contain_text("200")
    expect(first_row(page)).to_have_attribute("data-name", "c200")
    expect(panel.locator("li").first).to_have_attribute("aria-setsize", "50")
    panel.get_by_role("button", name="Load more").dispatch_event("click")
    expect(panel.locator("li").first).to_have_attribute("aria-setsize", "250")

    colleague.request("/api/conversations/c500/case", {"act": "give", "to": greta})
    expect(page.locator("#waiting-count")).to_have_text("699")
    page.locator("#open-waiting").click()
    expect(desk.selected).to_have_text("c200")
    desk.open_tab("Mine")
    expect(page.locator("#mine-panel [aria-posinset='1'] .name")).to_have_text("c600")
    page.get_by_role("button", name="Personal settings").click()
    page.locator("#sign-out").click()
    expect(page.get_by_text("300 of your customers are waiting")).to_be_visible()


def test_the_queue_shows_before_the_connection_opens(windows, staff):
    def hold_connection(page):
        page.route("**/getWebSocketAddress/**", lambda route: route.abort())

    windows.expect_outage()
    windows.peers.customer(staff.urls[0], "Eva", "a tent, please")
    page = staff.page(windows, staff.hire("Anna"), "/desk", prepare=hold_connection)
    expect(first_row(page)).to_contain_text("a tent, please")


def test_a_click_survives_the_end_of_a_scroll(windows, staff):
    start = int(time.time() * 1000) - HOUR_MS
    with staff.transactions() as transactions:
        store_waits(transactions, [StoredWait(f"c{n}", start + n, start + n) for n in range(60)])
    desk = staff.desk(windows, staff.hire("Anna"))
    desk.open_tab("Waiting")
    panel = desk.page.locator("#waiting-panel")
    expect(panel.locator("li").first).to_have_attribute("aria-setsize", "60")
    scroll = "(panel, rows) => panel.scrollTo(0, rows * panel.querySelector('li').offsetHeight)"
    row = panel.locator("button[data-name=c24]")
    panel.evaluate(scroll, 20)
    row.hover()
    desk.page.mouse.down()
    panel.evaluate(scroll, 22)  # reuses the first rows as the last ones
    expect(panel.locator("button[data-name=c14]")).to_have_count(0)
    row.hover()
    desk.page.mouse.up()
    expect(desk.selected).to_have_text("c24")
