"""The desk's lists: row contents, ordering and filtering."""

import re
import sqlite3
import time
from collections.abc import Callable, Iterator
from itertools import pairwise
from pathlib import Path

import pytest
from playwright.sync_api import Route, expect

from tests.support.browser.pages import DeskPage, Windows
from tests.support.browser.search import SearchBox
from tests.support.browser.timers import share_clock
from tests.support.browser.traffic import Traffic, all_except
from tests.support.browser.work import LONG_TASK_MS, Work
from tests.support.cluster_processes import ClusterProcesses
from tests.support.processes import wait_until
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

CROWD = 5000
WAITING = 2000  # the customers with the oldest messages
ORDER = """list => [...list.querySelectorAll(".person")].map((row) => row.dataset.name)"""


def order(desk: DeskPage) -> list[str]:
    """Return the names in the tab that is open, in order."""
    names: list[str] = desk.page.get_by_role("tabpanel").evaluate(ORDER)
    return names


def test_row_and_panel_summarise_a_conversation(windows: Windows, urls: list[str]) -> None:
    """The row has the last message and the unread count; the panel has totals and presence."""
    desk = windows.desk(urls[0])
    windows.peers.customer(urls[0], "Zita")
    desk.select("Zita")
    adam = windows.peers.customer(urls[0], "Adam", "one", "two\nthree")
    row = desk.person("Adam")
    expect(row.locator(".line")).to_have_text("two three")
    expect(row.locator(".unread")).to_have_text("2 unread")
    expect(row.locator("time")).to_have_text("now")
    adam.say("اتصل على +966 50 123 4567")
    expect(row.locator(".line[dir=rtl] bdo")).to_have_text("+966 50 123 4567")
    expect(row.locator(".unread")).to_have_text("3 unread")
    desk.select("Adam")
    expect(row.locator(".unread")).to_be_hidden()
    desk.say("five")
    expect(row.locator(".line")).to_have_text("Team: five")
    expect(row.locator(".unread")).to_be_hidden()
    desk.page.reload()
    expect(row.locator(".line")).to_have_text("Team: five")
    expect(row.locator(".unread")).to_be_hidden()

    desk.select("Adam")
    known = desk.page.get_by_role("complementary", name="Customer")
    expect(known.locator("#customer-name")).to_have_text("Adam")
    expect(desk.page.locator("#outlook")).to_contain_text("Adam is here")
    adam.close()
    expect(desk.page.locator("#outlook")).to_contain_text("Has left")


def test_relative_times_update_in_idle_rows(windows: Windows, urls: list[str]) -> None:
    windows.expect_outage()  # skipping two hours times out the connection
    windows.peers.customer(urls[0], "Boris", "hello")

    def prepare(page):
        page.clock.install()
        share_clock(page)  # or the reconnect would reset the time

    desk = windows.desk(urls[0], prepare=prepare)
    desk.open_tab("All")
    when = desk.person("Boris").locator("time")
    expect(when).to_have_text("now")
    desk.page.clock.fast_forward(180_000)
    expect(when).to_have_text(re.compile("^waiting [34] min$"))
    desk.page.clock.fast_forward(2 * 3600_000)
    expect(when).to_have_text("waiting 2 h")
    expect(desk.person("Boris").locator(".overdue")).to_have_count(1)


def test_rows_are_ordered_by_recency_for_pointer_and_keyboard(
    windows: Windows, urls: list[str]
) -> None:
    """Reordering pauses under the pointer. One row is in the tab order, and arrows move."""
    names = ("Cid", "Dan", "Eva")
    people = {name: windows.peers.customer(urls[0], name, f"hi from {name}") for name in names}
    desk = windows.desk(urls[0])
    desk.open_tab("All")
    expect(desk.person("Eva")).to_be_visible()
    assert order(desk)[:3] == ["Eva", "Dan", "Cid"]
    desk.person("Dan").hover()
    people["Cid"].say("me first")
    expect(desk.person("Cid").locator(".line")).to_have_text("me first")
    assert order(desk)[:3] == ["Eva", "Dan", "Cid"]
    desk.page.locator(".app-header").hover()
    expect(desk.page.get_by_role("tabpanel").locator(".person").first).to_contain_text("Cid")
    assert order(desk)[:3] == ["Cid", "Eva", "Dan"]

    rows = desk.page.get_by_role("tabpanel").locator(".person")
    SearchBox(desk.page).button.press("ArrowDown")
    expect(desk.page.locator("#all-panel .person[tabindex='0']")).to_have_count(1)
    desk.page.keyboard.press("Home")
    expect(rows.nth(0)).to_be_focused()
    desk.page.keyboard.press("ArrowDown")
    expect(desk.person("Eva")).to_be_focused()
    desk.page.keyboard.press("Enter")
    expect(desk.selected).to_have_text("Eva")
    desk.sees("hi from Eva")
    desk.page.keyboard.press("End")
    expect(rows.last).to_be_focused()
    desk.page.keyboard.press("ArrowDown")
    expect(rows.last).to_be_focused()


def test_desk_selects_no_conversation_automatically(windows: Windows, urls: list[str]) -> None:
    """That would mark it as read; the page links to the waiting customer instead."""
    berta = windows.peers.customer(urls[0], "Berta", "Do you ship to Norway?")
    desk = windows.desk(urls[0])
    expect(desk.person("Berta")).to_have_attribute("data-unread", "true")
    expect(desk.page.locator("#empty-pane")).to_contain_text(
        re.compile(r"\d+ customers? (is|are) waiting")
    )
    windows.peers.customer(urls[0], "Aaron")
    expect(desk.person("Aaron")).to_have_attribute("aria-current", "false")
    expect(desk.selected).to_have_text("No conversation open")
    assert berta.received(Key.READ) == []
    desk.page.get_by_role("button", name="Next waiting customer").click()
    expect(desk.selected).not_to_have_text("No conversation open")
    expect(desk.page.locator("#empty-pane")).to_be_hidden()
    desk.select("Berta")
    wait_until(lambda: berta.received(Key.READ), "the read mark", state=berta.texts)


def test_offline_customer_stays_in_the_list_of_all_users(windows: Windows, urls: list[str]) -> None:
    """The conversation remains available too."""
    customer = windows.peers.customer(urls[0], "Hanna")
    customer.say("bye")
    desk = windows.desk(urls[0])
    desk.open_tab("All")
    expect(desk.person("Hanna")).to_have_attribute("data-presence", "online")
    customer.close()
    expect(desk.person("Hanna")).to_have_attribute("data-presence", "offline")
    desk.select("Hanna")
    desk.sees("bye")
    desk.open_tab("Online")
    expect(desk.person("Hanna")).to_have_count(0)


def test_lists_are_replaced_on_reload(windows: Windows, urls: list[str]) -> None:
    """After an unspecified erasure, all data older than the response is discarded."""
    windows.peers.customer(urls[0], "Irmela")
    windows.peers.customer(urls[0], "Ines", "one", "two", "three")
    # The node has erased nothing, so a late row from it would bring the old state back.
    traffic = Traffic(lets_in=all_except(Key.LISTS))
    desk = windows.desk(urls[0], prepare=traffic.prepare)
    desk.select("Irmela")
    expect(desk.person("Ines").locator(".line")).to_have_text("three")

    def erased(route: Route) -> None:
        answer = route.fetch().json()
        for row in answer["data"]:
            if row["conversation"] == "Ines":
                row.update(
                    lastSeq=1,
                    deskReadSeq=0,
                    lastMessage={**row["lastMessage"], "seq": 1, "msg": "a new start"},
                )
        route.fulfill(json=answer)

    desk.page.route("**/api/conversations*", erased)
    traffic.wires[0].answer({"key": Key.ERASED, "data": {"conversation": None}})
    expect(desk.person("Ines").locator(".line")).to_have_text("a new start")
    expect(desk.person("Ines").locator(".unread")).to_have_text("1 unread")


@pytest.fixture
def crowded(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """Start a node with thousands of conversations. List it before `windows`, to stop it last."""
    with ClusterProcesses(tmp_path_factory.mktemp("crowd"), nodes=1) as cluster:
        fill(cluster.database)
        yield cluster.urls[0]


def fill(database: Path) -> None:
    """Store one message for each of many customers; number 1 is the newest."""
    now_ms = int(time.time() * 1000)
    numbers = range(1, CROWD + 1)
    at = {n: now_ms - n * 1000 for n in numbers}
    waits = {n: at[n] for n in numbers if n > CROWD - WAITING}
    heads = [(n, f"customer {n}", 1, 0, 0, at[n], waits.get(n)) for n in numbers]
    messages = [
        (n, n, 1, f"customer {n}", "text", 0, f"customer {n}", "super_admin", f"text {n}", at[n])
        for n in numbers
    ]
    with sqlite3.connect(database) as connection:
        connection.executemany(
            "INSERT INTO conversation"
            " (id, customer, last_seq, customer_read_seq, desk_read_seq, updated_at,"
            " waiting_since) VALUES (?, ?, ?, ?, ?, ?, ?)",
            heads,
        )
        columns = (
            "id, conversation_id, seq, author, kind, audience, sender, receiver, msg, create_time"
        )
        connection.executemany(
            f"INSERT INTO message ({columns}) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", messages
        )
    connection.close()


def keeps_scroll_position(desk: DeskPage, reorder: Callable[[], object]) -> None:
    """Assert that the visible rows stay in place when another one moves to the top."""
    panel = desk.page.locator("#all-panel")
    count = desk.page.locator("#all-count")
    expect(count).to_have_text("50+")
    panel.get_by_role("button", name="Load more").dispatch_event("click")
    expect(count).to_have_text("250+")
    known = int(str(count.text_content())[:-1])
    panel.evaluate("panel => { panel.scrollTop = 2300; }")
    row = desk.person("customer 48")
    place = "row => Math.round(row.getBoundingClientRect().top)"
    before = row.evaluate(place)
    reorder()
    expect(count).to_have_text(f"{known + 1}+")
    assert row.evaluate(place) == before


def load_all_rows(desk: DeskPage) -> None:
    more = desk.page.locator("#all-panel .more")
    count = desk.page.locator("#all-count")
    desk.page.wait_for_function(
        """([more, count, total]) => {
            if (!more.hidden) more.click();
            return count.textContent === total;
        }""",
        arg=[more.element_handle(), count.element_handle(), str(CROWD)],
        polling=50,
    )
    expect(count).to_have_text(str(CROWD))
    expect(desk.page.get_by_role("button", name="Load more")).to_be_hidden()


@pytest.mark.parametrize("steps", [8, pytest.param(40, marks=pytest.mark.large)])
def test_thousands_of_conversations_scroll_smoothly(
    crowded: str, windows: Windows, steps: int
) -> None:
    """Scrolling is stable and smooth, few rows are in the DOM, and all can be reached."""
    desk = windows.desk(crowded)
    desk.open_tab("All")
    unloaded = f"customer {2900 + steps}"  # beyond the loaded pages
    keeps_scroll_position(desk, lambda: windows.peers.customer(crowded, unloaded, "hello"))
    load_all_rows(desk)
    panel = desk.page.locator("#all-panel")
    work = Work(desk.page)
    spent = [work.done_ms()]
    for number in range(steps):
        panel.evaluate(
            """(panel, place) => {
                panel.scrollTop = place * panel.scrollHeight;
                return new Promise(requestAnimationFrame);
            }""",
            (number + 1) / steps,
        )
        spent.append(work.done_ms())
    assert max(after - before for before, after in pairwise(spent)) < LONG_TASK_MS
    last = panel.locator(f"li[aria-posinset='{CROWD}'] button")
    expect(last).to_be_in_viewport()
    assert panel.locator(".person").count() < 60
    row = desk.page.locator("#all-panel li").last
    expect(row).to_have_attribute("aria-posinset", str(CROWD))
    expect(row).to_have_attribute("aria-setsize", str(CROWD))
    last.focus()
    for key, place in (("ArrowUp", CROWD - 1), ("Home", 1), ("ArrowDown", 2), ("End", CROWD)):
        desk.page.keyboard.press(key)
        row = panel.locator(f"li[aria-posinset='{place}'] button")
        expect(row).to_be_focused()
    expect(panel.locator(".person[tabindex='0']")).to_have_count(1)
    search = SearchBox(desk.page)
    search.open_first("customer 4321")
    desk.sees("text 4321")
    expect(panel.locator(".person[aria-current=true]")).to_be_in_viewport()


def test_thousands_of_waiting_customers_are_listed_cheaply(crowded: str, windows: Windows) -> None:
    """All are counted, however old their conversations are, and a message costs the page little."""
    desk = windows.desk(crowded)
    desk.open_tab("Waiting")
    expect(desk.page.locator("#waiting-count")).to_have_text(re.compile(f"^{WAITING // 10}"))
    desk.page.keyboard.press("Alt+u")
    expect(desk.selected).to_have_text(f"customer {CROWD}")
    work = Work(desk.page)
    before = work.done_ms()
    count = 4
    for number in range(count):
        desk.say(f"answer {number}")
        desk.sees(f"answer {number}")
        desk.page.keyboard.press("Alt+u")
        expect(desk.selected).to_have_text(f"customer {CROWD - number - 1}")
    assert (work.done_ms() - before) / count < LONG_TASK_MS
