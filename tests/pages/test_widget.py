"""The chat on the pages of a site, which is another origin and lets frames keep nothing."""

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
    """Run a site and its cluster for all tests that do no harm to them."""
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
    """The page keeps for the frame what that may not keep, and both sides see what is said."""
    widget = open_page(windows, shop.origin + shop.page())
    expect(widget.launcher).to_be_visible()
    expect(widget.iframe).to_have_count(0)  # nothing is loaded for who does not ask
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
    assert frame.evaluate("window.touched ?? 0") == 0  # it has not even asked for storage
    assert frame.url.startswith(f"{nodes[0]}/chat?site=shop&")
    assert all(key.startswith(f"zmqchat:{nodes[0]}/") for key in widget.kept())
    expect(widget.iframe).to_have_attribute("title", "Chat")


def test_nothing_can_be_kept(windows: Windows, shop: Shop) -> None:
    """Where the page has no storage either, the chat works until it is loaded anew."""
    widget = open_page(windows, shop.origin + shop.page(), script=DENY)
    widget.enter("Bea")
    widget.say("from memory")
    widget.launcher.click()
    widget.launcher.click()
    widget.sees("from memory")
    widget.page.reload()
    widget.launcher.click()
    widget.is_new()


def test_calls_before_it_is_loaded(windows: Windows, shop: Shop) -> None:
    """They wait for it, in order; what is called later is done at once."""
    calls = 'zmqchat("identify", { name: "Cleo" }); zmqchat("open"); window.old = zmqchat;'
    widget = open_page(windows, shop.origin + shop.page(calls))
    expect(widget.launcher).to_have_attribute("aria-expanded", "true")
    expect(widget.frame.locator("#who")).to_have_text("Cleo")
    widget.page.evaluate("old('toggle')")  # somebody kept the function of the page
    expect(widget.launcher).to_have_attribute("aria-expanded", "false")
    widget.wait_for("close")
    told = [name for name, _ in widget.page.evaluate("said")]
    assert [name for name in told if name != "status"] == ["ready", "open", "close"]
    widget.page.evaluate("zmqchat('on', 'open', window.listener = () => { window.heard = true; })")
    widget.page.evaluate("zmqchat('off', 'open', listener)")
    widget.call("open")
    widget.wait_for("open", 2)
    assert widget.page.evaluate("window.heard") is None


def test_a_page_boots_it_by_itself(windows: Windows, shop: Shop) -> None:
    """Then nothing is there before, and settings are those of the call."""
    widget = open_page(windows, shop.origin + shop.page(data='data-boot="manual"'))
    widget.page.wait_for_function("() => !zmqchat.q.length")
    expect(widget.launcher).to_have_count(0)
    widget.call("boot", {"site": "shop", "lang": "zh"})
    widget.is_labelled("打开对话")
    widget.launcher.click()
    widget.is_new()
    expect(widget.iframe).to_have_attribute("title", "在线客服")


def test_users_of_the_site(windows: Windows, shop: Shop, nodes: list[str]) -> None:
    """Whom the site vouches for is not asked for a name; the next finds nothing of the last."""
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
    widget.is_new()  # as anybody


def test_a_user_who_left_without_a_word(windows: Windows, shop: Shop) -> None:
    """On a page that does not say who is there, nobody sees the conversation of who was."""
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


def test_a_token_that_proves_nothing(windows: Windows, shop: Shop) -> None:
    """The page is told, and can hand over a better one."""
    windows.expect_outage()  # the browser notes the refusal as an error of its own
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


def test_an_identity_that_has_ended(windows: Windows, shop: Shop) -> None:
    """The site's token is traded again; if that has ended too, the page is told and keeps all."""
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
        widget.launcher.click()  # which tells agents where the customer is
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
    """Who connects again has it as soon as a node answers."""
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
    again.evaluate("(button) => setInterval(() => button.click(), 100)")  # until it is loaded anew
    widget.page.unroute("**/api/identity")
    widget.sees("still me")
    expect(widget.status).to_have_text("Connected")


def test_two_tabs_of_the_site(windows: Windows, shop: Shop) -> None:
    """What one tab shuts down, or who comes in there, ends the other tab's conversation."""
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


def test_a_tab_that_does_not_say_who_is_there(windows: Windows, shop: Shop) -> None:
    """It ends the chat of the site's user, who has it again where the page knows them."""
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
    assert first.said("error") == []  # the answer would end the chat of the second
    first.launcher.click()
    assert first.wait_for("error")[0]["code"] == "unauthenticated"
    first.page.evaluate(known)
    first.sees("it is me")


def test_two_tabs_of_one_user_who_signed_in_again(windows: Windows, shop: Shop) -> None:
    """The tab that was left behind goes on as well, and takes nothing from the other one."""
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
    """They are counted while the chat is closed, over a reload, and are read when it is opened."""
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
    """They are unread, but no news: nothing rings for what a node sends again."""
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
    """Whatever comes twice, late or in another order, the number is the same."""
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


def test_the_keyboard(windows: Windows, shop: Shop) -> None:
    """Opening leads into the chat, Escape out of it; an input method keeps its own Escape."""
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
    expect(page.locator("#own")).to_be_focused()  # nobody takes the focus from elsewhere


def test_a_phone(windows: Windows, shop: Shop) -> None:
    """The chat has the whole screen, and with the keyboard open what is left of it."""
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
    """The script says how it is encoded, or the browser takes it for Latin-1 like the page."""
    tag = f'<script src="{shop.chat}/widget.js" data-site="shop"></script>'
    widget = open_page(windows, shop.origin + shop.put(f'<html lang="zh"><body>{tag}'))
    expect(widget.launcher).to_have_attribute("aria-label", re.compile("[一-龥]"))


def test_back_on_a_phone(windows: Windows, shop: Shop) -> None:
    """It closes the chat; after that, or after another way to close it, it leaves the page."""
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
    """Upright and on its side, with and without a keyboard, the frame has room to write."""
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
def test_languages(windows: Windows, shop: Shop, data: str, lang: str, label: str) -> None:
    """What the tag says counts, then the page, then the browser."""
    widget = open_page(windows, shop.origin + shop.page(data=data, lang=lang))
    widget.is_labelled(label)
    widget.launcher.click()
    send, close = ("发送", "关闭对话") if label == "打开对话" else ("Send", "Close chat")
    expect(widget.frame.get_by_role("button", name=send)).to_be_visible()
    expect(widget.frame.get_by_role("button", name=close)).to_be_visible()


@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_everybody_can_use_it(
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
    """Let axe look for what some people could not read, hear or reach."""
    results = Axe().run(page)
    assert results.violations_count == 0, results.generate_report()


def test_the_look_of_the_page_does_not_matter(windows: Windows, shop: Shop) -> None:
    """Styles of the site do not reach the launcher."""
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


def test_a_site_that_navigates_without_loading(
    windows: Windows, shop: Shop, nodes: list[str]
) -> None:
    """The chat goes on, where it was on the screen, and agents see the new page."""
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


def test_the_tag_twice(windows: Windows, shop: Shop) -> None:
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


# -- who is believed ----------------------------------------------------------------------------


@pytest.fixture
def context(browser: Browser) -> Iterator[BrowserContext]:
    """Open a browser whose complaints are expected."""
    with browser.new_context() as context:
        yield context


def test_a_page_that_nobody_listed(context: BrowserContext, shop: Shop) -> None:
    """It cannot show the chat, and says what its owner has to do."""
    page = context.new_page()
    page.goto(shop.foreign_origin + shop.page('zmqchat("open")'))
    widget = Widget(page)
    (error,) = widget.wait_for("error")
    assert error["code"] == "not_listed"
    expect(widget.cover).to_contain_text(f"has {shop.foreign_origin} among its origins")
    assert widget.said("status") == []
    assert all("/chat?" not in frame.url for frame in page.frames)
    widget.cover.get_by_role("button", name="Close chat").click()
    expect(widget.cover).to_be_hidden()


def test_a_site_that_nobody_listed(context: BrowserContext, shop: Shop) -> None:
    """It has no chat."""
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


def test_messages_of_others(windows: Windows, shop: Shop) -> None:
    """Of another window neither the page nor the frame believes anything, whatever its origin."""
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


def test_a_frame_that_has_gone_elsewhere(context: BrowserContext, shop: Shop) -> None:
    """What stands in the frame instead of the chat is not believed, being of another origin."""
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
    """The page of the documentation works, in the place of its own cluster at this one."""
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


def test_a_plain_page(windows: Windows, nodes: list[str]) -> None:
    """The chat of a site is a page of its own as well."""
    page = windows.page(f"{nodes[0]}/chat?site=shop")
    CustomerPage(page).enter("Nora")
    page.reload()
    expect(page.locator("#who")).to_have_text("Nora")
    expect(page.get_by_role("button", name="Close chat")).to_have_count(0)


def test_the_node_is_killed(windows: Windows, tmp_path: Path) -> None:
    """The widget goes on over another node when the one that served it is gone."""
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
    """A phone can close the chat meanwhile, and gets it from whichever node answers again."""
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


def test_the_sites_own_look(windows: Windows, shop: Shop) -> None:
    """Colour, name, greeting, corner and light, by attributes of the tag; and all is readable."""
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


# For each colour the least contrast of what stands on it, and of what is written in it.
LEAST = """async (colours) => {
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
    """Whatever a site chooses."""
    steps = range(0, 256, 51)
    colours = [f"#{r:02x}{g:02x}{b:02x}" for r in steps for g in steps for b in steps]
    page = windows.customer(nodes[0]).page
    assert page.evaluate(LEAST, colours) >= 4.5


def test_an_owner_tries_out_a_look(windows: Windows, nodes: list[str]) -> None:
    """The chat beside the form wears what is chosen, and the tag says it."""
    page = windows.page(f"{nodes[0]}/look")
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


def test_settings_as_people_type_them(context: BrowserContext, shop: Shop) -> None:
    """Clear spellings are used; for others the site's own stay, and the console says so."""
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


def test_colours_are_those_of_the_configuration(windows: Windows, shop: Shop) -> None:
    """The tag takes every name that nodes.yaml takes, for the same colour."""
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
    """Safari may forget them within days, so the name that the site says is not enough."""
    widget = open_page(windows, shop.origin + shop.page('zmqchat("identify", { name: "Lia" })'))
    widget.launcher.click()
    widget.say("hello")
    expect(widget.frame.locator("#reach-email")).to_be_visible()
    known = '{ name: "Leo", email: "leo@example.com" }'
    widget = open_page(windows, shop.origin + shop.page(f'zmqchat("identify", {known})'))
    widget.launcher.click()
    widget.say("hello")
    expect(widget.frame.locator("#reach")).to_be_hidden()


def test_a_site_that_knows_little_of_its_user(windows: Windows, shop: Shop) -> None:
    """Null is nothing, and no name."""
    known = "{ id: null, name: null, email: null, token: null, fields: { Plan: null } }"
    widget = open_page(windows, shop.origin + shop.page(f'zmqchat("identify", {known})'))
    widget.launcher.click()
    expect(widget.frame.locator("#who")).to_contain_text("Visitor")
    widget.page.evaluate("zmqchat('identify', null)")
    widget.say("still here")
    assert widget.said("error") == []
