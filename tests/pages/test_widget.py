"""The widget on a cross-origin site, where frames are denied storage."""

from __future__ import annotations

import re
import signal
from collections.abc import Iterator
from pathlib import Path
from typing import Literal

import pytest
import webcolors
from axe_playwright_python.sync_playwright import Axe  # type: ignore[import-untyped]
from playwright.sync_api import Browser, BrowserContext, Frame, Page, Route, expect

from tests.pages.test_phone import LARGE_TEXT, TOUCH, ZOOMS, can_write
from tests.pages.traffic import Traffic
from tests.support.browser.pages import ADDRESSES, PHONE_WIDTH_PX, CustomerPage, Windows, unpin
from tests.support.browser.sites import Shop, Widget, shop_and_cluster, signed_in_desk, who
from tests.support.processes import ClusterProcesses

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

DENY = """for (const name of ["localStorage", "sessionStorage"]) {
    const get = () => {
        window.touched = (window.touched || 0) + 1;
        throw new DOMException("denied by the test", "SecurityError");
    };
    Object.defineProperty(window, name, { get });
}"""
DENY_FRAMES = f"if (window !== top) {{ {DENY} }}"
TARGET_PX = 44
EXAMPLE = Path(__file__).parents[2] / "docs/example-host.html"


@pytest.fixture(scope="module")
def running(
    tmp_path_factory: pytest.TempPathFactory,
) -> Iterator[tuple[Shop, ClusterProcesses]]:
    """Run a site and its cluster for all tests that do not break them."""
    with shop_and_cluster(tmp_path_factory.mktemp("shop"), shared=True) as both:
        yield both


@pytest.fixture
def shop(running: tuple[Shop, ClusterProcesses]) -> Shop:
    """The site."""
    return running[0]


@pytest.fixture
def nodes(running: tuple[Shop, ClusterProcesses]) -> list[str]:
    """The urls of the nodes."""
    return running[1].urls


def open_page(windows: Windows, address: str, *, script: str = DENY_FRAMES) -> Widget:
    """Open a page of the site, where frames of other sites are denied storage."""

    def prepare(page: Page) -> None:
        page.add_init_script(script)

    return Widget(windows.page(address, prepare=prepare))


def test_a_visitor_chats_on_a_site(windows: Windows, shop: Shop, nodes: list[str]) -> None:
    """The host page stores data on behalf of the frame, and both sides see the messages."""
    widget = open_page(windows, shop.origin + shop.page())
    expect(widget.launcher).to_be_visible()
    expect(widget.iframe).to_have_count(0)  # nothing loads until the chat is opened
    widget.enter("Ann of the shop")
    widget.say("is this in stock?")
    desk = signed_in_desk(windows, nodes[1])
    desk.select("Ann of the shop")
    desk.sees("is this in stock?")
    desk.say("it is")
    widget.sees("it is")
    widget.box.fill("and in re")
    widget.page.reload()
    widget.launcher.click()
    widget.sees("is this in stock?")
    expect(widget.box).to_have_value("and in re")
    handle = widget.iframe.element_handle()
    frame = handle.content_frame() if handle else None
    assert frame is not None
    assert frame.evaluate("window.touched ?? 0") == 0  # it never accessed storage
    assert frame.url.startswith(f"{nodes[0]}/chat?site=shop&")
    assert all(key.startswith(f"zmqchat:{nodes[0]}/") for key in widget.kept())
    expect(widget.iframe).to_have_attribute("title", "Chat")


def test_chat_works_until_reload_without_any_storage(windows: Windows, shop: Shop) -> None:
    widget = open_page(windows, shop.origin + shop.page(), script=DENY)
    widget.enter("Bea")
    widget.say("from memory")
    widget.launcher.click()
    widget.launcher.click()
    widget.sees("from memory")
    widget.page.reload()
    widget.launcher.click()
    widget.is_new()


def test_calls_before_loading_are_queued(windows: Windows, shop: Shop) -> None:
    """They run in order; later calls run immediately."""
    calls = 'zmqchat("identify", { name: "Cleo" }); zmqchat("open"); window.old = zmqchat;'
    widget = open_page(windows, shop.origin + shop.page(calls))
    expect(widget.launcher).to_have_attribute("aria-expanded", "true")
    expect(widget.frame.locator("#who")).to_have_text("Cleo")
    widget.page.evaluate("old('toggle')")  # a saved reference to the page's stub
    expect(widget.launcher).to_have_attribute("aria-expanded", "false")
    widget.wait_for("close")
    told = [name for name, _ in widget.page.evaluate("said")]
    assert [name for name in told if name != "status"] == ["ready", "open", "close"]
    widget.page.evaluate("zmqchat('on', 'open', window.listener = () => { window.heard = true; })")
    widget.page.evaluate("zmqchat('off', 'open', listener)")
    widget.call("open")
    widget.wait_for("open", 2)
    assert widget.page.evaluate("window.heard") is None


def test_manual_boot(windows: Windows, shop: Shop) -> None:
    """Nothing is rendered before the call, and its settings apply."""
    widget = open_page(windows, shop.origin + shop.page(data='data-boot="manual"'))
    widget.page.wait_for_function("() => !zmqchat.q.length")
    expect(widget.launcher).to_have_count(0)
    widget.call("boot", {"site": "shop", "lang": "zh"})
    widget.is_labelled("打开对话")
    widget.launcher.click()
    widget.is_new()
    expect(widget.iframe).to_have_attribute("title", "在线客服")


def test_users_of_the_site(windows: Windows, shop: Shop, nodes: list[str]) -> None:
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


def test_page_without_identify_hides_the_previous_users_conversation(
    windows: Windows, shop: Shop
) -> None:
    widget = open_page(windows, shop.origin + shop.page(f'zmqchat("identify", {who("9", "Xia")})'))
    widget.launcher.click()
    widget.say("only for me")
    widget.page.goto(shop.origin + shop.page())
    expect(widget.launcher).to_be_visible()
    expect(widget.iframe).to_have_count(0)
    widget.launcher.click()
    widget.is_new()
    assert not any("person" in key for key in widget.kept())
    assert "shop:9" not in "".join(widget.page.evaluate("Object.values(localStorage)"))


def test_invalid_site_token(windows: Windows, shop: Shop) -> None:
    """The host page is notified and can supply a valid one."""
    windows.expect_outage()  # the browser logs the rejection as a console error
    bad = who("5", "Wei", secret="x" * 32)
    widget = open_page(windows, shop.origin + shop.page(f'zmqchat("identify", {bad})'))
    (error,) = widget.wait_for("error")
    assert error["code"] == "unauthenticated"
    widget.page.evaluate(f'zmqchat("identify", {who("5", "Wei")})')
    widget.launcher.click()
    expect(widget.frame.locator("#who")).to_have_text("Wei")


END_IDENTITY = """() => {
    const key = Object.keys(localStorage).find((key) => key.endsWith("zmqchat-identity"));
    const identity = JSON.parse(localStorage[key]);
    localStorage[key] = JSON.stringify({ ...identity, token: "ended" });
}"""


def test_expired_identity(windows: Windows, shop: Shop) -> None:
    """The site token is exchanged again.

    If it has expired too, the page is notified and no data is lost.
    """
    windows.expect_outage()
    widget = open_page(windows, shop.origin + shop.page(f'zmqchat("identify", {who("6", "Vic")})'))
    widget.launcher.click()
    widget.say("still me")
    widget.page.evaluate(END_IDENTITY)
    trades: list[Route] = []
    widget.page.route("**/api/identity", trades.append)
    widget.page.reload()
    while not trades:
        widget.page.wait_for_timeout(20)
    with widget.page.expect_response(lambda response: "/api/customers/" in response.url):
        widget.launcher.click()  # reports the customer's page to agents
    for trade in trades:
        trade.continue_()
    widget.page.unroute("**/api/identity")
    widget.sees("still me")
    assert widget.said("error") == []
    widget.box.fill("a draft")
    widget.page.evaluate(END_IDENTITY)
    ended = who("6", "Vic", secret="x" * 32)
    widget.page.goto(shop.origin + shop.page(f'zmqchat("identify", {ended})'))
    assert widget.wait_for("error")[0]["code"] == "unauthenticated"
    widget.launcher.click()
    expect(widget.status).to_have_text("Disconnected: signed out")
    expect(widget.frame.locator("#who")).to_have_text("Vic")
    expect(widget.box).to_have_value("a draft")
    widget.page.evaluate(f'zmqchat("identify", {who("6", "Vic")})')
    widget.sees("still me")
    expect(widget.box).to_have_value("a draft")
    expect(widget.frame.get_by_text("What you wrote here before is gone.")).to_have_count(0)


def test_an_identity_that_could_not_be_renewed(windows: Windows, shop: Shop) -> None:
    """Reconnecting renews it as soon as a node responds."""
    windows.expect_outage()
    widget = open_page(windows, shop.origin + shop.page(f'zmqchat("identify", {who("21", "Zoe")})'))
    widget.launcher.click()
    widget.say("still me")
    widget.page.evaluate(END_IDENTITY)
    refusal = {"code": 0, "msg": "too many", "error": "rate_limited"}
    headers = {"Access-Control-Allow-Origin": "*"}
    widget.page.route(
        "**/api/identity", lambda route: route.fulfill(status=429, json=refusal, headers=headers)
    )
    widget.page.reload()
    widget.launcher.click()
    widget.wait_for("error")
    expect(widget.status).to_have_text("Disconnected: signed out")
    again = widget.frame.locator("#reconnect")
    again.evaluate("(button) => setInterval(() => button.click(), 100)")  # until it reloads
    widget.page.unroute("**/api/identity")
    widget.sees("still me")
    expect(widget.status).to_have_text("Connected")


def test_two_tabs_of_the_site(windows: Windows, shop: Shop) -> None:
    """A shutdown or a different user in one tab ends the other tab's conversation."""
    path = shop.page()
    first = open_page(windows, shop.origin + path)
    first.enter("Una")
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


def test_tab_without_identify(windows: Windows, shop: Shop) -> None:
    """It ends the site user's chat, which returns on a page that identifies them."""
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
    expect(first.iframe).to_have_count(0)
    assert first.said("error") == []  # a reaction would end the second tab's chat
    first.launcher.click()
    assert first.wait_for("error")[0]["code"] == "unauthenticated"
    first.page.evaluate(known)
    first.sees("it is me")


def test_two_tabs_of_one_user_who_signed_in_again(windows: Windows, shop: Shop) -> None:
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


def test_unread_messages(windows: Windows, shop: Shop, nodes: list[str]) -> None:
    """They are counted while the chat is closed, across reloads, until it is opened."""
    widget = open_page(windows, shop.origin + shop.page())
    widget.enter("Rex")
    widget.say("call me back")
    desk = signed_in_desk(windows, nodes[1])
    desk.select("Rex")
    desk.say("we look")
    widget.sees("we look")
    assert widget.said("unread") == []
    widget.launcher.click()
    widget.is_labelled("Open chat")
    desk.say("one")
    widget.is_labelled("Open chat, 1 unread")
    desk.say("two")
    widget.is_labelled("Open chat, 2 unread")
    expect(widget.page.locator("zmqchat-widget span")).to_have_text("2")
    assert [one["count"] for one in widget.said("unread")] == [1, 2]
    messages = [(one["from"], one["text"]) for one in widget.said("message")]
    assert messages == [
        ("customer", "call me back"),
        *(("desk", text) for text in ("we look", "one", "two")),
    ]

    widget.page.reload()
    widget.is_labelled("Open chat, 2 unread")
    desk.say("three")
    widget.is_labelled("Open chat, 3 unread")
    assert [one["text"] for one in widget.said("message")] == ["three"]  # the others are old

    widget.launcher.click()
    widget.is_labelled("Close chat")
    widget.sees("three")
    expect(widget.page.locator("zmqchat-widget span")).to_be_hidden()
    while widget.said("unread")[-1]["count"] != 0:
        widget.page.wait_for_timeout(20)
    widget.page.reload()
    widget.launcher.click()
    widget.sees("three")
    widget.launcher.click()
    widget.is_labelled("Open chat")


def test_messages_that_were_missed(windows: Windows, shop: Shop, nodes: list[str]) -> None:
    """They count as unread, but resent messages trigger no notification."""
    windows.expect_outage()
    traffic = Traffic()

    def prepare(page: Page) -> None:
        page.add_init_script(DENY_FRAMES)
        traffic.prepare(page)

    widget = Widget(windows.page(shop.origin + shop.page(), prepare=prepare))
    widget.enter("Irma")
    widget.say("before")
    widget.launcher.click()
    desk = signed_in_desk(windows, nodes[1])
    desk.select("Irma")
    widget.page.route(ADDRESSES, lambda route: route.abort())
    traffic.wires[0].close()
    desk.say("missed")
    desk.sees("missed")
    assert len(traffic.wires) == 1
    unpin(widget.page)
    widget.is_labelled("Open chat, 1 unread")
    desk.say("live")
    widget.is_labelled("Open chat, 2 unread")
    assert [one["text"] for one in widget.said("message")] == ["before", "live"]
    states = [one["status"] for one in widget.said("status")]
    assert states[:3] == ["connecting", "online", "waiting"]
    assert states[-1] == "online"


def test_unread_is_counted_by_watermarks(windows: Windows, nodes: list[str]) -> None:
    """Duplicate, late or reordered events do not change the count."""
    page = windows.page(f"{nodes[0]}/chat?site=shop")
    counts = page.evaluate(
        """async () => {
            const { Unread } = await import("/pages/customer/unread.js");
            const unread = new Unread("desk");
            const counts = [];
            for (const [sender, ...seqs] of [["desk", 3, 1, 3], ["ann", 2], ["desk", 5]]) {
                for (const seq of seqs) unread.add({ sender, seq });
                counts.push(unread.count);
            }
            for (const seq of [3, 1, 9]) { unread.read(seq); counts.push(unread.count); }
            unread.add({ sender: "desk", seq: 5 });
            unread.add({ sender: "desk", seq: 10 });
            return [...counts, unread.count];
        }"""
    )
    assert counts == [2, 2, 3, 1, 1, 0, 1]


def test_keyboard_focus(windows: Windows, shop: Shop) -> None:
    """Opening focuses the chat and Escape leaves it, except during IME composition."""
    widget = open_page(windows, shop.origin + shop.page())
    page = widget.page
    widget.launcher.focus()
    page.keyboard.press("Enter")
    expect(widget.box).to_be_focused()
    page.keyboard.press("Escape")
    expect(widget.launcher).to_be_focused()
    expect(widget.launcher).to_have_attribute("aria-expanded", "false")
    page.keyboard.press("Enter")
    expect(widget.box).to_be_focused()
    widget.box.dispatch_event("keydown", {"key": "Escape", "isComposing": True})
    widget.say("still open")
    expect(widget.launcher).to_have_attribute("aria-expanded", "true")
    widget.frame.get_by_role("button", name="Close chat").click()
    expect(widget.launcher).to_be_focused()

    page.evaluate("() => { own.onclick = () => zmqchat('open'); }")
    page.locator("#own").click()
    expect(widget.box).to_be_focused()
    page.keyboard.press("Escape")
    expect(page.locator("#own")).to_be_focused()
    widget.call("open")
    expect(widget.box).to_be_focused()
    page.locator("#own").focus()
    widget.call("close")
    expect(page.locator("#own")).to_be_focused()  # the focus is not stolen


def test_chat_fills_a_phone_screen(windows: Windows, shop: Shop) -> None:
    """With the keyboard open, it fills the remaining space."""
    widget = open_page(windows, shop.origin + shop.page())
    page = widget.page
    page.set_viewport_size({"width": PHONE_WIDTH_PX, "height": 844})
    widget.enter("Pia")
    for height in (844, 420):
        page.set_viewport_size({"width": PHONE_WIDTH_PX, "height": height})
        page.wait_for_function(
            """(height) => {
                const frame = document.querySelector("zmqchat-widget").shadowRoot
                    .querySelector("iframe").getBoundingClientRect();
                return frame.x === 0 && frame.y === 0 && frame.width === innerWidth
                    && frame.height === height;
            }""",
            arg=height,
        )
        expect(widget.box).to_be_in_viewport()
        expect(widget.frame.get_by_role("button", name="Close chat")).to_be_in_viewport()
    expect(widget.launcher).to_be_hidden()
    widget.frame.get_by_role("button", name="Close chat").click()
    expect(widget.launcher).to_be_visible()
    expect(widget.iframe).to_be_hidden()


def test_a_slow_network(windows: Windows, shop: Shop) -> None:
    """The frame is covered until it has something to show."""
    widget = open_page(windows, shop.origin + shop.page())
    held: list[Route] = []
    widget.page.route("**/i18n/en.js", held.append)
    widget.launcher.click()
    expect(widget.frame.locator("html.hosted")).to_have_count(1)
    expect(widget.cover).to_be_visible()
    for route in held:
        route.continue_()
    expect(widget.box).to_be_visible()
    expect(widget.cover).to_be_hidden()


def test_a_page_without_a_charset(windows: Windows, shop: Shop) -> None:
    """The script declares its encoding, or the browser would assume Latin-1 like the page."""
    tag = f'<script src="{shop.chat}/widget.js" data-site="shop"></script>'
    widget = open_page(windows, shop.origin + shop.put(f'<html lang="zh"><body>{tag}'))
    expect(widget.launcher).to_have_attribute("aria-label", re.compile("[一-龥]"))


def test_back_on_a_phone(windows: Windows, shop: Shop) -> None:
    """Back closes the chat; once it is closed, by any means, Back leaves the page."""
    widget = open_page(windows, shop.origin + shop.page())
    page = widget.page
    page.set_viewport_size({"width": PHONE_WIDTH_PX, "height": 844})
    before, address = page.url, f"{shop.origin}/second"
    page.evaluate("(next) => history.pushState({ index: 1 }, '', next)", address)
    widget.launcher.click()
    expect(widget.box).to_be_visible()
    page.go_back()
    expect(widget.launcher).to_be_visible()
    assert (page.url, page.evaluate("history.state")) == (address, {"index": 1})
    widget.launcher.click()
    widget.frame.get_by_role("button", name="Close chat").click()
    page.wait_for_function("!history.state.zmqchat")
    assert page.evaluate("history.state") == {"index": 1}
    page.go_back()
    assert page.url == before


@pytest.mark.parametrize("kind", ZOOMS)
def test_a_phone_with_large_text(windows: Windows, shop: Shop, kind: str) -> None:
    """In portrait and landscape, with and without a keyboard, the frame has room to write."""
    windows.context = {"viewport": {"width": 844, "height": 390}, **TOUCH}
    script = DENY_FRAMES + (LARGE_TEXT if kind == "text" else "")
    widget = open_page(windows, shop.origin + shop.page(), script=script)
    widget.launcher.tap()
    widget.is_new()
    assert widget.iframe.bounding_box() == {"x": 0, "y": 0, "width": 844, "height": 390}
    can_write(widget.page, widget.frame, ZOOMS[kind])
    expect(widget.frame.get_by_role("button", name="Close chat")).to_be_in_viewport(ratio=1)


@pytest.mark.parametrize(
    ("data", "lang", "label"),
    [
        ('data-site="shop" data-lang="zh"', "en", "打开对话"),
        ('data-site="shop"', "zh-CN", "打开对话"),
        ('data-site="shop" data-lang="en-GB"', "zh", "Open chat"),
        ('data-site="shop"', "fr", "Open chat"),
    ],
)
def test_language_precedence_is_tag_then_page_then_browser(
    windows: Windows, shop: Shop, data: str, lang: str, label: str
) -> None:
    widget = open_page(windows, shop.origin + shop.page(data=data, lang=lang))
    widget.is_labelled(label)
    widget.launcher.click()
    send, close = ("发送", "关闭对话") if label == "打开对话" else ("Send", "Close chat")
    expect(widget.frame.get_by_role("button", name=send)).to_be_visible()
    expect(widget.frame.get_by_role("button", name=close)).to_be_visible()


@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_widget_is_accessible(
    windows: Windows, shop: Shop, scheme: Literal["light", "dark"]
) -> None:
    """The page with the launcher, and the chat in its frame, on a screen and on a phone."""
    widget = open_page(windows, shop.origin + shop.page())
    page = widget.page
    page.emulate_media(color_scheme=scheme, reduced_motion="reduce")
    is_accessible(page)
    widget.enter("Ute")
    widget.say("readable")
    expect(widget.status).to_contain_text("Connected")
    for width in (1280, PHONE_WIDTH_PX):
        page.set_viewport_size({"width": width, "height": 720})
        is_accessible(page)
        handle = widget.iframe.element_handle()
        frame = handle.content_frame() if handle else None
        assert frame is not None
        is_accessible(frame)
        assert frame.evaluate("document.documentElement.scrollWidth <= innerWidth")
        targets = frame.locator("button:visible, input:visible, textarea:visible").all()
        boxes = [target.bounding_box() for target in targets]
        assert all(box and min(box["width"], box["height"]) >= TARGET_PX for box in boxes)


def is_accessible(page: Page | Frame) -> None:
    """Run the axe accessibility checks."""
    results = Axe().run(page)
    assert results.violations_count == 0, results.generate_report()


def test_site_styles_do_not_affect_the_launcher(windows: Windows, shop: Shop) -> None:
    widget = open_page(windows, shop.origin + shop.page())
    expect(widget.launcher).to_be_visible()
    before = widget.launcher.bounding_box()
    widget.page.evaluate(
        """() => {
            const sheet = new CSSStyleSheet();
            sheet.replaceSync("* { display: none !important; font-size: 50px !important; }"
                + "html, body, zmqchat-widget { display: block !important; opacity: 0.1; }");
            document.adoptedStyleSheets = [sheet];
        }"""
    )
    expect(widget.launcher).to_be_visible()
    assert widget.launcher.bounding_box() == before


NEXT_PAGE = """() => {
    const body = document.createElement("body");
    body.innerHTML = "<h1>The next page</h1>";
    body.style.transform = "translateY(0)"; // which would move what is fixed in it
    document.documentElement.replaceChild(body, document.body);
    history.pushState({}, "", "/next.html");
    document.title = "Next";
}"""


def test_client_side_navigation(windows: Windows, shop: Shop, nodes: list[str]) -> None:
    """The chat continues in place, and agents see the new page."""
    widget = open_page(windows, shop.origin + shop.page())
    widget.enter("Jana")
    widget.say("which size?")
    widget.launcher.click()
    before = widget.launcher.bounding_box()
    widget.page.evaluate(NEXT_PAGE)
    assert widget.launcher.bounding_box() == before
    widget.launcher.click()
    widget.sees("which size?")
    desk = signed_in_desk(windows, nodes[1])
    desk.select("Jana")
    expect(desk.page.locator("#customer-details")).to_contain_text("Next")
    widget.page.evaluate(
        "document.replaceChild(document.documentElement.cloneNode(), document.documentElement)"
    )
    widget.sees("which size?")
    widget.page.evaluate("document.querySelector('zmqchat-widget').remove()")  # as before
    expect(widget.launcher).to_have_count(0)


AGAIN = """() => new Promise((loaded) => {
    const { src, dataset } = document.querySelector("script[data-site]");
    const again = document.createElement("script");
    Object.assign(again, { src, onload: loaded });
    Object.assign(again.dataset, dataset);
    document.head.append(again);
})"""


def test_duplicate_script_tag(windows: Windows, shop: Shop) -> None:
    """There is one chat, which `shutdown` ends; a tag that runs later brings it back."""
    widget = open_page(windows, shop.origin + shop.page())
    widget.enter("Kim")
    widget.page.evaluate(AGAIN)
    widget.say("one chat")
    expect(widget.launcher).to_have_count(1)
    widget.call("shutdown")
    expect(widget.launcher).to_have_count(0)
    widget.page.evaluate(AGAIN)
    expect(widget.launcher).to_have_count(1)


# -- origin checks ------------------------------------------------------------------------------


@pytest.fixture
def context(browser: Browser) -> Iterator[BrowserContext]:
    """Open a browser context in which console errors are expected."""
    with browser.new_context() as context:
        yield context


def test_unlisted_origin(context: BrowserContext, shop: Shop) -> None:
    """The page cannot show the chat, and explains what its owner must do."""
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


def test_unlisted_site_has_no_chat(context: BrowserContext, shop: Shop) -> None:
    page = context.new_page()
    page.goto(shop.origin + shop.page('zmqchat("open")', data='data-site="other"'))
    assert Widget(page).wait_for("error")[0]["code"] == "not_listed"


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


def test_messages_from_other_windows_are_ignored(windows: Windows, shop: Shop) -> None:
    """By both the page and the frame, whatever their origin."""
    widget = open_page(windows, shop.origin + shop.page())
    widget.enter("Olaf")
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
    context: BrowserContext, shop: Shop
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
    page.goto(shop.origin + shop.page('zmqchat("open")'))
    widget = Widget(page)
    assert widget.wait_for("error")[0]["code"] == "unreachable"
    assert widget.said("unread") == []


# -- plain pages, and dead nodes ----------------------------------------------------------------


def test_the_example_page(windows: Windows, shop: Shop) -> None:
    """The documented example page works when pointed at this cluster."""
    text = EXAMPLE.read_text(encoding="utf-8")
    text = text.replace("http://127.0.0.1:8001", shop.chat).replace('"example"', '"shop"')
    widget = open_page(windows, shop.origin + shop.put(text))
    widget.page.get_by_role("button", name="Open", exact=True).click()
    widget.say("from the example")
    for told in ("ready {}", "open {}", 'status {"status":"online"}', "message {"):
        expect(widget.page.locator("#events")).to_contain_text(told)
    widget.page.get_by_role("button", name="Shut down").click()
    expect(widget.launcher).to_have_count(0)
    widget.page.get_by_role("button", name="Boot").click()
    expect(widget.launcher).to_be_visible()


def test_site_chat_works_as_a_standalone_page(windows: Windows, nodes: list[str]) -> None:
    page = windows.page(f"{nodes[0]}/chat?site=shop")
    CustomerPage(page).enter("Nora")
    page.reload()
    expect(page.locator("#who")).to_have_text("Nora")
    expect(page.get_by_role("button", name="Close chat")).to_have_count(0)


def test_the_node_is_killed(windows: Windows, tmp_path: Path) -> None:
    """The widget fails over when the node that served it dies."""
    with shop_and_cluster(tmp_path) as (shop, cluster):
        windows.expect_outage()
        widget = open_page(windows, shop.origin + shop.page())
        widget.enter("Mia")
        widget.say("before")
        cluster.kill("n1")
        widget.box.fill("meanwhile")
        widget.box.press("Enter")
        expect(widget.status).to_have_attribute("data-node", "n2")
        widget.sees("meanwhile")
        widget.launcher.click()
        desk = signed_in_desk(windows, cluster.urls[1])
        desk.select("Mia")
        desk.say("still here")
        widget.is_labelled("Open chat, 1 unread")
        widget.launcher.click()
        widget.sees("still here")


def test_the_nodes_are_frozen(windows: Windows, tmp_path: Path) -> None:
    """A phone can close the chat meanwhile, and loads it from whichever node answers again."""
    with shop_and_cluster(tmp_path) as (shop, cluster):
        windows.expect_outage()
        widget = open_page(windows, shop.origin + shop.page())
        widget.page.set_viewport_size({"width": PHONE_WIDTH_PX, "height": 844})
        expect(widget.launcher).to_be_visible()
        for name in ("n1", "n2"):
            cluster.send(name, signal.SIGSTOP)
        widget.launcher.click()
        expect(widget.cover).to_contain_text("Connecting…")
        widget.cover.get_by_role("button", name="Close chat").click()
        expect(widget.launcher).to_be_focused()
        widget.launcher.click()
        expect(widget.cover).to_contain_text("can't be reached")
        is_accessible(widget.page)
        widget.cover.get_by_role("button", name="Try again").click()
        expect(widget.cover).to_contain_text("Connecting…")
        cluster.send("n2", signal.SIGCONT)
        widget.is_new()
        expect(widget.cover).to_be_hidden()
        assert str(widget.iframe.get_attribute("src")).startswith(cluster.urls[1])


LOOK = 'data-colour="#ffd400" data-name="Alpine Shop" data-greeting="Hi there!" data-theme="dark"'


def test_custom_appearance(windows: Windows, shop: Shop) -> None:
    """Tag attributes set colour, name, greeting, corner and theme; everything stays readable."""
    data = f'data-site="shop" data-position="left" {LOOK}'
    widget = open_page(windows, shop.origin + shop.page(data=data))
    widget.enter("Lara")
    expect(widget.frame.get_by_role("heading", name="Alpine Shop")).to_be_visible()
    expect(widget.frame.get_by_text("Hi there!")).to_be_visible()
    head = widget.frame.locator(".head")
    expect(head).to_have_css("background-color", "rgb(255, 212, 0)")
    expect(head).to_have_css("color", "rgb(0, 0, 0)")
    expect(widget.frame.locator("body")).to_have_css("color-scheme", "dark")
    box = widget.launcher.bounding_box()
    assert box is not None
    assert box["x"] < 100
    handle = widget.iframe.element_handle()
    frame = handle.content_frame() if handle else None
    assert frame is not None
    for part in (widget.page, frame):
        is_accessible(part)


# The minimum contrast of each colour, both as a background and as text.
MIN_CONTRAST = """async (colours) => {
    const { contrast, palette, rgbOf } = await import("/pages/customer/appearance.js");
    const grounds = [[241, 242, 245], [27, 29, 35]];
    const read = (text, name) =>
        text.match(`--${name}:rgb\\\\((.*?)\\\\)`)[1].split(" ").map(Number);
    return Math.min(...colours.flatMap((colour) => grounds.flatMap((ground) => {
        const made = palette(rgbOf(colour), ground);
        const between = (left, right) => contrast(read(made, left), read(made, right));
        return [
            between("head", "on-head"), between("own-waiting", "on-own"),
            between("accent-text", "accent-soft"), contrast(read(made, "accent-text"), ground),
        ];
    })));
}"""


def test_every_colour_is_readable(windows: Windows, nodes: list[str]) -> None:
    steps = range(0, 256, 51)
    colours = [f"#{r:02x}{g:02x}{b:02x}" for r in steps for g in steps for b in steps]
    page = windows.customer(nodes[0]).page
    assert page.evaluate(MIN_CONTRAST, colours) >= 4.5


def test_appearance_preview(windows: Windows, urls: list[str]) -> None:
    """The preview chat and the generated tag both follow the form."""
    page = windows.page(f"{urls[0]}/look")
    widget = Widget(page)
    expect(widget.frame.get_by_role("heading", name="Chat with us")).to_be_visible()
    page.get_by_label("Title").fill("Alpine Shop")
    page.get_by_label("Colour").fill("#0b6e4f")
    page.get_by_label("Corner").focus()
    page.get_by_label("Corner").select_option("Bottom left")
    expect(widget.frame.get_by_role("heading", name="Alpine Shop")).to_be_visible()
    expect(widget.frame.locator(".head")).to_have_css("background-color", "rgb(11, 110, 79)")
    expect(page.get_by_label("Corner")).to_be_focused()
    tag = page.locator("#tag")
    expect(tag).not_to_contain_text('data-position="right"')
    for part in ('data-site="shop"', 'data-name="Alpine Shop"', 'data-colour="#0b6e4f"'):
        expect(tag).to_contain_text(part)
    is_accessible(page)


COLOUR = "root => getComputedStyle(root).getPropertyValue('--colour')"


def test_settings_are_parsed_leniently(context: BrowserContext, shop: Shop) -> None:
    """Unambiguous spellings are accepted; others keep the site's value and log to the console."""
    page = context.new_page()
    warnings: list[str] = []
    page.on("console", lambda message: warnings.append(message.text))
    root = page.locator("zmqchat-widget")

    def colour(data: str) -> str:
        page.goto(shop.origin + shop.page(data=f'data-site=" Shop " {data}'))
        root.wait_for(state="attached")
        return str(root.evaluate(COLOUR))

    assert colour('data-colour="#FFF"') == "#ffffff"
    assert colour('data-colour=" 2f6b3a" data-position="Left" data-theme="Dark"') == "#2f6b3a"
    expect(root).to_have_attribute("position", "left")
    expect(root).to_have_attribute("dark", "")
    assert colour('data-color="Green"') == "#008000"
    assert warnings == []
    own = colour("")
    assert colour('data-colour="greenish" data-position="middle"') == own
    expect(root).to_have_attribute("position", "right")
    assert [warning.split(" is")[0] for warning in warnings] == [
        'zmqchat: data-colour="greenish"',
        'zmqchat: data-position="middle"',
    ]


def test_colour_names_match_the_configuration(windows: Windows, shop: Shop) -> None:
    """The tag accepts every name that nodes.yaml accepts, for the same colour."""
    names = webcolors.names()
    page = open_page(windows, shop.origin + shop.page()).page
    page.locator("zmqchat-widget").wait_for(state="attached")
    found = page.evaluate(
        """(names) => names.map((name) => {
            zmqchat("boot", { colour: name });
            return document.querySelector("zmqchat-widget").style.getPropertyValue("--colour");
        })""",
        names,
    )
    assert found == [webcolors.name_to_hex(name) for name in names]


def test_a_visitor_in_a_frame_is_asked_for_an_address(windows: Windows, shop: Shop) -> None:
    """Safari may forget them within days, so the name from the site is not enough."""
    widget = open_page(windows, shop.origin + shop.page('zmqchat("identify", { name: "Lia" })'))
    widget.launcher.click()
    widget.say("hello")
    expect(widget.frame.locator("#reach-email")).to_be_visible()
    known = '{ name: "Leo", email: "leo@example.com" }'
    widget = open_page(windows, shop.origin + shop.page(f'zmqchat("identify", {known})'))
    widget.launcher.click()
    widget.say("hello")
    expect(widget.frame.locator("#reach")).to_be_hidden()


def test_null_user_fields_are_treated_as_absent(windows: Windows, shop: Shop) -> None:
    known = "{ id: null, name: null, email: null, token: null, fields: { Plan: null } }"
    widget = open_page(windows, shop.origin + shop.page(f'zmqchat("identify", {known})'))
    widget.launcher.click()
    expect(widget.frame.locator("#who")).to_contain_text("Visitor")
    widget.page.evaluate("zmqchat('identify', null)")
    widget.say("still here")
    assert widget.said("error") == []
