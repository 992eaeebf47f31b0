"""The targets and capacities under Inbox rules."""

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import (
    box,
    click,
    field,
    fits_a_phone,
    is_saved,
    open_as,
    stored,
    submit_messenger,
    unfold,
)
from tests.support.messengers.api import MockBridge
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]


def test_targets_name_only_the_channels_in_use_and_one_limit_can_be_split(windows, start):
    with MockBridge() as bridge:
        staff = start(messenger_urls={"api": bridge.url})
        admin = staff.peer(windows, staff.hire("Root", role=Role.ADMIN))
        admin.request("/api/settings/routing/-", {"changes": {"auto_assign": True, "max_open": 3}})
        page = open_as(windows, staff, "Greta", "/settings/rules")
        expect(page.locator("#targets label")).to_have_text(["Chat", "Chat after hours"])
        expect(page.locator("#targets")).not_to_contain_text("mail")
        for label, choice in (("Chat", "5 minutes"), ("Chat after hours", "2 hours")):
            field(page, label).locator("select").select_option(label=choice)
            is_saved(page, label)
        desk = stored(page, "desk")
        assert (desk["targets.chat_s"], desk["targets.email_s"]) == (300, 7200)
        unfold(page, "Live chats per agent")
        expect(box(page, "Maximum open conversations per agent")).to_have_value("3")
        box(page, "Maximum open conversations per agent").fill("5")
        page.keyboard.press("Enter")
        is_saved(page, "Maximum open conversations per agent")
        assert stored(page, "routing")["max_open"] == 5
        click(page, "Give live chats their own limit")
        expect(box(page, "Live chats per agent")).to_be_visible()
        assert stored(page, "routing")["max_open"] is None

        page.goto(f"{staff.urls[0]}/settings/messenger?kind=api")
        submit_messenger(page, "URL for answers", bridge.options["url"])
        expect(page.get_by_role("heading", name="Finish the setup")).to_be_focused()
        page.goto(f"{staff.urls[0]}/settings/rules")
        field(page, "Messengers").locator("select").select_option(label="1 hour")
        is_saved(page, "Messengers")
        assert stored(page, "desk")["targets.messenger_s"] == 3600
        fits_a_phone(page)
