"""The desk says when it cannot reach the node, or an answer cannot reach the visitor."""

import pytest
from playwright.sync_api import expect

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

# The node refuses an upgrade at an unknown path, as a proxy would.
BLOCK_SOCKETS = """
    window.blocksSockets = true;
    window.WebSocket = class extends WebSocket {
        constructor(url, protocols) {
            super(blocksSockets ? new URL("/blocked", url) : url, protocols);
        }
    };
"""


def test_desk_without_websockets_names_the_cause_and_recovers(windows, staff):
    windows.expect_outage()
    name = staff.hire("Anna")
    page = staff.page(
        windows, name, "/desk", prepare=lambda new: new.add_init_script(BLOCK_SOCKETS)
    )
    banner = page.get_by_text("seems to block WebSockets")
    expect(banner).to_be_visible()
    expect(page.locator("#tabs .count")).to_have_text(["", "", ""])
    expect(page.locator("#away")).to_be_hidden()

    page.evaluate("blocksSockets = false; dispatchEvent(new Event('online'))")
    expect(page.locator("#mine-count")).to_have_text("0")
    expect(page.locator("#away")).to_be_visible()
    expect(banner).to_be_hidden()


def test_desk_promises_no_next_visit_after_a_sign_in(windows, staff):
    visitor = windows.peers.customer(staff.urls[0], "Gwen", "I cannot sign in")
    visitor.close()
    desk = staff.desk(windows, staff.hire("Anna"))
    desk.open_tab("All")
    desk.select("Gwen")
    outlook = desk.page.locator("#outlook")
    visitor.request(f"/api/conversations/{visitor.user}/signed-in", {})
    expect(desk.log).to_contain_text("The visitor signed in to the website")
    expect(outlook).to_contain_text("no longer sees this chat")

    visitor.request("/api/messages", {"msg": "I am back"})
    expect(outlook).to_contain_text("on the next visit")
