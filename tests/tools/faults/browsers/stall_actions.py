"""The things that agents do while a letter's Send cannot reach a node."""

from playwright.sync_api import Locator

from tests.tools.faults.browsers.actions import Step
from tests.tools.faults.browsers.faults import FaultyCluster
from tests.tools.faults.browsers.letter_actions import send

STALL_ACTIONS = ("type-during-send", "switch-device")
UNCONFIRMED = "#log .held.is-sending"
CONFIRMED = "#log :is(.held:not(.is-sending), .message[data-state=stored])"
MOVE_ON_MS = 300  # for a desk that would open the next conversation


def _find_card(step: Step, selector: str) -> Locator:
    return step.tab.page.locator(selector, has_text=step.mark).first


def type_during_send(step: Step, cluster: FaultyCluster) -> None:
    """Begin a postscript before "Send and done" is confirmed, and finish it afterwards."""
    page = step.tab.page
    card = _find_card(step, UNCONFIRMED)
    first, second = step.postscript_marks
    with cluster.stall(step.mark):
        send(step, "Alt+Enter")
        card.wait_for()
        page.keyboard.insert_text(f" {first} ")
    card.wait_for(state="detached")
    page.wait_for_timeout(MOVE_ON_MS)
    page.keyboard.insert_text(f" {second} ")
    step.tab.user.report("continued", f"{first} {second}")


def switch_device(stuck: Step, replacement: Step, customer: str, cluster: FaultyCluster) -> None:
    """Give up on a Send, and answer from the other device."""
    replacement.tab.bring_to_front()
    replacement.tab.leave_panel()
    replacement.tab.open_conversation(customer)
    with cluster.stall(stuck.mark):
        send(stuck)
        _find_card(stuck, UNCONFIRMED).wait_for()
        send(replacement)
        _find_card(replacement, CONFIRMED).wait_for()
    stuck.tab.user.report("replaced", f"{stuck.mark} {replacement.mark}")
