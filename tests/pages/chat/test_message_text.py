"""Message text rendering: links, long texts and combining marks."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.browser.pages import Windows

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


LINKS = {
    "see https://example.com/a?b=c#d.": ["https://example.com/a?b=c#d"],
    "(http://example.com/x_(y))": ["http://example.com/x_(y)"],
    "请看https://example.com/上海，谢谢": ["https://example.com/上海"],
    "请看https://example.com/a谢谢": ["https://example.com/a"],
    "https://müller.example/löwe?x=1.": ["https://müller.example/löwe?x=1"],
    "HTTPS://EXAMPLE.COM two http://[::1]:80/ ok": ["HTTPS://EXAMPLE.COM", "http://[::1]:80/"],
    '<a href="javascript:alert(1)">x</a>': [],
    "javascript:alert(1) data:text/html,x ftp://example.com": [],
    "https://bank.example@evil.example/ and https://": [],
    "xhttps://example.com": [],
    '"https://example.com/"onclick="alert(1)': ["https://example.com/"],
}
ANCHORS = """(messages) => messages.map((message) => [...message.querySelectorAll("a")].map((a) =>
    ({ innerText: a.innerText, target: a.target, rel: a.rel, href: a.getAttribute("href") })))"""
TIME_BRACKETS = """async () => {
    const { linkify } = await import("/pages/chat/links.js");
    const begin = performance.now();
    for (const letter of [")", "(", ".", "]", "%", "http://"]) {
        linkify("http://x/" + letter.repeat(300_000 / letter.length));
    }
    return performance.now() - begin;
}"""


def test_only_web_urls_become_links(windows: Windows, urls: list[str]) -> None:
    """The links leak nothing about this page."""
    customer = windows.named_customer(urls[0], "Corinna")
    expect(customer.status).to_have_text("Connected")
    customer.say_at_once(*LINKS)
    stored = customer.page.locator(".message[data-state=stored]")
    expect(stored).to_have_count(len(LINKS))
    assert customer.texts() == list(LINKS)
    for (text, addresses), links in zip(LINKS.items(), stored.evaluate_all(ANCHORS), strict=True):
        assert [link["innerText"] for link in links] == addresses, text
        for link in links:
            assert (link["target"], link["rel"]) == ("_blank", "noopener noreferrer nofollow"), text
            assert re.match(r"https?://", link["href"]), text
    non_ascii = stored.locator("a", has_text="müller")
    expect(non_ascii).to_have_attribute("href", "https://xn--mller-kva.example/l%C3%B6we?x=1")
    expect(non_ascii).to_have_attribute("title", "xn--mller-kva.example")
    assert customer.page.evaluate(TIME_BRACKETS) < 10_000, "link detection must take linear time"


LONG_TEXTS = (
    "\n".join(f"https://example.com/{number}" for number in range(200)),
    "some words" + " and more" * 1000,
    "a" + "😀" * 5000,
)


def test_long_text_is_expanded_on_request(windows: Windows, urls: list[str]) -> None:
    """Also by keyboard, with focus moving to the revealed part; most URLs stay plain text."""
    customer = windows.named_customer(urls[0], "Ottilie")
    for text in LONG_TEXTS:
        customer.say(text)
        message = customer.page.locator(".message").last
        shown = message.locator(".text")
        more = message.get_by_role("button", name="Show all")
        expect(more).to_be_visible()
        first = shown.text_content() or ""
        assert text.startswith(first)
        assert 0 < len(first) <= 4000
        assert first.count("\n") <= 40
        more.press("Enter")
        expect(more).to_have_count(0)
        assert shown.text_content() == text
        assert first + customer.page.locator(":focus").text_content() == text  # type: ignore[operator]
        assert shown.locator("a").count() in {0, 90}
        expect(message).to_have_attribute("data-state", "stored")


def test_combining_marks_cover_no_other_message(windows: Windows, urls: list[str]) -> None:
    """However many are stacked on one letter."""
    customer = windows.named_customer(urls[0], "Orla", "what stands above")
    above = customer.bubble("what stands above").locator(".text")
    customer.say(20 * ("a" + 60 * "\u0302"))
    expect(customer.page.locator(".message[data-state=stored]")).to_have_count(2)
    with_marks = above.screenshot(animations="disabled")
    customer.page.locator(".message .text").last.evaluate("text => text.style.color = '#0000'")
    assert above.screenshot(animations="disabled") == with_marks
