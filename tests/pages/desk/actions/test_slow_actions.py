"""Actions whose request or response is still on its way."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.speech import hears, spoken
from tests.support.browser.traffic import Traffic, all_except, disable_timeouts, wait_for
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


@pytest.fixture
def traffic():
    return Traffic()


@pytest.fixture
def desk(windows, staff, traffic):
    for name in ("Ada", "Bea"):
        windows.peers.customer(staff.urls[0], name, "hi")
    staff.hire("Ben")
    desk = staff.desk(windows, staff.hire("Anna"), prepare=traffic.prepare)
    disable_timeouts(desk.page)
    desk.open_tab("Waiting")
    desk.select("Ada")
    desk.sees("hi")
    return desk


def hold_actions(page):
    held = []
    page.route("**/case", lambda route: held.append(route))  # noqa: PLW0108 - needs a function
    return held


def answer_and_close(desk):
    desk.box.fill("here you are")
    desk.box.press("Alt+Enter")


def test_keys_during_a_slow_done_reopen_nothing(desk):
    page = desk.page
    answer_and_close(desk)
    expect(desk.selected).to_have_text("Bea")
    desk.sees("hi")
    held = hold_actions(page)
    answer_and_close(desk)
    wait_for(page, 1, held)
    page.keyboard.press("Alt+r")
    response = held[0].fetch()
    expect(page.locator("#case-done")).to_have_text("Reopen")
    expect(desk.selected).to_have_text("Bea")
    desk.wait_for_actions()
    page.keyboard.press("Alt+c")
    held[0].fulfill(response=response)
    hears(page, "Done: Bea", exact=True)
    page.evaluate("fetch('/api/me').then(() => {})")  # a queued action would be sent before this
    assert len(held) == 1


def test_an_own_message_from_another_tab_does_not_prevent_done(desk, traffic):
    other = desk.page.context.new_page()
    other.goto(desk.page.url)
    traffic.lets_in = all_except(Key.MESSAGE, Key.CASE, Key.RESUME)
    expect(other.locator("#log")).to_contain_text("hi")
    other.locator("#text").fill("one moment")
    other.locator("#text").press("Enter")
    wait_for(desk, 1, lambda: traffic.received(Key.MESSAGE))
    answer_and_close(desk)
    hears(desk.page, "Done: Ada", exact=True)


def test_a_reload_reports_a_lost_action_and_drops_a_delivered_note(desk, traffic):
    page = desk.page
    held = hold_actions(page)
    answer_and_close(desk)
    wait_for(page, 1, held)
    page.reload()
    hears(page, "for Ada has not taken effect")

    traffic.lets_in = all_except(Key.CASE)
    note = page.locator("#assign-panel textarea")
    page.locator("#case-assign").click()
    note.fill("wants a refund")
    page.get_by_role("option", name="Ben").click()
    wait_for(page, 2, held)
    held[1].fetch()
    page.reload()
    page.wait_for_function("() => !Object.keys(sessionStorage).join().includes('zmqchat-action/')")
    expect(desk.log).to_contain_text("wants a refund")
    page.locator("#case-assign").click()
    expect(note).to_have_value("")
    assert "has not taken effect" not in " ".join(spoken(page))
    assert [route.request.post_data_json["act"] for route in held] == ["done", "give"]
