"""The first admin signs in, edits the profile, and resets a forgotten password."""

import pytest
from playwright.sync_api import expect

from tests.pages.mail.server import links_in, mail_section
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.timers import SAVED_NOTICE_MS, hold_timers
from tests.support.client import DESK
from tests.support.processes import wait_until

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

SVG = b'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 2 2"><circle r="2" fill="teal"/></svg>'


def test_admin_edits_the_profile_and_resets_the_password(
    windows, start_cluster, mail_server, tmp_path
):
    windows.expect_outage()
    staff = start_cluster(mail=mail_section(mail_server, tmp_path))
    (url,) = staff.urls
    page = windows.page(f"{url}/sign-in#link={staff.link(DESK)}")
    page.get_by_label("Your name").fill("G.")
    page.get_by_label("New password").fill("first password")
    submit(page, "to sign in with", "greta")
    expect(page.get_by_role("alert")).to_contain_text("not a complete e-mail address")
    submit(page, "to sign in with", "old@shop.example")
    wait_for_first_start(page)
    page.goto(f"{url}/profile")
    edit_name_and_picture(page)
    expect(page.locator("main")).not_to_contain_text(DESK)
    edit_password_and_address(page)
    confirm_address(page, mail_server, url)
    page.goto(f"{url}/sign-in")
    reset_password(page, mail_server)


def wait_for_first_start(page):
    page.wait_for_url("**/welcome")
    expect(page.locator("#question")).to_be_visible()
    page.wait_for_load_state("networkidle")  # the preview has loaded


def submit(page, label, text):
    page.get_by_label(label).fill(text)
    page.keyboard.press("Enter")


def edit_name_and_picture(page):
    hold_timers(page, SAVED_NOTICE_MS)
    submit(page, "Your name", "Greta")
    expect(page.locator("#agent")).to_have_text("Greta")
    for content, outcome in ((b"text", "not a picture"), (SVG, "Saved")):
        file = {"name": "me.svg", "mimeType": "image/svg+xml", "buffer": content}
        page.locator("[type=file]").set_input_files(file)
        expect(page.locator(".field", has_text="Upload")).to_contain_text(outcome)
    expect(page.get_by_role("button", name="Remove")).to_be_visible()


def edit_password_and_address(page):
    page.get_by_label("New password").fill("second password")
    submit(page, "Current password", "wrong")
    expect(page.get_by_text("not your current password")).to_be_visible()
    is_accessible(page)
    submit(page, "Current password", "first password")
    expect(page.get_by_label("New password")).to_be_empty()
    expect(page.get_by_label("E-mail address")).to_have_value("old@shop.example")
    page.get_by_label("E-mail address").fill("greta@shop.example")
    submit(page, "Confirm with your password", "second password")
    expect(page.get_by_label("Confirm with your password")).to_be_empty()


def confirm_address(page, server, url):
    def find_links():
        return [links_in(mail)[0] for mail in server.mails if mail["To"] == "greta@shop.example"]

    warning = page.get_by_text("greta@shop.example is not confirmed").first
    expect(warning).to_be_visible()
    is_accessible(page)
    wait_until(find_links, "the link", state=lambda: server.greetings)
    (link,) = find_links()
    for path in ("/team", "/desk"):
        page.goto(url + path)
        expect(warning).to_be_visible()
    page.goto("about:blank")
    page.context.clear_cookies()
    page.goto(link)
    page.wait_for_url("**/sign-in?next=*")
    page.locator("#name").fill("greta@shop.example")
    page.locator("#password").fill("second password")
    page.keyboard.press("Enter")
    page.get_by_role("button", name="This is my address").click()
    expect(page.get_by_text("greta@shop.example is confirmed")).to_be_visible()
    expect(warning).to_be_hidden()
    server.mails.clear()


def reset_password(page, server):
    page.context.clear_cookies()
    page.get_by_role("button", name="Forgot your password?").click()
    submit(page, "Your user name", "greta@shop.example")
    expect(page.get_by_role("status")).to_contain_text("on its way")
    is_accessible(page)
    wait_until(lambda: server.mails, "an e-mail", state=lambda: server.greetings)
    (link,) = links_in(server.mails[0])
    assert DESK not in server.mails[0].as_string()
    page.goto(link)
    expect(page.locator("#reset strong")).to_have_text("greta@shop.example")
    submit(page, "Choose a password", "third password")
    wait_for_first_start(page)
    page.goto(link)
    expect(page.get_by_role("alert")).to_contain_text("used already")
