"""A live chat comes before any amount of mail, without moving a row that is in use."""

import re
from functools import partial

import pytest
from playwright.sync_api import expect

from tests.pages.desk.lists.backlog import first_row, row, store_mails
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.modules import run
from tests.support.browser.speech import hears
from tests.support.browser.traffic import Traffic
from tests.support.messengers.api import MockBridge

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

COUNT_NOTES = """() => {
    OscillatorNode.prototype.stop = () => {
        document.body.dataset.notes = Number(document.body.dataset.notes ?? 0) + 1;
    };
}"""


def test_a_visitor_precedes_2000_mails_at_desks_on_two_nodes(windows, start_cluster):
    staff = start_cluster(nodes=2)
    mails = store_mails(staff, 2000)
    desks = [
        staff.desk(windows, staff.hire("Anna"), node=node, prepare=partial(staff.steer, node=url))
        for node, url in enumerate(staff.urls)
    ]
    for desk in desks:
        expect(desk.page.locator("#waiting-count")).to_have_text(re.compile("2,?000"))
        expect(first_row(desk.page).locator(".overdue")).to_have_text("1 h late")
        expect(desk.page.locator("#queue-group")).to_be_hidden()
    page = desks[0].page
    row(page, mails[1]).click()
    expect(page.locator("#case-timing")).to_have_text(re.compile(r"due in \d+ min"))
    page.mouse.move(0, 0)

    windows.peers.customer(staff.urls[1], "Ada", "My card is refused")
    for desk in desks:
        expect(first_row(desk.page)).to_contain_text("My card is refused")
        expect(first_row(desk.page)).to_be_in_viewport(ratio=1)
        expect(desk.page.locator("#queue-group")).to_have_text("Live chats")
        rows = desk.page.locator("#waiting-panel .person")
        expect(rows.first).to_have_accessible_description("Live chats")
        expect(rows.last).to_have_accessible_description("By deadline")
    desks[0].act("Next customer")
    expect(desks[0].selected).to_have_text("Ada")

    # The top is right while only the first page has arrived.
    page.route(re.compile(r"/api/conversations\?(?!.*order=queue)"), lambda _: None)
    page.reload()
    expect(first_row(page)).to_contain_text("My card is refused")
    expect(page.locator("#waiting-count")).to_be_empty()  # the first page's size would be wrong
    expect(row(page, mails[0])).to_be_in_viewport()


@pytest.mark.parametrize("hold", ["pointer", "focus", "selection", "scroll"])
def test_a_chat_that_is_held_back_is_heard_and_shown(windows, staff, hold):
    mails = store_mails(staff, 40)
    desk = staff.desk(windows, staff.hire("Anna"))
    page = desk.page
    page.evaluate(COUNT_NOTES)
    desk.open_tab("Waiting")
    watched = row(page, mails[5])
    if hold == "pointer":
        watched.hover()
    elif hold == "focus":
        watched.press("ArrowUp")
    elif hold == "selection":
        watched.click(modifiers=["Control"])
        page.mouse.move(0, 0)
    else:
        watched.evaluate("row => row.closest('.panel').scrollTo(0, 200)")
    place = watched.bounding_box()

    ada = windows.peers.customer(staff.urls[0], "Ada", "My card is refused")
    signal = page.get_by_role("button", name="1 here now")
    expect(signal).to_be_in_viewport()
    expect(page.locator("body")).to_have_attribute("data-notes", "2")
    assert watched.bounding_box() == place
    if hold == "selection":
        is_accessible(page)
    signal.click()
    expect(first_row(page)).to_have_attribute("data-name", ada.user)
    expect(first_row(page)).to_be_in_viewport(ratio=1)
    expect(signal).to_be_hidden()
    if hold == "pointer":
        expect(page.locator("#waiting-here")).to_be_hidden()
        desk.open_tab("Mine")
        expect(page.locator("#waiting-here")).to_be_visible()
        expect(page.locator("#waiting-tab")).to_have_accessible_description("1 here now")


def test_a_chat_is_noticed_below_departed_rows_and_after_a_reconnect(windows, staff):
    mails = store_mails(staff, 20)
    traffic = Traffic()
    page = staff.desk(windows, staff.hire("Anna"), prepare=traffic.prepare).page
    row(page, mails[0]).hover()
    colleague = staff.desk(windows, staff.hire("Ben")).page
    row(colleague, mails[0]).click(modifiers=["Control"])
    for name in ("Select all", "Done", "Close anyway"):
        colleague.get_by_role("button", name=name).click()
    expect(page.locator("#waiting-count")).to_have_text("0")
    ada = windows.peers.customer(staff.urls[0], "Ada", "hi")
    page.get_by_role("button", name="1 here now").click()
    expect(first_row(page)).to_contain_text("Ada")

    staff.erase(ada.user)  # or the desk would sound for her when it loads
    page.reload()  # forgets the sound that was just played
    page.get_by_role("tab", name="Waiting 0").click()
    page.evaluate(COUNT_NOTES)
    page.evaluate("Object.defineProperty(document, 'visibilityState', { value: 'hidden' }); 0")
    broken = traffic.wires[-1]
    traffic.lets_in = lambda wire, _: wire is not broken
    windows.peers.customer(staff.urls[0], "Bob", "hello?")
    expect(colleague.locator("#waiting-panel")).to_contain_text("Bob")
    broken.close()
    expect(page.locator("body")).to_have_attribute("data-notes", "2")


def test_texts_of_deadlines_and_windows(windows, staff):
    desk = staff.desk(windows, staff.hire("Anna"))
    desk.wait_for_lists()
    shown = run(
        desk.page,
        "desk/lists/deadline-text.js",
        """const now = new Date().setHours(10, 0, 0, 0);
        const at = (minutes) => now + minutes * 60_000;
        return [
            { deadline: at(-1), here: true },
            { deadline: at(18) },
            { deadline: at(130) },
            { deadline: at(-1), closingAt: at(-48), windowEndsAt: at(12) },
            { deadline: at(24 * 60) },
        ].map((wait) => m.describeWait({ since: at(-3), ...wait }, now))
            .map(({ short, tone }) => `${short}|${tone}`);""",
    )
    assert shown[:4] == ["3 min|overdue", "in 18 min|", "in 2 h|", "closes in 12 min|ending"]
    assert re.match(r"due \w{3},? 10:00", shown[4])


def test_a_window_closing_out_of_sight_signals_and_is_not_snoozed(windows, start_cluster, tmp_path):
    with MockBridge(window_hours="1") as bridge:
        staff = start_cluster(**bridge.settings(tmp_path))
        bridge.nodes = lambda: staff.urls
        mails = store_mails(staff, 40)
        page = staff.desk(windows, staff.hire("Anna")).page
        page.evaluate(COUNT_NOTES)
        row(page, mails[3]).click(modifiers=["Control"])
        bridge.write(1, "Is my order ready?")
        expect(page.locator("body")).to_have_attribute("data-notes", "2")
        page.get_by_role("button", name="1 closing soon").click()
        expect(first_row(page)).to_contain_text("closes in")

        first_row(page).click()
        page.get_by_role("button", name="Snooze").click()
        page.get_by_role("option", name="2 hours").click()
        hears(page, "1 conversation snoozed. 1 was skipped because the time")


def test_a_link_filters_waiting_by_channel_and_assignee(windows, staff):
    mails, anna = store_mails(staff, 2), staff.hire("Anna")
    windows.peers.customer(staff.urls[0], "Ada", "hi")
    staff.execute("UPDATE conversation SET assignee = ? WHERE customer = ?", anna, mails[1])
    for query, name in [("channel=chat", "Ada"), (f"assignee={anna}", mails[1])]:
        page = staff.page(windows, anna, f"/desk?list=waiting&{query}")
        expect(page.locator("#waiting-panel .name")).to_have_text([name])
