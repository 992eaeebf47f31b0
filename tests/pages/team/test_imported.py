"""The desk and the team page after an import."""

import re

import pytest
from playwright.sync_api import expect

from tests.features.importing.afterwards.old_tool import move_in, overlapping
from tests.pages.team.rows import choose
from tests.support.browser.accessibility import is_accessible
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_an_open_desk_shows_the_import_and_its_agent_is_invited(windows, staff):
    desk = staff.desk(windows, staff.hire("Ida", role=Role.ADMIN))
    page = desk.page
    with staff.transactions() as transactions:
        move_in(transactions, overlapping("zoe"))
    desk.open_tab("Waiting")
    desk.select("zoe")
    rows = ["2015", "A1", "About A", "2015", "A2", "2015", "Recall", "B1", "About B", "B2"]
    expect(page.locator("#log")).to_contain_text(re.compile(".*".join(rows), re.DOTALL))
    expect(page.locator("#outlook")).to_contain_text("may never see your answer")

    page.goto(f"{staff.urls[0]}/team")
    row = page.locator(".colleague").filter(has_text="Olga")
    expect(row).to_contain_text("Imported")
    is_accessible(page)
    choose(row, "Invite")
    expect(page.locator("#email")).to_have_value("olga@shop.example")
    page.locator("#save").click()
    expect(page.get_by_role("dialog")).to_contain_text("Sign-in link for")
    expect(row).to_contain_text("Invited")
