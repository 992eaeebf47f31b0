"""The things that people do. None waits for its result, so the next ones overlap with it."""

from collections.abc import Callable
from typing import NamedTuple

from tests.tools.faults.browsers.tabs import AGENTS, Tab


class Step(NamedTuple):
    """An action in a tab. Its number makes its marks unique."""

    tab: Tab
    number: int

    @property
    def mark(self) -> str:
        return f"mk{self.number}0x"

    @property
    def file_mark(self) -> str:
        return f"mk{self.number}1x"

    @property
    def postscript_marks(self) -> tuple[str, str]:
        return f"mk{self.number}2x", f"mk{self.number}3x"


def _append(tab: Tab, selector: str, text: str) -> None:
    tab.page.locator(f"{selector}:visible").first.press("Control+End")
    tab.page.keyboard.insert_text(f" {text}")


def _write(tab: Tab, text: str, *, is_note: bool = False) -> None:
    if tab.has("#composer.is-note") != is_note:
        tab.page.click("#note-mode")
    _append(tab, "#note-text" if is_note else "#text", text)


def _press_if_offered(tab: Tab, button: str, label: str) -> None:
    tab.page.locator(button).wait_for()
    offer = f"{button}:has(:text-is('{label}'))"
    if tab.has(offer):
        tab.page.click(offer)


def draft(step: Step) -> None:
    _write(step.tab, step.mark)


def chat(step: Step) -> None:
    draft(step)
    step.tab.page.press("#text", "Enter")
    if step.tab.has("#answered-first:not(:empty)"):
        step.tab.page.press("#text", "Enter")


def note(step: Step) -> None:
    _write(step.tab, step.mark, is_note=True)
    step.tab.page.press("#note-text", "Enter")


def choose_file(step: Step) -> None:
    page = step.tab.page
    page.locator("#composer").wait_for()
    name = f"{step.file_mark}.txt"
    page.set_input_files("#picker", {"name": name, "mimeType": "text/plain", "buffer": b"Invoice"})


def attach(step: Step) -> None:
    choose_file(step)
    step.tab.page.locator("#tray li", has_text=step.file_mark).wait_for(state="attached")
    chat(step)


def schedule(step: Step) -> None:
    page = step.tab.page
    draft(step)
    for _ in range(2):  # the first attempt may only show a warning
        if not step.tab.has("#later-panel[open]"):
            page.click("#send-more")
            page.click("#send-later")
    page.press("#later-options", "Enter")


def cancel(step: Step) -> None:
    button = step.tab.page.locator("#scheduled button:text-is('Cancel')")
    if button.count() == 0:
        schedule(step)
    button.first.click()


def snooze(step: Step) -> None:
    page = step.tab.page
    _press_if_offered(step.tab, "#case-done", "Reopen")
    _press_if_offered(step.tab, "#case-snooze", "Unsnooze")
    page.click("#case-snooze:has(:text-is('Snooze'))")
    page.fill("#snooze-panel [role=combobox]", step.mark)
    page.press("#snooze-panel [role=combobox]", "Enter")


def hand_over(step: Step) -> None:
    page = step.tab.page
    colleague = next(name for name in AGENTS if name != step.tab.user.name)
    page.click("#case-assign")
    page.fill("#assign-panel input", colleague)
    page.locator("#assign-panel [aria-selected=true]").wait_for()
    page.fill("#assign-panel textarea", step.mark)
    page.press("#assign-panel textarea", "Enter")


def close(step: Step) -> None:
    page = step.tab.page
    done = "#case-done:has(:text-is('Done'))"
    _press_if_offered(step.tab, "#case-done", "Reopen")
    page.click(done)
    page.locator("#case-done[aria-disabled]").wait_for(state="detached")
    if step.tab.has("#answered-first:not(:empty)"):
        page.click(done)


def add_reply(step: Step) -> None:
    page = step.tab.page
    page.get_by_role("button", name="New", exact=True).click()
    page.get_by_label("Title", exact=True).fill(f"Reply {step.number}")
    _save_reply(step)


def edit_reply(step: Step) -> None:
    step.tab.page.locator(".reply-rows button", has_text="Reply ").first.click()
    _save_reply(step)


def _save_reply(step: Step) -> None:
    _append(step.tab, ".reply-form textarea", step.mark)
    step.tab.page.click(".reply-form button:text-is('Save')")


def edit_setting(step: Step) -> None:
    field = step.tab.page.get_by_role("textbox", name="Name", exact=True)
    field.fill(step.mark)
    field.press("Enter")


def look_away(step: Step) -> None:
    step.tab.user.look_away()


# Each action, with the kinds of tabs that offer it.
ACTIONS: dict[str, tuple[Callable[[Step], None], tuple[str, ...]]] = {
    "ask": (chat, ("chat",)),
    "answer": (chat, ("desk",)),
    "draft": (draft, ("chat", "desk")),
    "note": (note, ("desk",)),
    "attach": (attach, ("chat", "desk")),
    "schedule": (schedule, ("desk",)),
    "cancel": (cancel, ("desk",)),
    "snooze": (snooze, ("desk",)),
    "hand-over": (hand_over, ("desk",)),
    "close": (close, ("desk",)),
    "add-reply": (add_reply, ("replies",)),
    "edit-reply": (edit_reply, ("replies",)),
    "edit-setting": (edit_setting, ("settings",)),
    "look-away": (look_away, ("chat",)),
}
