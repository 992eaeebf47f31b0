"""Searching from the desk: results in the palette while typing, and all of them in the list."""

from collections.abc import Callable

import pytest
from playwright.sync_api import Route, expect

from tests.support.browser.ime import InputMethod
from tests.support.browser.pages import DeskPage, Windows
from tests.support.browser.search import SearchBox
from tests.support.browser.staff import Staff
from tests.support.browser.traffic import disable_timeouts, wait_for

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

NODES = 2


@pytest.fixture
def desk(windows: Windows, urls: list[str]) -> DeskPage:
    """Open the desk."""
    return windows.desk(urls[0])


def numbers(count: int) -> list[str]:
    return [f"number {number}" for number in range(1, count + 1)]


def test_a_chinese_word_is_found_highlighted_and_opened(
    windows: Windows, urls: list[str], desk: DeskPage
) -> None:
    """Enter in an IME neither searches nor runs a command. Escape ends the search."""
    windows.peers.customer(urls[1], "Wei", "我在北京工作", "and something else")
    windows.peers.customer(urls[1], "Xaver", "hello")
    desk.select("Xaver")
    search = SearchBox(desk.page)
    ime = InputMethod(desk.page)
    search.open()
    ime.compose("beijing")
    search.field.press("Enter")
    search.field.press("Escape")  # the browser must not close the dialog
    expect(search.group("With Xaver").first).to_be_visible()
    expect(search.field).to_have_value("beijing")
    ime.commit("北京")

    expect(search.status).to_have_text("1 result")
    expect(search.hit("我在北京工作").locator("mark")).to_have_text("北京")
    expect(search.hit("我在北京工作")).to_contain_text("Wei")
    search.field.press("Control+Enter")
    expect(search.names).to_have_text(["Wei"])
    search.rows.locator("mark").click()
    expect(desk.selected).to_have_text("Wei")
    expect(desk.bubble("我在北京工作")).to_have_attribute("aria-current", "true")
    expect(desk.bubble("我在北京工作")).to_be_in_viewport()
    expect(desk.box).to_be_focused()
    search.rows.press("Escape")
    expect(search.total).to_be_hidden()
    expect(desk.person("Xaver")).to_be_visible()


def test_customer_details_are_searchable(windows: Windows, staff: Staff) -> None:
    """A name narrows a word down; a new e-mail address is found and opens the conversation."""
    customer = windows.peers.customer(staff.urls[1], "Tomas Becker", "my tent leaks")
    desk = staff.desk(windows, staff.hire("Sina"))
    search = SearchBox(desk.page)
    search.wait_for_hit("becker tent", "my tent leaks")

    customer.request(f"/api/customers/{customer.user}", {"email": "T.Meier@example.com"})
    search.wait_for_hit("t.meier@example.com", "T.Meier@example.com")
    expect(search.status).to_have_text("1 result")
    search.hit("Tomas").click()
    expect(desk.bubble("my tent leaks")).to_be_visible()

    customer.request(f"/api/customers/{customer.user}", {"said": {"fields": {"<b>No": "C-90210"}}})
    search.wait_for_hit("c-90210", "not confirmed · <b>No: C-90210")
    search.list_all("c-90210")
    expect(search.rows).to_contain_text("not confirmed · <b>No: C-90210")


def test_the_palette_shows_the_first_rows_of_the_list(windows: Windows, urls: list[str]) -> None:
    for name in ("Olaf", "Pia"):
        windows.peers.customer(urls[1], name, "write to rita@post.example", "rita@post.example!")
    search = SearchBox(windows.desk(urls[0]).page)
    search.find("rita@post.example")
    expect(search.status).to_have_text("2 results")
    expect(search.group("Conversations").locator(".hit-name")).to_have_text(["Pia", "Olaf"])
    search.field.press("Enter")
    expect(search.names).to_have_text(["Pia", "Olaf"])


def test_a_hit_on_an_old_message_loads_its_history(windows: Windows, urls: list[str]) -> None:
    """History loads around it and onward to the newest, preserving the scroll position."""
    windows.peers.customer(urls[1], "Yara", "a needle in the hay", *numbers(350))
    desk = windows.desk(urls[0])
    desk.select("Yara")
    desk.sees("number 350")
    expect(desk.bubble("a needle in the hay")).to_have_count(0)
    search = SearchBox(desk.page)
    search.open_first("NEEDLE")
    expect(desk.box).to_be_focused()
    expect(desk.bubble("a needle in the hay")).to_be_in_viewport()
    desk.sees("number 350")
    expect(desk.bubble("a needle in the hay")).to_be_in_viewport()
    assert desk.texts() == ["a needle in the hay", *numbers(350)]
    search.find("number 200")
    search.hit("number 200").filter(has_text="Yara").click()
    expect(desk.bubble("number 200")).to_be_in_viewport()
    expect(desk.page.locator(".message[aria-current]")).to_have_count(1)


def test_a_conversation_is_listed_once_and_leads_to_each_match(
    windows: Windows, urls: list[str]
) -> None:
    customer = windows.peers.customer(urls[1], "Zeno Kiwi", "hello")
    agent = windows.peers.agent(urls[1])
    agent.request("/api/conversations/Zeno%20Kiwi/entries", {"msg": "allergic to kiwis"})
    customer.say(*numbers(120), *(f"kiwi {number}" for number in range(1, 6)))
    desk = windows.desk(urls[0])
    search = SearchBox(desk.page)
    search.find("kiwi")
    expect(search.group("Customers")).to_have_attribute("aria-selected", "true")
    expect(search.group("Conversations")).to_have_count(0)
    search.hit("Show all in the list").click()
    expect(search.names).to_have_text(["Zeno Kiwi"])
    search.rows.click()
    for number in range(5, 0, -1):
        expect(desk.bubble(f"kiwi {number}")).to_have_attribute("aria-current", "true")
        desk.page.get_by_role("button", name="Earlier match").click()
    note = desk.log.locator("[aria-current]")
    expect(note).to_contain_text("allergic to kiwis")
    expect(note).to_be_in_viewport()
    expect(desk.box).to_be_focused()


def test_enter_waits_for_the_latest_query(
    windows: Windows, urls: list[str], desk: DeskPage
) -> None:
    """Text that is typed during a request causes one more request, after that one."""
    windows.peers.customer(urls[1], "Uma", "a plumber, please", "a plum cake")
    held: list[Route] = []
    disable_timeouts(desk.page)
    desk.page.route("**/api/conversation-search*", lambda route, _request: held.append(route))
    search = SearchBox(desk.page)
    search.open().fill("plum")
    wait_for(desk, 1, held)
    desk.page.keyboard.type("ber\n")
    held[0].continue_()
    wait_for(desk, 2, held)
    held[1].continue_()
    expect(desk.bubble("a plumber, please")).to_have_attribute("aria-current", "true")
    assert len(held) == 2


def test_labels_and_names_are_found(windows: Windows, urls: list[str]) -> None:
    """A label lists its conversations. Names are found without the server.

    Parts of names match, ignoring case and accents; an exact match comes first.
    """
    for name in ("Lars", "Müller", "Müllerova", "王小明"):
        windows.peers.customer(urls[1], name, "hello")
    agent = windows.peers.agent(urls[1])
    label = agent.request("/api/labels", {"name": "Warranty"})
    agent.request("/api/conversations/Lars/labels", {"add": [label["id"]]})
    desk = windows.desk(urls[0])
    search = SearchBox(desk.page)
    desk.page.route("**/api/conversation-search*", lambda _: None)
    for text, name in (("mULLER", "Müller"), ("llerov", "Müllerova"), ("小", "王小明")):
        search.open_first(text)
        expect(desk.selected).to_have_text(name)

    desk.page.unroute("**/api/conversation-search*")
    search.wait_for_hit("warr", "Warranty")
    expect(search.group("Labels")).to_have_text("Warranty")
    search.open_first("warr")
    expect(desk.page.locator("#all-panel .person")).to_have_count(1)
    expect(desk.person("Lars")).to_be_visible()


def refusing(status: int, error: str, asked: list[str]) -> Callable[[Route], None]:
    def refuse(route: Route) -> None:
        asked.append(route.request.url)
        answer = {"code": 0, "msg": "", "data": None, "error": error}
        route.fulfill(status=status, json=answer, headers={"Access-Control-Allow-Origin": "*"})

    return refuse


def test_search_errors_are_shown(windows: Windows, desk: DeskPage) -> None:
    """An outage offers a retry; an empty result is not an error.

    Words that are too common are not retried on another node, whether rejected or timed out.
    """
    windows.expect_outage()
    search = SearchBox(desk.page)
    search.find("nobody ever said this")
    expect(search.status).to_have_text("No results. Try fewer or shorter words.")
    search.find("a")
    expect(search.status).to_have_text("Type at least two letters to search messages and notes.")

    desk.page.route("**/api/conversation-search*", refusing(503, "unavailable", []))
    search.find("nobody")
    expect(search.status).to_have_text("Not loaded: Search results · Still trying…")
    desk.page.unroute("**/api/conversation-search*")
    search.result.get_by_role("button", name="Try again").click()
    expect(search.status).to_have_text("No results. Try fewer or shorter words.")

    asked: list[str] = []
    for status, error, text in (
        (422, "too_common", "Add another word"),
        (503, "query_timeout", "the database took too long"),
    ):
        desk.page.route("**/api/conversation-search*", refusing(status, error, asked))
        search.open_first("the")
        expect(search.status).to_contain_text(text)
        desk.page.unroute("**/api/conversation-search*")
    assert len(set(asked)) == 1  # Enter repeats a search that has already failed, on the same node
    asked.clear()
    desk.page.route("**/api/conversation-search*", lambda route: asked.append(route.request.url))
    desk.page.clock.install()
    search.open_first("and")
    expect(search.status).to_have_text("Searching…")
    wait_for(desk, 1, asked)
    desk.page.clock.fast_forward(20_000)
    expect(search.status).to_contain_text("Add another word")
    assert len(asked) == 1
