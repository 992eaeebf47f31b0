"""Measures how long a page blocks its main thread."""

from playwright.sync_api import Page

LONG_TASK_MS = 500  # several times a noticeable pause


class Work:
    """A page's busy time, measured as thread CPU time so that machine load does not count."""

    def __init__(self, page: Page) -> None:
        self._session = page.context.new_cdp_session(page)
        self._session.send("Performance.enable", {"timeDomain": "threadTicks"})

    def done_ms(self) -> float:
        """Return the busy time so far."""
        metrics = self._session.send("Performance.getMetrics")["metrics"]
        seconds = {metric["name"]: float(metric["value"]) for metric in metrics}
        # The test's own queries do not count as page work; the rendering they trigger does.
        return (seconds["TaskDuration"] - seconds["DevToolsCommandDuration"]) * 1000
