"""The menu in a colleague's row of the team page."""

from playwright.sync_api import Locator


def open_menu(row: Locator) -> Locator:
    """Return its items."""
    row.get_by_role("button", name="More actions").click()
    return row.get_by_role("menuitem")


def choose(row: Locator, action: str) -> None:
    open_menu(row).filter(has_text=action).click()
