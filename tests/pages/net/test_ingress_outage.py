"""Pages behind nginx, which caches too much, and answers like an ingress without a ready node."""

import getpass
import re

import pytest
from playwright.sync_api import expect

from tests.support.balancers import NGINX_GLOBALS, require_program
from tests.support.browser.sites import SECRET, Widget, shop_server
from tests.support.browser.staff import Staff
from tests.support.browser.traffic import wait_for
from tests.support.cluster_processes import ClusterProcesses
from tests.support.database_clusters import HOST, is_listening
from tests.support.ports import free_ports
from tests.support.processes import Process, wait_until

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

MINUTE_MS = 60_000
# A frame without texts reloads when the test says so. Advancing the clock instead could let the
# frame's sign-in time out, which it does not repeat.
HOLD_RELOAD = """{
    const start = window.setTimeout;
    window.setTimeout = (callback, ms) =>
        /location.reload/.test(callback) ? (window.reloadNow = callback) : start(callback, ms);
}"""
# Files in the folder choose the response. The text of the 404 is Traefik's.
SITE = """proxy_cache_path {folder}/cache keys_zone=scripts:1m;
server {{
    listen {host}:{port};
    if (-f {folder}/404) {{ return 404 "404 page not found"; }}
    if (-f {folder}/503) {{ return 503; }}
    location = /widget-look.js {{
        proxy_pass http://{host}:{node_port};
        proxy_set_header Host $http_host;
        proxy_cache scripts;
        proxy_cache_valid 200 30m;
        proxy_ignore_headers Cache-Control;  # as "Cache Assets" of Nginx Proxy Manager does
    }}
    location ~ /([^/]*)$ {{
        if (-f {folder}/503-$1) {{ return 503; }}
        proxy_pass http://{host}:{node_port};
        proxy_http_version 1.1;
        proxy_set_header Host $http_host;
        proxy_set_header Upgrade $http_upgrade;
        proxy_set_header Connection $http_connection;
    }}
}}"""


@pytest.fixture
def behind_nginx(tmp_path, windows):
    """A site, and a node whose `url` is that of nginx."""
    port, node_port = free_ports(2)
    site, config = tmp_path / "site.conf", tmp_path / "nginx.conf"
    site.write_text(SITE.format(host=HOST, port=port, node_port=node_port, folder=tmp_path))
    config.write_text(NGINX_GLOBALS.format(user=getpass.getuser(), site=site))
    (tmp_path / "shop.secret").write_text(SECRET)
    argv = (require_program("nginx"), "-p", str(tmp_path), "-c", str(config))
    node = {"name": "n1", "http": f"{HOST}:{node_port}", "url": f"http://{HOST}:{port}"}
    with (
        shop_server(tmp_path) as shop,
        Process(tmp_path / "nginx.log", argv) as nginx,
        ClusterProcesses(
            tmp_path, nodes=1, own_config=lambda _, c: c | {"nodes": [node]}, auth=shop.settings()
        ) as cluster,
    ):
        wait_until(lambda: is_listening(port), "nginx", state=lambda: nginx.output_tail)
        shop.chat, shop.nodes = node["url"], [node["url"]]
        yield shop, Staff(cluster)
        windows.close()


def is_note(request):
    return request.method == "POST" and "/entries" in request.url


def skip_to_next_frame(widget):
    """Let the widget's attempt time out, and skip the pause before the next one."""
    for count in (0, 1):
        for _ in range(3):
            if widget.iframe.count() != count:
                widget.page.clock.fast_forward(MINUTE_MS)
        assert widget.iframe.count() == count


def test_pages_return_and_send_what_was_typed(behind_nginx, windows, tmp_path):
    shop, staff = behind_nginx
    windows.expect_outage()
    page = windows.page(shop.origin + shop.page(), prepare=lambda page: page.clock.install())
    widget = Widget(page)
    assert widget.wait_for("availability")[0]["available"] is False
    desk = staff.desk(windows, staff.hire("Anna"), prepare=lambda page: page.clock.install())
    customer = windows.named_customer(shop.chat, "Kim", "before")
    desk.select("Kim")
    direct = f"{staff.cluster.urls[0]}/widget-look.js?site=shop"
    wait_for(page, 1, lambda: re.findall("available=true", page.request.get(direct).text()))
    page.reload()
    assert widget.wait_for("availability")[0]["available"] is True

    (tmp_path / "404").touch()
    staff.cluster.kill("n1")
    customer.say("question")
    desk.say("answer")
    statuses = []
    desk.page.on("response", lambda one: is_note(one.request) and statuses.append(one.status))
    desk.write_note("a remark")
    wait_for(desk, 1, statuses)
    desk.page.clock.fast_forward(2 * MINUTE_MS)
    wait_for(desk, len(statuses) + 1, statuses)
    # Only widget.js is cached: the other language needs another widget-look.js.
    page.goto(shop.origin + shop.page('zmqchat("open")', lang="de"))
    widget.wait_for("open")
    for _ in range(6):
        skip_to_next_frame(widget)

    with customer.page.expect_response(lambda one: one.status == 503):
        (tmp_path / "404").rename(tmp_path / "503")
        customer.say("again")
    staff.cluster.start("n1")

    # The widget meets the outage at each later step of its start too.
    steps = ("de.js", "identity")
    failed = []
    page.add_init_script(HOLD_RELOAD)
    page.on("response", lambda one: one.status == 503 and failed.append(one.url.split("/")[-1]))
    for step in steps:
        (tmp_path / f"503-{step}").touch()
    (tmp_path / "503").unlink()
    desk.page.clock.fast_forward(MINUTE_MS)
    skip_to_next_frame(widget)
    frame = widget.iframe.content_frame.locator("html")
    wait_for(page, 1, lambda: [True] if frame.evaluate("'reloadNow' in window") else [])
    (tmp_path / "503-de.js").unlink()
    frame.evaluate("reloadNow()")
    # One sign-in tries a balancer five times.
    wait_for(page, 6, lambda: [name for name in failed if name == "identity"])
    (tmp_path / "503-identity").unlink()
    widget.say("hallo")
    if widget.said("availability")[-1]["available"] is None:
        page.clock.fast_forward(MINUTE_MS)
    wait_for(
        page,
        1,
        lambda: [one for one in widget.said("availability") if one["available"] is not None],
    )

    for text in ("question", "again", "answer"):
        customer.sees(text)
        desk.sees(text)
    wait_for(desk, 1, lambda: [status for status in statuses if status == 200])
    expect(desk.log).to_contain_text("a remark")
