"""The desk's customer panel: visit details, site data, contact details and blocking."""

import json
import re
from collections.abc import Iterator
from datetime import datetime
from zoneinfo import ZoneInfo

import jwt
import pytest
from playwright.sync_api import Locator, expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.pages import DeskPage, Windows
from tests.support.browser.sites import (
    SECRET,
    Website,
    Widget,
    shop_and_cluster,
    signed_in_desk,
    who,
)
from tests.support.browser.staff import Staff
from tests.support.browser.traffic import RequestLog
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

NODES = 2


@pytest.fixture
def shop(tmp_path, windows: Windows) -> Iterator[Website]:
    """Run a site with its own users, and two nodes."""
    with shop_and_cluster(tmp_path, port_group="shop") as (shop, _):
        yield shop
        windows.close()


def identify_with_site_data() -> str:
    """Build a host page's call with both signed and unsigned data."""
    signed = json.loads(who("77", "Zoé"))
    claims = jwt.decode(signed["token"], jwt.Key.load(SECRET, "HS256"))
    claims |= {
        "email": "zoe@example.com",
        "email_verified": True,
        "fields": {"Plan": "pro", "Orders": 3},
    }
    signed["token"] = jwt.encode(claims, jwt.Key.load(SECRET, "HS256"))
    signed |= {"fields": {"Cart": "2 tents", "Voucher": "SPRING"}}
    return f'zmqchat("identify", {json.dumps(signed)})'


def test_panel_shows_visit_details_and_site_data(windows: Windows, shop: Website) -> None:
    """The page appears without its query, and signed data apart from unsigned data."""
    windows.context = {
        "locale": "de-CH",
        "timezone_id": "Asia/Tokyo",
    }
    path = shop.page(identify_with_site_data())
    widget = Widget(windows.page(f"{shop.origin}{path}?token=secret#secret"))
    widget.launcher.click()
    widget.say("where am I?")
    windows.context = {}
    hour = datetime.now(ZoneInfo("Asia/Tokyo")).hour
    desk = signed_in_desk(windows, shop.chat)
    desk.open_tab("Waiting")
    desk.page.get_by_role("tabpanel").locator(".person", has_text="where am I?").click()
    page = desk.detail("Looking at").get_by_role("link", name="The shop")
    expect(page).to_have_attribute("href", f"{shop.origin}{path}")
    expect(desk.detail("Language")).to_have_text("English")  # that of the page
    hours = "|".join(str(one % 12 or 12) for one in (hour, hour + 1))  # it may have changed since
    expect(desk.detail("Local time")).to_contain_text(re.compile(rf"\b({hours}):\d\d"))
    widget.page.evaluate("history.pushState(null, '', '/tents'); document.title = 'Tents'")
    widget.say("and now?")
    expect(desk.detail("Looking at")).to_have_text("Tents")

    expect(desk.selected).to_have_text("Zoé")
    expect(desk.page.locator("#customer-email")).to_have_text("zoe@example.comVerified")
    expect(desk.detail("Plan")).to_have_text("pro")
    expect(desk.detail("Cart")).to_have_text("2 tentsnot confirmed")
    expect(desk.detail("Cart")).to_be_visible()
    expect(desk.detail("Voucher")).to_be_hidden()
    desk.page.get_by_text("More details").click()
    expect(desk.detail("Voucher")).to_be_visible()


def test_visit_details_can_be_disabled(windows, start_cluster):
    """One key stops the browser from sending them and nodes from accepting them."""
    windows.expect_outage()
    staff = start_cluster(support={"visits": False})
    asked = RequestLog()
    customer = windows.customer(staff.urls[0], prepare=asked.prepare)
    customer.say("hello")
    customer.sees("hello")
    assert [body for body in asked.bodies("/api/customers/") if body is not None] == [{}]


def in_panel(desk: DeskPage, name: str) -> Locator:
    """Find a button beside the conversation."""
    return desk.page.get_by_role("complementary").get_by_role("button", name=name, exact=True)


def test_a_spammer_is_blocked(windows: Windows, staff: Staff) -> None:
    """All nodes reject them with a notice, even after a reload; others at the address can write."""
    windows.expect_outage()
    spammer = windows.named_customer(staff.urls[1], "Spam", "cheap watches")
    desk = staff.desk(windows, staff.hire("Anna"))
    desk.open_tab("Waiting")
    desk.page.set_viewport_size({"width": 1280, "height": 2000})  # others wait, too
    desk.select("Spam")
    expect(desk.page.locator("#customer-details")).to_have_attribute("data-load-state", "loaded")
    in_panel(desk, "Actions for this customer").click()
    desk.page.get_by_role("menuitem", name="Block…").click()
    desk.page.get_by_role("dialog").get_by_role("button", name="Block").click()
    expect(desk.page.locator("#customer-blocked")).to_have_text("Blocked: can't write to you")
    expect(desk.page.get_by_role("log")).to_contain_text("Anna blocked this customer")
    expect(desk.person("Spam")).to_have_count(0)
    for after_reload in (False, True):
        if after_reload:
            spammer.page.reload()
        expect(spammer.page.get_by_text("You can't write to us here any more.")).to_be_visible()
        expect(spammer.box).to_be_hidden()
    windows.peers.customer(staff.urls[1], "Neighbour", "an honest question")
    in_panel(desk, "Actions for this customer").click()
    desk.page.get_by_role("menuitem", name="Unblock").click()
    expect(desk.page.locator("#customer-blocked")).to_be_empty()
    spammer.page.reload()
    spammer.say("sorry")
    spammer.sees("sorry")
    expect(desk.person("Spam")).to_be_visible()


def test_agent_edits_a_customer(windows: Windows, staff: Staff) -> None:
    """A colleague on another node sees the edits."""
    windows.expect_outage()  # the invalid address is refused
    text = "请发到tom@mail.example。Not https://me@host.example/x"
    windows.peers.customer(staff.urls[0], "Tomm", text)
    anna = staff.desk(windows, staff.hire("Anna"))
    bob = staff.desk(windows, staff.hire("Bob"), node=1)
    for desk in (anna, bob):
        desk.select("Tomm")
    page = anna.page
    in_panel(anna, "Use this address").click()
    expect(bob.page.locator("#customer-email")).to_have_text(
        "tom@mail.exampleNot verified · added by your team"
    )
    expect(in_panel(anna, "Use this address")).to_be_hidden()

    in_panel(anna, "Edit the e-mail address").click()
    page.keyboard.type("tom\n")
    expect(page.locator(".customer-field")).to_contain_text("Enter an address such as")
    is_accessible(page)
    page.keyboard.press("Escape")
    expect(in_panel(anna, "Edit the e-mail address")).to_be_focused()

    page.locator("#customer-name").click()
    page.keyboard.type("Tom Quill\n")
    expect(bob.selected).to_have_text("Tom Quill")

    in_panel(anna, "Edit the e-mail address").click()
    in_panel(anna, "Remove").click()
    expect(in_panel(bob, "Add an e-mail address")).to_be_visible()
    in_panel(anna, "Actions for this customer").click()
    expect(page.locator(".customer-actions button")).to_have_count(3)  # only admins can erase


def test_admin_downloads_and_erases_a_customer(windows: Windows, start_cluster) -> None:
    windows.expect_outage()
    staff = start_cluster()
    windows.peers.customer(staff.urls[0], "Erika", "forget me")
    desk = staff.desk(windows, staff.hire("Greta", role=Role.ADMIN))
    desk.select("Erika")
    page = desk.page
    in_panel(desk, "Actions for this customer").click()
    with page.expect_download() as download:
        page.get_by_role("menuitem", name="Download their data").click()
    assert b"forget me" in download.value.path().read_bytes()
    in_panel(desk, "Actions for this customer").click()
    page.get_by_role("menuitem", name="Erase this customer").click()
    expect(page.get_by_role("dialog")).to_contain_text("1 message, 0 files")
    expect(page.get_by_role("button", name="Cancel")).to_be_focused()
    is_accessible(page)
    page.get_by_role("button", name="Erase for good").click()
    expect(desk.person("Erika")).to_have_count(0)
    expect(page.locator("#customer-known")).to_be_hidden()


def test_panel_recovers_and_a_stale_field_warns(windows: Windows, staff: Staff) -> None:
    windows.expect_outage()
    windows.peers.customer(staff.urls[0], "Stella", "hello")
    desk = staff.desk(windows, staff.hire("Anna"))
    page = desk.page
    page.route("**/api/customers/*", lambda route: route.abort())
    desk.select("Stella")
    expect(page.locator("#customer-details")).to_have_attribute("data-load-state", "failed")
    page.unroute("**/api/customers/*")
    expect(page.locator("#customer-details")).to_have_attribute("data-load-state", "loaded")

    def let_another_edit_win(route):
        route.fetch(post_data={"edit": True, "displayName": "Stella Theirs"})
        route.continue_()

    page.locator("#customer-name-edit").click()
    field = page.locator(".customer-field input")
    field.fill("Stella Mine")
    page.route(
        "**/api/customers/*",
        lambda route: let_another_edit_win(route) if route.request.post_data else route.continue_(),
    )
    field.press("Enter")
    expect(page.locator(".customer-field .problem")).to_contain_text("Stella Theirs")
    field.press("Enter")
    expect(page.locator("#customer-name")).to_have_text("Stella Mine")
