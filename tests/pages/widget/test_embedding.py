"""Embedding the widget: the script tag, the JavaScript API and storage."""

import re
from pathlib import Path

import pytest
from playwright.sync_api import expect

from tests.support.browser.contexts import DENY
from tests.support.browser.pages import CustomerPage, Windows
from tests.support.browser.peers import Peer
from tests.support.browser.sites import Website, open_page, signed_in_desk
from tests.support.browser.speech import hears, spoken

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

EXAMPLE = Path(__file__).parents[3] / "docs/example-host.html"


def test_a_visitor_chats_on_a_site(
    windows: Windows, shop: Website, nodes: list[str], agent: Peer
) -> None:
    """The host page stores data on behalf of the frame, and both sides see the messages."""
    widget = open_page(windows, shop.origin + shop.page())
    expect(widget.launcher).to_be_visible()
    expect(widget.iframe).to_have_count(0)  # nothing loads until the chat is opened
    widget.enter("Ann of the shop")
    widget.say("is this in stock?")
    agent.sees("is this in stock?")
    agent.say("it is", to=widget.user)
    widget.sees("it is")
    widget.box.fill("and in re")
    widget.page.wait_for_function("() => JSON.stringify(localStorage).includes('and in re')")
    widget.page.reload()
    widget.sees("is this in stock?")
    expect(widget.frame.get_by_role("log")).to_have_attribute("aria-busy", "false")
    agent.say("in green", to=widget.user)
    widget.sees("in green")
    expect(widget.box).to_have_value("and in re")
    handle = widget.iframe.element_handle()
    frame = handle.content_frame() if handle else None
    assert frame is not None
    hears(frame, "in green")
    answers = [text for text in spoken(frame) if re.search("stock|it is|in green", text)]
    assert answers == ["Anna: in green."]  # the history is not read out
    assert frame.evaluate("window.touched ?? 0") == 0  # it never accessed storage
    assert frame.url.startswith(f"{nodes[0]}/chat?site=shop&")
    assert all(key.startswith(f"zmqchat:{nodes[0]}/") for key in widget.kept())
    expect(widget.iframe).to_have_attribute("title", "Chat")


def test_chat_works_until_reload_without_any_storage(windows: Windows, shop: Website) -> None:
    widget = open_page(windows, shop.origin + shop.page(), script=DENY)
    widget.launcher.click()
    widget.say("from memory")
    widget.launcher.click()
    widget.launcher.click()
    widget.sees("from memory")
    widget.page.reload()
    widget.launcher.click()
    widget.is_new()

    widget.page.add_init_script("delete Object.hasOwn")  # as before Safari 15.4
    widget.page.reload()
    widget.launcher.click()
    expect(widget.page.get_by_role("status")).to_contain_text("This browser is too old")
    expect(widget.page.get_by_role("button", name="Try again")).to_be_hidden()
    expect(widget.iframe).to_have_count(0)


AGAIN = """() => new Promise((loaded) => {
    const { src, dataset } = document.querySelector("script[data-site]");
    const again = document.createElement("script");
    Object.assign(again, { src, onload: loaded });
    Object.assign(again.dataset, dataset);
    document.head.append(again);
})"""


def test_the_script_tag_starts_one_chat(windows: Windows, shop: Website) -> None:
    """Calls before it has loaded are queued and run in order; later calls run immediately.

    A duplicate tag adds no chat, but brings it back after `shutdown`.
    """
    calls = 'zmqchat("identify", { name: "Cleo" }); zmqchat("open"); window.old = zmqchat;'
    widget = open_page(windows, shop.origin + shop.page(calls))
    expect(widget.launcher).to_have_attribute("aria-expanded", "true")
    expect(widget.frame.locator("#who")).to_have_text("Cleo")
    widget.page.evaluate("old('toggle')")  # a saved reference to the page's stub
    expect(widget.launcher).to_have_attribute("aria-expanded", "false")
    widget.wait_for("close")
    told = [name for name, _ in widget.page.evaluate("said")]
    from_node = ("status", "availability")
    assert [name for name in told if name not in from_node] == ["ready", "open", "close"]
    widget.page.evaluate("zmqchat('on', 'open', window.listener = () => { window.heard = true; })")
    widget.page.evaluate("zmqchat('off', 'open', listener)")
    widget.call("open")
    widget.wait_for("open", 2)
    assert widget.page.evaluate("window.heard") is None

    widget.is_new()
    widget.page.evaluate(AGAIN)
    widget.say("one chat")
    expect(widget.launcher).to_have_count(1)
    widget.call("shutdown")
    expect(widget.launcher).to_have_count(0)
    widget.page.evaluate(AGAIN)
    expect(widget.launcher).to_have_count(1)


def test_manual_boot_renders_nothing_before_the_call(windows: Windows, shop: Website) -> None:
    """The settings of the call apply."""
    widget = open_page(windows, shop.origin + shop.page(data='data-boot="manual"'))
    widget.page.wait_for_function("() => !zmqchat.q.length")
    expect(widget.launcher).to_have_count(0)
    widget.call("boot", {"site": "shop", "lang": "zh"})
    widget.is_labelled("打开对话")
    widget.launcher.click()
    widget.is_new()
    expect(widget.iframe).to_have_attribute("title", "在线客服")


NEXT_PAGE = """() => {
    const body = document.createElement("body");
    body.innerHTML = "<h1>The next page</h1>";
    body.style.transform = "translateY(0)"; // which would move what is fixed in it
    document.documentElement.replaceChild(body, document.body);
    history.pushState({}, "", "/next.html");
    document.title = "Next";
}"""


REPLACE_DOCUMENT = """async () => {
    document.replaceChild(document.documentElement.cloneNode(), document.documentElement);
    await null; // the widget is mounted again, and its frame is still blank
    zmqchat("close");
    zmqchat("open");
}"""


def test_chat_survives_client_side_navigation(
    windows: Windows, shop: Website, nodes: list[str]
) -> None:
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
    desk.sees("which size?")
    expect(desk.page.locator("#customer-details")).to_contain_text("Next")
    widget.page.evaluate(REPLACE_DOCUMENT)
    widget.sees("which size?")
    widget.page.evaluate("document.querySelector('zmqchat-widget').remove()")  # as before
    expect(widget.launcher).to_have_count(0)


def test_the_example_page_works(windows: Windows, shop: Website) -> None:
    """Only its node and site are replaced."""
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
