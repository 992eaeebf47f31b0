"""Inspects the tabs after the faults have stopped."""

import time
from collections.abc import Callable, Sequence

from tests.support.processes import PATIENCE_S
from tests.tools.faults.browsers.checker import FinalState, Violation
from tests.tools.faults.browsers.tabs import Tab

POLL_MS = 300
RECOVERY_S = 30 + PATIENCE_S  # a page pauses up to 30 s between attempts


def _find_lasting(tab: Tab, kind: str, find: Callable[[], list[str]]) -> list[Violation]:
    """Wait until ``find`` returns no problem, or else return those that remain."""
    deadline = time.monotonic() + RECOVERY_S
    while (problems := find()) and time.monotonic() < deadline:
        tab.page.wait_for_timeout(POLL_MS)
    return [Violation(kind, f"{tab.name}: {problem}") for problem in problems]


def wait_for_recovery(tab: Tab) -> list[Violation]:
    return _find_lasting(tab, "stuck", lambda: tab.ask("listPending()"))


def _save_held_setting(tab: Tab) -> None:
    """After a reload or a minute of retries, an unsaved setting waits for its user."""
    tab.page.locator(".field[data-state=pending]:not(:has(button))").wait_for(state="detached")
    save = ".field[data-state=pending] button:text-is('Save')"
    if tab.has(save):
        tab.page.click(save)
        tab.page.locator(".field[data-state=saved]").wait_for()


def compare_with_fresh(tab: Tab, customers: Sequence[str]) -> list[Violation]:
    tab.bring_to_front()
    tab.leave_panel()
    if tab.kind == "settings":
        _save_held_setting(tab)
    fresh = Tab(tab.user, tab.kind, tab.url)
    if tab.kind == "desk":
        if tab.ask("readScreen()")["customer"] not in customers:
            tab.open_conversation(customers[0])
        tab.show_all()
        fresh.show_all()

    def find_differences() -> list[str]:
        tab.ask("scrollList(0)")
        used = tab.ask("readScreen()")
        if used["customer"] in customers:
            fresh.open_conversation(used["customer"])
        fresh.ask("scrollList(0)")
        # Two screens that have loaded nothing are equal too.
        differences = [f"a fresh tab waits for {one}" for one in fresh.ask("listPending()")]
        for part, value in fresh.ask("readScreen()").items():
            if used[part] != value:
                differences.append(f"{part}: {used[part]}, but a fresh tab has {value}")
        return differences

    violations = _find_lasting(tab, "stale screen", find_differences)
    fresh.page.close()
    return violations


def collect_drafts(tab: Tab, customers: Sequence[str], state: FinalState) -> None:
    """Record the marks that the user can still find in a tab."""
    person = tab.user.name
    tab.bring_to_front()
    state.in_storage.update((person, mark) for mark in tab.ask("listInStorage()"))
    state.on_screen.update((person, mark) for mark in tab.ask("listOnScreen()"))
    for customer in customers if tab.kind == "desk" else ():
        tab.open_conversation(customer)
        tab.page.locator("#log[aria-busy=false] .message").first.wait_for()
        state.on_screen.update((person, mark) for mark in tab.ask("listOnScreen()"))
