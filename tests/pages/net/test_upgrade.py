"""Pages while nodes are upgraded behind one address, where any request may reach any node."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Page, Response, Route, expect

from tests.support.browser.pages import Windows
from tests.support.cluster_processes import ClusterProcesses
from tests.support.database_clusters import HAPROXY, is_listening
from tests.support.ports import free_ports
from tests.support.processes import Process, wait_until
from tests.support.releases import LAST, by_release, unpack

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

# Which node serves documents, and which serves their scripts and styles.
WAYS = {"old, new": ("old", "new"), "new, old": ("new", "old"), "any": ("any", "any")}
BALANCER = """
defaults
    mode http
    timeout connect 5s
    timeout client 60s
    timeout server 60s
backend old
    server n1 {old}
backend new
    server n2 {new}
backend any
    balance roundrobin
    server n1 {old}
    server n2 {new}
"""
ENTRANCE = """
frontend entrance{port}
    bind 127.0.0.1:{port}
    use_backend {files} if {{ path_beg /pages/ }}
    default_backend {documents}
"""


@pytest.fixture(scope="module")
def source(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Unpack the last release."""
    folder = tmp_path_factory.mktemp(LAST)
    unpack(folder)
    return folder


@pytest.fixture
def entrances(source: Path, tmp_path: Path, windows: Windows) -> Iterator[dict[str, str]]:
    """Run a node of the last release and one of this version, also behind a load balancer."""
    if HAPROXY is None:
        pytest.skip("haproxy is missing")
    ports = free_ports(len(WAYS))
    urls = [f"http://127.0.0.1:{port}" for port in ports]

    own_argv = by_release(source, {"n2"})
    with ClusterProcesses(tmp_path, own_argv=own_argv, allowed_origins=urls) as cluster:
        old, new = (url.removeprefix("http://") for url in cluster.urls)
        text = BALANCER.format(old=old, new=new)
        for port, (documents, files) in zip(ports, WAYS.values(), strict=True):
            text += ENTRANCE.format(port=port, documents=documents, files=files)
        (tmp_path / "haproxy.cfg").write_text(text)
        with Process(
            tmp_path / "haproxy.log", (HAPROXY, "-db", "-f", str(tmp_path / "haproxy.cfg"))
        ):
            wait_until(lambda: all(map(is_listening, ports)), "the balancer", state=lambda: ports)
            yield dict(zip((*WAYS, "old", "new"), (*urls, *cluster.urls), strict=True))
            windows.close()


@pytest.mark.parametrize(
    ("way", "connected"),
    [("old, new", "new"), ("new, old", "old"), pytest.param("any", None, marks=pytest.mark.large)],
)
def test_pages_get_their_files_from_and_chat_through_the_other_version(
    windows: Windows, entrances: dict[str, str], way: str, connected: str | None
) -> None:
    """Whichever node the balancer picks; files of other versions are never cacheable."""
    others: list[str] = []

    def check(response: Response) -> None:
        is_file = re.search("/pages/v[0-9a-f]+/", response.url)
        if is_file and "immutable" not in response.headers.get("cache-control", ""):
            others.append(response.url)

    def prepare(page: Page) -> None:
        page.on("response", check)

    node = entrances[connected] if connected else None
    customer = windows.customer(entrances[way], node=node, prepare=prepare)
    customer.enter("Kim")
    customer.say("hello")
    customer.sees("hello")
    desk = windows.desk(entrances[way], node=node, prepare=prepare)
    expect(desk.total).to_contain_text("online")
    desk.select("Kim")
    desk.sees("hello")
    desk.say("hi")
    customer.sees("hi")
    expect(desk.page.locator("#problem")).to_be_empty()
    expect(desk.page.locator(".toast[data-kind=bad]")).to_have_count(0)
    assert others == []


def test_page_reloads_when_its_version_is_gone(windows: Windows, entrances: dict[str, str]) -> None:
    """Its node was upgraded between the document and its scripts."""
    documents: list[str] = []

    def serve(route: Route) -> None:
        documents.append(route.request.url)
        if len(documents) > 1:  # Chromium blocks loopback WebSockets from a substituted document
            route.continue_()
            return
        response = route.fetch()
        text = re.sub("/pages/v[0-9a-f]{12}/", f"/pages/v{12 * '0'}/", response.text())
        route.fulfill(response=response, body=text)

    def prepare(page: Page) -> None:
        page.route(f"{entrances['new']}/", serve)

    page = windows.customer(entrances["new"], prepare=prepare)
    page.enter("back again")
    expect(page.status).to_have_attribute("data-state", "online")
    assert len(documents) == 2
