"""One function for each picture. It returns the page to capture, and has the name of the file."""

import base64
import random
import time

from playwright.sync_api import Page, expect

from tests.support.processes import PATIENCE_S
from tests.tools.screenshots.studio import CUSTOMER, Studio

HOURS = {
    "hours.weekdays": "9:00-18:00",
    "hours.sat": "10:00-16:00",
    "hours.sun": "11:00-15:00",
    "hours.closed": ["01-01", "12-25..12-26"],
}
PHONE = {"viewport": {"width": 390, "height": 780}, "has_touch": True, "is_mobile": True}
PHONE_FRAMES = """<body style="margin: 0; background: #eef1f0"><style>
  body { display: flex; justify-content: space-evenly; align-items: center; height: 100vh }
  img { width: 390px; border: solid #30353b; border-width: 22px 10px; border-radius: 32px;
        background: #30353b }
</style>"""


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
    studio.staff("/desk")  # the chat shows who is online
    return studio.shop()


def desk(studio: Studio) -> Page:
    studio.shop()  # the desk shows which page the customer is on
    page = _open_chat(studio.staff("/desk"))
    page.locator("#suggested-replies button").first.click()
    return _showing(page, "text=Order A-20418")


def mail(studio: Studio) -> Page:
    page = studio.staff("/desk")
    page.locator("#waiting-panel .person", has_text="Ruth Calder").click()
    page.get_by_text("Quoted text").wait_for()
    page.locator("#text").fill("Yes, within 30 days. The tents are reserved.")
    return _showing(page, "text=Order A-20544")


def phones(studio: Studio) -> Page:
    queue = studio.staff("/desk", **PHONE)
    queue.locator("#waiting-panel .person").first.wait_for()
    chat = _open_chat(studio.staff("/desk", **PHONE, color_scheme="dark"))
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
    """The shop may be closed afterwards, so this follows the pictures that would show it."""
    studio.change_settings("support/-", HOURS)
    return _showing(studio.staff("/settings/hours", timezone_id="Europe/London"), ".form-card")


def teams(studio: Studio) -> Page:
    return _showing(studio.staff("/settings/teams"), ".form-card")


def alerts(studio: Studio) -> Page:
    page = studio.staff("/settings/alerts")
    return _showing(page, ".state-line[data-tone=good]")


def statistics(studio: Studio) -> Page:
    return _showing(studio.staff("/numbers?period=last-week"), "#breakdown tr")


def cluster(studio: Studio) -> Page:
    """Fill the charts, which show the last two minutes. This adds messages, so it comes last."""
    page = _showing(studio.staff("/ops"), "#well")
    chance = random.Random(1)
    full_at = time.monotonic() + 125
    while time.monotonic() < full_at:
        studio.send_message()
        page.wait_for_timeout(chance.uniform(0, 400))
    page.route("**/api/cluster**", lambda _: None)  # no more answers: the charts stand still
    return page


def _open_chat(page: Page) -> Page:
    page.locator("#waiting-panel .person", has_text=CUSTOMER).click()
    page.locator("#log .message img").first.wait_for()
    return _showing(page, "#suggested")


def _showing(page: Page, selector: str) -> Page:
    page.locator(selector).first.wait_for()
    return page


PICTURES = {
    take.__name__: take
    for take in (widget, desk, phones, mail, settings, teams, alerts, statistics, hours, cluster)
}
