"""Measures the bytes that a page loads."""

from typing import Any
from urllib.parse import urlsplit

from playwright.sync_api import Page

MAX_PAGE_BYTES = 294_000  # a staff page


class Wire:
    """Everything that a page loads."""

    def __init__(self) -> None:
        self.bytes = 0
        self.hosts: set[str] = set()
        self.requests = 0
        self.scripts: set[str] = set()

    def tap(self, page: Page) -> None:
        """Listen from the first byte on, without a cache."""
        session = page.context.new_cdp_session(page)
        session.send("Network.enable")
        session.send("Network.setCacheDisabled", {"cacheDisabled": True})
        session.on("Network.loadingFinished", self._on_finished)
        session.on("Network.requestWillBeSent", self._on_request)

    def _on_finished(self, event: dict[str, Any]) -> None:
        self.bytes += int(event["encodedDataLength"])

    def _on_request(self, event: dict[str, Any]) -> None:
        parts = urlsplit(event["request"]["url"])
        if parts.scheme.startswith("http"):
            self.requests += 1
            self.hosts.add(parts.netloc)
            if parts.path.endswith(".js"):
                self.scripts.add(parts.path)
