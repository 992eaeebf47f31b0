"""What the desk's page shows of users whose node may be dead."""

import signal

import pytest
from playwright.sync_api import expect

from tests.support.browser.pages import DeskPage
from tests.support.freezing import freeze

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def shows(desk: DeskPage, name: str, presence: str, words: str) -> None:
    """Wait until a user has this presence, both visually and for screen readers."""
    expect(desk.person(name)).to_have_attribute("data-presence", presence)
    expect(desk.person(name)).to_contain_text(words)


def test_users_of_a_frozen_node_are_unknown_until_it_resumes(windows, start_cluster):
    """They may be online, and count as such, also on a page that is loaded meanwhile."""
    cluster = start_cluster(2, auth={"mode": "open"}).cluster
    first, second = cluster.urls
    desk = windows.desk(first, node=first)
    for name, url in (("Vera", first), ("Willi", second)):
        windows.peers.customer(url, name)
        shows(desk, name, "online", "online")
    windows.expect_outage()  # requests to the frozen node fail
    freeze(cluster.processes["n2"])
    shows(desk, "Willi", "unknown", "maybe online")
    desk.page.reload()
    desk.is_connected("n1")
    shows(desk, "Willi", "unknown", "maybe online")
    shows(desk, "Vera", "online", "online")
    expect(desk.total).to_contain_text("2 customer")
    cluster.send("n2", signal.SIGCONT)
    shows(desk, "Willi", "online", "online")
    expect(desk.person("Willi")).not_to_contain_text("maybe")
