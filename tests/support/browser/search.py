"""The desk's search field and its results."""

from __future__ import annotations

from playwright.sync_api import Locator, Page, expect


class SearchBox:
    """The desk's search."""

    def __init__(self, page: Page) -> None:
        self.field = page.get_by_role("combobox", name="Search", exact=True)
        self.clear_button = page.get_by_role("button", name="Clear search")
        self.result = page.get_by_role("region", name="Search results")
        self.status = self.result.get_by_role("status")
        self.selected = self.result.get_by_role("option", selected=True)

    def find(self, text: str) -> None:
        """Type a text and wait for the response."""
        self.field.fill(text)
        expect(self.result).to_have_attribute("aria-busy", "false")

    def open_first(self, text: str) -> None:
        self.field.fill(text)
        self.field.press("Enter")

    def hit(self, text: str) -> Locator:
        return self.result.get_by_role("option").filter(has_text=text)

    def group(self, title: str) -> Locator:
        """Find the rows of a group."""
        return self.result.get_by_role("group", name=title).get_by_role("option")
