"""A real Chromium, and real nodes for it to talk to.

Each test has its own nodes and database. `urls` and `staff` start one node unless the file sets
``NODES``; `start_cluster` takes other settings.

The browser lives for this package only: while Playwright is started, its event loop counts as
running, and the asyncio tests of other packages could not start theirs.
"""

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
from playwright.sync_api import Browser, Page

from tests.outbound.smtp_server import SmtpServer
from tests.pages.mail.server import mail_section, trusted_mail_server
from tests.support.browser import chromium
from tests.support.browser.contexts import ContextPool
from tests.support.browser.pages import Windows
from tests.support.browser.sites import Website, shop_and_cluster
from tests.support.browser.staff import Staff
from tests.support.cluster_processes import ClusterProcesses
from tests.support.mail_servers import MailServers
from tests.support.mail_servers.accounts import Account
from zmqchat.protocol.client_events import Role

ACCOUNTS = {"mode": "accounts"}


@pytest.fixture(scope="package")
def browser() -> Iterator[Browser]:
    """Start the system's Chromium."""
    with chromium() as browser:
        if browser is None:
            pytest.skip("chromium is missing")
        yield browser


@pytest.fixture(scope="package")
def contexts(browser: Browser) -> ContextPool:
    return ContextPool(browser)


@pytest.fixture
def windows(browser: Browser, contexts: ContextPool) -> Iterator[Windows]:
    """Open windows, each with its own cookies and storage, and close them after the test.

    A script that failed or broke the Content-Security-Policy in one of them fails the test.
    """
    opened = Windows(browser, contexts)
    yield opened
    opened.close()
    print(*opened.console, sep="\n")  # noqa: T201 - pytest shows it if the test failed
    assert opened.complaints == []


@pytest.fixture
def node_count(request: pytest.FixtureRequest) -> int:
    return int(getattr(request.module, "NODES", 1))


@pytest.fixture
def urls(start_cluster: Callable[..., Staff], node_count: int) -> list[str]:
    """Start nodes in open mode."""
    return start_cluster(node_count, auth={"mode": "open"}).urls


@pytest.fixture
def staff(start_cluster: Callable[..., Staff], node_count: int) -> Staff:
    """Start nodes in accounts mode."""
    return start_cluster(node_count)


@pytest.fixture
def mailing_staff(
    mail_server: SmtpServer, start_cluster: Callable[..., Staff], tmp_path: Path
) -> Staff:
    """Start a node that has a mail server, and so asks customers for their address."""
    return start_cluster(mail=mail_section(mail_server, tmp_path))


@pytest.fixture
def mailbox(shared_mail_servers: MailServers) -> Account:
    """Create an empty mailbox for the desk."""
    return shared_mail_servers.account("support")


@pytest.fixture
def mail_server(tmp_path: Path) -> Iterator[SmtpServer]:
    with trusted_mail_server(tmp_path) as server:
        yield server


@pytest.fixture
def start_cluster(tmp_path: Path, windows: Windows) -> Iterator[Callable[..., Staff]]:
    """Start nodes with these keys in nodes.yaml; the default is accounts mode.

    Clusters without sites share their ports, so that the browser keeps its compiled scripts.
    The windows close before the nodes stop, since open pages would log failed reconnects.
    """
    with ExitStack() as stack:

        def start(nodes: int = 1, **keys: Any) -> Staff:
            auth = keys.setdefault("auth", ACCOUNTS)
            if "sites" not in auth:
                keys.setdefault("port_group", auth["mode"])
            return Staff(stack.enter_context(ClusterProcesses(tmp_path, nodes=nodes, **keys)))

        yield start
        windows.close()


@pytest.fixture(scope="module")
def page(
    browser: Browser, contexts: ContextPool, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Page]:
    """Open a page in which the tests of a file import single modules; they store nothing."""
    with ClusterProcesses(tmp_path_factory.mktemp("node"), nodes=1) as cluster:
        windows = Windows(browser, contexts)
        yield windows.customer(cluster.urls[0]).page
        windows.close()
    assert windows.complaints == []


@pytest.fixture
def admin_shop(tmp_path: Path, windows: Windows) -> Iterator[tuple[Website, Staff]]:
    """Run a site and two nodes, whose agent is an admin; new ports let it change the site."""
    with shop_and_cluster(tmp_path, role=Role.ADMIN) as (shop, cluster):
        yield shop, Staff(cluster)
        windows.close()
