"""Adding, testing, editing and deleting the group chats that receive alerts."""

import contextlib

import msgspec
import pytest
from playwright.sync_api import expect

from tests.features.alerts.chat_services import chat_services
from tests.pages.settings.forms import click, open_as
from tests.support.browser.accessibility import is_accessible
from tests.support.loop_thread import LoopThread
from tests.support.processes import PATIENCE_S

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


@pytest.fixture
def server():
    with LoopThread("chat services", PATIENCE_S) as thread:
        stack = contextlib.AsyncExitStack()
        yield thread.wait(stack.enter_async_context(chat_services(lambda: 0)))
        thread.wait(stack.aclose())


def test_admin_manages_group_chats(windows, start, server, tmp_path):
    staff = start(
        group_chats=[msgspec.to_builtins(server.group_chat(tmp_path, "wecom"))],
        teams=[{"id": "sales", "name": "Sales"}],
    )
    page = open_as(windows, staff, "Greta", "/settings/alerts")
    dialog = page.get_by_role("dialog")
    server.failures.append((200, {"errcode": 93000}))
    click(page, "Edit wecom")
    click(page, "Save and test")
    expect(dialog).to_contain_text("93000")
    click(page, "Save and test")
    expect(dialog).to_contain_text("The server accepted it.")
    click(page, "Close")

    click(page, "Add a group chat")
    dialog.get_by_label("Name").fill("#shop")
    dialog.get_by_label("Sales").check()
    click(page, "Save")
    expect(dialog).to_contain_text("Paste the complete webhook address")
    is_accessible(page)
    dialog.get_by_label("Webhook address").fill("https://chat.invalid/hooks/token")
    click(page, "Save")
    chip = page.get_by_role("checkbox", name="shop", exact=True)
    expect(chip).to_be_checked()
    with page.expect_response("**/api/settings/group_chat/*"):
        chip.uncheck()

    page.reload()
    expect(chip).not_to_be_checked()
    click(page, "Edit #shop")
    expect(dialog.get_by_label("Sales")).to_be_checked()
    click(page, "Delete")
    page.locator(".question").get_by_role("button", name="Delete").click()
    expect(page.get_by_role("button", name="Add a group chat")).to_be_focused()
    expect(chip).to_have_count(0)
