"""The page for saved replies."""

from __future__ import annotations

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import click, open_as
from tests.support.browser.accessibility import is_accessible

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_a_new_reply_is_listed_and_opens_in_the_editor(windows, staff):
    page = open_as(windows, staff, "Greta", "/settings/replies")
    editor = page.get_by_role("dialog")
    click(page, "New reply")
    editor.get_by_label("Short title").fill("Returns")
    editor.locator("textarea").first.fill("You have 30 days.")
    click(editor, "Save")
    expect(editor).to_contain_text("is saved")
    click(editor, "Close")
    expect(page.locator(".saved-replies li")).to_contain_text("You have 30 days.")
    is_accessible(page)

    click(page, "Returns")
    expect(editor.get_by_label("Short title")).to_have_value("Returns")
