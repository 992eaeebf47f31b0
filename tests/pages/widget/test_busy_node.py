"""A closed widget connects later if its node is busy, unless the customer needs it."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.browser.sites import Widget, token_of, who
from tests.support.browser.traffic import Traffic, everything, wait_for
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

APPEARANCE = re.compile("widget-look")
WAIT_MS = 3_600_000
UNKNOWN = {"available": None, "hasConversation": False}
BUSY = f"""document.currentScript.waitMs={WAIT_MS};
    document.currentScript.addEventListener("load", () => said.push(["deferred"]));"""
# On a slow machine, the widget would otherwise take the node for dead.
NO_TIMEOUT = """{
    const original = setTimeout;
    window.setTimeout = (action, delay, ...rest) => {
        if (delay !== 6000 && !(delay > 1e6)) return original(action, delay, ...rest);
        window.endWait = action;
        return 0;
    };
}"""


def identify(user="7"):
    return f'zmqchat("identify", {who(user, "Zoe")})'


def defer(page):
    page.route(APPEARANCE, lambda route: route.fulfill(body=BUSY, content_type="text/javascript"))


def expect_deferred(widget, count=1):
    widget.wait_for("deferred", count)
    expect(widget.launcher).to_be_visible()
    expect(widget.iframe).to_have_count(0)


def test_a_closed_widget_asks_again_until_it_is_admitted(windows, shop):
    widget = Widget(windows.page(shop.origin + shop.page(NO_TIMEOUT + identify()), prepare=defer))
    page = widget.page
    expect_deferred(widget)
    assert widget.said("availability") == [UNKNOWN]
    widget.call("update", {"fields": {"Plan": "pro"}})
    page.evaluate("endWait()")
    expect_deferred(widget, 2)
    page.unroute(APPEARANCE)
    with page.expect_response(lambda one: "Plan" in (one.request.post_data or "")):
        page.evaluate("endWait()")

    defer(page)
    page.reload()
    expect_deferred(widget)
    page.evaluate(identify("8"))  # another person
    expect(widget.status).to_have_text("Connected")


def test_a_lazy_widget_loads_its_frame_only_to_sign_in_and_to_chat(windows, shop):
    path = shop.page(identify(), data='data-site="shop" data-connect="lazy"')
    widget = Widget(windows.page(shop.origin + path))
    expect(widget.status).to_have_text("Connected")
    widget.page.reload()
    widget.page.wait_for_function(
        "() => said.some(([, one]) => typeof one?.available == 'boolean')"
    )
    expect(widget.iframe).to_have_count(0)
    widget.launcher.click()
    expect(widget.frame.locator("#who")).to_have_text("Zoe")


def test_a_deferred_token_neither_outlasts_a_sign_out_nor_expires(windows, shop):
    widget = Widget(windows.page(shop.origin + shop.page(NO_TIMEOUT), prepare=defer))
    expect_deferred(widget)
    user = {"token": token_of("7", "Zoe")}
    widget.call("identify", user)
    widget.page.evaluate('addEventListener("storage", () => said.push(["storage"]))')
    widget.page.context.new_page().goto(shop.origin + shop.page('zmqchat("shutdown")'))
    widget.wait_for("storage")
    widget.page.evaluate("endWait()")
    assert widget.kept() == []

    widget.call("identify", user)
    expect_deferred(widget, 2)
    widget.page.evaluate("endWait()")
    expect(widget.frame.locator("#who")).to_have_text("Zoe")


def test_a_customer_who_writes_never_waits(windows, shop, agent):
    traffic = Traffic(lets_out=lambda _, event: event["key"] != Key.MESSAGE)

    def prepare(page):
        defer(page)
        traffic.prepare(page)

    widget = Widget(windows.page(shop.origin + shop.page(NO_TIMEOUT + identify()), prepare=prepare))
    expect_deferred(widget)
    widget.launcher.click()
    widget.box.fill("are you busy?")
    widget.box.press("Enter")
    wait_for(widget.page, 1, lambda: traffic.sent(Key.MESSAGE))
    widget.close()
    traffic.lets_out = everything
    widget.page.reload()
    wait_for(widget.page, 1, lambda: [key for key in widget.kept() if "last-message" in key])
    widget.page.wait_for_function("() => !Object.keys(localStorage).join().includes('unsent')")

    widget.page.reload()
    agent.say("yes", to=widget.user)
    widget.is_labelled("Open chat, 1 unread")


@pytest.mark.parametrize("fault", ["refused", "frozen", "trusted types"])
def test_a_closed_widget_connects_without_a_response(context, shop, fault):
    page = context.new_page()
    held = []
    page.route(APPEARANCE, lambda route: held.append(route) if fault == "frozen" else route.abort())
    calls = NO_TIMEOUT + identify()
    if fault == "trusted types":
        calls += """;document.head.append(Object.assign(document.createElement("meta"), {
            httpEquiv: "Content-Security-Policy", content: "require-trusted-types-for 'script'",
        }));"""
    page.goto(shop.origin + shop.page(calls), wait_until="commit")
    if fault == "frozen":
        wait_for(page, 1, held)
        page.evaluate("endWait()")
    expect(Widget(page).status).to_have_text("Connected")
    assert Widget(page).said("availability") == [UNKNOWN]
    expect(Widget(page).launcher).to_be_visible()
    page.unroute(APPEARANCE)
