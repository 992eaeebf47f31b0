"""How the pages show announcements."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.pages import Windows
from tests.support.browser.staff import Staff
from zmqchat.protocol.client_events import Recipients

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_an_announcement_stays_until_it_is_closed(windows: Windows, staff: Staff) -> None:
    """It appears verbatim on both pages and does not block them."""
    customer = windows.named_customer(staff.urls[0], "Kit")
    desk = staff.desk(windows, staff.hire("Anna"))
    staff.announce("We are <b>back</b>\nat 14:00.", Recipients.ALL)
    for page in (customer.page, desk.page):
        notice = page.locator(".announcement")
        expect(notice.locator("p")).to_have_text("We are <b>back</b>\nat 14:00.")
        is_accessible(page)
    customer.say("hello")
    customer.sees("hello")
    for page in (customer.page, desk.page):
        page.get_by_role("button", name="Close this notice").click()
        expect(page.locator(".announcement")).to_have_count(0)
