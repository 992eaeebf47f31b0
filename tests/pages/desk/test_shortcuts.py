"""Keyboard shortcuts for switching conversations, and their list in the palette."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.ime import InputMethod
from tests.support.browser.pages import DeskPage, Windows
from tests.support.browser.search import SearchBox

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


@pytest.fixture
def desk(windows: Windows, urls: list[str], request: pytest.FixtureRequest) -> DeskPage:
    """Open the desk after three customers wrote, C last, and select B."""
    test = request.node.name[-24:]
    for name in ("A", "B", "C"):
        windows.peers.customer(urls[0], f"{test} {name}", f"from {name}")
    desk = windows.desk(urls[0])
    desk.open_tab("All")
    desk.select(f"{test} B")
    desk.sees("from B")
    desk.log.hover()
    return desk


def test_shortcuts_move_through_the_list_and_the_queue(desk: DeskPage) -> None:
    """They also work while typing; the draft stays with its customer."""
    desk.box.fill("a draft for B")
    desk.box.press("Alt+j")
    expect(desk.selected).to_have_text(re.compile(" A$"))
    expect(desk.box).to_have_value("")
    for _ in range(3):  # one more than reaches the top
        desk.box.press("Alt+k")
    expect(desk.selected).to_have_text(re.compile(" C$"))
    desk.box.press("Alt+j")
    expect(desk.selected).to_have_text(re.compile(" B$"))
    expect(desk.box).to_have_value("a draft for B")
    expect(desk.box).to_be_focused()

    # In the order of the waiting list, and from its last customer to the first.
    desk.page.set_viewport_size({"width": 1280, "height": 10_000})  # room for all rows
    desk.open_tab("Waiting")
    rows = desk.page.locator("#waiting-panel li")
    expect(rows).to_have_count(int(str(desk.page.locator("#waiting-count").text_content())))
    names = rows.evaluate_all(
        "rows => rows.sort((a, b) => a.ariaPosInSet - b.ariaPosInSet)"
        ".map((row) => row.firstChild.dataset.name)"
    )
    desk.person(names[-2]).click()
    for name in (names[-1], *names[:3]):
        desk.page.keyboard.press("Alt+u")
        expect(desk.selected).to_have_text(name)

    # At 200 %, the window is as narrow as a phone, but the agent still has a keyboard.
    desk.page.set_viewport_size({"width": 640, "height": 450})
    for key in ("Alt+k", "Alt+u"):
        before = desk.selected.inner_text()
        desk.page.keyboard.press(key)
        expect(desk.selected).not_to_have_text(before)
        expect(desk.box).to_be_focused()
        desk.page.locator("#back").focus()


def test_shortcuts_leave_characters_alone(desk: DeskPage) -> None:
    """AltGr types characters, and so does Option on a Mac."""
    press = """(init) => !document.body.dispatchEvent(
        new KeyboardEvent("keydown", { bubbles: true, cancelable: true, altKey: true, ...init }))"""

    def is_handled(key: str, code: str = "KeyW", *, ctrl: bool = False) -> bool:
        return bool(desk.page.evaluate(press, {"key": key, "code": code, "ctrlKey": ctrl}))

    assert not any(is_handled(key, f"Key{key}") for key in "BDEFHSTV")  # the browsers' own
    assert not is_handled("å", ctrl=True)
    for key, code in (("ц", "KeyW"), ("w", "KeyZ")):  # Russian and French layouts
        desk.page.keyboard.press("Alt+z")
        expect(desk.page.get_by_role("dialog")).to_be_visible()
        assert is_handled(key, code)
        expect(desk.box).to_be_focused()
    desk.page.add_init_script('Object.defineProperty(navigator, "platform", { value: "MacIntel" })')
    desk.page.reload()
    expect(desk.page.locator("#note-mode")).to_have_attribute("title", "Write a note (⌃+⌥+N)")
    assert not is_handled("@", "KeyL")
    assert is_handled("∑", ctrl=True)


def test_shortcuts_can_be_listed_and_disabled(desk: DeskPage) -> None:
    """A listed key works in the palette. The setting, a panel and IME composition disable keys."""
    page, search = desk.page, SearchBox(desk.page)
    desk.box.fill("")
    desk.box.press("?")
    expect(search.field).to_be_hidden()
    desk.log.press("?")
    expect(search.hit("Next conversation").locator("kbd")).to_have_text(["Alt", "J"])
    is_accessible(page)
    page.keyboard.press("Alt+z")
    expect(search.field).to_be_hidden()
    expect(page.get_by_role("dialog", name="Snooze")).to_be_visible()
    page.keyboard.press("Alt+j")
    expect(desk.selected).to_have_text(re.compile(" B$"))
    page.keyboard.press("Escape")
    page.get_by_role("button", name="Settings").click()
    page.get_by_role("button", name="Show shortcuts").click()
    expect(search.hit("Next conversation")).to_be_visible()
    page.get_by_role("dialog").get_by_role("button", name="Close").click()
    expect(search.field).to_be_hidden()

    ime = InputMethod(page)
    desk.box.focus()
    ime.compose("ni")
    desk.box.press("Alt+j")
    ime.compose("")
    expect(desk.selected).to_have_text(re.compile(" B$"))
    desk.page.get_by_role("button", name="Settings").click()
    desk.page.get_by_role("checkbox", name="Shortcuts").uncheck()
    desk.page.keyboard.press("Escape")
    desk.page.keyboard.press("Alt+j")
    desk.log.press("?")
    expect(desk.selected).to_have_text(re.compile(" B$"))
    expect(desk.page.get_by_role("dialog")).to_have_count(0)
    expect(page.locator("#note-mode")).not_to_have_attribute("aria-keyshortcuts", "Alt+N")
    search.open()
    expect(search.hit("Write a note")).to_have_text("Write a note")
    desk.page.reload()
    desk.page.get_by_role("button", name="Settings").click()
    expect(desk.page.get_by_role("checkbox", name="Shortcuts")).not_to_be_checked()
