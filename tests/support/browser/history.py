"""Chromium with its back/forward cache, which Playwright turns off.

Playwright's `go_back` times out on a restored page, and its locators lose that page's frames.
`History` therefore uses the DevTools protocol.
"""

from typing import Any

from playwright.sync_api import Browser, BrowserType, Error, Page

from tests.support.browser import ARGUMENTS, launch
from tests.support.processes import wait_until

# DevTools can miss the restore of a page that reloads at once.
RECORD_RESTORE = """addEventListener("pageshow", ({ persisted }) => {
    if (persisted) document.cookie = "restored=1";
})"""


def launch_with_cache(browser_type: BrowserType) -> Browser:
    return launch(
        browser_type,
        *(one for one in ARGUMENTS if one != "--site-per-process"),
        "--disable-site-isolation-trials",  # a snapshot has only the frames of its own process
        "--enable-bfcache",  # for the headless shell
        without=["--disable-back-forward-cache"],
    )


class History:
    """Returns once to the page that a tab has now, and reads what the tab shows."""

    def __init__(self, page: Page) -> None:
        self._devtools = page.context.new_cdp_session(page)
        self._context = page.context
        self._has_failed = False
        self._obstacles: list[object] = []
        self._devtools.on("Page.frameNavigated", self._on_navigated)
        self._devtools.on("Page.backForwardCacheNotUsed", self._on_not_cached)
        self._devtools.send("Page.enable")
        self.evaluate(RECORD_RESTORE)

    def _on_navigated(self, event: dict[str, Any]) -> None:
        if "parentId" not in event["frame"]:
            self._has_failed = "unreachableUrl" in event["frame"]

    def _on_not_cached(self, event: dict[str, Any]) -> None:
        self._obstacles += event["notRestoredExplanations"]

    def back(self) -> None:
        """Press *Back*, and fail unless the page comes from the cache."""
        history = self._devtools.send("Page.getNavigationHistory")
        entry = history["entries"][history["currentIndex"] - 1]
        self._devtools.send("Page.navigateToHistoryEntry", {"entryId": entry["id"]})

        def is_decided() -> bool:
            names = [cookie["name"] for cookie in self._context.cookies()]
            return "restored" in names or bool(self._obstacles)

        wait_until(is_decided, "Back", state=self.read)
        assert not self._obstacles, self._obstacles

    def evaluate(self, script: str) -> Any:
        reply = self._devtools.send("Runtime.evaluate", {"expression": script})
        assert "exceptionDetails" not in reply, reply
        return reply["result"].get("value")

    def read(self) -> str | None:
        """Return the visible texts and field values of all frames; None during a navigation."""
        options = {"computedStyles": ["visibility"]}
        try:
            snapshot = self._devtools.send("DOMSnapshot.captureSnapshot", options)
        except Error:
            return None
        strings, found = snapshot["strings"], []
        for document in snapshot["documents"]:
            layout, values = document["layout"], {}
            for kind in ("inputValue", "textValue"):
                fields = document["nodes"][kind]
                values.update(zip(fields["index"], fields["value"], strict=True))
            boxes = zip(layout["nodeIndex"], layout["text"], layout["styles"], strict=True)
            for node, text, styles in boxes:
                if styles and strings[styles[0]] == "visible":
                    found.append(values.get(node, text))
        return " ".join(strings[index] for index in found if index >= 0)

    def shows(self, text: str, *, never: str | None = None) -> None:
        """Wait for a text, and fail if the tab shows ``never`` until then."""

        def is_shown() -> bool:
            screen = self.read() or ""
            assert never is None or never not in screen, screen
            return text in screen

        wait_until(is_shown, text, state=self.read)

    def is_error_page(self, *, never: str) -> None:
        """Wait until a reload has failed, and fail if the tab shows ``never`` until then."""

        def has_failed() -> bool:
            assert never not in (self.read() or "")
            return self._has_failed

        wait_until(has_failed, "an error page", state=self.read)
