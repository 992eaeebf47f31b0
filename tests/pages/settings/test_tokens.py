"""The list of API tokens, in the settings and in the profile."""

import pytest
import requests
from playwright.sync_api import expect

from tests.pages.settings.forms import box, click, confirm, fits_a_phone, open_as

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]


def test_an_admin_creates_tokens_and_their_owners_revoke_them(windows, start):
    def status_with(token):
        headers = {"Authorization": f"Bearer {token}"}
        return requests.get(f"{staff.urls[0]}/api/me", headers=headers, timeout=60).status_code

    staff = start()
    anna = staff.hire("Anna")
    page = open_as(windows, staff, "Greta", "/settings/integrations")
    card = page.locator("#api-tokens")
    click(card, "New token")
    box(page, "Program name").fill("laptop")
    card.get_by_label("Valid for").select_option(label="No expiry")
    card.get_by_label("Acts as").select_option(label=f"Anna ({anna})")
    expect(card.get_by_label("Valid for")).to_have_value("90 days")
    click(card, "Create the token")
    expect(card).to_contain_text("Choose at least one permission")
    card.get_by_label("(read)").check()
    click(card, "Create the token")
    personal = card.locator("pre").inner_text()
    for text in ("Anna", "Read conversations", "Expires", "Never used"):
        expect(card.get_by_role("listitem")).to_contain_text(text)
    click(card, "New token")
    expect(box(page, "Program name")).to_be_focused()
    fits_a_phone(page)
    assert status_with(personal) == 200

    page.reload()
    click(card, "New token")
    expect(card.locator("pre")).to_have_count(0)
    box(page, "Program name").fill("shop")
    card.get_by_label("(send)").check()
    card.get_by_label("Valid for").select_option(label="No expiry")
    click(card, "Create the token")
    bots = card.locator("pre").inner_text()
    expect(card.get_by_role("listitem").filter(has_text="shop")).to_contain_text("No expiry")

    profile = staff.page(windows, anna, "/profile")
    expect(profile.locator("#api-tokens li")).to_contain_text("laptop")
    expect(profile.locator("#api-tokens li")).not_to_contain_text("Never used")
    confirm(profile, "Revoke")
    expect(profile.locator("#api-tokens li")).to_have_count(0)
    assert (status_with(personal), status_with(bots)) == (401, 200)

    for name in ("laptop", "shop"):  # the first is already revoked
        row = card.get_by_role("listitem").filter(has_text=name)
        click(row, "Revoke")
        click(page.get_by_role("dialog"), "Revoke")
        expect(row).to_have_count(0)
    expect(card.locator("pre")).to_have_count(0)
    assert status_with(bots) == 401
