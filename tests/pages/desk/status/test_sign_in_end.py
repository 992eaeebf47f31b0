"""The desk asks for a new sign-in during the last week of the current one."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.staff import fill_in
from tests.support.cluster_processes import with_constants
from zmqchat.web.auth import token_authentication

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_a_draft_survives_the_new_sign_in(windows, start_cluster):
    staff = start_cluster(own_argv=with_constants(token_authentication, MAX_SIGN_IN_S=86_400))
    user = staff.hire("Anna")
    windows.peers.customer(staff.urls[0], "Ada", "hi")
    desk = staff.desk(windows, user)
    desk.select("Ada")
    desk.box.fill("half an answer")
    expect(desk.page.locator("#sign-in-ends")).to_contain_text("ends within a week")
    desk.page.get_by_role("button", name="Sign in again").click()
    fill_in(desk.page, user)
    desk.select("Ada")
    expect(desk.box).to_have_value("half an answer")


def test_a_fresh_sign_in_gets_no_request(windows, staff):
    windows.peers.customer(staff.urls[0], "Ada", "hi")
    desk = staff.desk(windows, staff.hire("Anna"))
    desk.select("Ada")
    expect(desk.page.locator("#sign-in-ends")).to_be_hidden()
