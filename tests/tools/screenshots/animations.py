"""One function for each animation. It returns the GIF, and has the name of the file."""

from playwright.sync_api import Locator

from tests.support.browser.pages import DeskPage
from tests.support.browser.sites import Widget
from tests.tools.screenshots.pictures import capture
from tests.tools.screenshots.recording import Recording
from tests.tools.screenshots.studio import Studio
from zmqchat.demo.failover.control import CUSTOMER

READING_MS = 1200
WORD_MS = 120


def failover(studio: Studio) -> bytes:
    """Kill the agent's node between a question and its answer. The node stays dead."""
    page = studio.failover(viewport={"width": 1200, "height": 720})
    desk, widget = DeskPage(page.frame_locator("#desk")), Widget(page.frame_locator("#shop"))
    desk.selected.get_by_text(CUSTOMER).wait_for()
    widget.box.wait_for()
    kill = page.locator(".node", has_text="Anna's desk").get_by_role("button", name="Kill")
    kill.wait_for()
    capture(page)  # waits until the page stands still

    recording = Recording(page)
    _write(widget.box, "Can you send the tent today?", to=desk)
    kill.focus()
    page.wait_for_timeout(READING_MS)
    kill.press("Enter")
    page.locator("#arrived", has_text="10 of 10").wait_for()
    page.wait_for_timeout(READING_MS)
    _write(desk.box, "Yes, it leaves at four.", to=widget)
    return recording.finish()


def _write(box: Locator, text: str, *, to: DeskPage | Widget) -> None:
    box.focus()
    for word in text.split():
        box.page.keyboard.insert_text(f"{word} ")
        box.page.wait_for_timeout(WORD_MS)
    box.press("Enter")
    to.sees(text)
    box.page.wait_for_timeout(READING_MS)


ANIMATIONS = {"failover": failover}
