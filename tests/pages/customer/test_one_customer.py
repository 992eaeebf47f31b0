"""The widget and the full page under one domain, over HTTPS, with nodes behind one address."""

import contextlib
import functools
import http.server
import ssl
import threading

import pytest
from playwright.sync_api import expect

from tests.support.balancers import BalancedCluster, require_program
from tests.support.browser.pages import CustomerPage
from tests.support.browser.sites import SECRET, Website, Widget, who
from tests.support.browser.traffic import disable_timeouts, wait_for
from tests.support.certificates import make_authority

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

DOMAIN = "shop.localhost"  # browsers resolve its names themselves


@contextlib.contextmanager
def serve_shop(folder):
    make_authority(folder, "shop")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(folder / "shop.pem", folder / "shop.key")
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=folder)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        server.socket = tls.wrap_socket(
            server.socket, server_side=True, do_handshake_on_connect=False
        )
        threading.Thread(target=server.serve_forever).start()
        shop = Website(folder, server.server_port)
        shop.origin = f"https://www.{DOMAIN}:{server.server_port}"
        try:
            yield shop
        finally:
            server.shutdown()


@pytest.fixture
def shop(tmp_path, windows):
    program = require_program("nginx")
    (tmp_path / "shop.secret").write_text(SECRET)
    (tmp_path / "pages").mkdir()
    windows.context = {"ignore_https_errors": True}
    windows.expect_outage()  # *Forget* makes nodes refuse requests
    with (
        serve_shop(tmp_path / "pages") as shop,
        BalancedCluster(tmp_path, program, host=f"chat.{DOMAIN}", auth=shop.settings()) as cluster,
    ):
        shop.chat, shop.nodes = cluster.url, [cluster.url]
        yield shop
        windows.close()


def is_sharing(response):
    return '"share"' in (response.request.post_data or "")


def open_full_page(widget, shop):
    page = widget.page.context.new_page()
    page.goto(shop.chat)
    return CustomerPage(page)


def starts_over(customer):
    expect(customer.page.locator(".message")).to_have_count(0)
    expect(customer.status).to_have_text("Connected")
    expect(customer.box).to_have_value("")
    expect(customer.page.locator(".message")).to_have_count(0)


def test_a_guest_has_one_conversation_and_leaves_it_in_either_place(windows, shop):
    widget = Widget(windows.page(shop.origin + shop.page('zmqchat("shutdown"); zmqchat("boot")')))
    context = widget.page.context
    expect(widget.launcher).to_be_visible()
    assert context.cookies() == []
    widget.page.goto(shop.origin + shop.page())
    with widget.page.expect_response(is_sharing):
        widget.launcher.click()
    widget.say("from the widget")
    customer = open_full_page(widget, shop)
    customer.sees("from the widget")
    (readable,) = (one for one in context.cookies() if not one["httpOnly"])
    assert readable["domain"] == f".{DOMAIN}"
    assert all(one["name"].startswith("__Host-") for one in context.cookies() if one != readable)

    context.clear_cookies()
    for page in (widget.page, customer.page):
        page.reload()
    widget.sees("from the widget")
    customer.sees("from the widget")
    customer.box.fill("a draft")
    with customer.page.expect_response(is_sharing):
        widget.call("shutdown")
    starts_over(customer)
    customer.say("from the next person")
    customer.sees("from the next person")

    # After declined consent, the call ends no guest's chat.
    manual = 'data-site="shop" data-boot="manual"'
    widget.page.goto(shop.origin + shop.page('zmqchat("shutdown")', data=manual))
    widget.page.wait_for_function("() => window['zmqchat:running']")
    widget.call("boot")
    widget.launcher.click()
    widget.sees("from the next person")
    expect(widget.bubble("from the widget")).to_have_count(0)

    # No node learns of this, so only the mark can close the widget.
    customer.page.route("**/forget*", lambda route: route.abort())
    customer.forget()
    expect(widget.launcher).to_have_attribute("aria-expanded", "false")
    widget.launcher.click()
    widget.is_new()


def test_an_open_empty_widget_takes_the_customer_whom_another_place_shares(windows, shop):
    widget = Widget(windows.page(shop.origin + shop.page()))
    context = widget.page.context
    customer = open_full_page(widget, shop)
    customer.say("from the full page")
    customer.sees("from the full page")
    customer.page.close()
    context.clear_cookies()  # so that the widget starts with a visitor of its own
    with widget.page.expect_response(is_sharing):
        widget.launcher.click()
    widget.is_new()

    customer = open_full_page(widget, shop)
    widget.sees("from the full page")
    widget.say("from the widget")
    customer.sees("from the widget")


def test_the_full_page_finishes_sharing_before_it_adds_the_site_to_its_address(windows, shop):
    def hold_sharing(route):
        return held.append(route) if is_sharing(route) else route.fallback()

    widget, held, loads = Widget(windows.page(shop.origin + shop.page())), [], []
    customer = open_full_page(widget, shop)
    customer.say("hello")
    customer.sees("hello")
    page = customer.page
    page.context.clear_cookies()
    disable_timeouts(page)
    page.route("**/api/visitor-cookie", hold_sharing)
    page.on("request", lambda one: one.is_navigation_request() and loads.append(one.url))
    page.goto(shop.chat, wait_until="commit")
    wait_for(page, 1, held)
    page.evaluate("0")  # a reload would have begun in the same task as the request
    assert loads == [f"{shop.chat}/"]
    held[0].fallback()
    expect(page).to_have_url(f"{shop.chat}/?site=shop")
    customer.sees("hello")


def test_shutdown_before_boot_ends_the_stored_guest_though_the_tag_names_no_site(windows, shop):
    widget = Widget(windows.page(shop.origin + shop.page()))
    with widget.page.expect_response(is_sharing):
        widget.launcher.click()
    widget.say("from the widget")
    customer = open_full_page(widget, shop)
    customer.sees("from the widget")
    widget.page.goto(shop.origin + shop.page('zmqchat("shutdown")', data='data-boot="manual"'))
    starts_over(customer)
    assert widget.kept() == []


def test_a_users_question_reaches_her_account_until_she_signs_out(windows, shop):
    widget = Widget(windows.page(shop.origin + shop.page()))
    expect(widget.launcher).to_be_visible()
    with widget.page.expect_response(is_sharing):
        widget.page.evaluate(f'zmqchat("identify", {who("7", "Ann")})')
    customer = open_full_page(widget, shop)
    customer.say("from the help centre")
    widget.launcher.click()
    widget.sees("from the help centre")

    widget.page.goto(shop.origin + shop.page())  # names nobody
    expect(widget.launcher).to_be_visible()
    customer.page.reload()
    customer.sees("from the help centre")
    customer.box.fill("a draft")
    with customer.page.expect_navigation():
        widget.page.evaluate('localStorage.clear(); zmqchat("identify", null)')
    starts_over(customer)
