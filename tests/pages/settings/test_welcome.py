"""The questions that an admin answers at the first start."""

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import box, click, field, open_as, stored
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.pages import DeskPage
from tests.support.browser.sites import shop_server
from tests.support.client import DESK

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_first_start_leads_to_a_chat_on_the_website(windows, start, tmp_path):
    windows.context = {"timezone_id": "Europe/Berlin"}
    staff = start()
    page = sign_up(windows, staff)
    with shop_server(tmp_path) as shop:
        box(page, "Name").fill("Skipped")
        click(page, "Skip")
        click(page, "Back")
        expect(box(page, "Name")).to_have_value("")
        for label, text in (("Name", "Greta's Wool"), ("Address", f"{shop.origin}/cart")):
            expect(box(page, label)).to_be_focused()
            page.keyboard.insert_text(text)
            page.keyboard.press("Enter")
        opens, closes = (page.get_by_label(label, exact=True) for label in ("From", "To"))
        suggested = opens.input_value()
        opens.clear()
        closes.clear()
        click(page, "Continue")
        expect(field(page, "Opening hours")).to_contain_text("Enter both times")
        opens.fill(suggested)
        closes.fill("5.30")
        is_accessible(page)
        click(page, "Continue")
        page.get_by_label("Green").check()
        click(page, "Continue")
        expect(page.get_by_text("Waiting for the chat")).to_be_visible()
        expect(page.get_by_text("zmqchat server setup")).to_be_hidden()
        page.get_by_text("Show the commands").click()
        expect(page.get_by_text("zmqchat server setup")).to_be_visible()
        code = page.locator("pre", has_text="<script").inner_text()
        path = shop.put(f"<link rel=icon href=data:,><body>{code}")
        launcher = windows.page(shop.origin + path).locator("zmqchat-widget [aria-expanded]")
        expect(launcher).to_have_css("background-color", "rgb(47, 107, 69)")
        expect(page.get_by_text("The chat was seen there")).to_be_visible()
    hours = stored(page, "support")
    assert (hours["hours.fri"], hours["hours.time_zone"]) == ("9:00-17:30", "Europe/Berlin")
    click(page, "Continue")
    try_the_chat(page)


def test_container_is_not_told_to_set_up_a_server(windows, start):
    staff = start(own_argv=lambda _, argv: ("env", "ZMQCHAT_IN_IMAGE=1", *argv))
    page = open_as(windows, staff, "Greta", "/settings/website")
    expect(page.get_by_text("Start the container with Compose")).to_be_visible()
    expect(page.get_by_text("zmqchat server setup")).to_have_count(0)


def sign_up(windows, staff):
    page = windows.page(f"{staff.urls[0]}/sign-in#link={staff.link(DESK)}")
    greeting = page.get_by_role("heading", name="Welcome")
    expect(greeting).to_be_visible()
    page.reload()  # the link is used, but the owner is still signed in
    expect(greeting).to_be_visible()
    expect(page.get_by_label("Your name")).to_be_empty()
    expect(page.locator("main")).not_to_contain_text(DESK)
    is_accessible(page)
    page.get_by_label("Your name").fill("Greta")
    page.get_by_label("to sign in with").fill("greta@shop.example")
    page.get_by_label("New password").fill("long enough")
    click(page, "Save and continue")
    page.wait_for_url("**/welcome")
    return page


def try_the_chat(page):
    chat = page.frame_locator(".trial-chat")
    expect(chat.locator("h1")).to_have_text("Greta's Wool")
    chat.locator("#text").fill("Do you have merino?")
    chat.locator("#text").press("Enter")
    is_accessible(page)
    with page.expect_popup() as popup:
        click(page, "Go to the inbox")
    desk = DeskPage(popup.value)
    desk.page.get_by_role("tabpanel").get_by_text("Do you have merino?").click()
    desk.say("In twelve colours.")
    expect(chat.get_by_role("log").get_by_text("In twelve colours.")).to_be_visible()

    click(page, "Add a phone")
    expect(page.get_by_role("dialog")).to_contain_text("works only on this computer")
    expect(page.get_by_role("dialog").get_by_role("img")).to_have_count(0)
    click(page, "Close")
    page.get_by_role("link", name="Set up e-mail").click()
    page.wait_for_url("**/settings/mailbox")
