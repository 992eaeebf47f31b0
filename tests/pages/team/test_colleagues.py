"""The page where admins manage the team."""

import re

import pytest
from playwright.sync_api import Locator, Page, expect

from tests.pages.team.rows import choose
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.marked_texts import OWN_NAMES, UNMARKED, is_time, mark_words
from tests.support.browser.pages import Windows
from tests.support.browser.phones import PHONE
from tests.support.browser.staff import Staff
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

NODES = 2


def colleague(page: Page, account: str) -> Locator:
    """The row of an account."""
    return page.locator(".colleague").filter(has=page.get_by_text(account, exact=True))


def invite(page: Page, name: str, account: str) -> None:
    """Fill in and submit the invitation form."""
    page.get_by_role("button", name="Invite a colleague").click()
    page.get_by_label("Name, as others see it").fill(name)
    page.get_by_label("User name", exact=True).fill(account)
    page.keyboard.press("Enter")


def test_admin_invites_disables_and_enables_a_colleague(windows: Windows, staff: Staff) -> None:
    """They join by link on another node, are listed as online, and lose access once disabled."""
    page = staff.desk(windows, staff.hire("Ida", role=Role.ADMIN)).page
    page.locator("header").get_by_role("link", name="Settings").click()
    page.locator("#settings-nav [href='/team']").click()
    invite(page, "Rosa", "rosa-team")
    row = colleague(page, "rosa-team")
    expect(row).to_contain_text("Invited")
    expect(page.locator("#link-address")).to_be_visible()
    link = page.get_by_role("dialog").get_by_role("textbox").input_value()
    page.evaluate("delete Navigator.prototype.clipboard")  # as over plain HTTP
    page.evaluate(
        "addEventListener('copy', e => window.copiedText = e.clipboardData.getData('text'))"
    )
    page.locator("#copy").click()
    assert page.evaluate("window.copiedText") == link

    windows.expect_outage()
    hers = windows.page(link.replace(staff.urls[0], staff.urls[1]))
    hers.get_by_label("New password").fill("long enough")
    hers.get_by_role("button", name="Save and continue").click()
    hers.wait_for_url("**/desk")
    page.get_by_role("button", name="Close").click()
    expect(row).to_contain_text("Available")

    choose(row, "Disable")
    page.get_by_role("dialog").get_by_role("button", name="Disable").click()
    expect(page.get_by_role("status")).to_have_text("Rosa is disabled.")
    expect(row.get_by_role("button", name="More actions")).to_be_focused()
    expect(page.get_by_role("list", name="Disabled")).to_contain_text("rosa-team")
    hers.wait_for_url("**/sign-in?**")
    expect(hers.get_by_role("alert")).to_contain_text("Ask an admin to enable it")
    page.keyboard.press("Enter")
    expect(row.get_by_role("menuitem", name="Enable")).to_be_focused()
    page.keyboard.press("Enter")
    expect(page.get_by_role("status")).to_have_text("Rosa can sign in again.")


def test_admin_edits_a_colleague_and_creates_a_new_link(windows: Windows, staff: Staff) -> None:
    """A colleague gets another name and role, and by a new link another password."""
    windows.expect_outage()  # rejected requests also appear in the console
    name = staff.hire("Tom")
    page = staff.page(windows, staff.hire("Ida", role=Role.ADMIN), "/team")
    invite(page, "Tim", name)
    dialog = page.get_by_role("dialog")
    expect(dialog.get_by_role("alert")).to_have_text("An account with this name already exists.")
    page.keyboard.press("Escape")

    row = colleague(page, name)
    choose(row, "Edit")
    expect(dialog.get_by_label("User name", exact=True)).not_to_be_editable()
    dialog.get_by_label("Name, as others see it").fill("Tom Tailor")
    dialog.get_by_label("E-mail").fill("tom@example.com")
    dialog.get_by_label("Role").select_option("Admin")
    dialog.get_by_role("button", name="Save").click()
    expect(row).to_contain_text("Tom Tailor")
    expect(row).to_contain_text("Admin")
    choose(row, "Edit")
    expect(dialog.get_by_label("E-mail")).to_have_value("tom@example.com")
    page.keyboard.press("Escape")

    other = staff.hire("Eva")
    with staff.transactions() as transactions, transactions.write() as now_ms:
        accounts.change(transactions.database, now_ms, other, email="Tom@example.com")
    page.reload()
    expect(row).to_contain_text("must sign in with the user name")

    choose(row, "New link")
    expect(dialog).to_contain_text("second factors and e-mail address are removed")
    dialog.get_by_role("button", name="Create link").click()
    link = dialog.get_by_role("textbox").input_value()
    his = windows.page(link.replace("#", "?next=/profile#"))  # skips the first start
    his.get_by_label("New password").fill("Password1")
    his.get_by_role("button", name="Save and continue").click()
    expect(his.get_by_text("This password is too common")).to_be_visible()
    his.get_by_label("New password").fill("another password")
    his.get_by_role("button", name="Save and continue").click()
    his.wait_for_url(f"{staff.urls[0]}/profile")
    page.context.clear_cookies()
    credentials = {"name": name, "password": "another password"}
    expect(page.request.post(f"{staff.urls[0]}/api/sign-in", data=credentials)).to_be_ok()


def test_a_corrected_address_gets_a_new_invitation(windows: Windows, staff: Staff) -> None:
    name = staff.hire("Tom", password=None)
    page = staff.page(windows, staff.hire("Ida", role=Role.ADMIN), "/team")
    choose(colleague(page, name), "Edit")
    page.get_by_role("dialog").get_by_label("E-mail").fill(f"{name}@example.com")
    with page.expect_request("**/link") as corrected:
        page.get_by_role("dialog").get_by_role("button", name="Save").click()
    assert corrected.value.post_data_json["sendEmail"]
    expect(page.locator("#link-address")).to_have_value(re.compile("#link=."))
    page.keyboard.press("Escape")
    with page.expect_request("**/link") as replaced:
        choose(colleague(page, name), "New link")
    assert replaced.value.post_data_json == {}, "the address may be a stranger's"


def test_team_page_is_for_admins(windows: Windows, staff: Staff) -> None:
    """Agents see no link, and the page refers them to an admin."""
    desk = staff.desk(windows, staff.hire("Anna")).page
    expect(desk.locator("#agent")).to_have_text("Anna")
    expect(desk.get_by_role("link", name="Team")).to_have_count(0)
    desk.goto(f"{staff.urls[0]}/team")
    expect(desk.get_by_role("alert")).to_contain_text("Only admins can manage the team")
    expect(desk.locator(".colleague")).to_have_count(0)
    is_accessible(desk)


def test_team_page_is_accessible_and_fully_translated(windows: Windows, staff: Staff) -> None:
    """With its dialogs, on a screen and on a phone."""
    staff.disable(staff.hire("Eva"))
    name = staff.hire("Ida", role=Role.ADMIN)
    page = staff.page(windows, name, "/team", prepare=mark_words)
    expect(page.locator("#disabled-list .colleague").first).to_be_visible()
    is_accessible(page)
    names = page.locator(".colleague :is(.name, .account)").all_text_contents()
    left = {text for text in page.evaluate(UNMARKED) if not is_time(text)}
    assert left <= {name, *names, *OWN_NAMES}
    page.locator("#disabled-list .more").first.click()
    is_accessible(page)
    page.keyboard.press("Escape")
    page.set_viewport_size(PHONE)
    is_accessible(page)
    page.locator("#invite").click()
    is_accessible(page)
    page.locator("#display-name").fill("Uma")
    page.locator("#account").fill("uma-team")
    page.keyboard.press("Enter")
    expect(page.locator("#link-address")).to_be_visible()
    is_accessible(page)
