"""Scrolls the messages to an exact place, in the order of events that a wheel or key causes.

After a script's scroll, the event waits for the next frame. A thread that renders meanwhile
believes itself at its end, and scrolls back.
"""

from playwright.sync_api import Locator

# The thread ignores scrolling until it has observed the log's current height.
_AFTER_RESIZE = """async (log) => {
    const observeHeight = () => new Promise((resolve) => {
        new ResizeObserver((_, observer) => {
            observer.disconnect();
            const height = log.clientHeight;
            setTimeout(() => resolve(height));
        }).observe(log);
    });
    while ((await observeHeight()) !== log.clientHeight);
}"""


def scroll(element: Locator, script: str):
    """Run a function that scrolls the log, given the log or a row of it; return its result."""
    attempt = f"""async (element) => {{
        const log = element.closest("#log");
        if (log) await ({_AFTER_RESIZE})(log);
        if (!element.isConnected) return [];
        const result = ({script})(element);
        log.dispatchEvent(new Event("scroll"));
        return [result];
    }}"""
    while not (results := element.evaluate(attempt)):
        pass  # the row was rendered again, so the locator must find it again
    return results[0]
