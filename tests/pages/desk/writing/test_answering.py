"""Writing answers and notes: quotes, authorship, scheduled answers and a wrong clock."""

import re
import time
from datetime import datetime

import pytest
from playwright.sync_api import Route, expect

from tests.support.browser.pages import Windows
from tests.support.browser.speech import hears
from tests.support.browser.staff import Staff
from tests.support.browser.timers import TOAST_MS, hold_timers
from tests.support.browser.traffic import wait_for
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def open_conversation(windows, staff, user, name, *texts, prepare=None):
    customer = windows.peers.customer(staff.urls[0], name, *texts)
    desk = staff.desk(windows, user, prepare=prepare)
    desk.select(name)
    desk.sees(texts[-1])
    return desk, customer


def toolbar_of(desk, text):
    desk.selected.hover()
    desk.bubble(text).hover()
    return desk.page.locator(".message-toolbar").get_by_role("button")


def test_a_draft_keeps_its_quote(windows, staff):
    desk, ada = open_conversation(windows, staff, staff.hire("Anna"), "Ada", "red?", "or blue?")
    page, quote = desk.page, desk.page.locator("#reply-quote")
    desk.box.fill("this one")
    toolbar_of(desk, "red?").first.click()
    page.reload()
    expect(desk.box).to_have_value("this one")
    expect(quote).to_contain_text("red?")
    desk.send_with("Send later")
    page.get_by_role("option", name="In 2 hours").click()
    expect(quote).to_be_hidden()
    page.locator("#scheduled").get_by_role("button", name="Cancel").click()
    expect(quote).to_contain_text("red?")
    desk.box.press("Enter")
    assert ada.sees("this one")["replyTo"] == 1
    expect(desk.page.locator(".message[data-state=stored]")).to_have_count(3)
    page.reload()
    desk.sees("or blue?")
    expect(quote).to_be_hidden()
    expect(desk.box).to_have_value("")


def test_a_scheduled_answer_is_held_after_a_colleagues(windows, staff):
    colleague = staff.peer(windows, staff.hire("Ben"))
    desk, eve = open_conversation(windows, staff, staff.hire("Anna"), "Eve", "in stock?")
    desk.box.fill("yes, we have it")
    desk.send_with("Send later")
    desk.page.get_by_role("option", name="In 2 hours").click()
    scheduled = desk.page.locator("#scheduled")
    expect(scheduled).to_contain_text("Scheduled for")
    colleague.say("sold out", to=eve.user)
    desk.sees("sold out")
    staff.execute("UPDATE scheduled_message SET due_at = 1 WHERE receiver = ?", eve.user)
    expect(scheduled).to_contain_text("A colleague answered first")
    scheduled.get_by_role("button", name="Send now").click()
    assert eve.sees("yes, we have it")["seq"] == 3
    expect(scheduled).to_be_empty()


def test_authorship_goes_by_account(windows, staff):
    user = staff.hire("Support")
    phone, namesake = staff.peer(windows, user), staff.peer(windows, staff.hire("Support"))
    desk, cem = open_conversation(windows, staff, user, "Cem", "hi")
    desk.box.fill("one more thing")
    phone.say("from my phone", to=cem.user)
    desk.sees("from my phone")
    wait_for(desk, 3, lambda: toolbar_of(desk, "from my phone").all())
    desk.box.press("Enter")
    cem.sees("one more thing")

    namesake.say("from a colleague", to=cem.user)
    phone.request("/api/profile", {"displayName": "Anna"})
    desk.page.reload()
    wait_for(desk, 3, lambda: toolbar_of(desk, "from my phone").all())
    expect(toolbar_of(desk, "from a colleague")).to_have_count(1)


@pytest.mark.parametrize("days", [-3, 3])
def test_times_follow_the_cluster_clock(windows, staff, days):
    def set_clock(page):
        page.clock.install(time=time.time() + days * 86_400)

    windows.context = {"timezone_id": "UTC"}
    name, user = f"Dan {days}", staff.hire("Anna", role=Role.ADMIN)
    desk, _ = open_conversation(windows, staff, user, name, "hi", prepare=set_clock)
    page = desk.page
    expect(page.locator("#case-timing")).to_have_text(
        re.compile(r"^Waiting$|\d min", re.IGNORECASE)
    )
    expect(page.locator("#log .day")).to_have_text(re.compile("Today|Yesterday"))

    def sent_time(path, read, *steps):
        """Return the minutes from now until the time in a request, within the test's duration."""
        start = time.time()
        with page.expect_request(
            lambda one: one.url.endswith(path) and one.method == "POST"
        ) as sent:
            for step in steps:
                step.click()
        return pytest.approx((read(sent.value.post_data_json) - start) / 60, abs=3)

    soon = page.get_by_role("option", name="In 20 minutes")
    pause = page.get_by_role("option", name="Pause alerts")
    desk.box.fill("later")
    later, snooze, status = (page.locator(s) for s in ("#send-later", "#case-snooze", "#away"))
    page.locator("#send-more").click()
    assert sent_time("/api/messages", lambda body: body["deliverAt"] / 1000, later, soon) == 20
    assert sent_time("/alerts", lambda body: body["pausedUntil"] / 1000, status, pause) == 60
    expect(page.locator("#pause-strip")).to_be_visible()
    until = lambda body: datetime.fromisoformat(body["until"]).timestamp()  # noqa: E731
    assert sent_time("/case", until, snooze, soon) == 20

    before = time.strftime("%F", time.gmtime())
    with page.expect_request("**/api/numbers/overview?*") as request:
        page.goto(f"{staff.urls[0]}/numbers")
    assert re.search(f"to=({before}|{time.strftime('%F', time.gmtime())})", request.value.url)


def test_the_desk_shows_a_scheduled_answer_that_was_not_sent(windows, staff):
    author = staff.hire("Olga")
    peer = staff.peer(windows, author)
    desk, fay = open_conversation(windows, staff, staff.hire("Anna"), "Fay", "hi")
    desk.act("Take")
    expect(desk.page.locator("#case-whose")).to_have_text("Yours")
    peer.request("/api/messages", {"msg": "tomorrow", "receiver": fay.user, "delayMs": 60_000})
    staff.disable(author)
    staff.execute("UPDATE scheduled_message SET due_at = 1 WHERE author = ?", author)
    expect(desk.log).to_contain_text(re.compile("scheduled answer by Olga was not sent.*tomorrow"))
    desk.page.locator("#bell").click()
    bell = desk.page.locator("#bell-panel")
    expect(bell).to_contain_text("A scheduled answer to Fay was not sent")
    expect(bell.get_by_role("button", name="Reply")).to_have_count(0)


def test_rejected_notes_are_restored(windows: Windows, staff: Staff) -> None:
    """They stay apart from any newer draft, in their own conversation."""
    for name in ("Ivo", "Ida"):
        windows.peers.customer(staff.urls[0], name, "hello")
    desk = staff.desk(windows, staff.hire("Anna"))
    desk.select("Ivo")
    asked: list[Route] = []

    def hold(route: Route) -> None:
        if route.request.method == "POST":
            asked.append(route)
        else:
            route.continue_()

    desk.page.route("**/entries", hold)
    note = desk.note
    desk.write_note("one")
    wait_for(desk, 1, asked)
    asked.pop().fulfill(json={"code": 0, "msg": "not now", "error": "bad_argument"})
    expect(desk.page.locator("#toasts")).to_contain_text("Your text is kept, but was not sent: a v")
    expect(note).to_have_value("one")
    expect(note).to_be_focused()
    note.press("Enter")
    wait_for(desk, 1, asked)
    desk.draft_note("two")
    asked.pop().fulfill(json={"code": 0, "msg": "no"})
    returned = desk.page.locator("#pending-texts bdi")
    desk.page.locator("#pending-texts").get_by_role("button", name="Edit").click()
    expect(note).to_have_value("one")
    expect(returned).to_have_text(["two"])
    note.press("Enter")
    wait_for(desk, 1, asked)
    desk.draft_note("three")
    desk.select("Ida")
    desk.draft_note("of Ida")
    asked.pop().fulfill(json={"code": 0, "msg": "still no"})
    hears(desk.page, "Your text is kept, but was not sent: still no", exact=True)
    expect(note).to_have_value("of Ida")
    desk.select("Ivo")
    expect(note).to_have_value("three")
    expect(returned).to_have_text(["one", "two"])  # an unchanged note keeps its id and place


def test_texts_survive_a_lost_response_and_a_reload(windows, staff):
    desk, _ = open_conversation(windows, staff, staff.hire("Anna"), "Lou", "in stock?")
    page = desk.page
    pending = page.locator("#pending-texts")
    scheduled = page.locator("#scheduled li")

    def interrupt(pattern, act, state):
        held = []

        def hold_first_change(route):
            if route.request.method == "POST" and not held:
                held.append(route)
            else:
                route.continue_()

        page.route(pattern, hold_first_change)
        act()
        wait_for(desk, 1, held)
        assert held[0].fetch().ok
        expect(pending.get_by_text(state)).to_be_visible()
        page.reload()
        desk.sees("in stock?")
        expect(pending).not_to_contain_text(state)

    interrupt("**/entries", lambda: desk.write_note("ask Ben"), "Sending…")
    expect(desk.log.get_by_text("ask Ben")).to_have_count(1)
    desk.box.fill("yes, we have it")
    desk.send_with("Send later")
    interrupt("**/messages", page.get_by_role("option", name="In 2 hours").click, "Scheduling…")
    expect(scheduled).to_have_count(1)
    expect(desk.box).to_be_empty()
    interrupt("**/scheduled/*", scheduled.get_by_role("button", name="Cancel").click, "Cancelling…")
    pending.get_by_role("button", name="Edit").click()
    expect(desk.box).to_have_value("yes, we have it")
    expect(scheduled).to_have_count(0)


def test_layout_is_stable_on_a_small_screen(windows: Windows, staff: Staff) -> None:
    """An answer moves no line of the conversation, and no toast covers a button."""
    windows.peers.customer(staff.urls[0], "Emma Schmidt-Wolkenstein-Hohenfels", "hello").close()
    staff.hire("Dora")
    desk = staff.desk(
        windows,
        staff.hire("Anna"),
        prepare=lambda page: page.set_viewport_size({"width": 1024, "height": 768}),
    )
    desk.open_tab("All")
    desk.select("Emma Schmidt-Wolkenstein-Hohenfels")
    before = desk.log.bounding_box()
    desk.say("good morning")
    desk.sees("good morning")
    expect(desk.page.locator("#case-wait")).to_be_enabled()
    assert desk.log.bounding_box() == before
    desk.draft_note("@dora look")
    assert desk.log.bounding_box() == before
    hold_timers(desk.page, TOAST_MS)
    desk.note.press("Enter")
    toast = desk.page.locator(".toast").bounding_box()
    buttons = desk.page.locator("#composer").bounding_box()
    assert toast is not None
    assert buttons is not None
    assert toast["x"] + toast["width"] <= buttons["x"]
