"""The desk in accounts mode: signing in and out, display names and availability."""

import json
import re
from typing import Any
from urllib.request import Request, urlopen

import pytest
from playwright.sync_api import Page, expect

from tests.support.browser.pages import DeskPage, Prepare, Windows
from tests.support.browser.speech import hears
from tests.support.browser.staff import Staff, click_sign_out, fill_in
from tests.support.browser.timers import watch_toasts
from tests.support.browser.traffic import RequestLog, Traffic, all_except, wait_for
from tests.support.client import DESK
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

NODES = 2

KEPT = """() => [localStorage.length, sessionStorage.length, document.cookie]"""
AS_ANOTHER_PAGE = """async () => {
    const { data: { xsrf } } = await (await fetch("/api/me")).json();
    const headers = { "X-XSRF-Token": xsrf };
    await fetch("/api/team", { method: "POST", headers, body: JSON.stringify({ away: true }) });
}"""


class Shift:
    """A test's own agent and desk page, with recorded requests and traffic."""

    def __init__(self, windows: Windows, staff: Staff) -> None:
        self.agent = staff.hire("Anna")
        self.asked = RequestLog()
        self.traffic = Traffic()
        self._windows = windows
        self._staff = staff

    def open(self, prepare: Prepare | None = None) -> DeskPage:
        """Sign in on the first node, and wait for the desk to be connected."""

        def watch(page: Page) -> None:
            self.asked.prepare(page)
            self.traffic.prepare(page)
            if prepare is not None:
                prepare(page)

        desk = self._staff.desk(self._windows, self.agent, prepare=watch)
        expect(desk.status).to_have_text("Connected")
        return desk


@pytest.fixture
def shift(windows: Windows, staff: Staff) -> Shift:
    """Prepare an agent's page."""
    windows.expect_outage()
    return Shift(windows, staff)


def test_desk_asks_to_sign_in_and_stays_signed_in(
    shift: Shift, windows: Windows, staff: Staff
) -> None:
    """The page periodically asks its node who is signed in, which renews the cookie."""
    desk = windows.desk(staff.urls[0], prepare=lambda page: page.clock.install())
    desk.page.wait_for_url("**/sign-in?next=%2Fdesk")
    fill_in(desk.page, shift.agent)
    desk.page.wait_for_url("**/desk")
    expect(desk.agent).to_have_text("Anna")
    expect(desk.status).to_have_text("Connected")

    shift.asked.prepare(desk.page)
    desk.page.clock.fast_forward(3600_000)
    wait_for(desk, 1, lambda: shift.asked.proofs("/api/me"))


def test_names_are_shown_and_accounts_are_addressed(
    shift: Shift, windows: Windows, staff: Staff
) -> None:
    """Namesakes are kept apart, also on return; an agent writes from the desk account."""
    customer = windows.named_customer(staff.urls[1], "Wang Fang", "from 0")
    namesake = windows.peers.customer(staff.urls[1], "Wang Fang", "from 1")
    accounts = [customer.identity["user"], namesake.user]
    desk = shift.open()
    expect(desk.agent).to_have_text("Anna")
    expect(desk.person("Wang Fang")).to_have_count(2)
    for number, account in enumerate(accounts):
        desk.person(account).click()
        expect(desk.selected).to_have_text("Wang Fang")
        expect(desk.page.locator("#selected-account")).to_have_text(account)
        desk.sees(f"from {number}")
        expect(desk.page.locator(".author")).to_have_text("Wang Fang")
        desk.say(f"re: {number}")
        desk.sees(f"re: {number}")
        expect(desk.bubble(f"re: {number}")).to_have_class(re.compile("own"))
    sent = [(one["sender"], one["receiver"]) for one in shift.traffic.sent(Key.MESSAGE)]
    assert sent == [(DESK, account) for account in accounts]
    assert shift.asked.urls("WebSocketAddress")[0].endswith(f"/{shift.agent}")

    namesake.sees("re: 1")
    assert namesake.texts() == ["from 1", "re: 1"]
    customer.sees("re: 0")
    expect(customer.bubble("re: 0").locator(".author")).to_have_text("Anna")
    customer.page.reload()
    customer.sees("re: 0")
    assert customer.texts() == ["from 0", "re: 0"]


def test_customer_who_arrived_while_offline_has_a_display_name(
    shift: Shift, windows: Windows, staff: Staff
) -> None:
    """The name comes with the replayed row."""
    desk = shift.open()
    broken = shift.traffic.wires[0]
    shift.traffic.lets_in = lambda wire, _event: wire is not broken
    windows.peers.customer(staff.urls[1], "Tess", "anybody?").close()
    wait_for(desk, 1, lambda: shift.traffic.received(Key.MESSAGE))
    broken.close()
    desk.open_tab("All")
    expect(desk.person("Tess")).to_be_visible()


def test_done_is_refused_if_a_message_has_not_arrived_yet(
    shift: Shift, windows: Windows, staff: Staff
) -> None:
    """The customer stays in the waiting list, and the agent is notified."""
    tim = windows.peers.customer(staff.urls[1], "Tim", "my tent leaks")
    desk = shift.open()
    desk.select("Tim")
    desk.sees("my tent leaks")
    shift.traffic.lets_in = all_except(Key.MESSAGE, Key.CASE)
    tim.say("and the pegs?")
    done = desk.page.get_by_role("button", name="Done", exact=True)
    desk.close_unanswered()
    hears(desk.page, "The customer has written again.")
    expect(done).to_be_visible()


def test_sign_out_asks_first_and_leaves_no_data(
    shift: Shift, windows: Windows, staff: Staff
) -> None:
    """A draft or a running chat needs confirmation; a failure is reported for a retry."""
    windows.peers.customer(staff.urls[1], "Olga", "anybody?")
    desk = shift.open()
    anyway = desk.page.get_by_role("button", name="Sign out anyway")
    desk.select("Olga")
    desk.box.fill("a draft")
    click_sign_out(desk.page)
    expect(anyway).to_be_visible()
    desk.page.keyboard.press("Escape")
    expect(desk.box).to_have_value("a draft")

    desk.box.fill("")
    desk.act("Take")
    expect(desk.page.locator("#case-whose")).to_have_text("Yours")
    click_sign_out(desk.page)
    question = desk.page.get_by_role("dialog", name="You have 1 running chat.")
    question.get_by_role("button", name="Stay").click()
    expect(desk.status).to_have_text("Connected")

    desk.box.fill("a draft")
    desk.page.context.set_offline(True)
    click_sign_out(desk.page)
    anyway.click()
    expect(desk.page.get_by_text("You are still signed in")).to_be_visible()

    desk.page.context.set_offline(False)
    click_sign_out(desk.page)
    anyway.click()
    desk.page.wait_for_url("**/sign-in?next=%2Fdesk")
    assert desk.page.evaluate(KEPT) == [0, 0, ""]
    (left,) = desk.page.context.cookies()  # identifies the browser but grants no access
    assert left["name"] == "zmqchat-device"


def test_sign_out_in_another_tab_clears_conversations(
    shift: Shift, windows: Windows, staff: Staff
) -> None:
    windows.peers.customer(staff.urls[1], "Pia", "only for the desk")
    desk = shift.open()
    desk.select("Pia")
    desk.sees("only for the desk")
    desk.box.fill("a draft")
    other = DeskPage(desk.page.context.new_page())
    other.page.goto(desk.page.url)
    click_sign_out(other.page)
    other.page.get_by_role("button", name="Sign out anyway").click()  # drafts are shared
    for page in (other.page, desk.page):
        page.wait_for_url("**/sign-in?next=%2Fdesk")
        assert page.evaluate(KEPT) == [0, 0, ""]


def test_desk_keeps_working_after_a_sign_in_in_another_tab(
    shift: Shift, windows: Windows, staff: Staff
) -> None:
    """All tabs learn the token of the newer cookie, so their buttons and sign-out keep working."""
    desk = shift.open()
    # The other node receives no cookie.
    desk.page.route(f"{staff.urls[1]}/api/**", lambda route: route.abort())
    for where in ("desk", "numbers"):
        windows.peers.customer(staff.urls[1], f"Ugo {where}", "hello")
        desk.select(f"Ugo {where}")
        other = desk.page.context.new_page()
        other.goto(f"{staff.urls[0]}/sign-in?next=%2F{where}#link={staff.link(shift.agent)}")
        if where == "desk":
            expect(DeskPage(other).status).to_have_text("Connected")
        else:
            expect(other.locator("#problem")).not_to_be_empty()  # statistics are for admins
        desk.act("Take")
        expect(desk.page.locator("#case-whose"), where).to_have_text("Yours")
        other.close()

    click_sign_out(desk.page)
    desk.page.get_by_role("button", name="Sign out anyway").click()
    desk.page.wait_for_url("**/sign-in*")
    desk.page.goto(f"{staff.urls[0]}/desk")
    desk.page.wait_for_url("**/sign-in?next=%2Fdesk")


def test_sign_out_keeps_another_agents_newer_cookie(shift: Shift, staff: Staff) -> None:
    desk = shift.open()
    link = staff.link(staff.hire("Bob"))
    assert desk.page.request.post(f"{staff.urls[0]}/api/sign-in", data={"link": link}).ok
    click_sign_out(desk.page)
    desk.page.wait_for_url("**/sign-in*")
    desk.page.goto(f"{staff.urls[0]}/desk")
    expect(desk.agent).to_have_text("Bob")


@pytest.mark.parametrize("learns_it_by", ["a close", "a refusal"])
def test_a_password_change_signs_the_desk_out(
    shift: Shift, staff: Staff, learns_it_by: str
) -> None:
    desk = shift.open()
    staff.set_password(shift.agent, "another good password")
    if learns_it_by == "a refusal":
        shift.traffic.wires[0].close()
    desk.page.wait_for_url("**/sign-in?next=%2Fdesk")
    expect(desk.page.locator("#problem")).to_contain_text("You were signed out")


def test_another_agents_sign_in_hides_the_desk_and_keeps_its_draft(
    shift: Shift, windows: Windows, staff: Staff
) -> None:
    windows.peers.customer(staff.urls[1], "Ida", "hello")
    desk = shift.open()
    desk.select("Ida")
    desk.box.fill("half an answer")
    other = DeskPage(desk.page.context.new_page())
    staff.sign_in(other.page, staff.hire("Bob"))
    other.page.goto(desk.page.url)
    expect(desk.page.locator("#problem")).to_contain_text("You were signed out")
    other.sees("hello")
    expect(other.box).to_have_value("")

    staff.sign_in(other.page, shift.agent)
    other.page.reload()
    expect(other.box).to_have_value("half an answer")


def test_customers_and_other_pages_follow_the_away_status(
    shift: Shift, windows: Windows, staff: Staff
) -> None:
    """A customer who writes while no agent is available gets a receipt notice."""
    customer = windows.named_customer(staff.urls[1], "Nora", "hello")
    said = customer.page.locator("#availability")
    desk = shift.open()
    expect(said).to_have_text("We're here")
    watch_toasts(desk.page)
    desk.set_status("Away")
    wait_for(desk, 1, lambda: desk.page.evaluate("window.toasts"))
    assert desk.page.evaluate("window.toasts[0]").startswith("You are away.")
    expect(said).to_have_text("We'll be back soon")
    expect(customer.log).to_contain_text("Your message has arrived.")  # just before that
    customer.say("anybody?")
    expect(customer.log).to_contain_text("Your message has arrived. We'll be back soon.")
    desk.set_status("Available")
    expect(said).to_have_text("We're here")

    away = desk.page.locator("#away")
    away.blur()  # input on the status button does not count as activity
    desk.page.evaluate(AS_ANOTHER_PAGE)
    expect(away).to_have_text("Away")
    desk.page.keyboard.press("Shift")  # activity on this page ends the break of another
    expect(away).to_have_text("Available")


def test_customer_who_writes_by_rest_has_a_display_name(windows: Windows, staff: Staff) -> None:
    """The desk was already open, so neither a list nor a presence update supplied it."""

    def post(path: str, body: object, token: str = "") -> Any:
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {token}"}
        request = Request(f"{staff.urls[0]}{path}", json.dumps(body).encode(), headers)
        if not token:
            request.remove_header("Authorization")
        with urlopen(request) as answer:
            return json.load(answer)["data"]

    desk = staff.desk(windows, staff.hire("Anna"))
    expect(desk.total).to_contain_text("online")
    token = post("/api/identity", {"displayName": "Rita Rest"})["token"]
    post("/api/messages", {"msg": "where is my order?"}, token)
    desk.open_tab("All")
    expect(desk.person("Rita Rest")).to_contain_text("where is my order?")
