"""The page for opening hours and days off."""

import re
from datetime import UTC, datetime

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import click, enter, field, is_saved, open_as, stored
from tests.pages.weight import MAX_PAGE_BYTES
from tests.support.browser.accessibility import is_accessible
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

NEXT_YEAR = datetime.now(UTC).year + 1


def test_opening_hours_breaks_and_days_off_are_saved(windows, start):
    """The page also fits a phone, and stays within its budget."""
    windows.context = {"timezone_id": "Asia/Calcutta"}
    page = open_as(windows, start(), "Greta", "/settings/hours")
    expect(page.get_by_text("No opening hours yet")).to_be_visible()
    page.get_by_label("Open on Monday").check()
    field(page, "Monday").get_by_label("To", exact=True).fill("12.30")
    click(page, "Add a break or more hours")
    page.keyboard.insert_text("2")
    page.keyboard.press("Enter")
    expect(field(page, "Monday")).to_contain_text("Enter both times")
    page.keyboard.insert_text(" to 6")
    click(page, "Same for Tuesday to Friday")
    is_saved(page, "Friday")
    expect(page.get_by_text(re.compile("(Open|Closed) now"))).to_be_visible()
    page.get_by_label("Open on Saturday").check()
    click(field(page, "Saturday"), "Add a break or more hours")
    page.keyboard.insert_text("12.30-14")
    page.keyboard.press("Enter")
    expect(field(page, "Saturday").get_by_label("To", exact=True).first).to_have_value(
        re.compile("12:30")
    )
    expect(field(page, "Saturday")).to_contain_text("Closed for a break from 12:30")
    enter(page, "First day", f"{NEXT_YEAR}-12-31")
    enter(page, "Last day (optional)", f"{NEXT_YEAR + 1}-01-01")
    click(page, "Add days off")
    is_saved(page, "Holidays and other days when you're closed")
    hours = stored(page, "support")
    assert hours["hours.fri"] == "9:00-12:30, 14:00-18:00"
    assert hours["hours.sat"] == "9:00-12:30, 14:00-18:00"  # it closes when Friday does
    assert hours["hours.time_zone"] == "Asia/Calcutta"
    zones = field(page, "Time zone").locator("option")
    expect(zones.first).to_contain_text("Asia/Kolkata")
    expect(zones.filter(has_text=re.compile("Kolkata|Kyiv|Ho Chi Minh"))).to_have_count(3)
    expect(zones.filter(has_text=re.compile("Calcutta|Kiev|Saigon"))).to_have_count(0)
    assert hours["hours.closed"] == [f"{NEXT_YEAR}-12-31", f"{NEXT_YEAR + 1}-01-01"]
    click(field(page, "Tuesday"), "Remove this break")
    expect(field(page, "Tuesday").get_by_label("To", exact=True)).to_have_value(re.compile("^6:00"))
    closing = field(page, "Wednesday").get_by_label("To", exact=True).last
    closing.fill("11pm")
    page.keyboard.press("Tab")
    expect(closing).to_have_value(re.compile("^11:00"))  # as the node stored it
    assert stored(page, "support")["hours.wed"] == "9:00-12:30, 14:00-23:00"
    page.set_viewport_size({"width": 360, "height": 740})
    assert page.locator("main").evaluate("main => main.scrollWidth") == 360
    is_accessible(page)
    sizes = page.evaluate("performance.getEntries().map((entry) => entry.encodedBodySize ?? 0)")
    assert 10_000 < sum(sizes) <= MAX_PAGE_BYTES


def test_yearly_days_off_are_listed_removed_and_added(windows, start):
    staff, day = start(), f"{NEXT_YEAR}-07-01"
    greta = staff.hire("Greta", role=Role.ADMIN)
    changes = {"hours.closed": ["12-24..12-26", day]}
    staff.peer(windows, greta).request("/api/settings/support/-", {"changes": changes})
    page = staff.page(windows, greta, "/settings/hours")
    yearly = page.get_by_role("listitem").filter(has_text="every year")
    expect(yearly).to_contain_text("26")

    with page.expect_response("**/api/settings/support/-") as saved:
        yearly.get_by_role("button").click()

    assert saved.value.json()["data"]["values"]["hours.closed"] == [day]

    enter(page, "First day", f"{NEXT_YEAR}-12-31")
    enter(page, "Last day (optional)", f"{NEXT_YEAR + 1}-01-01")
    page.get_by_label("Repeat every year").check()
    with page.expect_response("**/api/settings/support/-") as saved:
        click(page, "Add days off")

    assert saved.value.json()["data"]["values"]["hours.closed"] == ["01-01", "12-31", day]
    expect(yearly).to_contain_text("December 31 – January 1, every year")
    expect(page.get_by_label("Repeat every year")).not_to_be_checked()
