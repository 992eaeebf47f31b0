"""An agent's status: looking and away across two devices, and paused alerts."""

import time

import pytest
from playwright.sync_api import expect

from tests.support.browser.traffic import wait_for
from zmqchat.store.notifications import looking

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

NODES = 2

SET_VISIBILITY = """(value) => {
    Object.defineProperty(document, "visibilityState", { value, configurable: true });
    document.dispatchEvent(new Event("visibilitychange"));
}"""
RECORD_TEXTS = """
    window.texts = new Set();
    new MutationObserver(() => {
        const elements = document.querySelectorAll("#selected, #waiting-panel .empty");
        for (const { textContent } of elements) texts.add(textContent);
    }).observe(document, { childList: true, subtree: true });
"""


def test_looking_and_away_follow_the_device_in_use(windows, staff):
    name = staff.hire("Anna")
    computer = staff.desk(windows, name, prepare=lambda page: page.clock.install())
    away = computer.page.locator("#away")

    def wait_until_looking(*agents):
        with staff.transactions() as transactions:

            def matches():
                found = looking.list_agents(transactions.database, int(time.time() * 1000))
                return [found] if found & {name} == set(agents) else []

            wait_for(computer, 1, matches)

    wait_until_looking(name)
    computer.page.evaluate(SET_VISIBILITY, "hidden")
    wait_until_looking()
    computer.page.evaluate(SET_VISIBILITY, "visible")
    wait_until_looking(name)
    computer.page.clock.fast_forward("05:00")
    wait_until_looking()

    phone = staff.desk(windows, name, node=1)
    wait_until_looking(name)
    with computer.page.expect_response(lambda one: "idle" in (one.request.post_data or "")) as idle:
        computer.page.clock.fast_forward("10:00")
    assert idle.value.json()["data"] == {"away": False}
    expect(away).to_have_text("Available")

    phone.page.goto("about:blank")
    wait_until_looking()
    expect(away).to_have_text("Away")
    computer.page.keyboard.press("Shift")
    wait_until_looking(name)


def test_reloaded_desk_shows_the_pause_and_no_premature_state(windows, staff):
    """It also learns of a pause from another device, and other tabs learn of its own."""
    ben, paused = staff.hire("Ben"), "Your alerts are paused until"
    desk = staff.desk(windows, ben)
    page, strip, other_tab = desk.page, desk.page.get_by_text(paused), desk.page.context.new_page()
    other_tab.goto(f"{staff.urls[0]}/desk")
    expect(other_tab.locator("#status")).to_have_attribute("data-state", "online")
    staff.peer(windows, ben).request(
        "/api/me/alerts", {"pausedUntil": int(time.time() + 3600) * 1000}
    )
    expect(strip).to_be_visible()
    expect(other_tab.get_by_text(paused)).to_be_visible()
    windows.peers.customer(staff.urls[0], "Emma", "Hello?")
    page.get_by_role("button", name="Resume alerts").click()
    expect(other_tab.get_by_text(paused)).to_be_hidden()
    desk.select("Emma")
    page.locator("#away").click()
    page.get_by_role("option", name="Pause alerts for 1 hour").click()
    expect(strip).to_be_visible()
    expect(other_tab.get_by_text(paused)).to_be_visible()
    other_tab.close()
    page.add_init_script(RECORD_TEXTS)
    page.reload()
    expect(desk.selected).to_have_text("Emma")
    expect(strip).to_be_visible()
    assert [text for text in page.evaluate("[...texts]") if text.startswith(("v-", "Nobody"))] == []
    page.get_by_role("button", name="Resume alerts").click()
    expect(strip).to_be_hidden()
