"""The desk's "Assist" control."""

from playwright.sync_api import expect

from tests.support.browser.pages import DeskPage

# Timers of equal delay fire in order: first the thread renders, then the desk.
PENDING_RENDERS = "() => new Promise((done) => setTimeout(() => setTimeout(done, 16), 16))"


class Assist:
    """The menu, its notice line and the results."""

    def __init__(self, desk: DeskPage) -> None:
        self.page = desk.page
        self.button = desk.page.locator("#assist")
        self.notice = desk.page.locator("#assist-notice")
        self.details = desk.page.locator("#assist-details")
        self.note = desk.page.locator("#note-text")

    def choose(self, action: str) -> None:
        """Start "messages", "answer", "draft" or "summary"."""
        self.button.click()
        self.page.locator(f"#assist-{action}").click()

    def wait(self, timeout_ms: float | None = None) -> bool:
        """Wait for the model, and return whether the action succeeded."""
        self.page.evaluate(PENDING_RENDERS)
        expect(self.notice).not_to_have_attribute("data-state", "working", timeout=timeout_ms)
        return self.notice.get_attribute("data-state") != "failed"

    def press(self, label: str) -> None:
        self.notice.get_by_role("button", name=label).click()
