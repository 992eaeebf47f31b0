"""Forms and loads of the staff pages when responses are lost."""

import re

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import box, enter, field, is_saved, open_as, stored

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

SAVES = "**/api/settings/*/*"


def lose_response(route):
    route.fetch()
    route.abort()


def test_a_lost_response_causes_neither_a_conflict_nor_a_duplicate(windows, start):
    page = open_as(windows, start(), "Greta", "/settings/website")
    windows.expect_outage()
    page.route(SAVES, lose_response)
    enter(page, "Address", "wool.example")
    expect(field(page, "Address")).to_contain_text("Not saved yet")
    assert stored(page, "site", "shop")["origins"] == ["https://wool.example"]
    box(page, "Address").fill("yarn.example")
    page.unroute_all(behavior="wait")
    page.reload()
    is_saved(page, "Address")
    assert stored(page, "site", "shop")["origins"] == ["https://yarn.example"]

    page.goto(page.url.replace("website", "teams"))
    page.route(SAVES, lose_response, times=1)
    page.get_by_role("textbox").fill("Sales")
    page.keyboard.press("Enter")
    expect(page).to_have_url(re.compile("team=sales"))
    page.goto(page.url.split("?")[0])
    expect(page.get_by_role("link", name="Sales")).to_have_count(1)


def test_a_failed_load_recovers_and_a_stale_name_is_refused(windows, start):
    page = open_as(windows, start(), "Greta", "/profile")
    other = page.context.new_page()
    windows.expect_outage()
    other.route("**/api/profile", lambda route: route.abort())
    other.goto(page.url)
    failure = other.locator("[data-load-state=failed]")
    expect(failure).to_be_visible()
    other.unroute("**/api/profile")
    name, stale_name = (tab.locator("[autocomplete=name]") for tab in (page, other))
    expect(stale_name).to_have_value("Greta")
    expect(failure).to_have_count(0)

    name.fill("Greta Lund")
    name.blur()
    expect(page.locator("#agent")).to_have_text("Greta Lund")
    stale_name.fill("Gretchen")
    stale_name.blur()
    expect(other.get_by_text(re.compile("changed to.*Greta Lund"))).to_be_visible()
    expect(stale_name).to_have_value("Gretchen")
