"""A page accepts no input that it would lose, however late a response arrives."""

import pytest
from playwright.sync_api import Page, Route, expect

from tests.support.browser.speech import hears
from tests.support.browser.traffic import disable_timeouts
from tests.support.processes import wait_until
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

CONTROLS = ":is(button, input, select, textarea):visible"
OTHER_PAGES = ("numbers", "team", "settings", "profile", "ops", "read-log", "welcome")


class HeldRequests:
    """Holds back a page's requests until they are released."""

    def __init__(self, page: Page, pattern: str) -> None:
        self.routes: list[Route] = []
        self._page, self._is_holding = page, True
        page.route(pattern, self._hold)

    def wait(self) -> None:
        page = self._page  # Playwright delivers requests only during a call
        wait_until(lambda: page.evaluate("true") and self.routes, "a request", state=page.content)

    def release(self) -> None:
        self._is_holding = False
        for route in self.routes:
            route.continue_()

    def _hold(self, route: Route) -> None:
        if self._is_holding:
            self.routes.append(route)
        else:
            route.continue_()


@pytest.mark.parametrize(
    ("path", "late"),
    [
        ("desk", "api/me"),
        *(pytest.param(path, "api/me", marks=pytest.mark.long) for path in OTHER_PAGES),
        pytest.param("desk", "page-desk.js", marks=pytest.mark.long),
    ],
)
def test_controls_appear_only_once_they_work(windows, staff, path, late):
    page = staff.page(windows, staff.hire("Greta", role=Role.ADMIN), "/settings/website")
    held = HeldRequests(page, f"**/{late}")
    page.goto(f"{staff.urls[0]}/{path}", wait_until="commit")
    held.wait()
    expect(page.locator("#settings-button")).to_be_attached()
    expect(page.locator(CONTROLS)).to_have_count(0)
    held.release()
    page.locator("#settings-button").click()
    expect(page.locator("#language")).to_be_visible()


def test_a_form_is_locked_while_it_is_saved(windows, staff):
    page = staff.page(windows, staff.hire("Greta", role=Role.ADMIN), "/team")
    disable_timeouts(page)
    windows.expect_outage()
    page.locator("#invite").click()
    name, role = page.locator("#display-name"), page.locator("#role")
    name.fill("Ida")
    page.locator("#account").fill(staff.hire("Taken"))
    held = HeldRequests(page, "**/api/**")
    name.press("Enter")
    held.wait()
    role.press("ArrowDown")
    name.press("x")
    name.press("Enter")
    expect(name).to_have_value("Ida")
    expect(role).to_have_value("agent")
    expect(page.locator("#cancel")).to_be_enabled()
    held.release()
    expect(page.locator("#colleague-problem")).not_to_be_empty()
    assert [route.request.method for route in held.routes].count("POST") == 1
    expect(name).to_be_focused()
    expect(name).to_be_editable()
    role.press("ArrowDown")
    expect(role).to_have_value("admin")


@pytest.mark.long
def test_a_panel_is_locked_while_it_is_sent(windows, staff):
    windows.peers.customer(staff.urls[0], "Ada", "Hello")
    desk = staff.desk(windows, staff.hire("Greta"))
    disable_timeouts(desk.page)
    desk.select("Ada")
    desk.act("Snooze")
    held, note = HeldRequests(desk.page, "**/case"), desk.page.get_by_label("Remind me")
    note.fill("Call back")
    note.press("Enter")
    held.wait()
    note.press("x")
    expect(note).to_have_value("Call back")
    held.release()
    hears(desk.page, "Ada")


@pytest.mark.long
def test_a_link_waits_for_a_pending_save(windows, staff):
    page = staff.page(windows, staff.hire("Greta"), "/profile")
    disable_timeouts(page)
    page.get_by_label("Your name, as customers").fill("Margareta")
    held = HeldRequests(page, "**/api/me**")
    page.locator(".app-header a[href='/desk']").click()
    held.wait()
    assert page.url.endswith("/profile")
    held.release()
    page.wait_for_url("**/desk")
    expect(page.locator("#agent")).to_have_text("Margareta")
