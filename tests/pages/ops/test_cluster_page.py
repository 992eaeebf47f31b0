"""The cluster page for admins: status, connected users and node failures."""

import re
from collections.abc import Callable
from typing import Any

import pytest
from playwright.sync_api import Page, expect

from tests.pages.weight import MAX_PAGE_BYTES, Wire
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.pages import PHONE_WIDTH_PX
from tests.support.browser.phones import PHONE, SMALL_PHONE
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_admin_monitors_the_cluster(windows, start_cluster):
    """The admin disconnects a customer and sees a killed and a stopped node; also on a phone."""
    staff = start_cluster(3)
    windows.expect_outage()
    customer = windows.customer(staff.urls[1])
    customer.enter("Kiran")
    wire = Wire()
    cleo = staff.hire("Cleo", role=Role.ADMIN)
    staff.peer(windows, cleo)
    page = staff.page(windows, cleo, "/ops", prepare=wire.tap)
    user = customer.identity["user"]
    row = page.get_by_role("region", name="Who is connected").get_by_role("row", name=user)
    expect(row.get_by_role("cell").nth(1)).to_have_text(re.compile("^n[123]$"))
    assert wire.bytes <= MAX_PAGE_BYTES, f"{wire.bytes} bytes"
    expect(page.locator("#sessions tr", has_text=cleo)).to_have_count(2)
    expect(page.locator("#totals > *", has_text="Agents")).to_have_text(re.compile(r"^\D*1\D*$"))
    row.get_by_role("button").click()
    page.get_by_role("dialog").get_by_role("button", name="Disconnect").click()
    expect(page.get_by_text(f"Ended a connection of {user}.")).to_be_visible()
    expect(customer.page.get_by_role("button", name="Connect again")).to_be_visible()
    expect(row).to_have_count(0)
    staff.cluster.kill("n3")
    expect(page.get_by_text("n3 is not responding: cannot be reached")).to_be_visible()
    nodes = page.get_by_role("region", name="Nodes")
    expect(nodes.get_by_role("row", name="n3").get_by_role("cell").first).to_have_text("silent")
    expect(page.locator("#troubles")).to_contain_text("What to do: start it: systemctl start")
    expect(page.locator("#troubles code").first).to_have_text("systemctl start zmqchat@n3")
    silent_since = nodes.get_by_role("row", name="n3").get_by_role("cell").nth(2)
    expect(silent_since).to_have_text(re.compile(r"\d:\d\d"))
    is_accessible(page)
    page.set_viewport_size(PHONE)
    is_accessible(page)
    assert page.evaluate("document.documentElement.scrollWidth") == PHONE_WIDTH_PX
    staff.cluster.start("n3")
    staff.cluster.stop("n3")
    expect(page.get_by_text("n3 is not running", exact=True)).to_be_visible()
    staff.cluster.kill("n1")  # which served the page
    expect(page.get_by_text("n1 is not responding: cannot be reached")).to_be_visible()
    expect(page.get_by_role("button", name="Stop: n2")).to_be_visible()
    expect(page.locator("#sessions")).not_to_contain_text("n1")
    expect(page.locator("#stale")).to_be_empty()
    page.route("**/api/cluster", lambda route: route.abort())  # as if the database were gone too
    expect(page.locator("#outage")).to_contain_text("lost its database")
    staff.cluster.kill("n2")
    expect(page.locator("#outage")).to_contain_text(re.compile("No node responds.*zmqchat status"))
    expect(page.get_by_text("The figures below are old. Last update:")).to_be_visible()
    expect(page.locator("#ops").get_by_role("button")).to_have_count(0)
    expect(nodes.get_by_role("row", name="n2").get_by_role("cell").first).to_have_text("?")
    is_accessible(page)


def test_socket_moves_to_another_node(windows, start_cluster):
    """The admin stays connected, although the node that accepts the cookie is dead."""
    staff = start_cluster(2)
    windows.expect_outage()
    cleo = staff.hire("Cleo", role=Role.ADMIN)

    def pin_socket(page: Page) -> None:
        """A lookup with ``via`` names the node that responds to it."""
        page.route(
            "**/getWebSocketAddress/*",
            lambda route: route.continue_(url=route.request.url.split("?")[0] + "?via=1"),
        )

    page = staff.page(windows, cleo, "/ops", prepare=pin_socket)
    node = page.locator("#sessions tr", has_text=cleo).get_by_role("cell").nth(1)
    expect(node).to_have_text("n1")
    staff.cluster.kill("n1")
    expect(node).to_have_text("n2")
    expect(page.locator("#disconnected")).to_be_empty()
    expect(page.locator("#nodes").get_by_role("link")).to_have_attribute(
        "href", f"{staff.urls[1]}/ops"
    )


def test_report_of_a_stop_ends_when_the_node_is_back(windows, start_cluster):
    staff = start_cluster(2)
    windows.expect_outage()
    page = staff.page(windows, staff.hire("Cleo", role=Role.ADMIN), "/ops")
    page.get_by_role("button", name="Stop: n2").click()
    page.get_by_role("dialog").get_by_role("button", name="Stop").click()
    expect(page.locator("#done")).to_contain_text("n2 sends its clients elsewhere")
    staff.cluster.processes["n2"].wait()
    staff.cluster.start("n2")
    expect(page.locator("#done")).to_be_empty()


def change_status(page: Page, change: Callable[[dict[str, Any]], None]) -> None:
    """Edit each cluster status before the page receives it."""
    body = page.evaluate("fetch('/api/cluster').then((response) => response.json())")
    change(body["data"])
    page.route("**/api/cluster", lambda route: route.fulfill(json=body))


def test_failing_nodes_are_marked(windows, staff):
    """One node cannot write. The other one died before the first one started."""

    def break_nodes(status: dict[str, Any]) -> None:
        [node] = status["nodes"]
        node["status"] |= {"database": "locked", "forwarders": {"f": True}}
        node["status"]["hears"] = {"n9": "unheard"}
        status["nodes"].append(node | {"name": "n9", "since": "2026-01-01", "status": None})
        problem = {"kind": "unheard", "detail": "c", "text": "", "cause": "f is down"}
        status["troubles"] = [
            {"kind": "forwarder", "subject": "f", "detail": "a, b", "text": "f is down"},
            *(problem | {"subject": name} for name in "ab"),
        ]

    page = staff.page(windows, staff.hire("Cleo", role=Role.ADMIN), "/ops")
    change_status(page, break_nodes)
    running, silent = (page.locator("#nodes tr").nth(row).locator("td") for row in (0, 1))
    expect(running.first).to_have_text("database problem")
    expect(silent.nth(2)).to_have_text(re.compile(r"before .*\d:\d\d"))
    expect(page.locator("#map circle.bad")).to_have_count(2)
    centre = page.locator("#map circle.good").get_attribute("cy")
    expect(page.locator("#map line.bad")).to_have_attribute("y2", centre)  # ends at the forwarder
    expect(page.locator("#troubles small")).to_contain_text("from c; b is not receiving")


def test_german_phone_shows_whole_tables(windows, staff):
    windows.context = {"locale": "de", "viewport": SMALL_PHONE}
    page = staff.page(windows, staff.hire("Cleo", role=Role.ADMIN), "/ops")
    expect(page.locator("#sessions td").nth(2)).to_have_text("< 1 Min.")
    expect(page.locator(".chart strong").first).to_have_text("0,0")
    for table in page.locator(".table").all():
        assert table.evaluate("(table) => table.scrollWidth - table.clientWidth") == 0


def test_an_older_node_and_a_lost_database(windows, staff):
    """An older node sends no advice. One without a database cannot check the admin's sign-in."""
    windows.expect_outage()
    page = staff.page(windows, staff.hire("Cleo", role=Role.ADMIN), "/ops")
    expect(page.get_by_text("No problems.")).to_be_visible()
    page.route("**/api/cluster", lambda route: route.fulfill(status=503, json={"code": 0}))
    expect(page.locator("#outage")).to_contain_text(re.compile("lost its database.*zmqchat doctor"))
    expect(page.get_by_text("No problems.")).to_be_hidden()
    problem = {"kind": "silent", "subject": "n9", "detail": "refused", "text": "n9 is silent"}
    node = {"name": "n9", "url": staff.urls[0], "since": "2026-01-01T00:00:00Z", "status": None}
    old = {"code": 1, "data": {"troubles": [problem], "nodes": [node]}}
    page.route("**/api/cluster", lambda route: route.fulfill(json=old))
    expect(page.locator("#troubles")).to_have_text(
        "n9 is not responding: refused", use_inner_text=True
    )
    expect(page.locator("#nodes td").nth(2)).to_have_text("\N{EN DASH}")
    expect(page.locator("#outage")).to_be_empty()


def test_cluster_page_is_for_admins(windows, staff):
    """Agents get an explanation."""
    page = staff.page(windows, staff.hire("Cleo"), "/ops")
    expect(page.get_by_role("alert")).to_have_text("Only admins can see how the cluster does.")
