"""The page for webhooks."""

import contextlib

import pytest
from playwright.sync_api import expect

from tests.outbound.hooks import Hook
from tests.pages.settings.forms import box, click, enter, is_saved, open_as
from tests.support.browser.accessibility import is_accessible
from tests.support.loop_thread import LoopThread
from tests.support.processes import PATIENCE_S

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_webhooks_are_tested_paused_added_and_deleted(windows, start, tmp_path):
    hook = Hook(tmp_path)
    hook.response_body = b"thank you"
    page = open_as(windows, start(webhooks=[hook.settings()]), "Greta", "/settings/webhooks")
    with LoopThread("webhook", PATIENCE_S) as thread:
        serving = contextlib.AsyncExitStack()
        thread.wait(serving.enter_async_context(hook.serving()))
        click(page, "Send a test")
        expect(page.locator(".delivery")).to_contain_text("thank you")
        thread.wait(serving.aclose())
    page.get_by_text("Last deliveries").click()
    expect(page.get_by_text("Delivered · Test")).to_be_visible()
    box(page, "Pause").check()
    is_saved(page, "Pause")
    enter(page, "Address to notify", "crm.example/events")  # no event follows
    click(page, "Add the webhook")
    expect(page.get_by_role("button", name="Copy the key")).to_be_focused()
    is_accessible(page)
    click(page, "Delete")
    click(page.get_by_role("dialog"), "Delete")
    expect(page.get_by_role("heading", name="crm.example")).to_have_count(0)
    page.get_by_role("main").get_by_role("link", name="Integrations").click()
    expect(page.locator(".channels li", has_text="Webhooks")).to_contain_text("Paused")
