"""Signed-in customers browse a site in Chromium, and leave the chat closed."""

import asyncio
import contextlib
import time
from collections.abc import AsyncIterator

from playwright.async_api import Browser, Page, async_playwright

from tests.support.browser import ARGUMENTS
from tests.support.browser.sites import Website, who
from tests.support.isolation import locate
from tests.support.processes import PATIENCE_S
from tests.tools.bench.cluster.installation import Installation
from tests.tools.bench.cluster.turns import Load
from tests.tools.bench.servers import BenchError

_CUSTOMERS = 6
_READING_S = 3.5  # on each page; release 0.6 reports the visit again after 3 s


def find_chromium() -> str | None:
    return locate("chromium")


@contextlib.asynccontextmanager
async def run_chromium() -> AsyncIterator[Browser]:
    if not (program := find_chromium()):
        raise BenchError("Chromium is missing; scripts/test --long installs it")
    async with async_playwright() as playwright:
        browser = await playwright.chromium.launch(executable_path=program, args=ARGUMENTS)
        async with browser:
            yield browser


class PageViews(Load):
    """Each customer goes to ``count`` pages, with a warm cache. Half of them have chatted."""

    def __init__(
        self, installation: Installation, site: Website, browser: Browser, count: int
    ) -> None:
        super().__init__(installation)
        self._site = site
        self._browser = browser
        self._count = count
        self._pages: dict[str, Page] = {}  # by user

    async def warm_up(self) -> None:
        for number in range(_CUSTOMERS):
            user = f"user{number}"
            page = self._pages[user] = await self._browser.new_page()
            page.set_default_timeout(PATIENCE_S * 1000)
            await self._view(user)
            if number % 2:
                await _write(page)

    async def run(self) -> int:
        for number in range(self._count):
            if number:
                await asyncio.sleep(_READING_S)
            for user in self._pages:
                await self._view(user)
        return self._count * _CUSTOMERS

    async def finish(self) -> None:
        await asyncio.sleep(_READING_S)
        await super().finish()

    async def _view(self, user: str) -> None:
        site, page = self._site, self._pages[user]
        site.nodes = self.installation.cluster.urls
        site.chat = site.nodes[0]
        path = site.page(f"zmqchat('identify', {who(user, user.title())});")
        welcomed = asyncio.Event()
        page.once("websocket", lambda one: one.on("framereceived", lambda _: welcomed.set()))
        started_at = time.monotonic()
        await page.goto(site.origin + path, wait_until="commit")
        await asyncio.wait_for(welcomed.wait(), PATIENCE_S)
        self.people.latencies["online"].append(time.monotonic() - started_at)


async def _write(page: Page) -> None:
    await page.evaluate("zmqchat('open')")
    frame = page.frame_locator("zmqchat-widget iframe")
    await frame.locator("#text").fill("Where is my order?")
    await frame.locator("#text").press("Enter")
    await frame.locator(".message[data-state=stored]").first.wait_for()
    await page.evaluate("zmqchat('close')")
