"""Moving through the queue: double presses, and skipped customers."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.speech import hears
from tests.support.browser.timers import hold_timers, release_timers

PAUSE_MS = 1000  # as in desk/actions/action-pause.js

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


@pytest.fixture
def queue(windows, staff):
    return [windows.peers.customer(staff.urls[0], name, "hi") for name in ("Ada", "Bea", "Cem")]


@pytest.fixture
def desk(windows, staff, queue):
    desk = staff.desk(windows, staff.hire("Anna"))
    desk.open_tab("Waiting")
    expect(desk.page.locator("#waiting-count")).to_have_text(str(len(queue)))
    return desk


def answer_and_close(desk):
    desk.box.fill("here you are")
    desk.box.press("Alt+Enter")


def test_a_postscript_does_not_reach_the_next_chat(desk, queue):
    page, bea = desk.page, queue[1]
    hint = page.locator(".toast", has_text="Nothing was typed")
    desk.select("Ada")
    desk.sees("hi")
    answer_and_close(desk)
    expect(desk.selected).to_have_text("Bea")
    hears(page, "Message to Bea")
    page.keyboard.type("PS 1/2 off?\n")
    expect(desk.log).to_be_focused()
    expect(desk.box).to_be_empty()
    expect(hint).to_contain_text("Alt+W")
    desk.sees("hi")
    page.keyboard.press("Alt+w")
    expect(hint).to_have_count(0)
    page.keyboard.type("Hello\n")
    bea.sees("Hello")
    assert "off" not in "".join(bea.texts())

    page.locator("#shortcuts").evaluate("box => box.click()")
    desk.box.fill("here you are")
    desk.send_with("Send and done")
    expect(desk.selected).to_have_text("Cem")
    page.keyboard.type("PS")
    expect(hint).to_contain_text("Tab")


def test_a_double_press_acts_on_one_customer(desk, queue):
    page, notice, (_ada, bea, _cem) = desk.page, desk.page.locator("#answered-first"), queue
    actions = []
    page.on("request", lambda sent: sent.url.endswith("/case") and actions.append(sent.url))
    desk.select("Bea")
    desk.box.fill("not ready")
    desk.select("Ada")
    bea.say("hello?")  # ends the skip
    expect(desk.person("Bea")).to_contain_text("hello?")
    hold_timers(page, PAUSE_MS)
    answer_and_close(desk)
    expect(desk.selected).to_have_text("Bea")
    page.keyboard.press("Alt+w")
    for key in ("Alt+c", "Alt+c", "Alt+Enter", "Alt+Enter", "Enter", "Alt+y", "Alt+z"):
        page.keyboard.press(key)
    page.locator("#case-done").click(force=True)
    expect(notice).to_be_empty()
    expect(desk.box).to_have_value("not ready")
    release_timers(page)

    desk.box.fill("")
    hold_timers(page, PAUSE_MS)
    page.keyboard.press("Alt+c")
    page.keyboard.press("Alt+c")  # must not confirm the warning
    expect(notice).to_have_text("Bea has no answer yet. Choose Done again to close anyway.")
    release_timers(page)
    bea.say("it is urgent")
    desk.sees("it is urgent")
    desk.wait_for_actions()
    page.keyboard.press("Alt+c")  # the new message needs its own confirmation
    desk.wait_for_actions()
    assert len(actions) == 1
    page.keyboard.press("Alt+c")
    expect(desk.selected).to_have_text("Cem")
    assert len(actions) == 2
    assert "not ready" not in bea.texts()


def test_a_double_press_does_not_close_what_it_reopens(desk):
    page, done = desk.page, desk.page.locator("#case-done")
    desk.select("Ada")
    answer_and_close(desk)
    desk.return_to("Ada")
    expect(done).to_have_text("Reopen")
    hold_timers(page, PAUSE_MS)
    page.keyboard.press("Alt+c")
    expect(done).to_have_text("Done")
    page.keyboard.press("Alt+c")
    desk.write_note("still open")
    expect(desk.log).to_contain_text("still open")
    expect(done).to_have_text("Done")


def test_a_skipped_customer_comes_last(desk, windows, staff):
    windows.peers.customer(staff.urls[0], "Dan", "hi")
    expect(desk.page.locator("#waiting-count")).to_have_text("4")
    for name in ("Ada", "Bea"):
        desk.page.keyboard.press("Alt+u")
        expect(desk.selected).to_have_text(name)
    for name in ("Cem", "Dan", "Ada"):
        answer_and_close(desk)
        expect(desk.selected).to_have_text(name)


def test_done_asks_about_an_edit_but_not_about_thanks(desk, queue):
    page, notice, ada = desk.page, desk.page.locator("#answered-first"), queue[0]
    desk.select("Ada")
    desk.say("here you are")
    desk.box.fill("Have a nice day!")
    ada.request(
        f"/api/conversations/{ada.user}/messages/1", {"act": "edit", "msg": "Cancel my order!"}
    )
    desk.sees("Cancel my order!")
    desk.box.press("Alt+Enter")
    expect(notice).to_contain_text("Cancel my order!")
    desk.say("It is cancelled.")

    ada.say("Thanks!")
    desk.sees("Thanks!")
    desk.wait_for_actions()
    page.keyboard.press("Alt+c")
    expect(desk.selected).to_have_text("Bea")


@pytest.mark.parametrize("act", ["done", "snooze"])
def test_undo_restores_the_snooze(windows, staff, desk, queue, act):
    ben, path = staff.peer(windows, staff.hire("Ben")), f"/api/conversations/{queue[0].user}"
    desk.select("Ada")
    desk.say("I will ask the depot")
    desk.sees("I will ask the depot")
    before = ben.request(f"{path}/case", {"act": "snooze", "msg": "Ask the depot", "seq": 2})[
        "case"
    ]
    expect(desk.log).to_contain_text("Ben snoozed")
    if act == "done":
        desk.page.keyboard.press("Alt+c")
    else:  # only a conversation that has come back can be snoozed again
        staff.execute("UPDATE conversation SET snoozed_until = 1 WHERE snoozed_at > 0")
        desk.act("Snooze")
        desk.page.get_by_role("option", name="In 2 hours").click()
    expect(desk.selected).to_have_text("Bea")
    desk.page.keyboard.press("Alt+r")
    expect(desk.log).to_contain_text("Anna snoozed" if act == "done" else "Anna marked this as")
    expect(desk.log.get_by_text("Anna snoozed")).to_have_count(1)
    after = ben.request(f"{path}/entries", {"msg": "to read the case"})["case"]
    reminder = "Ask the depot" if act == "done" else None
    assert (after["status"], after["reminder"]) == ("open", reminder)
    if act == "done":
        assert (after["snoozed"], after["snoozedUntil"]) == (True, before["snoozedUntil"])
    else:
        expect(desk.page.locator("#waiting-count")).to_have_text(str(len(queue)))
