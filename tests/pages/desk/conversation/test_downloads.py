"""Downloading a conversation at the desk, and all data in the settings."""

import zipfile

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_a_transcript_and_the_full_export_can_be_downloaded(staff, windows):
    windows.peers.customer(staff.urls[0], "Xenia", "The tent leaks")
    desk = staff.desk(windows, staff.hire("Yusuf", role=Role.ADMIN))
    page = desk.page
    desk.select("Xenia")
    desk.sees("The tent leaks")
    desk.write_note("second complaint")
    expect(desk.log).to_contain_text("second complaint")

    page.get_by_role("button", name="Actions for this customer").click()
    page.get_by_role("menuitem", name="Download conversation").click()
    page.get_by_label("Include internal notes").check()
    is_accessible(page)
    with page.expect_download() as transcript:
        page.keyboard.press("Enter")
    assert transcript.value.suggested_filename == "Conversation with Xenia (internal).html"
    assert b"second complaint" in transcript.value.path().read_bytes()
    expect(page.locator("#customer-menu")).to_be_focused()

    page.goto(f"{staff.urls[0]}/settings/data")
    with page.expect_download() as export:
        page.get_by_role("link", name="Download ZIP archive").click()
    with zipfile.ZipFile(export.value.path()) as archive:
        assert b"The tent leaks" in archive.read("messages.jsonl")
