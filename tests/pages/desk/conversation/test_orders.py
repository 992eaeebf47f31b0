"""The orders in the customer panel."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.phones import SMALL_PHONE
from tests.support.browser.timers import hold_timers, release_timers
from tests.support.order_server import ORDER, order_server
from tests.support.processes import wait_until
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]

DELAY_MS = 400


@pytest.fixture
def shop(tmp_path):
    with order_server(tmp_path) as server:
        yield server


def test_an_open_desk_follows_the_card_and_asks_once_per_opening(windows, start_cluster, shop):
    staff = start_cluster(orders={"internal": True})
    admin = staff.peer(windows, staff.hire("Greta", role=Role.ADMIN))
    rita, tom = (windows.peers.customer(staff.urls[0], name, "Hi") for name in ("Rita", "Tom"))
    desk, urls = staff.desk(windows, staff.hire("Anna")), []
    desk.page.on("request", lambda request: urls.append(request.url))
    panel = desk.page.locator("#orders-panel")
    desk.select("Rita")
    desk.sees("Hi")
    admin.request("/api/settings/orders/-", {"changes": {"url": shop.url}})
    assert admin.request("/api/setup")["connected"] == {}
    expect(panel).to_be_hidden()
    admin.request("/api/settings/orders/-/secret", {})
    expect(panel).to_contain_text("An e-mail address is needed")

    hold_timers(desk.page, DELAY_MS)
    for name in ("Tom", "Rita", "Tom"):
        desk.select(name)
        expect(panel).to_contain_text("Loading orders")
        expect(panel).to_be_visible()
    release_timers(desk.page)
    expect(panel).to_contain_text("An e-mail address is needed")
    tom.say("Anybody?")
    desk.sees("Anybody?")
    admin.request("/api/settings/orders/-", {"changes": {"url": None}})
    expect(panel).to_be_hidden()
    assert [url.split("/")[-2] for url in urls if url.endswith("/orders")] == [rita.user, tom.user]


def test_an_unverified_address_needs_a_click_and_keeps_its_warning(windows, start_cluster, shop):
    staff = start_cluster(orders=shop.settings)
    for name in ("Rita", "Tom"):
        windows.peers.customer(staff.urls[0], name, "I am rita@home.example")
    desk = staff.desk(windows, staff.hire("Anna"))
    page, panel = desk.page, desk.page.locator("#orders-panel")
    ask = panel.get_by_role("button", name="Look up orders")
    desk.select("Rita")
    page.locator("#customer-offer-use").click()
    expect(ask).to_be_visible()
    assert shop.requests == []

    shop.responding.clear()
    ask.click()
    wait_until(lambda: shop.requests, "a request to the shop", state=desk.texts)
    with page.expect_event("requestfailed", lambda request: request.url.endswith("/orders")):
        desk.select("Tom")
    shop.responding.set()
    expect(panel).to_contain_text("An e-mail address is needed")

    shop.response = {"items": []}
    desk.select("Rita")
    ask.click()
    expect(panel).to_contain_text("No orders found")
    desk.select("Tom")
    desk.select("Rita")
    shop.status = 500
    ask.click()
    expect(panel).to_contain_text("could not be loaded")
    long = {"title": "<b>Wool</b>", "fields": [{"label": "L" * 100, "value": "w" * 500}]}
    shop.status, shop.response = 200, {"items": [ORDER, long]}
    panel.get_by_role("button", name="Try again").click()
    expect(panel.get_by_role("link", name=ORDER["title"])).to_have_attribute("href", ORDER["url"])
    expect(panel).to_contain_text("<b>Wool</b>")
    expect(page.locator("#orders-warning")).to_contain_text("is not verified")
    expect(ask).to_be_hidden()
    is_accessible(page)
    page.set_viewport_size(SMALL_PHONE)
    desk.choose("About this customer")
    expect(panel).to_be_visible()
    assert panel.locator("li").last.evaluate("(item) => item.scrollWidth <= innerWidth")
    is_accessible(page)
