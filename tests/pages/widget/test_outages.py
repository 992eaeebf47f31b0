"""The widget on a slow network, and with dead or frozen nodes."""

import contextlib
import signal

import pytest
from playwright.sync_api import Route, expect

from tests.support.browser.accessibility import passes_axe
from tests.support.browser.pages import PHONE_WIDTH_PX, Windows
from tests.support.browser.peers import Peer
from tests.support.browser.sites import AGENT, Website, open_page
from tests.support.browser.staff import Staff
from tests.support.browser.traffic import wait_for
from tests.support.freezing import freeze

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_the_frame_is_covered_while_it_loads(windows: Windows, shop: Website) -> None:
    widget = open_page(windows, shop.origin + shop.page())
    held: list[Route] = []
    widget.page.route("**/i18n/en.js", held.append)
    widget.launcher.click()
    expect(widget.frame.locator("html.hosted")).to_have_count(1)
    expect(widget.cover).to_be_visible()
    wait_for(widget.page, 1, held)
    for route in held:
        route.continue_()
    expect(widget.box).to_be_visible()
    expect(widget.cover).to_be_hidden()


def agent_at_second_node(windows: Windows, staff: Staff) -> Peer:
    """Connect the agent, retrying while the node still names the dead one."""
    while True:
        with contextlib.suppress(OSError):
            return windows.peers.agent(staff.urls[1], staff.link(AGENT))


def test_widget_fails_over_when_its_node_is_killed(
    windows: Windows, admin_shop: tuple[Website, Staff]
) -> None:
    shop, staff = admin_shop
    windows.expect_outage()
    widget = open_page(windows, shop.origin + shop.page())
    widget.launcher.click()
    widget.say("before")
    staff.cluster.kill("n1")
    widget.box.fill("meanwhile")
    widget.box.press("Enter")
    expect(widget.status).to_have_attribute("data-node", "n2")
    widget.sees("meanwhile")
    widget.close()
    agent_at_second_node(windows, staff).say("still here", to=widget.user)
    widget.is_labelled("Open chat, 1 unread")
    widget.launcher.click()
    widget.sees("still here")


def test_widget_stays_operable_while_all_nodes_are_frozen(
    windows: Windows, admin_shop: tuple[Website, Staff]
) -> None:
    """A phone can close the chat meanwhile, and loads it from whichever node answers again."""
    shop, staff = admin_shop
    windows.expect_outage()
    widget = open_page(windows, shop.origin + shop.page())
    widget.page.set_viewport_size({"width": PHONE_WIDTH_PX, "height": 844})
    expect(widget.launcher).to_be_visible()
    for name in ("n1", "n2"):
        freeze(staff.cluster.processes[name])
    widget.launcher.click()
    expect(widget.cover).to_contain_text("Connecting…")
    widget.cover.get_by_role("button", name="Close chat").click()
    expect(widget.launcher).to_be_focused()
    widget.launcher.click()
    expect(widget.cover).to_contain_text("can't be reached")
    passes_axe(widget.page)
    widget.cover.get_by_role("button", name="Try again").click()
    expect(widget.cover).to_contain_text("Connecting…")
    staff.cluster.send("n2", signal.SIGCONT)
    widget.is_new()
    expect(widget.cover).to_be_hidden()
    assert str(widget.iframe.get_attribute("src")).startswith(staff.cluster.urls[1])
