"""Pages behind an nginx that removes a header, or that demands a session of its own."""

from contextlib import ExitStack
from functools import partial
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import expect

from tests.support.browser.search import SearchBox
from tests.support.browser.staff import Staff
from tests.support.browser.traffic import RequestLog, wait_for
from tests.support.cluster_processes import ClusterProcesses
from tests.support.database_clusters import HOST
from tests.support.nginx import REMOVE_AUTHORIZATION, nginx
from tests.support.ports import free_ports

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


@pytest.fixture
def proxied(tmp_path):
    """Yield a node's staff, its public URL, and a function that runs nginx there."""
    node_port, port = free_ports(2)
    url = f"http://{HOST}:{port}"
    node = {"name": "n1", "http": f"{HOST}:{node_port}", "url": url}
    run_nginx = partial(nginx, tmp_path, f"http://{node['http']}", port=port)
    cluster = ClusterProcesses(
        tmp_path,
        nodes=1,
        own_config=lambda _, config: config | {"nodes": [node]},
        auth={"mode": "accounts"},
        trusted_proxies=[HOST],
    )
    with ExitStack() as stack:
        with run_nginx():  # the start waits for the public URL
            stack.enter_context(cluster)
        yield Staff(cluster), url, run_nginx


def test_a_removed_token_costs_no_conversation(proxied, windows):
    _, url, run_nginx = proxied
    windows.expect_outage()
    requests = RequestLog()
    with run_nginx({}):
        customer = windows.named_customer(url, "Ann", "My pole broke", prepare=requests.prepare)
        identity = customer.identity
        customer.page.goto("about:blank")
    with run_nginx({"/": REMOVE_AUTHORIZATION}):
        lookups = len(requests.urls("getWebSocketAddress"))
        customer.page.goto(url)
        wait_for(customer, lookups + 2, lambda: requests.urls("getWebSocketAddress"))
        customer.open_contact_form()
        customer.name.fill("Bea")
        customer.name.press("Enter")
        expect(customer.page.locator("form").filter(has_text="proxy")).to_be_visible()
        assert customer.identity == identity
        customer.say("Are you there?")
    with run_nginx({}):
        customer.sees("My pole broke")
        customer.sees("Are you there?")


def test_the_desk_says_when_an_access_proxy_wants_a_sign_in(proxied, windows):
    staff, url, run_nginx = proxied
    windows.expect_outage()
    other_origin = f"http://localhost:{urlsplit(url).port}"
    gate = {
        "/": f'if ($cookie_gate != "open") {{ return 302 {other_origin}/gate; }}',
        "= /gate": f"return 302 {url}/gate/done;",
        "= /gate/done": 'add_header Set-Cookie "gate=open; Path=/"; return 302 /desk;',
    }
    link = staff.link(staff.hire("Ada", password=None))

    def sign_in(page):
        page.context.add_cookies([{"name": "gate", "value": "open", "url": url}])
        expect(page.request.post(f"{url}/api/sign-in", data={"link": link})).to_be_ok()

    with run_nginx(gate):
        desk = windows.desk(url, prepare=sign_in)
        page = desk.page
        banner = page.locator("#proxy-session")
        search = SearchBox(page)
        desk.is_connected("n1")
        search.find("rope")
        expect(banner).to_be_hidden()

        page.context.clear_cookies(name="gate")
        search.field.fill("tent")
        expect(banner).to_be_visible()
        desk.is_connected("n1")
        page.request.get(f"{url}/gate")  # as if another tab had signed in there
        search.find("pole")
        expect(banner).to_be_hidden()

        page.context.clear_cookies(name="gate")
        search.field.fill("peg")
        expect(banner).to_be_visible()
        page.locator("#palette-close").click()
        with page.expect_request(f"{other_origin}/gate"), page.expect_event("load"):
            banner.get_by_role("button", name="Reload").click()
        desk.is_connected("n1")
        expect(banner).to_be_hidden()
