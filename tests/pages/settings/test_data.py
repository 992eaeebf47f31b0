"""The page for data retention."""

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import click, go_to, is_saved, open_as, stored, unfold
from tests.support.browser.accessibility import is_accessible

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_retention_is_confirmed(windows, start):
    staff = start()
    page = open_as(windows, staff, "Greta", "/settings/hours")
    expect(page.locator("h1")).to_have_text("Opening hours")
    staff.execute("UPDATE audit SET at = 1")
    go_to(page, "Data")
    unfold(page, "Audit log (who changed what)")
    page.get_by_label("Audit log (").select_option(label="1 year")
    click(page, "Cancel")
    expect(page.get_by_label("Audit log (")).to_have_value("For ever")
    assert stored(page, "retention")["audit_days"] is None
    page.get_by_label("Audit log (").select_option(label="1 year")
    click(page, "Delete older data")
    is_saved(page, "Audit log (who changed what)")
    unfold(page, "Other file types")
    page.get_by_label("Other file types").select_option(label="Not allowed")
    is_saved(page, "Other file types")
    assert stored(page, "files")["other_types"] is False
    page.reload()
    unfold(page, "Other file types")
    expect(page.get_by_label("Other file types")).to_have_value("Not allowed")
    page.get_by_label("Other file types").select_option(index=0)
    is_saved(page, "Other file types")
    assert stored(page, "files")["other_types"] is None
    is_accessible(page)
