"""The desk and the customer's page on a node that has only the core's routes."""

import re
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import Page, Route, expect

from zmqchat.features.installed import ROUTES
from zmqchat.protocol.client_events import Role
from zmqchat.web.routes import Routes

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

CORE_ROUTES = Routes([])
# A later success clears an error, so they are recorded as they appear.
RECORD_ERRORS = """
window.errorsShown = [];
new MutationObserver(() => {
    for (const { textContent } of document.querySelectorAll("#problem, .toast[data-kind=bad]")) {
        if (textContent) errorsShown.push(textContent);
    }
}).observe(document, { childList: true, subtree: true });
"""


def serves(routes: Routes, url: str) -> bool:
    return any(re.fullmatch(route.pattern, urlsplit(url).path) for route in routes)


def test_a_case_from_the_question_to_done_and_reopened(windows, staff):
    missing: set[str] = set()

    def send_nowhere(route: Route) -> None:
        """The node then responds as it does to any path without a route."""
        missing.add(route.request.url.split("?")[0].rpartition("/")[2])
        route.continue_(url=f"{staff.urls[0]}/api/no-such-route")

    def prepare(page: Page) -> None:
        page.add_init_script(RECORD_ERRORS)
        page.route(lambda url: serves(ROUTES, url) and not serves(CORE_ROUTES, url), send_nowhere)

    windows.expected_error = re.compile("status of 404")  # the browser logs each one
    staff.hire("Yusuf")
    customer = windows.customer(staff.urls[0], prepare=prepare)
    desk = staff.desk(windows, staff.hire("Anna", role=Role.ADMIN), prepare=prepare)
    page = desk.page
    customer.enter("Ada")
    customer.say("where is my order?")
    desk.select("Ada")
    desk.sees("where is my order?")

    page.locator("#replies-open").click()
    expect(page.locator("#replies")).to_be_visible()
    desk.box.press("Escape")
    page.locator("#case-assign").click()
    expect(page.get_by_role("option", name="Yusuf")).to_be_visible()
    page.keyboard.press("Escape")
    desk.say("on its way")
    customer.sees("on its way")
    desk.act("Done")
    desk.return_to("Ada")

    customer.say("and when will 2 more arrive?")
    desk.sees("and when will 2 more arrive?")
    desk.say("tomorrow")
    customer.sees("tomorrow")

    assert missing >= {"labels", "replies", "workload", "topics"}
    assert page.evaluate("errorsShown") == customer.page.evaluate("errorsShown") == []
