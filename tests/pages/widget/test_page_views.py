"""A signed-in customer's page view, while the chat stays closed."""

from urllib.parse import urlsplit

import pytest
from playwright.sync_api import expect

from tests.support.browser.pages import Windows
from tests.support.browser.peers import Peer
from tests.support.browser.sites import Website, Widget, who
from tests.support.browser.traffic import RequestLog, Traffic, everything, wait_for
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

ADDRESS = "/chatMsg/getWebSocketAddress"
HISTORY = "/chatMsg/getHistoryChat"
VISIT = "/api/customers"


def list_requests_of_view(widget: Widget, address: str) -> list[str]:
    """Load a page, and return the paths of its REST requests, without the customer's name."""
    widget.page.goto("about:blank")
    log = RequestLog()
    log.prepare(widget.page)
    widget.page.goto(address)
    widget.wait_for("status", 2)
    wait_for(widget.page, 1, lambda: log.urls(VISIT))
    assert log.bodies(VISIT)[0]["visit"]["address"] == address
    # The widget's timer causes such a report, although nothing has changed.
    widget.frame.locator("html").evaluate(
        """() => new Promise((resolve) => {
            addEventListener("message", ({ data }) => data.type === "place" && resolve());
            const origin = new URLSearchParams(location.search).get("host");
            const data = { zmqchat: 1, type: "moved" };
            dispatchEvent(new MessageEvent("message", { source: parent, origin, data }));
        })"""
    )
    # Reports are sent in order, so this one marks the end.
    widget.call("update", {"fields": {"Step": "last"}})
    wait_for(widget.page, 1, lambda: [body for body in log.bodies(VISIT) if "Step" in str(body)])
    urls = log.urls("/api/") + log.urls("/chatMsg/")
    paths = sorted(urlsplit(url).path.rpartition("/")[0] for url in urls)
    paths.remove(VISIT)
    return paths


def test_a_closed_chat_loads_only_unread_messages(windows: Windows, shop: Website, agent: Peer):
    address = shop.origin + shop.page(f'zmqchat("identify", {who("7", "Zoe")})')
    widget = Widget(windows.page(address))
    widget.wait_for("status", 2)
    assert list_requests_of_view(widget, address) == [VISIT, ADDRESS]

    user = widget.user
    agent.say("can we help?", to=user)
    widget.is_labelled("Open chat, 1 unread")
    assert list_requests_of_view(widget, address) == [VISIT, HISTORY, ADDRESS]
    widget.is_labelled("Open chat, 1 unread")
    expect(widget.card).to_contain_text("can we help?")

    widget.launcher.click()
    widget.sees("can we help?")
    wait_for(
        widget.page, 1, lambda: [one for one in agent.received(Key.READ) if one["reader"] == user]
    )
    widget.say("yes, please")
    widget.box.fill("a draft")
    widget.close()
    assert list_requests_of_view(widget, address) == [VISIT, ADDRESS]
    widget.is_labelled("Open chat")
    widget.launcher.click()
    widget.sees("yes, please")
    expect(widget.box).to_have_value("a draft")


def test_a_closed_chat_sends_what_the_last_page_could_not(windows: Windows, shop: Website):
    traffic = Traffic(lets_out=lambda _, event: event["key"] != Key.MESSAGE)
    widget = Widget(windows.page(shop.origin + shop.page(), prepare=traffic.prepare))
    widget.launcher.click()
    widget.box.fill("still there?")
    widget.box.press("Enter")
    wait_for(widget.page, 1, lambda: traffic.sent(Key.MESSAGE))
    widget.close()
    traffic.lets_out = everything
    widget.page.reload()
    assert [message["text"] for message in widget.wait_for("message")] == ["still there?"]
    widget.launcher.click()
    widget.sees("still there?")
