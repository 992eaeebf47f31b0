"""The menu of the settings, its addresses, and the list of channels."""

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import go_to, open_as
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.phones import PHONE
from zmqchat.store.settings import sightings

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

ORIGIN = "https://wool.example"
# Addresses outside the menu: the entry that each belongs to, and a text that must be in view.
PARTS = {
    "/settings/appearance#texts": ("Appearance", "Away message"),
    "/settings/rules#closing": ("Inbox rules", "Closing conversations"),
    "/settings/teams": ("Team", "Name of a new team"),
    "/settings/webhooks": ("Integrations", "New webhook"),
    "/read-log": ("Data", "Recording"),
}


def test_a_website_works_only_once_its_chat_was_seen(windows, start):
    staff = start(sites=[{"name": "shop", "origins": [ORIGIN]}])
    page = open_as(windows, staff, "Greta", "/settings")
    states = page.locator(".channel-status")
    expect(states).to_have_text(["Not on your website yet", "Not set up"])
    with staff.transactions() as transactions:
        sightings.record(transactions, "shop", ORIGIN, [ORIGIN])
    page.reload()
    expect(states).to_have_text(["Working", "Not set up"])

    page.set_viewport_size(PHONE)
    expect(page.locator("#settings-nav").get_by_role("link")).to_have_count(10)
    go_to(page, "Channels")
    page.get_by_role("link", name="Website").click()
    expect(page.get_by_text("The chat was seen there")).to_be_visible()
    page.get_by_role("link", name="Channels").click()
    expect(states.first).to_have_text("Working")
    is_accessible(page)


def test_every_address_leads_to_its_part_of_a_page(windows, staff):
    page = open_as(windows, staff, "Greta", "/settings")
    for path, (entry, text) in PARTS.items():
        page.goto(staff.urls[0] + path)
        expect(page.locator("#settings-nav [aria-current]")).to_have_text(entry)
        expect(page.get_by_text(text, exact=True)).to_be_in_viewport()
