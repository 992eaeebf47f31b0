"""Expired site tokens, `getToken`, and the end of a guest's chat."""

import json
import time

import jwt
import pytest
from playwright.sync_api import expect

from tests.pages.widget.site_users import END_IDENTITY, make_token
from tests.support.browser.pages import open_contact_form
from tests.support.browser.sites import SECRET, open_page, shop_server
from tests.support.browser.staff import Staff
from tests.support.browser.traffic import wait_for
from tests.support.cluster_processes import ClusterProcesses
from zmqchat.protocol.client_events import Key
from zmqchat.store.messages import customer_profile

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

RENEW_IDENTITY = """() => {
    const key = Object.keys(localStorage).find((key) => key.endsWith("zmqchat-identity"));
    localStorage[key] = JSON.stringify({ ...JSON.parse(localStorage[key]), renewAt: 0 });
}"""


def page_of(shop, token, get_token="undefined"):
    call = f'zmqchat("identify", {{ token: "{token}", getToken: {get_token} }})'
    return shop.origin + shop.page(call)


def test_get_token_replaces_an_expired_token_and_identity(windows, shop):
    windows.expect_outage()
    expired = make_token("shop:gil", is_expired=True)
    address = page_of(shop, expired, f'async () => "{make_token("shop:gil")}"')
    widget = open_page(windows, address)
    widget.call("open")
    widget.say("from Gil")
    assert widget.user == "shop:gil"
    widget.page.evaluate(END_IDENTITY)
    widget.page.reload()
    widget.sees("from Gil")
    assert widget.said("error") == []

    widget.page.evaluate(END_IDENTITY)
    widget.page.goto(page_of(shop, expired, f'() => "{make_token("shop:hal")}"'))
    expect(widget.frame.locator("#who")).to_have_text("hal")
    assert "shop:gil" not in widget.page.evaluate("JSON.stringify(localStorage)")


def test_a_blocked_user_does_not_become_a_guest(windows, shop, running):
    windows.expect_outage()
    staff, token = Staff(running[1]), make_token("shop:kai")
    widget = open_page(windows, page_of(shop, token))
    widget.call("open")
    widget.say("from Kai")
    widget.box.fill("a draft")
    staff.disable("shop:kai")
    widget.page.reload()
    expect(widget.frame.locator("#status")).to_have_attribute("data-state", "closed")

    def stays_blocked(token):
        widget.page.goto(page_of(shop, token))
        widget.call("open")
        widget.wait_for("error")
        expect(widget.frame.locator("#blocked")).to_be_visible()
        expect(widget.frame.locator("#text:read-write")).to_have_count(0)

    widget.page.evaluate(END_IDENTITY)
    stays_blocked(make_token("shop:kai", is_expired=True))
    assert widget.user == "shop:kai"
    widget.page.evaluate(
        """() => Object.keys(localStorage).filter((key) => /identity|blocked/.test(key))
            .forEach((key) => localStorage.removeItem(key))"""
    )
    stays_blocked(token)
    staff.enable("shop:kai")
    widget.sees("from Kai")
    expect(widget.box).to_have_value("a draft")

    def stored_details():
        with staff.transactions() as transactions:
            details = customer_profile.find(transactions.database, "shop:kai")
        return [one for one in (details.proven.email, details.email) if one]

    # After an erasure, Kai starts again, and the details follow the first message.
    widget.page.evaluate(RENEW_IDENTITY)
    widget.page.goto("about:blank")
    staff.erase("shop:kai")
    now_s = int(time.time()) + 1
    wait_for(widget.page, 1, lambda: [1] * (time.time() > now_s))
    claims = {"iss": "shop", "sub": "kai", "iat": now_s, "exp": now_s + 280, "email": "k@a.example"}
    widget.page.goto(page_of(shop, jwt.encode(claims, jwt.Key.load(SECRET, "HS256"))))
    widget.call("open")
    expect(widget.frame.locator("#status")).to_have_attribute("data-state", "online")
    expect(widget.box).to_have_value("")
    open_contact_form(widget.frame)
    widget.frame.locator("#reach-email").fill("k@b.example")
    widget.frame.locator("#reach-email").press("Enter")
    expect(widget.frame.locator("#reach-email")).to_be_hidden()
    assert stored_details() == []
    widget.say("Kai again")
    wait_for(widget.page, 2, stored_details)
    expect(widget.frame.get_by_text("from Kai")).to_have_count(0)


def test_a_guest_chat_lasts_until_it_is_done_and_read(windows, shop, agent):
    windows.expect_outage()
    expired = make_token("shop:ivy", is_expired=True)
    widget = open_page(windows, page_of(shop, expired, "() => Promise.reject(new Error('down'))"))
    widget.call("open")
    widget.say("Ivy's question")
    assert [error["code"] for error in widget.said("error")] == ["token_failed", "unauthenticated"]
    guest = widget.user

    def read(text):
        widget.sees(text)
        mark = {"reader": guest, "seq": agent.sees(text)["seq"]}.items()
        wait_for(
            widget.page, 1, lambda: [1 for one in agent.received(Key.READ) if mark <= one.items()]
        )

    agent.say("which order?", to=guest)
    read("which order?")
    widget.page.goto(page_of(shop, make_token("shop:ivy")))
    widget.sees("which order?")  # read, but not done
    widget.close()
    agent.say("found it", to=guest)
    agent.mark_done(guest, "found it")
    widget.page.reload()
    widget.is_labelled("Open chat, 1 unread")  # done, but not read
    widget.call("open")
    read("found it")
    widget.page.reload()
    expect(widget.frame.locator("#who")).to_have_text("ivy")
    assert widget.user == "shop:ivy"


def test_a_guests_sign_in_is_reported_without_opening_the_chat(windows, shop):
    """The first report fails, so the next page repeats it."""
    windows.expect_outage()
    widget = open_page(windows, shop.origin + shop.page())
    page = widget.page
    widget.call("open")
    widget.say("I cannot sign in")
    guest = widget.user
    widget.close()
    held = []
    page.route("**/signed-in", held.append)
    page.goto(page_of(shop, make_token("shop:jon")))
    wait_for(page, 1, held)
    page.goto(shop.origin + shop.page())
    held[0].abort()
    page.unroute("**/signed-in")
    with page.expect_response("**/signed-in") as report:
        widget.call("identify", {"token": make_token("shop:jon")})
    assert report.value.ok
    assert guest.split("@")[0] in report.value.url
    page.wait_for_function(f"() => !JSON.stringify(localStorage).includes({json.dumps(guest)})")
    expect(widget.launcher).to_have_attribute("aria-expanded", "false")


def test_without_guests_the_chat_waits_for_a_token(windows, tmp_path):
    windows.expect_outage()
    (tmp_path / "shop.secret").write_text(SECRET)
    with (
        shop_server(tmp_path) as shop,
        ClusterProcesses(tmp_path, nodes=1, auth=shop.settings(identity="required")) as cluster,
    ):
        shop.nodes = cluster.urls
        shop.chat = cluster.urls[0]
        expired = make_token("shop:lou", is_expired=True)
        widget = open_page(windows, page_of(shop, expired, "() => window.token"))
        widget.wait_for("error", 2)
        widget.page.evaluate("(token) => { window.token = token; }", make_token("shop:lou"))
        widget.call("open")
        widget.say("from Lou")
        assert widget.user == "shop:lou"
        windows.close()
