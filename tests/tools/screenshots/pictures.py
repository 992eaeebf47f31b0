"""One function for each picture. It returns the page to capture, and has the name of the file."""

from __future__ import annotations

import base64
import json
import random
from email.utils import parseaddr
from string import Template
from typing import Any
from urllib.parse import urlsplit

from playwright.sync_api import Browser, Page, Route, expect

from tests.support.processes import PATIENCE_S
from tests.tools.screenshots.demo import ADMIN, ORIGIN, SHOP, STORY, USER_AGENT, ZONE, Demo

SCALE = 1.5
LAPTOP = {"viewport": {"width": 1440, "height": 900}, "user_agent": USER_AGENT}
PHONE = {"viewport": {"width": 390, "height": 780}, "has_touch": True, "is_mobile": True}
# A headless browser blocks notifications; an ordinary one has not been asked yet.
NOT_ASKED = 'Object.defineProperty(Notification, "permission", { value: "default" })'
PHONE_FRAMES = """<body style="margin: 0; background: #eef1f0"><style>
  body { display: flex; justify-content: space-evenly; align-items: center; height: 100vh }
  img { width: 390px; border: solid #30353b; border-width: 22px 10px; border-radius: 32px;
        background: #30353b }
</style>"""


class Studio:
    """Opens the pages of the demo, each in a separate browser profile."""

    def __init__(self, browser: Browser, demo: Demo) -> None:
        self.customer = demo.today[0].claims
        self._browser = browser
        self.demo = demo

    def blank(self, **device: Any) -> Page:
        page = self._browser.new_page(
            **{**LAPTOP, **device},
            device_scale_factor=SCALE,
            locale="en-GB",
            timezone_id=ZONE.key,
            reduced_motion="reduce",
            permissions=["local-network-access"],  # the nodes are on loopback
        )
        page.set_default_timeout(PATIENCE_S * 1000)
        page.clock.set_system_time(self.demo.clock.time())
        return page

    def staff(self, path: str, **device: Any) -> Page:
        """Open a page as the admin."""
        page = self.blank(**device)
        for cookie in self.demo.agents[ADMIN].headers["Cookie"].split("; "):
            name, value = cookie.split("=", 1)
            page.context.add_cookies([{"name": name, "value": value, "url": self.demo.url}])
        page.goto(self.demo.url + path)
        return page

    def shop(self, **device: Any) -> Page:
        """Open the shop's page and its chat as the customer."""
        token = self.demo.site_token(self.customer)
        customer = json.dumps({"id": self.customer["sub"], "token": token})
        html = Template((SHOP / "page.html").read_text(encoding="utf-8"))

        def serve(route: Route) -> None:
            if route.request.is_navigation_request():
                body = html.substitute(chat=self.demo.url, customer=customer)
                route.fulfill(body=body, content_type="text/html")
            else:
                route.fulfill(path=SHOP / urlsplit(route.request.url).path[1:])

        page = self.blank(**device)
        page.route(f"{ORIGIN}/**", serve)
        page.goto(f"{ORIGIN}/tents/ridge-2")
        page.locator("zmqchat-widget button[aria-expanded]").click()
        page.frame_locator("zmqchat-widget iframe").locator(".message img").first.wait_for()
        return page

    def open_conversation(self, desk: Page) -> Page:
        desk.locator("#waiting-panel .person", has_text=self.customer["name"]).click()
        desk.locator("#log .message img").first.wait_for()
        desk.locator("#suggested").wait_for()
        return desk


def capture(page: Page) -> bytes:
    """Take a screenshot of a page as soon as two in a row are the same."""
    page.mouse.move(0, 0)
    expect(page.locator(".toast")).to_have_count(0, timeout=PATIENCE_S * 1000)
    previous = b""
    for _ in range(30):
        if (picture := page.screenshot(animations="disabled")) == previous:
            return picture
        previous = picture
        page.wait_for_timeout(400)
    raise AssertionError(f"{page.url} keeps changing")


def widget(studio: Studio) -> Page:
    return studio.shop()


def desk(studio: Studio) -> Page:
    studio.shop()  # the desk shows which page the customer is on
    page = studio.open_conversation(studio.staff("/desk"))
    page.locator("#suggested-replies button").first.click()
    return page


def mail(studio: Studio) -> Page:
    name, _ = parseaddr(STORY["thread"]["headers"]["From"])
    page = studio.staff("/desk")
    page.locator("#waiting-panel .person", has_text=name).click()
    page.get_by_text("Quoted text").wait_for()
    page.locator("#text").fill("Yes, within 30 days. The tents are reserved.")
    return page


def phones(studio: Studio) -> Page:
    queue = studio.staff("/desk", **PHONE)
    queue.locator("#waiting-panel .person").first.wait_for()
    chat = studio.open_conversation(studio.staff("/desk", **PHONE, color_scheme="dark"))
    screens = [base64.b64encode(capture(page)) for page in (studio.shop(**PHONE), queue, chat)]
    images = "".join(f'<img src="data:image/png;base64,{screen.decode()}">' for screen in screens)
    page = studio.blank()
    page.set_content(PHONE_FRAMES + images)
    return page


def settings(studio: Studio) -> Page:
    page = studio.staff("/settings/appearance")
    page.frame_locator("iframe").locator("#log .aside").first.wait_for(state="attached")
    return page


def hours(studio: Studio) -> Page:
    return _showing(studio.staff("/settings/hours"), ".form-card")


def teams(studio: Studio) -> Page:
    return _showing(studio.staff("/settings/teams"), ".form-card")


def alerts(studio: Studio) -> Page:
    page = studio.staff("/settings/alerts")
    page.add_init_script(NOT_ASKED)
    page.reload()
    return _showing(page, ".state-line[data-tone=good]")


def statistics(studio: Studio) -> Page:
    return _showing(studio.staff("/numbers?period=last-week"), "#breakdown tr")


def cluster(studio: Studio) -> Page:
    """Fill the charts, which show the last two minutes. This adds messages, so it comes last."""
    page = _showing(studio.staff("/ops"), "#well")
    chat, chance = studio.demo.today[1], random.Random(1)
    full_at = studio.demo.clock.time() + 125
    while studio.demo.clock.time() < full_at:
        chat.say(chat.customer, "Hello")
        page.wait_for_timeout(chance.uniform(0, 400))
    page.route("**/api/cluster**", lambda _: None)  # no more answers: the charts stand still
    return page


def _showing(page: Page, selector: str) -> Page:
    page.locator(selector).first.wait_for()
    return page


PICTURES = {
    take.__name__: take
    for take in (widget, desk, phones, mail, settings, hours, teams, alerts, statistics, cluster)
}
