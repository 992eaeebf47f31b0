"""The staff pages other than the desk: availability, waiting customers, and the loss of access."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.browser.pages import DeskPage
from tests.support.processes import wait_until
from zmqchat.protocol.cases import Rating
from zmqchat.protocol.client_events import Rate, Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


@pytest.fixture
def staff(start_cluster):
    return start_cluster(sessions={"agent": "one"})


def test_an_agent_stays_available_and_sees_who_waits(windows, staff):
    url, colleague = staff.urls[0], staff.peer(windows, staff.hire("Ben"))
    page = staff.page(windows, staff.hire("Anna", role=Role.ADMIN), "/numbers")
    badge = page.locator("#desk-waiting")
    expect(page.locator("#workload tr", has_text="Anna")).to_contain_text("Available")
    expect(badge).to_be_hidden()
    _, bea = (windows.peers.customer(url, name, "hi") for name in ("Ada", "Bea"))
    expect(badge).to_have_text("2")
    expect(page.get_by_role("link", name="Inbox 2 waiting")).to_be_visible()
    expect(page).to_have_title("(2) Statistics")
    colleague.request(f"/api/conversations/{bea.user}/case", {"act": "take"})
    expect(badge).to_have_text("1")

    desk = DeskPage(page.context.new_page())
    desk.page.goto(f"{url}/desk")
    desk.is_connected("n1")
    page.goto(f"{url}/settings/hours")
    expect(badge).to_have_text("1")
    windows.peers.customer(url, "Cem", "hi")
    expect(desk.page.locator("#waiting-count")).to_have_text("2")  # the desk was not replaced
    assert {head["unread"] for head in colleague.request("/api/conversations")} == {1}


def test_away_holds_across_pages(windows, staff):
    url, user = staff.urls[0], staff.hire("Anna", role=Role.ADMIN)
    windows.peers.customer(url, "Ada", "hi")
    desk = staff.desk(windows, user)
    page, status = desk.page, desk.page.locator("#away")
    with page.expect_response(lambda one: "true" in (one.request.post_data or "")):
        desk.set_status("Away")
    posts = []
    page.on("request", lambda one: "away" in (one.post_data or "") and posts.append(one))
    for path in ("/desk", "/numbers"):
        with page.expect_response(re.compile("/api/(team|workload)$")):  # follows the connection
            page.goto(url + path)
        page.keyboard.press("Shift")
        expect(status).to_have_text("Away")
    assert posts == []

    # In another browser, opening a page changes nothing, but working in it does.
    other = staff.page(windows, user, "/team")
    expect(other.locator("#away")).to_have_text("Away")
    other.keyboard.press("Shift")
    expect(status).to_have_text("Available")
    desk.set_status("Away")
    expect(other.locator("#away")).to_have_text("Away")


def test_statistics_do_not_outlive_access(windows, staff):
    windows.expected_error = re.compile("status of 40[13]|closed before the connection")
    url, admin = staff.urls[0], staff.peer(windows, staff.hire("Root", role=Role.ADMIN))
    lead = staff.hire("Lea")
    admin.request("/api/settings/team/sales", {"changes": {"name": "Sales"}})
    admin.request("/api/settings/routing/-", {"changes": {"default_team": "sales"}})
    admin.request("/api/teams/sales/members", {"user": lead, "member": True, "lead": True})
    customers = [windows.peers.customer(url, name, "hi") for name in ("Ada", "Bea")]
    page = staff.page(windows, lead, "/numbers", prepare=lambda page: page.clock.install())
    for number, customer in enumerate(customers):
        admin.say("hello", to=customer.user)
        admin.request(
            f"/api/conversations/{customer.user}/case", {"act": "done", "seen": admin.user}
        )
        customer.send(Rate(Rating.BAD, f"complaint {number}"))
        customer.say("thanks")  # stored after the rating
    page.clock.fast_forward(31_000)
    expect(page.locator("#ratings li")).to_have_count(2)

    staff.erase(customers[0].user)
    expect(page.locator("#ratings li")).to_have_count(1)
    page.route("**/api/me", lambda route: route.abort())  # the refusal alone must clear the list
    windows.expect_outage()
    admin.request("/api/teams/sales/members", {"user": lead, "member": False})

    def ratings_after_a_refresh():
        page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")
        return page.locator("#ratings li").count()

    # The page skips a refresh while an earlier request is pending.
    wait_until(lambda: not ratings_after_a_refresh(), "no ratings", state=ratings_after_a_refresh)
    page.unroute("**/api/me")
    page.clock.fast_forward(31_000)
    expect(page.locator("#problem")).to_contain_text("Only admins, team leads and auditors")
    staff.disable(lead)
    expect(page).to_have_url(re.compile("/sign-in"))
