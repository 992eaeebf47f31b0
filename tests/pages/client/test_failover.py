"""Every message appears once and in order, despite a rate limit, a killed node and a reload."""

import functools
import json
import re
from urllib.parse import urlsplit
from urllib.request import Request, urlopen

import pytest

from tests.pages.client.nodes import shop_nodes
from tests.support.browser import engines
from tests.support.browser.sites import shop_server
from tests.support.cluster_processes import NO_LIMITS
from tests.support.commands import run_command
from tests.support.processes import PATIENCE_S, wait_until

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

LIMITS = {**NO_LIMITS, "customer": {"messages_per_s": 5, "message_burst": 5}}
# The policy has only the sources that the manual requires. The site has its own copy of the client.
PAGE = """<!doctype html>
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; img-src data:;
  script-src 'self' 'nonce-n'; connect-src $sources; require-trusted-types-for 'script'">
<link rel="icon" href="data:,">
<script type="module" nonce="n">
  import { Client } from "/client.js";
  window.WebSocket = class extends WebSocket {
    constructor(...values) {
      super(...values);
      this.addEventListener("message", ({ data }) => {
        window.socketUrl = this.url;
        window.wasLimited ||= data.includes("rate_limited");
      });
    }
  };
  window.chat = new Client({ url: $urls, site: "shop" });
  chat.start();
  window.ask = (texts) => texts.forEach((text) => chat.send(text));
</script>"""
QUESTIONS = [f"Question {number}" for number in range(24)]
ANSWERS = [f"Answer {number}" for number in range(9)]


def test_chromium(tmp_path, windows):
    windows.expect_outage()
    page = windows.page("about:blank")
    check_failover(tmp_path, page.goto, page.evaluate)


def test_firefox(tmp_path):
    with engines.firefox(tmp_path) as browser:
        check_failover(tmp_path, browser.get, lambda code: browser.execute_script(f"return {code}"))


def check_failover(folder, visit, evaluate):
    def state():
        return json.loads(evaluate("JSON.stringify(window.chat.getState())"))

    def answer(texts):
        for text in texts:
            call("/api/messages", {"msg": text, "receiver": user})

    def call(path, body=None):
        data = json.dumps(body).encode() if body else None
        request = Request(urls[survivor] + path, data, {"Authorization": f"Bearer {token}"})
        with urlopen(request, timeout=PATIENCE_S) as response:
            return json.load(response)["data"]

    until = functools.partial(wait_until, state=state)
    with (
        shop_server(folder) as shop,
        shop_nodes(folder, shop.origin, nodes=2, limits=LIMITS) as staff,
    ):
        urls = staff.cluster.url_of
        token = re.search(r"(?m)^\S{30,}$", run_command(staff.cluster, "token", "create", "faq"))[0]
        page = shop.origin + shop.put(make_page(folder, staff.urls))
        visit(page)
        until(lambda: state()["isLoaded"], "the chat")
        user = state()["user"]
        port = urlsplit(evaluate("window.socketUrl")).port
        connected, survivor = sorted(urls, key=lambda name: urlsplit(urls[name]).port != port)

        evaluate(f"window.ask({QUESTIONS[:14]})")
        until(lambda: evaluate("window.wasLimited"), "the rate limit")
        answer(ANSWERS[:3])
        staff.cluster.kill(connected)
        evaluate(f"window.ask({QUESTIONS[14:16]})")
        answer(ANSWERS[3:6])
        until(lambda: len(state()["messages"]) >= 16 + 6, "the failover")

        evaluate(f"window.ask({QUESTIONS[16:23]})")  # more than the node takes at once
        visit(page)
        evaluate(f"window.ask({QUESTIONS[23:]})")
        answer(ANSWERS[6:])
        until(lambda: len(state()["messages"]) >= len(QUESTIONS + ANSWERS), "all messages")

        assert state()["unsent"] == []
        texts = [message["msg"] for message in state()["messages"]]
        assert [text for text in texts if text not in ANSWERS] == QUESTIONS
        assert [text for text in texts if text in ANSWERS] == ANSWERS
        assert [row["msg"] for row in call(f"/chatMsg/getHistoryChat/{user}?limit=100")] == texts


def make_page(folder, urls):
    with urlopen(f"{urls[0]}/client.js", timeout=PATIENCE_S) as response:
        (folder / "pages/client.js").write_bytes(response.read())
    sources = " ".join(f"{url} {url.replace('http', 'ws')}" for url in urls)
    return PAGE.replace("$sources", sources).replace("$urls", json.dumps(urls))
