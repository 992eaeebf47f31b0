"""Scrolls the messages to an exact place, in the order of events that a wheel or key causes.

After a script's scroll, the event waits for the next frame. A thread that renders meanwhile
believes itself at its end, and scrolls back.
"""

from playwright.sync_api import Locator


def scroll(element: Locator, script: str):
    """Run a function that scrolls the log, given the log or a row of it; return its result."""
    return element.evaluate(
        f"""(element) => {{
            const result = ({script})(element);
            element.closest("#log").dispatchEvent(new Event("scroll"));
            return result;
        }}"""
    )
