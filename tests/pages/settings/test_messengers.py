"""Connecting messengers. Each node has the address of a local mock for the kind that it uses."""

import re

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import (
    add_channel,
    box,
    click,
    confirm,
    enter,
    field,
    fits_a_phone,
    go_to,
    is_saved,
    open_as,
    stored,
    submit_messenger,
    unfold,
)
from tests.support.browser.accessibility import is_accessible
from tests.support.messengers.api import MockBridge
from tests.support.messengers.telegram import MockTelegram
from tests.support.messengers.wechat import MockWeChat
from tests.support.messengers.whatsapp import MockWhatsApp
from tests.support.processes import wait_until
from zmqchat.store.db.health import ServiceId
from zmqchat.store.notifications import service_notifications

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]


def account(page):
    (only,) = page.evaluate("fetch('/api/messengers').then((r) => r.json())")["data"]["accounts"]
    return only


def wait_for(page, key):
    wait_until(lambda: account(page)[key], key, state=lambda: str(account(page)))


def outcome(page):
    return page.locator("#messenger-test")


def let_the_failure_last(staff, account_id, name):
    staff.execute("UPDATE service_health SET failing_since = failing_since - 300000")
    with staff.transactions() as transactions:
        with transactions.write() as now_ms:
            problems = {ServiceId("messenger", account_id): name}
        changes = service_notifications.plan(transactions.database, problems, now_ms)
        service_notifications.apply(transactions, changes)


def connect_a_bot(page, token):
    add_channel(page, "Telegram")
    expect(page.get_by_text("not been tried with a real Telegram account")).to_be_visible()
    expect(page.get_by_role("link", name="t.me/BotFather")).to_be_visible()
    page.get_by_role("combobox", name="Team").select_option("Sales")
    click(page, "Save and test")
    expect(box(page, "Bot token")).to_be_focused()
    submit_messenger(page, "Bot token", "123")
    expect(field(page, "Bot token")).to_contain_text("expected format")
    submit_messenger(page, "Bot token", f"1{token}")
    expect(outcome(page)).to_contain_text("does not accept this token")
    expect(outcome(page).get_by_role("heading")).to_be_focused()
    assert (account(page)["enabled"], account(page)["team"]) == (False, "sales")
    submit_messenger(page, "Bot token", f"Use this token:\n{token}\nKeep it secure.")
    expect(outcome(page).get_by_role("link")).to_have_text("t.me/example_shop_bot")
    expect(page.locator(".channel-status")).to_have_text("Waiting for the first message")
    expect(box(page, "Name")).to_have_value(re.compile("shop", re.IGNORECASE))
    expect(box(page, "Bot token")).to_be_empty()
    assert token not in page.evaluate("JSON.stringify([localStorage, sessionStorage])")


def test_a_bot_is_connected_repaired_paused_and_removed(windows, start):
    with MockTelegram() as bot:
        staff = start(
            messenger_urls={"telegram": bot.url}, teams=[{"id": "sales", "name": "Sales"}]
        )
        page = open_as(windows, staff, "Greta", "/settings")
        connect_a_bot(page, bot.secrets["token"])
        enter(page, "Name", "<b>Wool</b>")
        is_saved(page, "Name")
        bot.write(1, "Hello")
        wait_for(page, "lastMessageAt")
        go_to(page, "Channels")
        row = page.get_by_role("listitem").filter(has_text="<b>Wool</b>")
        expect(row).to_contain_text("WorkingLast message")

        bot.secrets["token"] += "new"
        bot.write(1, "This ends the running poll")
        wait_for(page, "fixBy")
        let_the_failure_last(staff, account(page)["id"], "Wool")
        page.reload()
        page.get_by_role("button", name="For me").click()
        with page.expect_navigation():
            page.get_by_text("The channel Wool needs your attention").click()
        expect(row).to_contain_text(re.compile("Not working since.*this token.*fix this by"))
        click(page, "Add a channel")
        is_accessible(page)
        page.keyboard.press("Escape")
        row.get_by_role("link").click()
        submit_messenger(page, "Bot token", f"2{bot.secrets['token']}")
        expect(outcome(page)).to_contain_text("belongs to another account")
        expect(page.locator("#messenger-finish")).to_be_hidden()
        submit_messenger(page, "Bot token", bot.secrets["token"])
        expect(outcome(page)).to_contain_text("The test passed")

        confirm(page, "Pause")
        expect(page.locator(".channel-status")).to_have_text("Paused")
        expect(page.locator(".channel-health")).to_contain_text("Telegram discards messages")
        expect(page.get_by_role("button", name="Test and turn on")).to_be_focused()
        click(page, "Test and turn on")
        expect(page.locator(".channel-status")).to_have_text("Working")
        url = page.url
        confirm(page, "Remove")
        expect(page.locator(".channels > li")).to_have_count(2)
        page.goto(url)
        expect(page.get_by_text("This channel was removed")).to_be_visible()


def test_generated_keys_work_are_shown_once_and_can_be_replaced(windows, start):
    with MockBridge() as bridge:
        staff = start(messenger_urls={"api": bridge.url})
        page = open_as(windows, staff, "Greta", "/settings/messenger?kind=api")
        unfold(page, "Buttons per message")
        page.get_by_role("switch", name="can be edited").check()
        enter(page, "Buttons per message", "many")
        unfold(page, "Buttons per message")
        submit_messenger(page, "URL for answers", bridge.options["url"])
        expect(box(page, "Buttons per message")).to_be_focused()
        submit_messenger(page, "Buttons per message", "3")
        expect(page.get_by_role("heading", name="Finish the setup")).to_be_focused()
        assert account(page)["values"].items() >= {"edits": "true", "max_buttons": "3"}.items()
        click(page, "Test the connection")
        expect(outcome(page)).to_contain_text("Check that it has the signing secret")
        secret = page.get_by_role("group", name="signing secret")
        bridge.secrets["secret"] = secret.locator("pre").inner_text()
        click(page, "Test the connection")
        expect(outcome(page)).to_contain_text("The test passed")

        with page.expect_event("dialog"):  # the keys were not copied
            page.reload()
        expect(secret).to_contain_text("A key is in use")
        assert bridge.secrets["secret"] not in page.content()
        secret.get_by_role("button").click()
        page.get_by_role("dialog").get_by_role("button", name="Replace the key").click()
        expect(secret.get_by_role("button", name="Copy")).to_be_focused()
        click(page, "Test the connection")
        expect(outcome(page)).to_contain_text("The test found a problem")
        page.emulate_media(color_scheme="dark")
        fits_a_phone(page)

        other = page.context.new_page()
        other.goto(page.url)
        for tab in (page, other):
            unfold(tab, "Buttons per message")
        submit_messenger(other, "Buttons per message", "4")
        expect(outcome(other)).to_contain_text("The test found a problem")
        submit_messenger(page, "Buttons per message", "5")
        expect(page.get_by_text("in the meantime")).to_be_visible()
        assert account(page)["values"]["max_buttons"] == "4"


def test_an_unfinished_setup_shows_the_next_step(windows, start):
    with MockWeChat() as service:
        staff = start(messenger_urls={"wechat": service.url})
        page = open_as(windows, staff, "Greta", "/settings/messenger?kind=wechat")
        box(page, "Company ID").fill(service.secrets["secret"])
        submit_messenger(page, "App secret", service.options["corp_id"])
        expect(field(page, "Company ID")).to_contain_text("belongs in this field")
        box(page, "Company ID").fill(service.options["corp_id"])
        submit_messenger(page, "App secret", service.secrets["secret"])
        expect(page.get_by_role("heading", name="Finish the setup")).to_be_focused()
        wait_for(page, "problem")
        click(page, "Test the connection")
        expect(page.locator(".channel-status")).to_have_text("Finish the setup")
        submit_messenger(page, "Account ID", page.locator(".test-trouble bdi").inner_text())
        expect(outcome(page)).to_contain_text(re.compile("The test passed.*public address"))
        expect(outcome(page)).not_to_contain_text("Now write")


def test_swapped_or_wrong_keys_stop_the_setup(windows, start):
    with MockWhatsApp() as service:
        staff = start(messenger_urls={"whatsapp": service.url})
        page = open_as(windows, staff, "Greta", "/settings/messenger?kind=whatsapp")
        box(page, "Phone number ID").fill(service.options["phone_number_id"])
        box(page, "Access token").fill(service.secrets["app_secret"])
        submit_messenger(page, "App secret", service.secrets["access_token"])
        expect(field(page, "App secret")).to_contain_text("belongs in this field")
        submit_messenger(page, "App secret", service.secrets["app_secret"])
        expect(outcome(page).get_by_text("doesn't accept the token")).to_be_in_viewport()
        expect(outcome(page).get_by_role("heading")).to_be_focused()


def test_an_account_from_the_file_gets_a_public_address(windows, start, tmp_path):
    with MockWhatsApp() as service:
        staff = start(**service.settings(tmp_path))
        page = open_as(windows, staff, "Greta", "/settings/messenger?id=whatsapp")
        for label in ("Phone number ID", "Access token"):
            expect(box(page, label)).not_to_be_editable()
        expect(page.get_by_role("button", name=re.compile("Remove|Replace"))).to_have_count(0)
        warning = page.get_by_text("only deliver messages to a public address")
        expect(warning).to_be_visible()
        enter(page, "Public address of the chat", "https://chat.wool.example")
        expect(warning).to_be_hidden()
        expect(page.locator("pre")).to_have_text(f"https://chat.wool.example{service.hook_path}")
        click(page, "Test the connection")
        expect(outcome(page)).to_contain_text("The test passed")
        page.get_by_role("switch", name="Send automatic messages").click()
        is_saved(page, "Send automatic messages")
        assert stored(page, "messenger", "whatsapp")["automatic"] is True
        page.evaluate("document.dir = 'rtl'")
        fits_a_phone(page)
