"""Runs single page modules in a browser."""

from typing import Any

from playwright.sync_api import Page


def run(page: Page, module: str, body: str) -> Any:
    """Run the body of an async function that sees a module as ``m``."""
    return page.evaluate(f"async () => {{ const m = await import('/pages/{module}'); {body} }}")
