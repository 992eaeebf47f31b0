"""Waiting and overdue conversations per channel."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.phones import PHONE
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]


def test_overdue_by_channel(windows, staff):
    for name in ("Kim", "Eve"):
        windows.peers.customer(staff.urls[0], name, "help")
    staff.execute("UPDATE conversation SET waiting_since = waiting_since - 600000")
    staff.execute("UPDATE conversation SET customer = 'v-email-0000000000000001' WHERE id = 1")
    page = staff.page(windows, staff.hire("Lea", role=Role.ADMIN), "/numbers")
    expect(page.get_by_role("row", name="Chat 2 min 1 1 1")).to_contain_text("min late")
    expect(page.get_by_role("row", name="E-mail 8 h 1 1 – in 8 h")).to_be_visible()
    is_accessible(page)
    page.set_viewport_size(PHONE)
    is_accessible(page)

    greta = staff.hire("Greta")
    staff.execute("UPDATE conversation SET assignee = ?", greta)
    staff.desk(windows, greta).wait_for_lists()
    for figure in "#today .overdue", "#channels button":
        page.locator(figure).click()
        panel = page.get_by_role("dialog", name="1 conversation")
        expect(panel.get_by_role("link", name="Eve")).to_contain_text("min late")
        page.locator("#listing-close").click()
    page.locator("#today a").click()
    expect(page.locator("#waiting-panel .person")).to_have_count(2)
    expect(page.locator("#waiting-panel .overdue")).to_have_count(1)
