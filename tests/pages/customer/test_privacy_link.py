"""The link to a site's privacy notice."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.pages import Windows
from zmqchat.config.cards import CardId
from zmqchat.errors import Refused
from zmqchat.settings.parsing import parse_changes

URL = "https://shop.example/legal?lang=en#privacy"


@pytest.mark.parametrize(
    "url",
    [
        "javascript:alert(1)",
        "javascript://x.example/%0A1",
        "data:,x",
        "ftp://x.example/",
        URL + "x" * 1000,
    ],
)
def test_only_web_addresses_are_accepted(url: str) -> None:
    site = CardId("site", "shop")
    assert parse_changes(site, {"privacy_url": URL}) == {"privacy_url": URL}
    with pytest.raises(Refused, match="privacy_url"):
        parse_changes(site, {"privacy_url": url})


@pytest.mark.browser
@pytest.mark.cluster
def test_link_is_shown_until_the_first_message_and_with_the_form(windows: Windows, start_cluster):
    site = {"name": "shop", "privacy_url": URL, "contact": {"ask": "off"}}
    staff = start_cluster(auth={"mode": "accounts", "sites": [site]})
    page = windows.page(f"{staff.urls[0]}/?site=shop")
    link = page.get_by_role("link", name="Privacy")
    expect(link).to_have_attribute("href", URL)
    is_accessible(page)
    page.locator("#text").fill("hello")
    page.locator("#text").press("Enter")
    expect(link).to_be_hidden()
    page.get_by_role("button", name="Settings").click()
    expect(link).to_have_attribute("href", URL)
    page.get_by_role("button", name="Your name and e-mail").click()
    expect(link).to_be_visible()
