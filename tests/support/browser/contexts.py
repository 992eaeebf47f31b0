"""Reuses browser contexts between tests.

Much of a short test's CPU time goes into starting renderer processes and compiling the same
scripts again. A reused context keeps its HTTP cache, and an idle tab keeps its renderer running.
"""

from typing import Any
from urllib.parse import urlsplit

from playwright.sync_api import Browser, BrowserContext, Frame, Page

from tests.support.browser.speech import RECORD_SPEECH

MAX_USES = 20  # a renderer's memory grows with each page
NODE_HOST = "127.0.0.1"
SHOP_HOST = "localhost"  # a different site, with its own renderer
# With the default output and buffer, an idle AudioContext takes 4 % of a core.
SILENT_AUDIO = """window.AudioContext = class extends AudioContext {
    constructor(options) {
        super({ sinkId: { type: "none" }, latencyHint: 1, ...options });
    }
}"""

# A blinking caret draws two frames per second.
STEADY_CARET = """const sheet = new CSSStyleSheet();
sheet.replaceSync("html { caret-animation: manual }");
document.adoptedStyleSheets.push(sheet)"""

# Denies all storage, and counts the attempts.
DENY = """for (const name of ["localStorage", "sessionStorage"]) {
    const get = () => {
        window.touched = (window.touched || 0) + 1;
        throw new DOMException("denied by the test", "SecurityError");
    };
    Object.defineProperty(window, name, { get });
}"""


def new_context(browser: Browser, **options: Any) -> BrowserContext:
    context = browser.new_context(**options)
    context.add_init_script(f"{SILENT_AUDIO};\n{STEADY_CARET};\n{RECORD_SPEECH}")
    return context


class ReusableContext:
    """A browser context with default options that can be reset."""

    def __init__(self, browser: Browser) -> None:
        self.context = new_context(browser)
        self._uses = 0
        self._shop_origin: str | None = None
        self._origins: set[str] = set()
        self._idle_tabs: dict[str, Page] = {}  # by host
        self.keep_renderer(NODE_HOST)
        self._devtools = self.context.new_cdp_session(self._idle_tabs[NODE_HOST])
        self.context.on("page", lambda page: page.on("framenavigated", self._record_origin))

    def keep_renderer(self, host: str) -> None:
        """Open an idle tab on this host, unless there is one; its request is intercepted."""
        if host not in self._idle_tabs:
            tab = self._idle_tabs[host] = self.context.new_page()
            tab.route("**", lambda route: route.fulfill(content_type="text/html"))
            tab.goto(f"http://{host}/idle")

    def visit_shop(self, origin: str) -> None:
        """Empty the HTTP cache for a new shop.

        Its node may have the port of an earlier one, whose widget.js lists other nodes and sites.
        """
        if self._shop_origin not in {None, origin}:
            self._devtools.send("Network.clearBrowserCache")
        self._shop_origin = origin

    def _record_origin(self, frame: Frame) -> None:
        url = urlsplit(frame.url)
        if url.scheme in ("http", "https"):
            self._origins.add(f"{url.scheme}://{url.netloc}")

    def reset(self) -> bool:
        """Close the test's pages and clear their state; return False if it cannot be reused."""
        self._uses += 1
        idle_tabs = self._idle_tabs.values()
        if self._uses >= MAX_USES or any(map(Page.is_closed, idle_tabs)) or self._has_fake_clock():
            return False
        self.context.unroute_all(behavior="ignoreErrors")  # any route turns the HTTP cache off
        for page in self.context.pages:
            if page not in idle_tabs:
                page.close()
        while self._origins:
            everything = {"origin": self._origins.pop(), "storageTypes": "all"}
            self._devtools.send("Storage.clearDataForOrigin", everything)
        self.context.clear_cookies()
        self.context.clear_permissions()
        self.context.set_offline(False)
        return True

    def _has_fake_clock(self) -> bool:
        """Playwright installs its clock in the whole context, and cannot remove it."""
        tab = self._idle_tabs[NODE_HOST]
        return bool(tab.evaluate("!String(Date.now).includes('[native code]')"))


class ContextPool:
    """The contexts that no test is using; they close with the browser."""

    def __init__(self, browser: Browser) -> None:
        self._browser = browser
        self._idle: list[ReusableContext] = []

    def acquire(self) -> ReusableContext:
        return self._idle.pop() if self._idle else ReusableContext(self._browser)

    def release(self, used: ReusableContext) -> None:
        if used.reset():
            self._idle.append(used)
        else:
            used.context.close()
