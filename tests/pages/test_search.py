"""Searching from the desk: finds Chinese words, and leads to the message in its conversation."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from playwright.sync_api import Locator, Page, Route, expect

from tests.pages.traffic import wait_for
from tests.support.browser.pages import DeskPage, Windows
from tests.support.processes import wait_until

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


class SearchBox:
    """The desk's search box."""

    def __init__(self, page: Page) -> None:
        self.field = page.get_by_role("searchbox", name="Search messages")
        self.result = page.get_by_role("region", name="Messages found")
        self.status = self.result.get_by_role("status")

    def find(self, text: str) -> None:
        """Search for a text."""
        self.field.fill(text)
        self.field.press("Enter")

    def hit(self, text: str) -> Locator:
        """Find a hit by its text."""
        return self.result.get_by_role("button").filter(has_text=text)


@pytest.fixture
def desk(windows: Windows, urls: list[str]) -> DeskPage:
    """Open the desk."""
    return windows.desk(urls[0])


def numbers(count: int) -> list[str]:
    return [f"number {number}" for number in range(1, count + 1)]


@pytest.mark.smoke
def test_a_word_of_two_characters(windows: Windows, urls: list[str], desk: DeskPage) -> None:
    """The hit is highlighted and opens the message; Escape returns to the lists."""
    windows.peers.customer(urls[1], "Wei", "我在北京工作", "and something else")
    windows.peers.customer(urls[1], "Xaver", "hello")
    desk.select("Xaver")
    search = SearchBox(desk.page)
    search.find("北京")
    expect(search.status).to_have_text("1 message found")
    expect(search.hit("我在北京工作").locator("mark")).to_have_text("北京")
    expect(search.hit("我在北京工作")).to_contain_text("Wei")
    expect(desk.page.get_by_role("tabpanel")).to_be_hidden()
    search.hit("北京").click()
    expect(desk.selected).to_have_text("Wei")
    expect(desk.bubble("我在北京工作")).to_have_attribute("aria-current", "true")
    expect(desk.bubble("我在北京工作")).to_be_in_viewport()
    search.hit("北京").press("Escape")
    expect(search.result).to_be_hidden()
    expect(search.field).to_be_focused()
    expect(search.field).to_have_value("")
    expect(desk.person("Wei")).to_be_visible()


def test_customer_is_found_by_email_address(
    windows: Windows, urls: list[str], desk: DeskPage
) -> None:
    """The address is searchable shortly after it was entered, and opens the conversation."""
    customer = windows.peers.customer(urls[1], "Tomas", "hello from Tomas")
    customer.request("/api/customers/Tomas", {"email": "T.Meier@example.com"})
    search = SearchBox(desk.page)

    def is_found() -> bool:
        search.find("t.meier@example.com")
        expect(search.result).to_have_attribute("aria-busy", "false")
        return search.hit("T.Meier@example.com").count() == 1

    wait_until(is_found, "the customer is found", state=search.status.inner_text)
    expect(search.status).to_have_text("1 customer found")
    search.hit("Tomas").click()
    expect(desk.bubble("hello from Tomas")).to_be_visible()


def test_hit_on_an_old_message(windows: Windows, urls: list[str]) -> None:
    """History loads around it and onward to the newest, preserving the scroll position."""
    windows.peers.customer(urls[1], "Yara", "a needle in the hay", *numbers(350))
    desk = windows.desk(urls[0])
    desk.select("Yara")
    desk.sees("number 350")
    expect(desk.bubble("a needle in the hay")).to_have_count(0)
    search = SearchBox(desk.page)
    search.find("NEEDLE")
    search.hit("a needle in the hay").click()
    expect(desk.bubble("a needle in the hay")).to_be_in_viewport()
    desk.sees("number 350")
    expect(desk.bubble("a needle in the hay")).to_be_in_viewport()
    assert desk.texts() == ["a needle in the hay", *numbers(350)]
    search.find("number 200")
    search.hit("number 200").filter(has_text="Yara").click()
    expect(desk.bubble("number 200")).to_be_in_viewport()
    expect(desk.page.locator(".message[aria-current]")).to_have_count(1)


def test_results_are_paginated(windows: Windows, urls: list[str]) -> None:
    """Arrow keys move between hits and back to the field."""
    windows.peers.customer(urls[1], "Zeno", *numbers(40))
    desk = windows.desk(urls[0])
    search = SearchBox(desk.page)
    search.find("number")
    expect(search.status).to_contain_text("30 so far")
    search.field.press("ArrowDown")
    expect(search.hit("number").first).to_be_focused()
    desk.page.keyboard.press("ArrowDown")
    expect(search.hit("number").nth(1)).to_be_focused()
    desk.page.keyboard.press("ArrowUp")
    desk.page.keyboard.press("ArrowUp")
    expect(search.field).to_be_focused()
    before = search.hit("number").count()
    search.result.get_by_role("button", name="Load more").click()
    expect(search.hit("number").nth(before)).to_be_visible()


def test_search_errors_are_shown(windows: Windows, desk: DeskPage) -> None:
    """A retry is offered; an empty result is not an error."""
    windows.expect_outage()
    search = SearchBox(desk.page)
    search.find("nobody ever said this")
    expect(search.status).to_have_text("No message with this text")
    search.find("a")
    expect(search.status).to_have_text("Please give at least two letters, or a Chinese character.")

    def down(route: Route) -> None:
        answer = {"code": 0, "msg": "", "data": None, "error": "unavailable"}
        route.fulfill(status=503, json=answer, headers={"Access-Control-Allow-Origin": "*"})

    desk.page.route("**/api/search*", down)
    search.find("nobody")
    expect(search.status).to_have_text("No server answers; please try again.")
    desk.page.unroute("**/api/search*")
    search.result.get_by_role("button", name="Try again").click()
    expect(search.status).to_have_text("No message with this text")


def test_words_that_are_too_common(windows: Windows, desk: DeskPage) -> None:
    """The query is not retried on another node, whether it is rejected or times out."""
    windows.expect_outage()
    asked: list[str] = []
    search = SearchBox(desk.page)

    def refusing(status: int, error: str) -> Callable[[Route], None]:
        def refuse(route: Route) -> None:
            asked.append(route.request.url)
            answer = {"code": 0, "msg": "", "data": None, "error": error}
            route.fulfill(status=status, json=answer, headers={"Access-Control-Allow-Origin": "*"})

        return refuse

    for status, error, text in (
        (422, "too_common", "Add another word"),
        (503, "query_timeout", "the database needs too long"),
    ):
        desk.page.route("**/api/search*", refusing(status, error))
        search.find("the")
        expect(search.status).to_contain_text(text)
        desk.page.unroute("**/api/search*")
    desk.page.route("**/api/search*", lambda route: asked.append(route.request.url))
    desk.page.clock.install()
    search.find("and")
    expect(search.status).to_have_text("Searching…")
    wait_for(desk, 3, asked)
    desk.page.clock.fast_forward(20_000)
    expect(search.status).to_contain_text("Add another word")
    assert len(asked) == 3


def test_ime_enter_does_not_search(desk: DeskPage) -> None:
    search = SearchBox(desk.page)
    keyboard = desk.page.context.new_cdp_session(desk.page)
    search.field.focus()
    at = {"selectionStart": 4, "selectionEnd": 4}
    keyboard.send("Input.imeSetComposition", {"text": "shang", **at})
    search.field.press("Enter")
    expect(search.result).to_be_hidden()
    expect(search.field).to_have_value("shang")
    keyboard.send("Input.insertText", {"text": "上海"})
    search.field.press("Enter")
    expect(search.result).to_be_visible()
