"""Passkeys with Chromium's virtual authenticator, authenticator apps and recovery codes."""

import time

import pytest
from playwright.sync_api import expect

from tests.pages.team.rows import choose, open_menu
from tests.support.accounts import PASSWORD
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.phones import SMALL_PHONE
from tests.support.browser.staff import fill_in
from tests.support.browser.timers import SAVED_NOTICE_MS, hold_timers
from tests.support.cluster_processes import DEFAULTS
from tests.web.world import signed
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.tokens import Purpose, Tokens
from zmqchat.store.accounts import accounts
from zmqchat.store.db import nodes
from zmqchat.web.auth.second_factor import totp

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

NODES = 2


def add_authenticator(page):
    session = page.context.new_cdp_session(page)
    session.send("WebAuthn.enable")
    options = {"protocol": "ctap2", "transport": "internal", "hasResidentKey": True}
    options |= {"hasUserVerification": True, "isUserVerified": True}
    session.send("WebAuthn.addVirtualAuthenticator", {"options": options})


def token_for(staff, name, purpose):
    with staff.transactions() as transactions:
        tokens = Tokens(nodes.cluster_secret(transactions), DEFAULTS["cluster"])
        state = str(accounts.get(transactions.database, name).changed_at_ms)
    return signed(tokens, purpose, sub=name, pv=1, iat=0, jti=state)


def backdate_sign_in(page, staff, name):
    cookie = token_for(staff, name, Purpose.COOKIE)
    page.context.add_cookies([{"name": "zmqchat", "value": cookie, "url": staff.urls[0]}])
    page.reload()


def open_sign_in(page, url):
    page.goto(url)
    expect(page.locator("#name")).to_be_focused()  # the script has started


def sign_in_by_request(page, staff, **credentials):
    page.context.clear_cookies()
    expect(page.request.post(f"{staff.urls[0]}/api/sign-in", data=credentials)).to_be_ok()


def click(scope, name):
    scope.get_by_role("button", name=name, exact=True).click()


def save_codes(page):
    codes = page.get_by_role("dialog", name="Save your recovery codes").locator("pre").inner_text()
    click(page, "I have saved them")
    return codes.split()


def expect_codes_left(page, count):
    expect(page.get_by_text(f"Recovery codes left: {count}.")).to_be_visible()


def test_passkey_as_second_and_only_factor(windows, staff):
    windows.expect_outage()  # the console reports refused sign-ins
    first, second = (
        f"{url.replace('127.0.0.1', 'localhost')}/sign-in?next=/profile" for url in staff.urls
    )
    name = staff.hire("Greta", role=Role.ADMIN)
    page = windows.page(first, prepare=add_authenticator)
    expect(page.locator("#name")).to_be_focused()
    fill_in(page, name)
    click(page, "Add a second factor")
    click(page, "Create a passkey")
    save_codes(page)
    expect_codes_left(page, 10)

    open_sign_in(page, second)
    page.context.clear_cookies()
    fill_in(page, name)
    click(page.get_by_role("dialog"), "Use a passkey")
    expect_codes_left(page, 10)

    open_sign_in(page, first)
    page.context.clear_cookies()
    click(page, "Use a passkey")
    expect_codes_left(page, 10)

    page.goto(f"{first}#reset={token_for(staff, name, Purpose.PASSWORD_RESET)}")
    page.locator("#reset-password").fill("a new password")
    page.keyboard.press("Enter")
    click(page.get_by_role("dialog"), "Use a passkey")
    click(page, "Remove factor")
    click(page.get_by_role("dialog"), "Remove factor")
    expect(page.get_by_text("Protect your account")).to_be_visible()


def test_without_a_password_only_a_passkey_that_signs_in_is_accepted(windows, staff):
    url = f"{staff.urls[0].replace('127.0.0.1', 'localhost')}/sign-in?next=/profile"
    name = staff.hire("Pia", password=None, role=Role.ADMIN)  # agents may need a factor at once
    page = windows.page(f"{url}#link={staff.link(name)}")
    session = page.context.new_cdp_session(page)
    session.send("WebAuthn.enable")
    options = {"protocol": "ctap2", "transport": "usb", "hasResidentKey": False}
    options |= {"hasUserVerification": True, "isUserVerified": True}
    old_key = session.send("WebAuthn.addVirtualAuthenticator", {"options": options})
    click(page, "Later")
    click(page, "Add a second factor")
    expect(page.get_by_role("dialog")).to_contain_text("You have no password")
    click(page, "Create a passkey")
    expect(page.get_by_text("did not work on this device")).to_be_visible()

    session.send("WebAuthn.removeVirtualAuthenticator", old_key)
    session.send(
        "WebAuthn.addVirtualAuthenticator", {"options": options | {"hasResidentKey": True}}
    )
    click(page, "Create a passkey")
    save_codes(page)
    expect_codes_left(page, 10)
    open_sign_in(page, url)
    page.context.clear_cookies()
    click(page, "Use a passkey")
    expect_codes_left(page, 10)


def test_a_required_authenticator_app_is_set_up_recovered_and_reset(windows, staff):
    windows.expect_outage()
    name, url = staff.hire("Anna"), f"{staff.urls[0]}/sign-in"
    admin = staff.hire("Olga", role=Role.ADMIN)
    page = windows.page(
        f"{staff.urls[0]}/settings/sign-in",
        prepare=lambda page: sign_in_by_request(page, staff, name=admin, password=PASSWORD),
    )
    roles = page.locator(".field", has_text="Require a second factor")
    roles.get_by_label("Agent").check()
    expect(page.get_by_role("dialog")).to_contain_text("open sessions end")
    hold_timers(page, SAVED_NOTICE_MS)
    click(page, "Require it")
    expect(roles).to_contain_text("Saved")

    open_sign_in(page, f"{url}?next=/profile")
    page.set_viewport_size(SMALL_PHONE)
    fill_in(page, name)
    expect(page.get_by_text("On this computer, open http://localhost:")).to_be_visible()
    page.get_by_label("6-digit code").fill("1")
    click(page, "Verify")
    expect(page.get_by_text("This code is wrong")).to_be_in_viewport()
    is_accessible(page)
    secret = page.locator("dialog pre").inner_text().replace(" ", "").encode()
    next_step = int(time.time() * 1000) // totp.STEP_MS + 1  # stays valid the longest
    page.get_by_label("6-digit code").fill(totp.generate(secret, next_step).decode())
    click(page, "Verify")
    codes = save_codes(page)
    expect_codes_left(page, 10)

    page.goto(f"{url}?next=/profile#link={staff.link(name)}")
    page.get_by_label("or a recovery code").fill(codes[0])
    page.keyboard.press("Enter")
    expect_codes_left(page, 9)

    backdate_sign_in(page, staff, name)
    click(page, "New recovery codes")
    click(page.get_by_role("dialog"), "New recovery codes")
    page.get_by_role("dialog").get_by_label("Current password").fill(PASSWORD)
    page.keyboard.press("Enter")
    assert save_codes(page) != codes
    expect_codes_left(page, 10)

    sign_in_by_request(page, staff, link=staff.link(admin))
    page.goto(f"{staff.urls[0]}/team")
    row = page.locator(".colleague", has_text="Anna")
    choose(row, "Reset 2FA")
    click(page.get_by_role("dialog"), "Reset 2FA")
    expect(page.get_by_text("was reset for Anna")).to_be_visible()
    expect(open_menu(row)).to_have_text(["Edit", "New link", "Hand over conversations…", "Disable"])
