"""An agent adds a phone by QR code."""

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import click
from tests.support.accounts import PASSWORD
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.staff import fill_in
from tests.support.ports import free_ports

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_code_leads_to_the_sign_in_and_the_phone_is_listed(windows, start_cluster):
    (port,) = free_ports(1)
    origin = f"http://chat.localhost:{port}"  # the pages take it for a public address

    def on_port(_name, config):
        config["nodes"][0]["http"] = f"127.0.0.1:{port}"
        return config

    name = start_cluster(own_config=on_port, allowed_origins=[origin]).hire("Anna")
    page = windows.page(f"{origin}/sign-in?next=/profile")
    fill_in(page, name)
    with page.expect_response("**/api/me/phone-link?*") as response:
        click(page, "Add a phone")
    dialog = page.get_by_role("dialog", name="Add a phone")
    expect(dialog).to_contain_text("no alerts until the chat has an address that starts with https")
    code = dialog.get_by_role("img", name="QR code")
    link = response.value.json()["data"]
    expect(code).to_have_attribute("src", link["qrCode"])
    expect(code).not_to_have_js_property("naturalWidth", 0)
    is_accessible(page)

    phone = windows.page(link["url"])
    expect(phone.get_by_label("Password", exact=True)).to_be_focused()
    phone.keyboard.insert_text(PASSWORD)
    phone.keyboard.press("Enter")
    phone.wait_for_url("**/desk")
    page.reload()
    expect(page.locator(".devices li")).to_have_count(2)
