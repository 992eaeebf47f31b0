"""The desk's palette, and a search in its list."""

import re

from playwright.sync_api import Locator, Page, expect

from tests.support.processes import wait_until


class SearchBox:
    """The desk's search. `rows`, `names` and `total` belong to the list."""

    def __init__(self, page: Page) -> None:
        self.button = page.get_by_role("button", name="Search or do anything")
        self.field = page.get_by_role("combobox", name="Search", exact=True)
        self.clear_button = page.get_by_role("button", name="Clear", exact=True)
        self.rows = page.get_by_role("tabpanel").locator(".person")
        self.names = self.rows.locator(".name")
        self.total = page.locator("#search-status")
        self.result = page.get_by_role("region", name="Search results")
        self.status = self.result.get_by_role("status")
        self.selected = self.result.get_by_role("option", selected=True)

    def open(self) -> Locator:
        """Open the palette, unless it is open, and return its field."""
        if not self.field.is_visible():
            expect(self.button).to_have_attribute("title", re.compile("."))  # scripts are ready
            self.button.click()
        return self.field

    def find(self, text: str) -> None:
        """Type a text and wait for the response."""
        self.open().fill(text)
        expect(self.result).to_have_attribute("aria-busy", "false")

    def wait_for_hit(self, query: str, text: str) -> None:
        """Repeat a query until the index has caught up."""

        def is_found() -> bool:
            self.find("")
            self.find(query)
            return self.hit(text).count() == 1

        wait_until(is_found, f"{query!r} to find {text!r}", state=self.status.inner_text)

    def list_all(self, text: str) -> None:
        self.find(text)
        self.field.press("Control+Enter")

    def open_first(self, text: str) -> None:
        self.open().fill(text)
        self.field.press("Enter")

    def run_command(self, text: str) -> None:
        self.open().fill(text)
        self.field.press("ArrowDown")
        self.field.press("Enter")

    def hit(self, text: str) -> Locator:
        return self.result.get_by_role("option").filter(has_text=text)

    def group(self, title: str) -> Locator:
        """Find the rows of a group."""
        return self.result.get_by_role("group", name=title).get_by_role("option")
