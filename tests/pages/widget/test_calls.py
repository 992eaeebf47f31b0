"""The widget's calls in single-page apps."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.browser.sites import open_page, who

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_bad_calls_update_and_hide_keep_the_user(windows, shop, agent):
    calls = f"""zmqchat("no-such-call"); zmqchat("update", {{ fields: {{ big: 1n }} }});
        zmqchat("identify", {who("kim", "Kim")}); zmqchat("open", {{ text: "Tent?" }});"""
    widget = open_page(windows, shop.origin + shop.page(calls))
    expect(widget.box).to_have_value("Tent?")
    widget.call("open", {"text": "Jacket?"})
    for ignored in ("Boots?", None, {"text": 1}):
        widget.call("open", ignored)
    widget.page.evaluate('zmqchat("open", new Option("an element with a text"))')
    widget.close()
    widget.launcher.click()
    expect(widget.box).to_have_value("Jacket?")
    widget.say("from Kim")
    expect(widget.bubble("Jacket?")).to_have_count(0)
    assert [error["code"] for error in widget.said("error")] == ["unknown_call", "bad_argument"]
    widget.box.fill("a draft")
    with widget.page.expect_response(lambda one: "kim@" in (one.request.post_data or "")):
        widget.call("update", {"email": "kim@example.com"})
    with widget.page.expect_response(lambda one: "Plan" in (one.request.post_data or "")):
        widget.call("update", {"fields": {"Plan": "pro"}})
    said = agent.request("/api/customers/shop:kim")["said"]
    assert (said["email"], said["fields"]) == ("kim@example.com", {"Plan": "pro"})

    widget.close()
    agent.say("for Kim", to="shop:kim")
    expect(widget.card).to_be_visible()
    widget.call("hide")
    expect(widget.card).to_be_hidden()
    expect(widget.launcher).to_be_hidden()
    widget.call("show")
    expect(widget.card).to_be_visible()
    widget.launcher.click()
    expect(widget.box).to_have_value("a draft")
    widget.page.reload()
    widget.sees("for Kim")
    expect(widget.box).to_have_value("a draft")
    assert widget.wait_for("availability")[-1] == {"available": True, "hasConversation": True}

    windows.expected_error = re.compile("not_booted")
    widget.call("shutdown")
    with widget.page.expect_console_message(lambda one: "not_booted: identify" in one.text):
        widget.call("identify", {"id": "kim"})
    with widget.page.expect_console_message(lambda one: "not_booted: open" in one.text):
        widget.call("open")
    assert widget.said("error")[2:] == []
    assert widget.kept() == []
