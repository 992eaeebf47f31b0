"""Headless Chromium, and page objects for the pages of a cluster."""

import contextlib
import os
from collections.abc import Iterator, Sequence

from playwright.sync_api import Browser, BrowserType, expect, sync_playwright

from tests import IS_PYTEST
from tests.support.browser.routes import reliable_routes
from tests.support.isolation import MACHINE_PATH, locate
from tests.support.processes import PATIENCE_S

# A test's page lives for seconds: optimising its code costs more than it gains, and the next test
# needs the same bytecode. Streaming would parse a script that the renderer has cached.
SHORT_LIVED_PAGES = (
    "--js-flags=--no-maglev --no-turbofan --no-flush-bytecode --no-script-streaming"
    " --min-semi-space-size=16"
)
ARGUMENTS = (
    "--no-sandbox",
    "--disable-gpu",
    "--in-process-gpu",
    "--process-per-site",  # new tabs use a running renderer, see `contexts`
    "--renderer-process-limit=1",  # a soft limit: it only prevents spare renderers
    *([SHORT_LIVED_PAGES] if IS_PYTEST else []),
    "--disable-audio-output",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--site-per-process",  # isolate cross-site frames, as desktop browsers do
)


def launch(browser_type: BrowserType, *arguments: str, without: Sequence[str] = ()) -> Browser:
    """Start the system's Chromium, ``without`` some of Playwright's default arguments."""
    return browser_type.launch(
        executable_path=locate("chromium"),
        args=arguments,
        ignore_default_args=without,
        env=os.environ | {"PATH": MACHINE_PATH},  # distributions start it with a shell script
    )


@contextlib.contextmanager
def chromium() -> Iterator[Browser | None]:
    """Start the system's Chromium; None if there is none."""
    if locate("chromium") is None:
        yield None
        return
    expect.set_options(timeout=PATIENCE_S * 1000)
    with reliable_routes(), sync_playwright() as playwright:
        browser = launch(playwright.chromium, *ARGUMENTS)
        yield browser
        browser.close()
