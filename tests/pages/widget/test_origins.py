"""Origin checks between the host page and the chat frame."""

from datetime import UTC, datetime, timedelta

import pytest
from playwright.sync_api import BrowserContext, expect

from tests.support.browser.pages import Windows
from tests.support.browser.sites import Website, Widget, open_page

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

FRAME_TIMEOUT_MS = 6000


def test_an_unlisted_origin_gets_an_explanation_and_no_chat(
    context: BrowserContext, shop: Website
) -> None:
    page = context.new_page()
    page.goto(shop.foreign_origin + shop.page('zmqchat("open")'))
    widget = Widget(page)
    (error,) = widget.wait_for("error")
    assert error["code"] == "not_listed"
    expect(widget.cover).to_contain_text(f"add {shop.foreign_origin} to “shop”")
    assert widget.said("status") == []
    assert all("/chat?" not in frame.url for frame in page.frames)
    widget.cover.get_by_role("button", name="Close chat").click()
    expect(widget.cover).to_be_hidden()


def test_unlisted_site_has_no_chat(context: BrowserContext, shop: Website) -> None:
    page = context.new_page()
    page.goto(shop.origin + shop.page('zmqchat("open")', data='data-site="other"'))
    widget = Widget(page)
    assert widget.wait_for("error")[0]["code"] == "not_listed"

    with page.expect_console_message(lambda one: "the tag names no site, and" in one.text):
        page.goto(shop.origin + shop.page('zmqchat("identify", { id: "42" })', data=""))
    page.wait_for_function("() => !Array.isArray(zmqchat.q)")
    expect(widget.launcher).to_have_count(0)
    assert not any(key.endswith("/person") for key in widget.kept())
    widget.call("boot")
    widget.call("open")
    assert widget.wait_for("error")[0] == {"code": "not_listed", "message": "the tag names no site"}
    expect(widget.cover).to_contain_text("the chat's code names no site")


SAY = """([from, type]) => {
    const frame = document.querySelector("zmqchat-widget").shadowRoot.querySelector("iframe");
    const text = { zmqchat: 1, type, count: 7, area: "browser", key: "zmqchat-x", text: "x",
        who: { id: "1", name: "Eve", token: "t" }, lang: "zh", kept: {}, isOpen: true, words: {} };
    const sibling = document.createElement("iframe");
    document.body.append(sibling);
    const target = from === "to frame" ? frame.contentWindow : window;
    const script = sibling.contentDocument.createElement("script");
    sibling.contentWindow.target = target;
    sibling.contentWindow.text = text;
    script.nonce = "n";
    script.textContent = "target.postMessage(text, '*')";
    sibling.contentDocument.body.append(script);
}"""


def test_messages_from_other_windows_are_ignored(windows: Windows, shop: Website) -> None:
    """By both the page and the frame, whatever their origin."""
    widget = open_page(windows, shop.origin + shop.page())
    widget.launcher.click()
    expect(widget.status).to_contain_text("Connected")
    for said in ("close", "unread", "keep", "message", "error"):
        widget.page.evaluate(SAY, ["to page", said])
    widget.page.evaluate(
        """(chat) => {
            const other = document.createElement("iframe");
            other.name = "other";
            other.src = `${chat}/chat?site=shop`;
            document.body.append(other);
            return new Promise((loaded) => { other.onload = loaded; });
        }""",
        shop.chat,
    )
    other = widget.page.frame("other")
    assert other is not None
    other.evaluate("parent.postMessage({ zmqchat: 1, type: 'unread', count: 7 }, '*')")
    for said in ("close", "hello", "start", "identify", "elsewhere"):
        widget.page.evaluate(SAY, ["to frame", said])
    widget.say("nothing has changed")
    assert widget.launcher.get_attribute("aria-expanded") == "true"
    assert widget.said("unread") == widget.said("error") == []
    assert not any(key.endswith("zmqchat-x") for key in widget.kept())
    expect(widget.frame.locator("html")).to_have_attribute("lang", "en")


def test_frame_that_navigated_to_another_origin_is_ignored(
    context: BrowserContext, shop: Website
) -> None:
    page = context.new_page()
    evil = "<script>parent.postMessage({ zmqchat: 1, type: 'unread', count: 9 }, '*')</script>"
    page.route(
        "**/chat?*",
        lambda route: route.fulfill(
            body=evil,
            content_type="text/html",
            headers={"Content-Security-Policy": "sandbox allow-scripts"},
        ),
    )
    page.clock.install()
    page.add_init_script("addEventListener('message', () => { window.received = true; })")
    page.goto(shop.origin + shop.page('zmqchat("open")'))
    widget = Widget(page)
    page.wait_for_function("() => window.received")
    page.clock.fast_forward(FRAME_TIMEOUT_MS)
    assert widget.wait_for("error")[0]["code"] == "unreachable"
    assert widget.said("unread") == []


def test_a_slow_frame_gets_more_time_at_the_next_attempt(
    context: BrowserContext, shop: Website
) -> None:
    page, held = context.new_page(), []
    page.route("**/chat?*", lambda route: held.append(route))  # noqa: PLW0108 - for Playwright
    page.clock.pause_at(datetime.now(UTC) + timedelta(minutes=10))
    page.goto(shop.origin + shop.page())
    widget = Widget(page)
    with page.expect_request("**/chat?*"):
        widget.call("open")
    with page.expect_request("**/chat?*"):
        page.clock.run_for(FRAME_TIMEOUT_MS + 100)
    page.clock.run_for(FRAME_TIMEOUT_MS + 1000)
    assert len(widget.said("error")) == 1
    held[-1].continue_()
    page.unroute("**/chat?*")
    page.clock.resume()
    widget.is_new()
