"""An admin sets up single sign-on, links their account, and switches passwords off."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.staff import Staff, fill_in
from tests.support.cluster_processes import ClusterProcesses
from tests.support.oidc import running_provider
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_admin_sets_up_single_sign_on_and_signs_in_with_it(windows, tmp_path):
    windows.expect_outage()
    file = {"auth": {"mode": "accounts"}, "sso": {"internal": True}}
    with (
        running_provider(tmp_path) as provider,
        ClusterProcesses(tmp_path, nodes=1, **file) as cluster,
    ):
        (url,) = cluster.urls
        page = windows.page(f"{url}/sign-in?next=/settings/sign-in")
        expect(page.locator("#name")).to_be_focused()
        fill_in(page, Staff(cluster).hire("Greta", role=Role.ADMIN))
        client_id, secret = provider.register(url, url)
        set_up(page, provider.issuer, client_id, "mistyped")

        page.get_by_role("link", name="Colleagues link").click()
        page.get_by_role("button", name="Link company account").click()
        page.get_by_label("User", exact=True).fill("u1")
        page.keyboard.press("Enter")
        expect(page.get_by_text("Company sign-in failed")).to_be_visible()
        page.get_by_role("link", name="Test connection").click()
        correct_secret(page, secret)
        page.get_by_role("link", name="Colleagues link").click()
        page.get_by_role("button", name="Link company account").click()
        expect(page.get_by_text("Your company account is linked")).to_be_visible()

        page.goto(f"{url}/settings/sign-in")
        page.get_by_label("Allow passwords").click()
        expect(page.get_by_role("dialog")).to_contain_text("open sessions end")
        page.get_by_role("button", name="Switch off").click()
        page.get_by_role("button", name="Test connection").click()  # waits for the save
        expect(page.get_by_text("Your groups: sales")).to_be_visible()
        is_accessible(page)

        page.goto(f"{url}/sign-in?state=old&code=old")
        expect(page.get_by_role("alert")).to_contain_text("Company sign-in failed")
        expect(page.locator("#password")).to_be_hidden()
        page.context.clear_cookies(name="zmqchat")
        page.get_by_role("button", name="Sign in with your company account").click()
        expect(page.locator("#agent")).to_have_text("Greta")
        expect(page.get_by_text("Your company account is linked")).to_be_visible()


def set_up(page, issuer, client_id, secret):
    page.get_by_role("button", name="Set up", exact=True).click()
    for label, text in (
        ("Issuer URL", issuer),
        ("Client ID", client_id),
        ("Client secret", secret),
    ):
        page.get_by_label(label).fill(text)
    page.get_by_label("Offer company sign-in").check()
    page.get_by_role("button", name="Test connection").click()
    expect(page.locator(".delivery")).to_contain_text("check the client ID and secret")
    expect(page.locator(".health")).to_contain_text("Not working: check the client ID")


def correct_secret(page, secret):
    page.get_by_label("Client secret").fill(secret)
    page.get_by_role("button", name="Test connection").click()
    expect(page.get_by_text("The provider responds")).to_be_visible()
