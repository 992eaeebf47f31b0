"""Runs the shop of ``zmqchat demo``, and opens its pages."""

import contextlib
import os
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import click
from aiohttp import ClientSession, CookieJar
from playwright.sync_api import Browser, Page, Route

from tests.support.loop_thread import LoopThread
from tests.support.processes import PATIENCE_S
from zmqchat.cli.demo_cluster import Demo, running_demo
from zmqchat.client import Client, SiteUser
from zmqchat.demo.shop.api import ShopApi
from zmqchat.demo.shop.content import ADMIN, DOMAIN, claims_of

SCALE = 1.5
ORIGIN = f"https://{DOMAIN}"
CUSTOMER = "Emma Lindqvist"  # her chat is open in the pictures
USER_AGENT = "Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) Chrome/148.0.0.0 Safari/537.36"
LAPTOP = {"viewport": {"width": 1440, "height": 900}, "user_agent": USER_AGENT}


class Studio:
    """Opens each page in a separate browser profile. ``other_customer`` is online too."""

    def __init__(
        self, browser: Browser, thread: LoopThread, demo: Demo, other_customer: Client
    ) -> None:
        self._browser = browser
        self._thread = thread
        self._demo = demo
        self._other_customer = other_customer
        with self.blank() as page:
            page.request.get(f"{demo.website}/desk")  # signs in
            self._cookies = page.context.cookies()

    def blank(self, **device: Any) -> Page:
        page = self._browser.new_page(
            **{**LAPTOP, "timezone_id": os.environ["TZ"], **device},
            device_scale_factor=SCALE,
            locale="en-GB",
            reduced_motion="reduce",
            permissions=["local-network-access"],  # the nodes are on loopback
        )
        page.set_default_timeout(PATIENCE_S * 1000)
        return page

    def staff(self, path: str, **device: Any) -> Page:
        """Open a page as the admin."""
        page = self.blank(**device)
        page.context.add_cookies(self._cookies)
        page.goto(self._demo.chat + path)
        return page

    def shop(self, **device: Any) -> Page:
        """Open the shop's page at `ORIGIN`, and its chat as `CUSTOMER`."""

        def serve(route: Route) -> None:
            url = route.request.url.replace(ORIGIN, self._demo.website)
            route.fulfill(response=page.request.get(url))

        claims = claims_of(CUSTOMER)
        customer = {"id": claims["sub"], "token": self._demo.shop.site_token(claims)}
        page = self.blank(**device)
        page.route(f"{ORIGIN}/**", serve)
        page.goto(f"{ORIGIN}/shop")
        page.evaluate("customer => zmqchat('identify', customer)", customer)
        page.locator("zmqchat-widget button[aria-expanded]").click()
        page.frame_locator("zmqchat-widget iframe").locator(".message img").first.wait_for()
        return page

    def failover(self, **device: Any) -> Page:
        """Open the demo's page on which a node can be killed."""
        page = self.blank(**device)
        page.goto(f"{self._demo.website}/failover")
        return page

    def send_message(self) -> None:
        self._thread.wait(self._other_customer.send("Hello"))

    def change_settings(self, card: str, changes: dict[str, object]) -> None:
        async def change() -> None:
            async with ClientSession(cookie_jar=CookieJar(unsafe=True)) as session:
                api = ShopApi(session, self._demo.chat)
                await api.sign_in(ADMIN, self._demo.shop.password)
                await api.post(f"settings/{card}", changes=changes)
                await api.post("sign-out")

        self._thread.wait(change())


@contextlib.contextmanager
def open_studio(browser: Browser, folder: Path) -> Iterator[Studio]:
    _move_to_afternoon()
    stack = contextlib.AsyncExitStack()

    async def start() -> tuple[Demo, Client]:
        demo = await stack.enter_async_context(running_demo(folder, click.echo))
        login = SiteUser(demo.shop.site_token(claims_of("Oliver Brandt")))
        return demo, await stack.enter_async_context(Client.connect([demo.chat], login))

    with LoopThread("demo", PATIENCE_S) as thread:
        try:
            yield Studio(browser, thread, *thread.wait(start()))
        finally:
            thread.wait(stack.aclose())


def _move_to_afternoon() -> None:
    """Use the time zone in which it is between 14:00 and 15:00 now."""
    os.environ["TZ"] = f"Etc/GMT{time.gmtime().tm_hour - 14:+d}"
    time.tzset()
