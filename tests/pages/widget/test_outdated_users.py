"""Pages from the browser's history, and `getToken` calls that fail or answer late."""

import json

import pytest
from playwright.sync_api import expect

from tests.pages.widget.site_users import make_token
from tests.support.browser.sites import Widget, open_page

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

STORED = "JSON.stringify(localStorage)"
ASK = """window.asked = [];
    const getToken = () => new Promise((resolve, reject) => asked.push({ resolve, reject }));
    zmqchat("identify", { getToken, token: "%s" });"""


def page_of(shop, token):
    user = {"token": token} if token else None
    return shop.origin + shop.page(f'zmqchat("identify", {json.dumps(user)})')


def expect_user(widget, name):
    widget.call("open")
    expect(widget.status).to_have_text("Connected")
    expect(widget.frame.locator("#who")).to_contain_text(name)


def answer(widget, account):
    widget.page.evaluate("(token) => asked.pop().resolve(token)", make_token(account))


@pytest.mark.parametrize("is_expired", [False, True])
def test_back_does_not_undo_a_sign_out(windows, shop, is_expired):
    windows.expect_outage()
    token = make_token("shop:abe", is_expired=is_expired)
    widget = open_page(windows, page_of(shop, token))
    widget.page.goto(shop.origin + shop.page('zmqchat("shutdown")'))
    widget.page.go_back()
    widget.call("identify", {"token": token})  # as apps do on every route
    expect_user(widget, "Visitor")
    assert "shop:abe" not in widget.page.evaluate(STORED)
    widget.call("identify", {"token": make_token("shop:bea")})  # a real sign-in
    expect_user(widget, "bea")


def test_back_keeps_the_current_users_draft(windows, shop):
    widget = open_page(windows, shop.origin + shop.page(ASK % make_token("shop:cal")))
    page = widget.page
    for token in (make_token("shop:cal"), None, make_token("shop:dot")):
        page.goto(page_of(shop, token))
    expect_user(widget, "dot")
    widget.box.fill("half a question")
    page.wait_for_function(f"() => {STORED}.includes('half a question')")
    page.goto(shop.origin + shop.page())
    page.go_back()
    expect_user(widget, "dot")
    for _ in range(3):
        page.go_back()
    answer(widget, "shop:dot")
    expect_user(widget, "dot")
    expect(widget.box).to_have_value("half a question")


def test_back_to_an_uncached_page_names_its_user(windows, shop):
    widget = open_page(windows, page_of(shop, make_token("shop:eli")))
    page = widget.page
    page.goto(shop.origin + shop.page('zmqchat("shutdown")'))
    page.context.new_cdp_session(page).send("Network.clearBrowserCache")  # as with no-store
    page.go_back()
    expect_user(widget, "eli")


def test_an_unknown_user_can_try_again_after_get_token_fails(windows, shop):
    widget = open_page(windows, shop.origin + shop.page(ASK % ""))
    widget.call("open")
    widget.page.evaluate("asked.pop().reject(new Error('down'))")
    assert widget.wait_for("error")[0]["code"] == "token_failed"
    expect(widget.iframe).to_have_count(0)
    widget.cover.get_by_role("button", name="Try again").click()
    answer(widget, "shop:fay")
    expect_user(widget, "fay")


def test_a_token_from_before_a_sign_out_is_ignored(windows, shop):
    first = open_page(windows, page_of(shop, make_token("shop:gus")))
    expect_user(first, "gus")
    second = Widget(first.page.context.new_page())
    second.page.goto(shop.origin + shop.page(ASK % ""))
    second.call("open")
    first.call("shutdown")
    second.wait_for("close")
    answer(second, "shop:gus")
    expect_user(second, "Visitor")
