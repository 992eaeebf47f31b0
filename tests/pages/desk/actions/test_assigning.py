"""Taking and assigning conversations, as two agents see it."""

import re

import pytest
from playwright.sync_api import Locator, expect

from tests.support.browser.pages import DeskPage, Windows
from tests.support.browser.staff import Staff
from tests.support.browser.traffic import Traffic, wait_for
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

NODES = 2


def rows(desk: DeskPage) -> Locator:
    """The people in the list that is open."""
    return desk.page.get_by_role("tabpanel").locator(".person")


ZOE, YAN = "Zoe", "Yan"


def test_assignments_and_notes_reach_a_second_desk(windows: Windows, staff: Staff) -> None:
    """Each agent's lists follow the assignee; the customer sees no note."""
    zoe = windows.peers.customer(staff.urls[0], ZOE, "my tent leaks")
    windows.peers.customer(staff.urls[1], YAN, "do you ship to Norway?").close()
    anna = staff.desk(windows, staff.hire("Anna"))
    account = staff.hire("Boris")
    boris = staff.desk(windows, account, node=1)
    for desk in (anna, boris):
        desk.open_tab("Waiting")
        expect(rows(desk).filter(has_text=ZOE)).to_have_count(1)
    expect(rows(anna).filter(has_text=YAN)).to_have_count(1)
    names = rows(anna).locator(".name").all_inner_texts()
    assert names.index(ZOE) < names.index(YAN)

    anna.select(ZOE)
    anna.act("Take")
    expect(anna.page.locator("#case-whose")).to_have_text("Yours")
    expect(boris.person(ZOE)).to_have_count(0)  # assigned to Anna
    expect(boris.page.get_by_role("tabpanel")).to_contain_text(re.compile("more waits? for"))
    anna.act("Mark as urgent")
    note = anna.note
    anna.draft_note("a regular of ours")
    note.press("Shift+Enter")
    anna.page.keyboard.insert_text("since 2019")
    note.press("Enter")
    expect(note).to_have_value("")
    boris.open_tab("All")
    boris.select(ZOE)
    expect(boris.page.locator("#case-whose")).to_have_text("With Anna")
    expect(boris.page.get_by_role("log")).to_contain_text("a regular of ours\nsince 2019")
    expect(boris.page.get_by_role("log")).to_contain_text("Anna took this conversation")

    anna.assign("Boris")
    expect(boris.page.locator("#case-whose")).to_have_text("Yours")
    boris.open_tab("Waiting")
    expect(boris.person(ZOE)).to_contain_text("Urgent")  # the assignee must answer
    expect(rows(boris).first).to_contain_text(ZOE)
    boris.say("a new one is on its way")
    zoe.sees("a new one is on its way")
    assert "regular" not in str([zoe.received(key) for key in Key])
    boris.act("Done")
    boris.open_tab("Mine")
    expect(boris.person(ZOE)).to_have_count(0)
    zoe.say("thank you, and the pegs?")
    expect(boris.person(ZOE)).to_be_visible()
    expect(boris.page.get_by_role("tab", name="Mine 1")).to_be_visible()
    boris.open_tab("Waiting")
    expect(boris.person(ZOE)).to_contain_text("Yours")


def test_assigning_by_keyboard_to_a_colleague_who_is_away(windows: Windows, staff: Staff) -> None:
    """The draft stays unsent, and the desk shows that the assignee cannot answer."""
    kay = windows.peers.customer(staff.urls[0], "Kay", "hello")
    staff.hire("Yusuf")
    anna = staff.desk(windows, staff.hire("Anna"))
    anna.select("Kay")
    anna.box.fill("a draft")
    anna.page.keyboard.press("Alt+o")
    anna.page.keyboard.type("yus")
    expect(anna.page.get_by_role("dialog").get_by_role("option", selected=True)).to_contain_text(
        "Yusuf"
    )
    anna.page.keyboard.press("Enter")
    anna.return_to("Kay")
    expect(anna.page.locator("#case-whose")).to_have_text("With Yusuf (away)")
    expect(anna.box).to_have_value("a draft")
    assert "a draft" not in kay.texts()
    anna.open_tab("Waiting")
    expect(anna.person("Kay")).to_contain_text("Yusuf (away)")


@pytest.mark.parametrize("agents", [2, pytest.param(3, marks=pytest.mark.large)])
def test_next_customer_skips_those_being_viewed(windows, staff, agents):
    """Agents get different customers."""
    for name in ("Uma Next", "Una Next", "Udo Next"):
        windows.peers.customer(staff.urls[0], name, "hello").close()
    traffic = {name: Traffic() for name in ("Anna", "Ben", "Cleo")[:agents]}
    desks = [
        staff.desk(windows, staff.hire(name), prepare=one.prepare) for name, one in traffic.items()
    ]

    def wait_for_viewer(desk: DeskPage, name: str, viewer: str) -> None:
        """The desk does not show who is viewing, so watch its events."""
        hints = lambda: traffic[name].received(Key.TYPING)  # noqa: E731
        wait_for(desk, 1, lambda: [hint for hint in hints() if hint["displayName"] == viewer][:1])

    for desk in desks:
        desk.open_tab("Waiting")
        expect(desk.person("Udo Next")).to_be_visible()
    opened: list[str] = []
    for viewer, desk in zip(traffic, desks, strict=True):
        desk.page.keyboard.press("Alt+KeyU")
        expect(desk.selected).not_to_have_text("No conversation open")
        opened.append(desk.selected.inner_text())
        for name, other in zip(traffic, desks, strict=True):
            if other is not desk:
                wait_for_viewer(other, name, viewer)
    assert len(set(opened)) == len(desks)
