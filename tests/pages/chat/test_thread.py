"""Conversation rendering: days, groups, unread markers and read receipts."""

import datetime
import re
from typing import Any

import pytest
from playwright.sync_api import Page, Route, expect

from tests.support.browser.pages import ChatPage, DeskPage, Windows
from tests.support.browser.peers import Peer
from tests.support.browser.phones import PHONE
from tests.support.browser.scrolling import scroll
from tests.support.browser.search import SearchBox
from tests.support.browser.timers import share_clock
from tests.support.browser.traffic import (
    Event,
    Traffic,
    disable_timeouts,
    message,
    omit_field,
    wait_for,
    with_history,
)
from tests.support.browser.work import LONG_TASK_MS, Work
from tests.support.processes import wait_until
from zmqchat.protocol.client_events import Key, MarkRead

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

NEW_BELOW = re.compile(r"^\d+ new messages$")
ROWS = """rows => rows.map((row) => row.className === "day"
    ? row.firstChild.dateTime : row.querySelector(".text")?.textContent ?? row.className)"""


def numbered(count: int) -> list[str]:
    return [f"number {number}" for number in range(1, count + 1)]


def with_read_message(windows: Windows, url: str, name: str) -> Peer:
    """Connect a customer whose only message, "read before", the desk has read."""
    customer = windows.peers.customer(url, name, "read before")
    agent = windows.peers.agent(url)
    agent.send(MarkRead(name, customer.sees("read before")["seq"]))
    wait_until(lambda: customer.received(Key.READ), "the read mark", state=customer.texts)
    agent.close()
    return customer


def rows(page: ChatPage, without: str = ".aside") -> Any:
    """Return the contents of the conversation, row by row."""
    return page.page.locator(f".messages > li:not({without})").evaluate_all(ROWS)


@pytest.mark.parametrize(
    ("zone", "days"),
    [
        ("Asia/Shanghai", ["2025-03-01", "m1", "m2", "2025-03-02", "m3"]),
        pytest.param(
            "America/New_York",
            ["2025-02-28", "m1", "2025-03-01", "m2", "m3"],
            marks=pytest.mark.large,
        ),
    ],
)
def test_days_use_the_viewers_time_zone(
    windows: Windows, urls: list[str], zone: str, days: list[str]
) -> None:
    """Each message also shows its time on demand."""
    times = ("2025-03-01T01:00:00.000Z", "2025-03-01T15:59:00.000Z", "2025-03-01T16:01:00.000Z")
    windows.context = {"timezone_id": zone}
    customer = windows.customer(
        urls[0],
        prepare=lambda page: with_history(
            page, (message(seq, time) for seq, time in enumerate(times, 1))
        ),
    )
    customer.enter(f"Uwe {zone}")
    customer.sees("m3")
    assert rows(customer) == days
    expect(customer.bubble("m2").locator("time")).to_have_attribute("datetime", times[1])
    customer.bubble("m2").hover()
    expect(customer.bubble("m2")).to_have_attribute("title", re.compile("March 1, 2025"))


def test_messages_are_grouped_by_sender_and_day(windows: Windows, urls: list[str]) -> None:
    """Within five minutes, by account and agent; screen readers still get each sender."""
    history = [
        message(1, "2025-03-01T10:00:00.000Z", agent="Anna"),
        message(2, "2025-03-01T10:04:59.000Z", agent="Anna"),
        message(3, "2025-03-01T10:05:30.000Z", agent="Bert"),
        message(4, "2025-03-01T10:10:30.000Z", agent="Bert"),
        message(5, "2025-03-01T10:11:00.000Z", sender="Wolf"),
        message(6, "2025-03-01T10:12:00.000Z", sender="Wolf"),
    ]

    def prepare(page: Page) -> None:
        page.clock.install(time=datetime.datetime(2025, 3, 1, 23, 55, tzinfo=datetime.UTC))
        share_clock(page)
        with_history(page, history)

    customer = windows.named_customer(urls[0], "Wolf", prepare=prepare)
    customer.sees("m6")
    together = customer.page.locator(".continued > .text")
    assert together.all_inner_texts() == ["m2", "m6"]
    authors = customer.page.locator(".message .author").all_inner_texts()
    assert authors == ["Anna", "Anna", "Bert", "Bert", "You", "You"]

    day = customer.page.locator(".day")  # renamed at midnight on a page that stays open
    expect(day).to_have_text("Today")
    customer.page.clock.fast_forward(301_000)
    expect(day).to_have_text("Yesterday")
    customer.page.clock.fast_forward(24 * 3600_000)
    expect(day).to_have_text("Saturday, March 1")


def test_divider_marks_messages_that_were_unread_on_opening(
    windows: Windows, urls: list[str]
) -> None:
    """It stays after they are marked as read, until a reply is written."""
    customer = with_read_message(windows, urls[0], "Xena")
    customer.say("new one", "new two")
    desk = windows.desk(urls[0])
    desk.open_tab("All")
    desk.select("Xena")
    desk.sees("new two")
    expect(desk.page.locator(".new")).to_be_attached()  # read marks load separately
    assert rows(desk, ".aside, .day")[-4:] == ["read before", "new", "new one", "new two"]
    expect(desk.person("Xena")).to_have_attribute("data-unread", "false")
    customer.say("live")
    desk.sees("live")
    assert rows(desk, ".aside, .day")[-4:] == ["new", "new one", "new two", "live"]
    desk.say("an answer")
    desk.sees("an answer")
    expect(desk.page.locator(".new")).to_have_count(0)


def to_end(desk: DeskPage) -> None:
    """Jump from the first of many new messages to the last."""
    desk.page.get_by_role("button", name=NEW_BELOW).click()
    expect(desk.page.locator(".message").last).to_be_in_viewport()


def how_many_below(desk: DeskPage) -> int:
    """Return the number on the button that leads to the end."""
    return int(desk.page.get_by_role("button", name=NEW_BELOW).inner_text().split()[0])


def test_opens_at_the_first_unread_message_and_follows_only_at_the_end(
    windows: Windows, urls: list[str]
) -> None:
    """A button counts the messages below; they are marked as read once the end was seen."""
    customer = with_read_message(windows, urls[0], "Delia")
    customer.say(*numbered(150))  # more than a page of the history
    desk = windows.desk(urls[0])
    desk.open_tab("All")
    desk.select("Delia")
    expect(desk.bubble("number 1")).to_be_in_viewport()
    for element in (desk.page.locator(".new"), desk.bubble("read before")):
        expect(element).to_be_in_viewport()
    below = how_many_below(desk)
    assert 100 < below < 150
    desk.log.evaluate("log => { log.scrollTop += log.clientHeight; }")
    expect(desk.page.get_by_role("button", name=f"{below} new messages")).to_have_count(0)
    assert 100 < how_many_below(desk) < below
    expect(desk.person("Delia")).to_have_attribute("data-unread", "true")
    to_end(desk)
    expect(desk.person("Delia")).to_have_attribute("data-unread", "false")

    scroll(desk.log, "log => { log.scrollTop -= 3 * log.clientHeight; }")
    held = desk.log.evaluate("log => log.scrollTop")
    for count, text in ((1, "1 new message"), (2, "2 new messages"), (3, "3 new messages")):
        customer.say(f"below {count}")
        expect(desk.page.get_by_role("button", name=text)).to_be_visible()
    assert desk.log.evaluate("log => log.scrollTop") == held
    expect(desk.person("Delia")).to_have_attribute("data-unread", "true")
    desk.page.get_by_role("button", name="3 new messages").click()
    expect(desk.bubble("below 3")).to_be_in_viewport()
    expect(desk.page.locator("#newest")).to_be_hidden()
    expect(desk.person("Delia")).to_have_attribute("data-unread", "false")
    customer.say("at the end")
    expect(desk.bubble("at the end")).to_be_in_viewport()


def hold_read_marks(page: Page, name: str, held: list[Route]) -> None:
    """Delay the response with a conversation's read marks."""
    disable_timeouts(page)
    omit_field(page, f"**/getHistoryChat/{name}?*", "marks")
    page.route(f"**/api/conversations/{name}", held.append)


def test_late_read_marks_do_not_move_the_view(windows: Windows, urls: list[str]) -> None:
    """A user who has already scrolled, searched or written stays in place."""
    customer = with_read_message(windows, urls[0], "Edda")
    windows.peers.customer(urls[0], "Egbert", "number 1")
    desk = windows.desk(urls[0])
    desk.select("Edda")
    desk.sees("read before")
    desk.open_tab("All")
    desk.select("Egbert")
    customer.say(*numbered(60))
    expect(desk.person("Edda").locator(".line")).to_have_text("number 60")
    held: list[Route] = []
    hold_read_marks(desk.page, "Edda", held)
    divider, middle = desk.page.locator(".new"), desk.bubble("number 30")

    def becomes_known() -> None:
        wait_for(desk, 1, held)
        while held:
            held.pop().continue_()

    desk.select("Edda")
    expect(desk.bubble("number 60")).to_be_in_viewport()
    scroll(middle, "bubble => bubble.scrollIntoView()")
    place = middle.bounding_box()
    becomes_known()
    expect(divider).to_be_attached()
    assert middle.bounding_box() == pytest.approx(place, abs=1)

    desk.select("Egbert")
    search = SearchBox(desk.page)
    search.find("number 30")
    search.hit("Edda").click()
    expect(middle).to_be_in_viewport()
    becomes_known()
    expect(divider).to_be_attached()
    expect(middle).to_be_in_viewport()

    desk.select("Egbert")
    desk.select("Edda")
    desk.say("an answer")
    becomes_known()
    expect(desk.person("Edda")).to_have_attribute("data-unread", "false")
    expect(desk.bubble("an answer")).to_be_in_viewport()


def test_read_marks_that_arrive_while_hidden_still_position_the_view(
    windows: Windows, urls: list[str]
) -> None:
    """A phone that shows the lists meanwhile still opens at the first unread message."""
    windows.peers.customer(urls[0], "Fred", *numbered(40))
    held: list[Route] = []
    windows.context = {"viewport": PHONE}
    desk = windows.desk(urls[0], prepare=lambda page: hold_read_marks(page, "Fred", held))
    desk.select("Fred")
    desk.sees("number 40")
    wait_for(desk, 1, held)
    desk.page.get_by_role("button", name="Back to the lists").click()
    while held:
        with desk.page.expect_response("**/api/conversations/Fred"):
            held.pop().continue_()
    desk.select("Fred")
    expect(desk.bubble("number 1")).to_be_in_viewport()
    desk.page.get_by_role("button", name="Back to the lists").click()
    expect(desk.person("Fred")).to_have_attribute("data-unread", "true")


def test_nothing_is_marked_read_too_early(windows: Windows, urls: list[str]) -> None:
    """The read marks must have loaded, the page be in the foreground, and the user be active."""
    traffic = Traffic()
    held: list[Route] = []

    def prepare(page: Page) -> None:
        page.clock.install()
        traffic.prepare(page)
        omit_field(page, "**/getHistoryChat/Bela?*", "marks")
        page.route("**/api/conversations/Bela", held.append)

    def marks_once_answered() -> list[Event]:
        while held:  # the page retries after a timeout
            held.pop().continue_()
        return traffic.sent(Key.READ)

    def marks() -> list[Event]:
        return [mark for mark in traffic.sent(Key.READ) if mark["conversation"] == "Ynez"]

    customer = windows.peers.customer(urls[0], "Ynez")
    desk = windows.desk(urls[0], prepare=prepare)
    windows.peers.customer(urls[0], "Bela", "unread")
    desk.select("Bela")
    desk.sees("unread")
    desk.say("sent meanwhile")
    wait_for(desk, 1, lambda: traffic.sent(Key.MESSAGE))
    assert traffic.sent(Key.READ) == []
    wait_for(desk, 1, marks_once_answered)

    desk.select("Ynez")
    customer.say("somebody is there")
    wait_for(desk, 1, marks)
    desk.page.clock.fast_forward(61_000)
    customer.say("at lunch")
    desk.sees("at lunch")
    assert len(marks()) == 1
    desk.log.press("Shift")
    wait_for(desk, 2, marks)
    desk.page.evaluate("document.hasFocus = () => false")
    customer.say("in another window")
    desk.sees("in another window")
    assert len(marks()) == 2
    desk.page.evaluate("delete document.hasFocus")
    desk.log.click()
    wait_for(desk, 3, marks)


def test_missed_read_marks_arrive_after_reconnect(windows: Windows, urls: list[str]) -> None:
    traffic = Traffic(lets_in=lambda wire, event: wire.number > 1 or event["key"] != Key.READ)
    customer = windows.customer(urls[0], prepare=traffic.prepare)
    with customer.page.expect_response("**/getHistoryChat/Abel?*"):  # the initial read marks
        customer.enter("Abel")
    customer.say("read me")
    customer.sees("read me")
    wait_for(customer, 1, lambda: traffic.received(Key.MESSAGE))
    seq = traffic.received(Key.MESSAGE)[0]["seq"]
    windows.peers.agent(urls[0]).send(MarkRead("Abel", seq))
    wait_for(customer, 1, lambda: traffic.received(Key.READ))
    expect(customer.bubble("read me").locator(".note")).to_have_text("Sent")
    traffic.wires[0].close()
    expect(customer.bubble("read me").locator(".note")).to_have_text("Read")


@pytest.mark.parametrize("count", [300, pytest.param(1000, marks=pytest.mark.large)])
def test_long_history_scrolls_without_long_tasks(
    windows: Windows, urls: list[str], count: int
) -> None:
    """Every message is reached by scrolling up."""
    windows.peers.customer(urls[0], f"Quentin {count}", *numbered(count))
    customer = windows.named_customer(urls[0], f"Quentin {count}")
    log, bubbles = customer.log, customer.page.locator(".message")
    expect(bubbles.last).to_be_in_viewport()
    work = Work(customer.page)
    longest = 0.0
    while (known := bubbles.count()) < count:
        before = work.done_ms()
        for _ in range(10):
            log.evaluate(
                """log => {
                    log.scrollTop -= log.clientHeight;
                    return new Promise(requestAnimationFrame);
                }"""
            )
            after = work.done_ms()
            longest, before = max(longest, after - before), after
        log.evaluate("log => { log.scrollTop = 0; }")
        expect(bubbles.nth(known)).to_be_attached()  # the next history page has loaded
    assert longest < LONG_TASK_MS


def test_older_messages_load_without_moving_the_view(windows: Windows, urls: list[str]):
    customer = windows.peers.customer(urls[0], "Idris")
    customer.say(*numbered(130))
    desk = windows.desk(urls[0])
    desk.open_tab("All")
    desk.select("Idris")
    desk.sees("number 130")
    assert desk.texts()[0] == "number 31"
    top = desk.bubble("number 31")
    place = "bubble => Math.round(bubble.getBoundingClientRect().top)"
    scroll_up = (
        "bubble => { bubble.closest('#log').scrollTop = 0; return (" + place + ")(bubble); }"
    )
    before = scroll(top, scroll_up)
    desk.sees("number 1")
    assert abs(top.evaluate(place) - before) <= 1
    assert desk.texts() == numbered(130)
