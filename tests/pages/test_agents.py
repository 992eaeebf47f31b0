"""The desk in accounts mode: agent identity, failover and sign-out."""

from __future__ import annotations

import re

import pytest
from playwright.sync_api import Page, expect

from tests.pages.test_appearance import watch_toasts
from tests.pages.traffic import CASE, MESSAGE, RequestLog, Traffic, wait_for
from tests.support.browser.pages import CustomerPage, DeskPage, Prepare, Windows, steer
from tests.support.browser.staff import Staff, click_sign_out, fill_in
from tests.support.client import DESK

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

ERASED = 12
KEPT = """() => [localStorage.length, sessionStorage.length, document.cookie]"""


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


def new_customer(windows: Windows, staff: Staff, name: str, text: str) -> CustomerPage:
    """Open a customer page on the second node and write to the desk."""
    customer = windows.customer(staff.urls[1])
    customer.enter(name)
    customer.say(text)
    customer.sees(text)
    return customer


@pytest.mark.smoke
def test_desk_redirects_to_sign_in_and_back(shift: Shift, windows: Windows, staff: Staff) -> None:
    desk = windows.desk(staff.urls[0])
    desk.page.wait_for_url("**/sign-in?next=%2Fdesk")
    fill_in(desk.page, shift.agent)
    desk.page.wait_for_url("**/desk")
    expect(desk.agent).to_have_text("Anna")
    expect(desk.status).to_have_text("Connected")


@pytest.mark.smoke
def test_an_agent_writes_for_the_desk(shift: Shift, windows: Windows, staff: Staff) -> None:
    """The sender is the desk account; the agent's name appears on the page and the message."""
    customer = new_customer(windows, staff, "Mona", "anybody?")
    desk = shift.open()
    expect(desk.agent).to_have_text("Anna")
    desk.select("Mona")
    desk.sees("anybody?")
    desk.say("I am here")
    expect(desk.bubble("I am here")).to_have_class(re.compile("own"))
    customer.sees("I am here")
    expect(customer.bubble("I am here").locator(".author")).to_have_text("Anna")
    (sent,) = shift.traffic.sent(MESSAGE)
    assert (sent["sender"], sent["receiver"]) == (DESK, customer.identity["user"])
    assert shift.asked.urls("WebSocketAddress")[0].endswith(f"/{shift.agent}")


def test_the_cookie_is_kept_alive(shift: Shift) -> None:
    """The page periodically asks its node who is signed in, which renews the cookie."""
    desk = shift.open(lambda page: page.clock.install())
    before = len(shift.asked.proofs("/api/me"))
    desk.page.clock.fast_forward(3600_000)
    wait_for(desk, before + 1, lambda: shift.asked.proofs("/api/me"))


def test_customer_who_arrived_while_offline_has_a_display_name(
    shift: Shift, windows: Windows, staff: Staff
) -> None:
    """The name is loaded with the list."""
    desk = shift.open()
    shift.traffic.lets_in = lambda _wire, event: event["key"] not in {MESSAGE, CASE}
    windows.peers.customer(staff.urls[1], "Tess", "anybody?").close()
    wait_for(desk, 1, lambda: shift.traffic.received(MESSAGE))
    before = len(shift.asked.proofs("/api/conversations"))
    shift.traffic.wires[0].close()
    wait_for(desk, before + 1, lambda: shift.asked.proofs("/api/conversations"))
    desk.open_tab("All")
    expect(desk.person("Tess")).to_be_visible()


def test_done_before_the_last_message_arrives(shift: Shift, windows: Windows, staff: Staff) -> None:
    """The customer stays in the waiting list, and the agent is notified."""
    tim = windows.peers.customer(staff.urls[1], "Tim", "my tent leaks")
    desk = shift.open()
    desk.select("Tim")
    desk.sees("my tent leaks")
    shift.traffic.lets_in = lambda _wire, event: event["key"] not in {MESSAGE, CASE}
    tim.say("and the pegs?")
    done = desk.page.get_by_role("button", name="Done", exact=True)
    done.click()
    expect(desk.page.locator("#failure")).to_contain_text("The customer has written again.")
    expect(done).to_be_visible()


def test_signing_out(shift: Shift, windows: Windows, staff: Staff) -> None:
    """The node is notified; drafts are discarded only after confirmation."""
    windows.peers.customer(staff.urls[1], "Olga", "anybody?")
    desk = shift.open()
    desk.select("Olga")
    desk.box.fill("a draft")
    click_sign_out(desk.page)
    desk.page.keyboard.press("Escape")
    expect(desk.box).to_have_value("a draft")
    click_sign_out(desk.page)
    desk.page.get_by_role("button", name="Sign out anyway").click()
    desk.page.wait_for_url("**/sign-in?next=%2Fdesk")
    assert desk.page.evaluate(KEPT) == [0, 0, ""]
    (left,) = desk.page.context.cookies()  # identifies the browser but grants no access
    assert left["name"] == "zmqchat-device"
    desk.page.goto(f"{staff.urls[0]}/desk")
    desk.page.wait_for_url("**/sign-in?next=%2Fdesk")


def test_signing_out_while_own_customers_wait(shift: Shift, windows: Windows, staff: Staff) -> None:
    """The agent is warned and can cancel."""
    windows.peers.customer(staff.urls[1], "Otto", "anybody?")
    desk = shift.open()
    desk.select("Otto")
    desk.act("Take")
    expect(desk.page.locator("#case-whose")).to_have_text("Yours")
    click_sign_out(desk.page)
    question = desk.page.get_by_role("dialog", name="One of your customers is waiting.")
    question.get_by_role("button", name="Stay").click()
    expect(desk.status).to_have_text("Connected")
    click_sign_out(desk.page)
    question.get_by_role("button", name="Sign out anyway").click()
    desk.page.wait_for_url("**/sign-in?next=%2Fdesk")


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


@pytest.mark.parametrize("where", ["desk", "numbers"])
def test_another_tab_signed_in_again(
    shift: Shift, windows: Windows, staff: Staff, where: str
) -> None:
    """All tabs learn the token of the newer cookie, so their buttons keep working."""
    customer = f"Ugo {where}"
    windows.peers.customer(staff.urls[1], customer, "hello")
    desk = shift.open()
    # The other node receives no cookie.
    desk.page.route(f"{staff.urls[1]}/api/**", lambda route: route.abort())
    desk.select(customer)
    other = desk.page.context.new_page()
    other.goto(f"{staff.urls[0]}/sign-in?next=%2F{where}#link={staff.link(shift.agent)}")
    if where == "desk":
        expect(DeskPage(other).status).to_have_text("Connected")
    else:
        expect(other.locator("#problem")).not_to_be_empty()  # statistics are for admins
    desk.act("Take")
    expect(desk.page.locator("#case-whose")).to_have_text("Yours")


@pytest.mark.parametrize("again", ["the same", "somebody else"])
def test_signing_out_after_another_tab_signed_in_again(
    shift: Shift, staff: Staff, again: str
) -> None:
    """The newer cookie is removed only if it belongs to the same user."""
    desk = shift.open()
    agent = shift.agent if again == "the same" else staff.hire("Bob")
    other = desk.page.context.new_page()
    other.goto(f"{staff.urls[0]}/sign-in#link={staff.link(agent)}")
    other.wait_for_url("**/desk")
    other.close()
    click_sign_out(desk.page)
    desk.page.wait_for_url("**/sign-in*")
    desk.page.goto(f"{staff.urls[0]}/desk")
    if again == "the same":
        desk.page.wait_for_url("**/sign-in?next=%2Fdesk")
    else:
        expect(desk.agent).to_have_text("Bob")


def test_signing_out_where_no_node_can_be_reached(shift: Shift) -> None:
    """The failure is reported and the agent can retry."""
    desk = shift.open()
    desk.page.context.set_offline(True)
    click_sign_out(desk.page)
    expect(desk.page.get_by_text("You are still signed in")).to_be_visible()
    desk.page.context.set_offline(False)
    click_sign_out(desk.page)
    desk.page.wait_for_url("**/sign-in*")


@pytest.mark.parametrize("learns_it_by", ["a close", "a refusal"])
def test_signed_out_elsewhere(shift: Shift, staff: Staff, learns_it_by: str) -> None:
    """A page whose sign-in ended stops showing customers."""
    desk = shift.open()
    staff.set_password(shift.agent, "another good password")
    if learns_it_by == "a refusal":
        shift.traffic.wires[0].close()
    desk.page.wait_for_url("**/sign-in?next=%2Fdesk")


def test_erased_customer_disappears_from_the_desk(
    shift: Shift, windows: Windows, staff: Staff
) -> None:
    """The conversation is removed from the page and the lists, along with its draft."""
    user = windows.peers.customer(staff.urls[1], "Paul", "forget me").user
    windows.peers.customer(staff.urls[1], "Quen", "not me")
    desk = shift.open()
    desk.select("Paul")
    desk.sees("forget me")
    desk.box.fill("a draft for Paul")
    desk.open_tab("All")
    desk.person("Quen").hover()
    desk.page.mouse.down()  # while reordering is paused
    staff.erase(user)
    expect(desk.bubble("forget me")).to_have_count(0)
    expect(desk.person("Paul")).to_have_count(0)
    desk.page.mouse.up()
    desk.select("Quen")
    desk.sees("not me")
    assert user not in desk.page.evaluate("Object.keys(sessionStorage).join()")


def test_unspecified_erasure_reloads_the_lists(
    shift: Shift, windows: Windows, staff: Staff
) -> None:
    """Customers who are no longer listed are removed."""
    rosi = windows.peers.customer(staff.urls[1], "Rosi", "forget me")
    user = rosi.user
    rosi.close()
    windows.peers.customer(staff.urls[1], "Saul", "not me").close()
    staff.cluster.start("n3")  # it has seen none of the earlier messages
    desk = shift.open(lambda page: steer(page, staff.cluster.url_of["n3"]))
    desk.is_connected("n3")
    desk.open_tab("All")
    desk.select("Rosi")
    desk.sees("forget me")
    staff.erase(user)
    expect(desk.person("Rosi")).to_have_count(0)
    expect(desk.bubble("forget me")).to_have_count(0)
    assert {event["conversation"] for event in shift.traffic.received(ERASED)} == {None}
    desk.select("Saul")
    desk.sees("not me")
    staff.cluster.stop("n3")


def test_two_customers_with_the_same_name(shift: Shift, windows: Windows, staff: Staff) -> None:
    """Customers are shown by display name and distinguished by account.

    Each sees who answers, and keeps their identity on return.
    """
    customers = [new_customer(windows, staff, "Wang Fang", f"from {number}") for number in range(2)]
    desk = shift.open()
    expect(desk.person("Wang Fang")).to_have_count(2)
    for number, customer in enumerate(customers):
        account = customer.identity["user"]
        desk.person(account).click()
        expect(desk.selected).to_have_text("Wang Fang")
        expect(desk.page.locator("#selected-account")).to_have_text(account)
        desk.sees(f"from {number}")
        expect(desk.page.locator(".author")).to_have_text("Wang Fang")
        desk.say(f"re: {number}")
    for number, customer in enumerate(customers):
        customer.sees(f"re: {number}")
        customer.page.reload()
        customer.sees(f"re: {number}")
        assert customer.texts() == [f"from {number}", f"re: {number}"]


def test_customers_see_agent_availability(shift: Shift, windows: Windows, staff: Staff) -> None:
    """A customer who writes while no agent is available gets a receipt notice."""
    customer = new_customer(windows, staff, "Nora", "hello")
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


AS_ANOTHER_PAGE = """async () => {
    const { data: { xsrf } } = await (await fetch("/api/me")).json();
    const headers = { "X-XSRF-Token": xsrf };
    await fetch("/api/team", { method: "POST", headers, body: JSON.stringify({ away: true }) });
}"""


def test_break_applies_to_all_pages_of_an_agent(
    shift: Shift, windows: Windows, staff: Staff
) -> None:
    """Another open page follows the break until the agent becomes active there."""
    desk = shift.open()
    away = desk.page.locator("#away")
    customer = new_customer(windows, staff, "Nils", "hello")
    expect(customer.page.locator("#availability")).to_have_text("We're here")  # as broadcast to all
    desk.page.evaluate(AS_ANOTHER_PAGE)
    expect(away).to_have_text("Away")
    desk.page.keyboard.press("Shift")
    expect(away).to_have_text("Available")
