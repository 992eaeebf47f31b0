"""Forms and loads of the staff pages when responses are lost."""

import re

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import box, click, enter, field, is_saved, open_as, stored
from tests.support.client import DESK

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

SAVES = "**/api/settings/*/*"


def lose_response(route):
    route.fetch()
    route.abort()


def test_a_lost_response_causes_neither_a_conflict_nor_a_duplicate(windows, start):
    page = open_as(windows, start(), "Greta", "/settings/website")
    windows.expect_outage()
    page.route(SAVES, lose_response)
    enter(page, "Address", "wool.example")
    expect(field(page, "Address")).to_contain_text("Not saved yet")
    assert stored(page, "site", "shop")["origins"] == ["https://wool.example"]
    box(page, "Address").fill("yarn.example")
    page.unroute_all(behavior="wait")
    page.reload()
    expect(box(page, "Address")).to_have_value("yarn.example")
    click(page, "Save")
    is_saved(page, "Address")
    assert stored(page, "site", "shop")["origins"] == ["https://yarn.example"]

    page.goto(page.url.replace("website", "teams"))
    page.route(SAVES, lose_response, times=1)
    page.get_by_role("textbox").fill("Sales")
    page.keyboard.press("Enter")
    expect(page).to_have_url(re.compile("team=sales"))
    page.goto(page.url.split("?")[0])
    expect(page.get_by_role("link", name="Sales")).to_have_count(1)


def test_a_failed_load_recovers_and_a_stale_name_is_refused(windows, start):
    page = open_as(windows, start(), "Greta", "/profile")
    other = page.context.new_page()
    windows.expect_outage()
    other.route("**/api/profile", lambda route: route.abort())
    other.goto(page.url)
    failure = other.locator("[data-load-state=failed]")
    expect(failure).to_be_visible()
    other.unroute("**/api/profile")
    name, stale_name = (tab.locator("[autocomplete=name]") for tab in (page, other))
    expect(stale_name).to_have_value("Greta")
    expect(failure).to_have_count(0)

    name.fill("Greta Lund")
    name.blur()
    expect(page.locator("#agent")).to_have_text("Greta Lund")
    stale_name.fill("Gretchen")
    stale_name.blur()
    expect(other.get_by_text(re.compile("changed to.*Greta Lund"))).to_be_visible()
    expect(stale_name).to_have_value("Gretchen")


def test_unsaved_hours_have_no_summary_and_are_retried_for_only_a_minute(windows, start):
    page = open_as(windows, start(), "Greta", "/settings/hours")
    summary = page.locator(".state-line")
    expect(summary).to_contain_text("No opening hours yet")
    page.route(SAVES, lambda route: route.abort())
    box(page, "Monday").check()
    expect(summary).to_have_text("Not saved yet")
    page.evaluate("() => { const now = Date.now; Date.now = () => now() + 60_000; }")
    expect(field(page, "Monday")).to_contain_text("No confirmation arrived")
    page.unroute(SAVES)
    click(page, "Save")
    expect(summary).to_contain_text(re.compile("(Open|Closed) now"))


def test_the_first_account_and_an_invitation_survive_lost_responses(windows, start):
    staff = start()
    page = windows.page(f"{staff.urls[0]}/sign-in?next=/team#link={staff.link(DESK)}")
    page.get_by_label("to sign in with").fill("greta@shop.example")
    page.get_by_label("Your name").fill("Greta")
    page.locator("#new-password").fill("long enough")
    cookies = page.context.cookies()

    def lose_with_cookie(route):
        route.fetch()
        page.context.add_cookies(cookies)
        route.abort()

    page.route("**/api/me", lose_with_cookie, times=1)
    click(page, "Save and continue")
    expect(page.locator("#sign-in")).to_contain_text("Sign in with your new password")
    page.keyboard.type("long enough\n")

    click(page, "Invite a colleague")
    page.get_by_label("Name, as others see it").fill("Rosa")
    held = hold_posts(page, "**/api/team/accounts")
    click(page, "Create link")
    expect(page.get_by_role("dialog").get_by_text("Still trying…")).to_be_in_viewport()
    lose_response(held[0])
    click(page, "New link")
    expect(page.locator("#link-address")).to_have_value(re.compile("#link=."))


def hold_posts(page, pattern):
    held = []

    def hold(route):
        if route.request.method == "POST":
            held.append(route)
        else:
            route.continue_()

    page.route(pattern, hold)
    return held


def test_a_stale_pause_replaces_a_newer_one_only_on_request(windows, start):
    page = open_as(windows, start(), "Greta", "/profile")
    other = page.context.new_page()
    other.goto(page.url)
    stale = field(other, "Pause alerts")
    expect(stale).to_be_visible()
    page.get_by_label("Pause alerts").select_option(label="For 3 days")
    is_saved(page, "Pause alerts")
    stale.locator("select").select_option(label="For 1 hour")
    expect(stale).to_contain_text(re.compile("changed to.*Paused until"))
    with other.expect_response(lambda response: response.request.method == "POST" and response.ok):
        stale.get_by_role("button", name="Save").click()


def test_a_stale_sender_rule_is_refused_and_a_slow_reply_shows_progress(windows, start):
    staff = start(mailboxes=[{"id": "a", "address": "a@shop.example"}])
    page = open_as(windows, staff, "Greta", "/settings/mailbox?id=a")
    page.get_by_label("Address or domain").fill("box.example")
    page.keyboard.press("Enter")
    rule = page.get_by_role("combobox", name="@box.example")
    expect(rule).to_be_visible()
    other = page.context.new_page()
    other.goto(page.url)
    with other.expect_response(lambda response: response.request.method == "POST"):
        other.get_by_role("combobox", name="@box.example").select_option("Is a form")
    click(page, "Remove @box.example")
    expect(page.get_by_text("in the meantime")).to_be_visible()
    expect(rule).to_have_value("Is a form")
    click(page, "Remove @box.example")
    expect(rule).to_have_count(0)

    page.goto(f"{staff.urls[0]}/settings/replies")
    click(page, "New")
    page.locator(".reply-body > input").fill("Returns")
    page.locator(".reply-body textarea").first.fill("30 days")
    held = hold_posts(page, "**/api/replies")
    click(page, "Save")
    expect(page.get_by_text("Still trying…")).to_be_visible()
    held[0].continue_()
    expect(page.get_by_text("Still trying…")).to_be_hidden()
