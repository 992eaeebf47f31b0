"""Reads what a document's announcer gives to screen readers."""

import re

from playwright.sync_api import Frame, Page

from tests.support.processes import wait_until

# The announcer's region is in a closed shadow root, and its texts stay only for seconds.
RECORD_SPEECH = """{
    window.speech = { texts: [], heard: 0, root: null };
    const attach = Element.prototype.attachShadow;
    Element.prototype.attachShadow = function (options) {
        const root = attach.call(this, options);
        if (!this.classList.contains("announcer")) return root;
        speech.root = root;
        new MutationObserver((changes) => {
            for (const { addedNodes } of changes)
                for (const line of addedNodes)
                    if (line.localName === "p") speech.texts.push(...line.textContent.split("\\n"));
        }).observe(root, { childList: true, subtree: true });
        return root;
    };
}"""


def spoken(page: Page | Frame) -> list[str]:
    """Return every text that the document has announced since it was loaded."""
    return list(page.evaluate("speech.texts"))


def still_spoken(page: Page | Frame) -> str:
    """Return the texts that the announcer has in the document now."""
    return str(page.evaluate("speech.root?.textContent ?? ''"))


def hears(page: Page | Frame, text: str | re.Pattern[str], *, exact: bool = False) -> None:
    """Wait for a text that is announced after the one that the previous call found."""
    if isinstance(text, str):
        literal = re.escape(text)
        text = re.compile(rf"^{literal}\.?$" if exact else literal)
    pattern = text
    start = page.evaluate("speech.heard")

    def find() -> list[int]:
        return [at for at, one in enumerate(spoken(page)) if at >= start and pattern.search(one)]

    wait_until(find, f"the words {pattern.pattern}", state=lambda: spoken(page))
    page.evaluate("(count) => { speech.heard = count; }", find()[0] + 1)
