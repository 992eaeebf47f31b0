"""Site identities in the widget: switching users, expiry and multiple tabs."""

import json

import pytest
from playwright.sync_api import Route, expect

from tests.pages.widget.site_users import END_IDENTITY
from tests.support.browser.pages import Windows
from tests.support.browser.sites import (
    DENY_FRAMES,
    SECRET,
    Website,
    Widget,
    open_page,
    signed_in_desk,
    who,
)
from tests.support.browser.traffic import disable_timeouts, wait_for

pytestmark = [pytest.mark.browser, pytest.mark.cluster]
RELOAD_SLOWLY = """(root) => {
    root.dataset.old = "";
    addEventListener("pagehide", () => {
        for (const end = Date.now() + 800; Date.now() < end; );
    });
}"""

NOTE_IDENTIFY = """(root) => addEventListener("message", ({ data }) => {
    if (data.type === "identify") root.dataset.told = "";
})"""


def test_site_users_are_identified_and_kept_apart(
    windows: Windows, shop: Website, nodes: list[str]
) -> None:
    """An identified user is not asked for a name; the next user sees nothing of the previous."""
    widget = open_page(windows, shop.origin + shop.page(f'zmqchat("identify", {who("7", "Zoé")})'))
    widget.launcher.click()
    expect(widget.frame.locator("#who")).to_have_text("Zoé")
    expect(widget.frame.locator("#forget")).to_be_hidden()
    widget.say("I am Zoé")
    widget.box.fill("not sent yet")
    desk = signed_in_desk(windows, nodes[1])
    desk.select("Zoé")
    desk.sees("I am Zoé")

    widget.page.evaluate(f'zmqchat("identify", {who("8", "Yan")})')
    expect(widget.frame.locator("#who")).to_have_text("Yan")
    expect(widget.frame.locator(".message")).to_have_count(0)
    expect(widget.box).to_have_value("")
    assert "shop:7" not in "".join(widget.page.evaluate("Object.values(localStorage)"))
    widget.say("I am Yan")

    widget.page.evaluate("localStorage.setItem('cart', 'full')")
    widget.call("shutdown")
    expect(widget.page.locator("zmqchat-widget")).to_have_count(0)
    assert widget.kept() == []
    assert widget.page.evaluate("localStorage.cart") == "full"
    expect(widget.page.get_by_role("button")).to_have_count(1)
    widget.call("boot")
    widget.launcher.click()
    widget.is_new()  # anonymous


def test_a_user_is_identified_while_the_chat_is_loading(windows: Windows, shop: Website) -> None:
    widget = open_page(windows, shop.origin + shop.page())
    held: list[Route] = []
    widget.page.route("**/i18n/en.js", held.append)
    widget.launcher.click()
    expect(widget.frame.locator("html.hosted")).to_be_attached()
    wait_for(widget.page, 1, held)
    widget.frame.locator("html").evaluate(NOTE_IDENTIFY)
    widget.page.evaluate(f'zmqchat("identify", {who("11", "Uma")})')
    expect(widget.frame.locator("html[data-told]")).to_be_attached()
    for route in held:
        route.continue_()
    widget.page.unroute("**/i18n/en.js")
    expect(widget.frame.locator("#who")).to_have_text("Uma")


def test_page_without_identify_hides_the_previous_users_conversation(
    windows: Windows, shop: Website
) -> None:
    """It is deleted only once the page says that a visitor is there, whose chat continues."""
    widget = open_page(windows, shop.origin + shop.page(f'zmqchat("identify", {who("9", "Xia")})'))
    widget.launcher.click()
    widget.say("only for me")
    widget.page.goto(shop.origin + shop.page())
    expect(widget.launcher).to_be_visible()
    expect(widget.iframe).to_have_count(0)
    widget.launcher.click()
    widget.is_new()
    widget.say("from a visitor")
    assert "shop:9" in "".join(widget.page.evaluate("Object.values(localStorage)"))
    widget.call("identify", None)
    widget.sees("from a visitor")
    assert not any("person" in key for key in widget.kept())
    assert "shop:9" not in "".join(widget.page.evaluate("Object.values(localStorage)"))


def test_an_expired_identity_is_renewed_without_losing_data(
    windows: Windows, shop: Website
) -> None:
    """The site token is exchanged again.

    If it has expired too, the page is notified, the user becomes a guest, and no data is lost.
    """
    windows.expect_outage()
    widget = open_page(windows, shop.origin + shop.page(f'zmqchat("identify", {who("6", "Vic")})'))
    widget.launcher.click()
    widget.say("still me")
    widget.close()
    widget.page.evaluate(END_IDENTITY)
    trades: list[Route] = []
    disable_timeouts(widget.page)
    widget.page.route("**/api/identity", trades.append)
    widget.page.reload()
    wait_for(widget.page, 1, trades)
    with widget.page.expect_response(lambda response: "/api/customers/" in response.url):
        widget.launcher.click()  # reports the customer's page to agents
    for trade in trades:
        trade.continue_()
    widget.page.unroute("**/api/identity")
    widget.sees("still me")
    assert widget.said("error") == []
    widget.box.fill("a draft")
    widget.page.wait_for_function("() => JSON.stringify(localStorage).includes('a draft')")
    widget.page.evaluate(END_IDENTITY)
    ended = who("6", "Vic", secret="x" * 32)
    widget.page.goto(shop.origin + shop.page(f'zmqchat("identify", {ended})'))
    assert widget.wait_for("error")[0]["code"] == "unauthenticated"
    expect(widget.status).to_have_text("Connected")
    expect(widget.frame.locator("#who")).to_have_text("Vic")
    assert widget.user.startswith("v-")
    widget.page.evaluate(f'zmqchat("identify", {who("6", "Vic")})')
    widget.sees("still me")
    expect(widget.box).to_have_value("a draft")
    expect(widget.frame.get_by_text("What you wrote here before is gone.")).to_have_count(0)


def test_recovery_from_a_refused_identity(windows: Windows, shop: Website) -> None:
    """The host page can replace an invalid token; reconnecting repeats a refused renewal.

    The chat is opened while its frame reloads, which must not leave it blank.
    """
    windows.expect_outage()  # the browser logs the rejection as a console error
    bad, good = (
        f'zmqchat("identify", {who("5", "Wei", secret=key)})' for key in ("x" * 32, SECRET)
    )
    widget = open_page(windows, shop.origin + shop.page(bad))
    (error,) = widget.wait_for("error")
    assert error["code"] == "unauthenticated"
    expect(widget.status).to_have_text("Connected")  # as an anonymous visitor
    widget.frame.locator("html").evaluate(RELOAD_SLOWLY)
    with widget.page.expect_request("**/chat?*"):
        widget.page.evaluate(good)
    widget.page.evaluate('setTimeout(() => zmqchat("open"), 300)')  # during "pagehide"
    expect(widget.frame.locator("html:not([data-old])")).to_be_attached()
    widget.say("still me")
    assert widget.user == "shop:5"

    widget.page.evaluate(END_IDENTITY)
    refusal = {"code": 0, "msg": "not now", "error": "forbidden"}
    headers = {"Access-Control-Allow-Origin": "*"}
    widget.page.route(
        "**/api/identity", lambda route: route.fulfill(status=403, json=refusal, headers=headers)
    )
    widget.page.goto(shop.origin + shop.page(good))
    widget.wait_for("error")
    expect(widget.status).to_have_text("Disconnected: signed out")
    again = widget.frame.locator("#reconnect")
    again.evaluate("(button) => setInterval(() => button.click(), 100)")  # until it reloads
    widget.page.unroute("**/api/identity")
    widget.sees("still me")
    expect(widget.status).to_have_text("Connected")


def test_shutdown_or_another_user_ends_the_chat_in_other_tabs(
    windows: Windows, shop: Website
) -> None:
    path = shop.page()
    first = open_page(windows, shop.origin + path)
    first.launcher.click()
    first.say("from the first tab")
    page = first.page.context.new_page()
    page.add_init_script(DENY_FRAMES)
    page.goto(shop.origin + path)
    second = Widget(page)
    second.launcher.click()
    second.sees("from the first tab")
    second.call("shutdown")
    first.is_new()
    first.page.evaluate(f'zmqchat("identify", {who("3", "Tao")})')
    expect(first.frame.locator("#who")).to_have_text("Tao")
    second.page.evaluate(f'zmqchat("identify", {who("4", "Sun")})')
    expect(first.iframe).to_have_count(0)
    expect(first.launcher).to_have_attribute("aria-expanded", "false")


def test_only_a_sign_out_ends_the_chat_of_another_tab(windows: Windows, shop: Website) -> None:
    """The chat returns on a page that identifies the user."""
    known = f'zmqchat("identify", {who("2", "Ria")})'
    first = open_page(windows, shop.origin + shop.page(known))
    first.launcher.click()
    first.say("it is me")
    page = first.page.context.new_page()
    page.add_init_script(DENY_FRAMES)
    page.goto(shop.origin + shop.page())
    second = Widget(page)
    second.launcher.click()
    second.is_new()
    first.say("it is still me")
    second.call("identify", None)
    expect(first.iframe).to_have_count(0)
    assert first.said("error") == []  # a reaction would end the second tab's chat
    first.launcher.click()
    assert first.wait_for("error")[0]["code"] == "unauthenticated"
    first.page.evaluate(known)
    first.sees("it is me")


def test_both_tabs_work_after_their_user_signs_in_again(windows: Windows, shop: Website) -> None:
    """The older tab keeps working and does not disturb the newer one."""
    calls = f"""const identify = () => zmqchat("identify", {who("22", "Eva")});
        zmqchat("on", "error", ({{ code }}) => code === "unauthenticated" && identify());
        identify();"""
    address = shop.origin + shop.page(calls)
    first = open_page(windows, address)
    first.launcher.click()
    first.say("it is me")
    page = first.page.context.new_page()
    page.add_init_script(DENY_FRAMES)
    page.goto(address)
    second = Widget(page)
    second.call("shutdown")
    expect(first.iframe).to_have_count(0)
    page.reload()
    second.launcher.click()
    second.sees("it is me")
    second.box.fill("half a long question")
    first.launcher.click()
    first.sees("it is me")
    expect(first.box).to_have_value("half a long question")  # both tabs have one draft
    expect(second.box).to_have_value("half a long question")
    first.say("and here")
    second.sees("and here")


def test_null_user_fields_are_treated_as_absent(windows: Windows, shop: Website) -> None:
    known = "{ id: null, name: null, email: null, token: null, fields: { Plan: null } }"
    widget = open_page(windows, shop.origin + shop.page(f'zmqchat("identify", {known})'))
    widget.launcher.click()
    expect(widget.frame.locator("#who")).to_contain_text("Visitor")
    widget.page.evaluate("zmqchat('identify', null)")
    widget.say("still here")
    assert widget.said("error") == []


def test_oversized_site_data_is_reported_to_the_host_page(windows: Windows, shop: Website) -> None:
    """The chat keeps working."""
    windows.expect_outage()
    told = json.dumps({"name": "Max", "fields": {"Plan": "x" * 201, "P" * 41: "x"}})
    widget = Widget(windows.page(shop.origin + shop.page(f'zmqchat("identify", {told})')))
    widget.launcher.click()
    (error,) = widget.wait_for("error")
    assert error["code"] == "bad_argument"
    assert "Plan: expected at most 200 characters" in error["message"]
    assert "names of 1 to 40 characters" in error["message"]
    widget.say("all the same")
