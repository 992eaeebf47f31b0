"""A new admin's desk: checklist, restore banner, and the shared header."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.pages import DeskPage
from tests.support.browser.phones import PHONE
from tests.support.browser.staff import click_sign_out
from tests.support.client import DESK
from tests.support.dates import believe
from zmqchat.store.jobs import restore_hold

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_checklist_and_restore_banner_are_controlled_by_admins(windows, staff):
    with staff.transactions() as transactions:
        restore_hold.begin(transactions)
    windows.peers.customer(staff.urls[0], "Visitor", "a first try")
    staff.set_password(DESK, "long enough")
    page = staff.desk(windows, DESK).page
    checklist = page.get_by_role("region", name="Welcome")
    done = checklist.locator(".done b")
    expect(done).to_have_text(["Try the chat"])
    is_accessible(page)

    agent = staff.desk(windows, staff.hire("Ben")).page
    banner = agent.get_by_text("A backup was restored")
    expect(banner).to_be_visible()
    expect(agent.get_by_role("button", name="Resume")).to_be_hidden()
    expect(agent.locator("#checklist")).to_be_hidden()
    expect(done).to_have_text(["Try the chat", "Invite a colleague"])
    page.get_by_role("button", name="Resume").click()
    page.get_by_role("button", name="Confirm and resume").click()
    expect(banner).to_be_hidden()

    page.set_viewport_size(PHONE)
    expect(checklist).to_be_visible()
    expect(done.first).to_be_hidden()
    is_accessible(page)
    checklist.get_by_role("button", name="Hide this list").click()
    expect(checklist).to_be_hidden()

    page.get_by_role("tabpanel").get_by_text("a first try").click()
    DeskPage(page).box.fill("a draft")
    page.locator("#back").click()  # on a phone, the conversation covers the header
    page.get_by_role("button", name="Personal settings").click()
    page.get_by_role("link", name="Statistics").click()
    page.wait_for_url("**/numbers*")
    click_sign_out(page)
    page.get_by_role("button", name="Sign out anyway").click()  # it deletes the draft
    page.wait_for_url("**/sign-in?**")


def test_an_admin_confirms_a_doubted_date(windows, start_cluster):
    staff = start_cluster(retention={"conversations_days": 30})
    with staff.transactions() as transactions:
        believe(transactions, 0)
    staff.set_password(DESK, "long enough")
    page = staff.desk(windows, DESK).page
    banner = page.get_by_text("date has jumped to")
    expect(banner).to_be_visible()
    page.get_by_role("button", name="Resume").click()
    expect(page.get_by_text("Is today")).to_be_visible()
    page.get_by_role("button", name="Confirm and resume").click()
    expect(banner).to_be_hidden()
