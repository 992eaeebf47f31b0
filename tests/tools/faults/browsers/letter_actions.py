"""The things that agents do with letters. Each begins in a correspondent's conversation."""

import random
from collections.abc import Callable

from tests.tools.faults.browsers.actions import Step, choose_file, draft

EDITABLE = "#composer.is-letter"
REFUSED_FILE = "#letter-files li:has-text('HTTP 403') button"
EXTRA_CHANCE = 0.3  # each of a file, a Cc and a Bcc


def write(step: Step) -> None:
    page = step.tab.page
    chance = random.Random(step.number)
    page.locator(EDITABLE).wait_for()
    draft(step)
    while step.tab.has(REFUSED_FILE):
        page.locator(REFUSED_FILE).first.click()
    if chance.random() < EXTRA_CHANCE:
        choose_file(step)
    for field in ("cc", "bcc"):
        if chance.random() < EXTRA_CHANCE:
            # Answers inherit their Cc, so ever new addresses would reach its limit.
            _add_address(step, field, f"{field}{chance.randrange(4)}@mill.example")


def _add_address(step: Step, field: str, address: str) -> None:
    page = step.tab.page
    if step.tab.has(f"#letter-{field}-open:visible"):
        page.click(f"#letter-{field}-open")
    page.fill(f"#letter-{field}", address)
    page.press(f"#letter-{field}", "Enter")


def send(step: Step, keys: str = "Control+Enter") -> None:
    page = step.tab.page
    write(step)
    page.press("#text", keys)
    if step.tab.has(EDITABLE) and step.mark in page.input_value("#text"):  # after a warning
        page.locator("#send-done[aria-disabled]").wait_for(state="detached")
        if step.mark in page.input_value("#text"):
            page.press("#text", keys)


def send_and_done(step: Step) -> None:
    send(step, "Alt+Enter")


def undo(step: Step) -> None:
    page = step.tab.page
    send(step)
    page.locator("#log .held-foot button:visible").last.click()


def forward(step: Step) -> None:
    page = step.tab.page
    page.locator("#log .message:not(.own) .letter-menu").last.click()
    page.get_by_role("menuitem", name="Forward…").click()
    _add_address(step, "to", f"to{step.number}@mill.example")
    send(step)


def new_mail(step: Step) -> None:
    step.tab.page.click("#mail-new")
    _add_address(step, "to", f"to{step.number}@mill.example")
    step.tab.page.fill("#letter-subject", f"Offer {step.number}")
    send(step)


def resume(step: Step) -> None:
    """Send the oldest draft, which may be open in another tab, or else a new answer."""
    if step.tab.has("#drafts-open:visible"):
        step.tab.page.click("#drafts-open")
        step.tab.page.locator("#drafts .draft").last.click()
    send(step)


LETTER_ACTIONS: dict[str, Callable[[Step], None]] = {
    "draft-letter": write,
    "send-letter": send,
    "send-and-done": send_and_done,
    "undo-letter": undo,
    "forward": forward,
    "new-mail": new_mail,
    "resume-letter": resume,
}
