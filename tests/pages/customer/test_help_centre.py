"""The help centre in a browser."""

import pytest
from playwright.sync_api import expect

from tests.features.help_centre.shop import fill
from tests.support.browser.accessibility import is_accessible
from zmqchat.features.help_centre import theme

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

LOOK = {"name": "Greta's Wool & Yarn", "colour": "#2f6b45"}
PALETTE = """async (args) => (await import("/pages/customer/appearance.js")).palette(...args)"""


@pytest.fixture
def url(start_cluster):
    site = {"name": "shop", "look": LOOK, "origins": ["https://shop.example"]}
    staff = start_cluster(auth={"mode": "accounts", "sites": [site]})
    with staff.transactions() as transactions:
        fill(transactions)
    return staff.urls[0]


def test_a_visitor_finds_an_answer_without_scripts(browser, url):
    with browser.new_context(java_script_enabled=False) as context:
        page = context.new_page()
        page.goto(f"{url}/help")
        expect(page.get_by_role("banner")).to_have_css("background-color", "rgb(47, 107, 69)")
        page.get_by_role("searchbox").fill("send back")
        page.keyboard.press("Enter")
        page.get_by_role("link", name="Send unused yarn").click()
        expect(page.get_by_role("heading", name="How it works")).to_be_visible()
        page.locator("summary").press("Enter")
        page.get_by_role("link", name="Deutsch").click()
        expect(page.get_by_role("heading", level=1)).to_have_text("Rückgabe")
        page.locator(".reach a").click()
        page.wait_for_load_state()
        notice = page.locator("noscript p").bounding_box()
        assert 0 < notice["y"] < page.viewport_size["height"] / 2


def test_pages_fit_a_phone_and_lead_to_a_chat_with_the_same_colours(windows, url):
    page = windows.page(f"{url}/help")
    page.set_viewport_size({"width": 360, "height": 700})
    for path in ("en", "ar/returns", "de/sections/orders", "en?q=yarn+%26+more"):
        page.goto(f"{url}/help/shop/{path}")
        is_accessible(page)
        assert page.evaluate("document.documentElement.scrollWidth") <= 360
    page.get_by_role("link", name="Ask us this").click()
    page.wait_for_load_state()
    for colour in ([47, 107, 69], [255, 212, 59], [0, 0, 0], [255, 255, 255]):
        for background in (theme.LIGHT, theme.DARK):
            in_chat = page.evaluate(PALETTE, [colour, list(background)])
            assert set(theme.palette(colour, background).split(";")) <= set(in_chat.split(";"))
    expect(page.locator("#text")).to_have_value("yarn & more")
