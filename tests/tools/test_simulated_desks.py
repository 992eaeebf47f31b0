"""The benchmark's simulated desks send what the same build's desk sends in Chromium."""

import json
import re
import time
from collections import Counter
from urllib.parse import parse_qs, urlsplit

import pytest

from tests.support.accounts import PASSWORD
from tests.support.client import eventually, until
from tests.support.processes import PATIENCE_S
from tests.support.releases import LAST, unpack
from tests.tools.bench.builds import CHECKOUT, Build
from tests.tools.bench.cluster import simulated_desks
from tests.tools.bench.cluster.installation import Installation, Shape
from tests.tools.bench.cluster.page_views import find_chromium, run_chromium
from tests.tools.bench.cluster.people import People
from zmqchat.protocol.client_events import Key

pytestmark = pytest.mark.large

MENU_OF = {"case-take": "#case-more", "send-done": "#send-more"}
REPEATED_BY_TIMER = (f"EVENT {Key.TYPING}", "GET /api/conversations/ID/scheduled")
# On a busy machine, one desk alone may wait in vain for a row or a pong.
AFTER_TIMEOUT = ("GET /api/conversations only", "GET /api/me", f"EVENT {Key.RESUME}")


class BrowserDesk:
    """Takes the steps of a simulated desk with a real pointer and keyboard."""

    def __init__(self, page):
        self.page = page
        self.sent = []
        self.pending = set()
        page.set_default_timeout(PATIENCE_S * 1000)
        page.on("request", self.on_request)
        for event in ("requestfinished", "requestfailed"):
            page.on(event, self.on_finished)
        page.on("websocket", lambda socket: socket.on("framesent", self.on_frame))

    def on_request(self, request):
        if request.resource_type in ("fetch", "xhr") or "/api/" in request.url:
            self.sent.append(f"{request.method} {request.url}")
            self.pending.add(request)

    def on_finished(self, request):
        self.pending.discard(request)

    def on_frame(self, text):
        self.sent.append(f"EVENT {json.loads(text)['key']}")

    async def start(self, url, user):
        await self.page.request.post(
            f"{url}/api/sign-in", data={"name": user, "password": PASSWORD}
        )
        await self.page.goto(f"{url}/desk")
        await self.page.locator("#all-panel[aria-busy=false]").wait_for(state="attached")

    async def __call__(self, *step):
        page = self.page
        match step:
            case "find", text:
                row = page.locator("#waiting-panel [data-name]", has_text=text)
                return await row.get_attribute("data-name"), time.monotonic()
            case "open", name:
                await page.click(f"#waiting-panel [data-name='{name}']")
            case "see", element, text:
                await page.locator(f"#{element}", has_text=text).wait_for()
            case "click", button:
                if not await page.is_visible(f"#{button}") and button in MENU_OF:
                    await page.click(MENU_OF[button])
                self.clicked_at = time.monotonic()
                await page.click(f"#{button}")
            case "getSendTime", _:
                return self.clicked_at  # Playwright may report the frame after its delivery
            case "fill", field, text:
                await page.fill(f"#{field}", text)
            case ("awaitDraft",):
                await until("a draft", lambda: "POST /api/drafts/ID" in count(self.sent), list)
            case ("settle",):
                await until("the responses", lambda: not self.pending, lambda: self.pending)
            case _:
                pytest.fail(f"unknown step {step}")
        return None


def count(sent):
    """Count by kind: the method, the path without ids, and the list or rows that are wanted."""
    kinds = Counter()
    for method, address in map(str.split, sent):
        url = urlsplit(address)
        query = parse_qs(url.query)
        path = re.sub(r"v-[\w-]+|agent\d+|[0-9a-f]{32}", "ID", url.path)
        wanted = ["only"] if "only" in query else query.get("list", [])
        if "session" not in query:  # a question about a late pong, like the pings
            kinds[" ".join((method, path, *wanted))] += 1
    del kinds[f"EVENT {Key.PING}"]
    return kinds


def differences(ours, theirs):
    """Both must send the same kinds. Counts vary a little, since a desk merges close requests."""

    def differs(kind):
        fewer, more = sorted((ours[kind], theirs[kind]))
        if fewer == 0 and kind not in AFTER_TIMEOUT:
            return True
        return kind not in REPEATED_BY_TIMER and more > 1.25 * fewer + 2

    return {kind: (ours[kind], theirs[kind]) for kind in ours | theirs if differs(kind)}


@pytest.fixture(params=["checkout", LAST])
def build(request, tmp_path):
    if not simulated_desks.is_installed():
        pytest.skip(simulated_desks.MISSING)
    if not find_chromium():
        pytest.skip("chromium is missing")
    if request.param == "checkout":
        return CHECKOUT
    unpack(tmp_path / LAST)
    return Build(LAST, source=str(tmp_path / LAST))


async def test_a_simulated_desk_sends_what_chromium_sends(build, server, mail_servers, tmp_path):
    """Each desk serves a new, a returning and an e-mail customer, and watches the other do so."""
    shape = Shape(nodes=1, agents=1, absent=1, closed=55)
    installation = Installation(build, shape, server, mail_servers)
    async with run_chromium() as browser, installation.running(tmp_path):
        (simulated,) = installation.desks
        real = BrowserDesk(await browser.new_page(viewport={"width": 1440, "height": 1000}))
        await real.start(installation.url(0), "agent1")
        people = People(installation)
        for desk in (simulated, real):
            await people.mail(desk, mail_servers.account())
            await people.chat(desk, 0)
            await people.chat(desk, 0, installation.earlier.pop(0))

        async def compare():
            return differences(count(await simulated("listSent")), count(real.sent))

        await eventually(compare, {})
        assert count(real.sent)["POST /api/conversations/ID/entries"] >= 3
