"""A cross-origin site that embeds the widget, and its cluster."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Browser, BrowserContext

from tests.support.browser.contexts import new_context
from tests.support.browser.pages import Windows
from tests.support.browser.peers import Peer
from tests.support.browser.sites import AGENT, Website, shop_and_cluster
from tests.support.browser.staff import Staff
from tests.support.cluster_processes import ClusterProcesses


@pytest.fixture
def running(tmp_path: Path, windows: Windows) -> Iterator[tuple[Website, ClusterProcesses]]:
    """Run a site and its cluster."""
    with shop_and_cluster(tmp_path, port_group="shop") as both:
        yield both
        windows.close()


@pytest.fixture
def shop(running: tuple[Website, ClusterProcesses]) -> Website:
    """The site."""
    return running[0]


@pytest.fixture
def nodes(running: tuple[Website, ClusterProcesses]) -> list[str]:
    """The urls of the nodes."""
    return running[1].urls


@pytest.fixture
def context(browser: Browser) -> Iterator[BrowserContext]:
    """Open a browser context in which console errors are expected."""
    with new_context(browser) as context:
        yield context


@pytest.fixture
def agent(windows: Windows, running: tuple[Website, ClusterProcesses]) -> Peer:
    """The site's agent, connected without a page."""
    return Staff(running[1]).peer(windows, AGENT)
