"""Outgoing HTTP requests through a proxy. Addresses in 127.9.0.0/16 stand for public ones."""

import base64
import contextlib
import socket
import ssl
from types import SimpleNamespace
from urllib.parse import urlsplit

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from tests.outbound.hooks import Hook
from tests.outbound.proxy import Proxy
from tests.support.certificates import make_authority
from tests.support.push_service import PushService
from tests.web.one_node import one_node
from zmqchat.config import GroupChatConfig, OutgoingProxy, Webhook, load
from zmqchat.errors import ConfigError
from zmqchat.features.alerts.delivery import AlertDelivery
from zmqchat.outbound import addresses, http, http_connector
from zmqchat.outbound.http import CheckedHttpClient
from zmqchat.outbound.outbound import probe
from zmqchat.store.db.health import ServiceId

HOSTS = {
    "crm.example": ["127.9.0.1", "127.9.0.2"],
    "other.example": ["127.9.0.3"],
    "intranet.example": ["127.0.0.1"],
    "127.0.0.1": ["127.0.0.1"],
}


@pytest.fixture(autouse=True)
def network(monkeypatch):
    def resolve(host, port, *_, **__):
        if host not in HOSTS:
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return [(socket.AF_INET, socket.SOCK_STREAM, 6, "", (ip, port)) for ip in HOSTS[host]]

    monkeypatch.setattr(socket, "getaddrinfo", resolve)
    monkeypatch.setattr(addresses, "is_public", lambda ip: ip.startswith("127.9."))


@contextlib.asynccontextmanager
async def proxied(folder, monkeypatch):
    """Yield a proxy, the HTTPS server behind it, and a function that posts to a host."""
    make_authority(folder, "crm", "DNS:crm.example,DNS:intranet.example,DNS:unresolved.example")
    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    tls.load_cert_chain(folder / "crm.pem", folder / "crm.key")
    monkeypatch.setenv("SSL_CERT_FILE", str(folder / "crm.pem"))
    hook = Hook(folder)
    async with Proxy(urlsplit(hook.url).port).serving() as proxy, hook.serving(tls):

        async def post(host, *, internal=False, user="", **keys):
            settings = OutgoingProxy(proxy.url.replace("//", f"//{user}"), **keys)
            async with CheckedHttpClient(internal=internal, proxy=settings) as client:
                return await client.request(f"https://{host}:{proxy.port}/hook", b"{}", {}, 200)

        yield proxy, hook, post


async def test_the_proxy_gets_the_checked_addresses(tmp_path, monkeypatch):
    monkeypatch.setenv("ZMQCHAT_PROXY_PASSWORD", "p:ä")
    async with proxied(tmp_path, monkeypatch) as (proxy, hook, post):
        proxy.statuses = [503]
        assert (await post("crm.example", user="a%40b@")).ok
        assert "invalid certificate" in (await post("other.example")).response
    assert proxy.targets == [f"127.9.0.{number}:{proxy.port}" for number in (1, 2, 3)]
    assert base64.b64encode("a@b:p:ä".encode()).decode() in proxy.requests[0]
    (received,) = hook.posts
    assert received.headers["Host"] == f"crm.example:{proxy.port}"
    assert "Proxy-Authorization" not in received.headers


async def test_plain_http_is_tunnelled_too(tmp_path, monkeypatch):
    monkeypatch.setenv("ZMQCHAT_PROXY_PASSWORD", "secret")
    hook = Hook(tmp_path)
    async with Proxy(urlsplit(hook.url).port).serving() as proxy, hook.serving():
        url, proxy.statuses = f"http://crm.example:{proxy.port}/hook", [503, 200, 200, 407, None]
        settings = OutgoingProxy(proxy.url.replace("//", "//me@"))
        async with CheckedHttpClient(internal=False, proxy=settings) as client:
            results = [await client.request(url, b"{}", {}, 200) for _ in range(4)]
    assert [result.ok for result in results] == [True, True, False, False]
    assert "ZMQCHAT_PROXY_PASSWORD" in results[2].response
    assert "sent no HTTP response" in results[3].response
    assert all(result.unreachable for result in results[2:])
    assert proxy.requests[1].startswith(f"CONNECT 127.9.0.2:{proxy.port} ")
    assert base64.b64encode(b"me:secret").decode() in proxy.requests[1]
    assert [post.headers["Host"] for post in hook.posts] == [f"crm.example:{proxy.port}"] * 2
    assert "Proxy-Authorization" not in hook.posts[0].headers


@pytest.mark.parametrize("scheme", ["http", "https"])
async def test_a_refusal_counts_whatever_follows(scheme):
    async with Proxy(0).serving() as proxy:
        proxy.statuses = [403]
        proxy.headers = "Content-Length: 4\r\n"
        proxy.body = "<html>Forbidden</html>"
        async with CheckedHttpClient(internal=False, proxy=OutgoingProxy(proxy.url)) as client:
            result = await client.request(f"{scheme}://crm.example/", b"", {}, 0)
    assert "with status 403" in result.response


async def test_an_open_tunnel_is_reused_but_each_host_is_checked(monkeypatch):
    seen = []

    async def record(request):
        seen.append((request.raw_path, "Proxy-Authorization" in request.headers))
        return web.Response()

    monkeypatch.setattr(http_connector, "MAX_IDLE_S", 600)
    monkeypatch.setenv("ZMQCHAT_PROXY_PASSWORD", "secret")
    async with RawTestServer(record) as server, Proxy(server.port).serving() as proxy:
        proxy.headers = "Content-Length: 0\r\n"  # else aiohttp keeps no such tunnel
        settings = OutgoingProxy(proxy.url.replace("//", "//me@"))
        async with CheckedHttpClient(internal=False, proxy=settings) as client:
            for _ in range(2):
                assert (await client.request("http://crm.example/a", b"", {}, 0)).ok
            assert (await client.request(proxy.url, None, {}, 0)).reason == "not_public"
    assert (proxy.targets, seen) == (["127.9.0.1:80"], [("/a", False)] * 2)


@pytest.mark.parametrize("by_name", [False, True])
async def test_internal_addresses_never_go_through_the_proxy(tmp_path, monkeypatch, by_name):
    async with proxied(tmp_path, monkeypatch) as (proxy, hook, post):
        for host in ("intranet.example", "127.0.0.1"):
            assert (await post(host, send_host_names=by_name)).reason == "not_public"
        assert hook.posts == []
        assert (await post("intranet.example", internal=True, send_host_names=by_name)).ok
    assert proxy.requests == []


async def test_host_names_are_sent_only_on_request(tmp_path, monkeypatch):
    async with proxied(tmp_path, monkeypatch) as (proxy, _, post):
        assert "cannot resolve unresolved.example" in (await post("unresolved.example")).response
        for host in ("crm.example", "unresolved.example"):
            assert (await post(host, send_host_names=True)).ok
    assert proxy.targets == [f"crm.example:{proxy.port}", f"unresolved.example:{proxy.port}"]


@pytest.mark.parametrize(
    ("status", "cause"),
    [
        (407, "ZMQCHAT_PROXY_PASSWORD"),
        (403, "send_host_names"),
        (None, "sent no HTTP response"),
        (0, "timeout while connecting"),
    ],
)
async def test_a_failing_proxy_is_the_cause(tmp_path, monkeypatch, status, cause):
    if status == 0:
        monkeypatch.setattr(http, "CONNECT_TIMEOUT_S", 1)
    async with proxied(tmp_path, monkeypatch) as (proxy, hook, post):
        proxy.statuses = [status]
        result = await post("crm.example")
    assert (result.ok, result.unreachable, hook.posts) == (False, True, [])
    assert cause in result.response


async def test_a_failure_mentions_the_unused_variable(monkeypatch):
    monkeypatch.setenv("HTTPS_PROXY", "http://127.0.0.1:1")
    async with CheckedHttpClient(internal=False) as client:
        assert "set outgoing_proxy.url" in (await client.probe("https://x.example/")).response


@pytest.mark.parametrize("url", ["http://u:hunter2@p:1", "https://p:1", "http://p", "p:3128"])
def test_invalid_proxy_urls_are_rejected_without_showing_them(tmp_path, url):
    file = tmp_path / "nodes.yaml"
    node = '{name: n1, http: "127.0.0.1:1", mesh: "tcp://127.0.0.1:2"}'
    file.write_text(f'nodes: [{node}]\noutgoing_proxy: {{url: "{url}"}}')
    with pytest.raises(ConfigError, match=r"outgoing_proxy\.url.*host:port") as error:
        load(file)
    assert "hunter2" not in str(error.value)


async def test_a_node_uses_the_proxy_for_every_service(tmp_path):
    url, file = "https://other.example/" + "x" * 32, tmp_path / "secret"
    file.write_text(url)
    async with Proxy(0).serving() as proxy:
        proxy.statuses = [403] * 99  # the node may also probe the services
        async with one_node(
            tmp_path,
            outgoing_proxy=OutgoingProxy(proxy.url),
            webhooks=[Webhook(url, str(file))],
            group_chats=[GroupChatConfig("shop", str(file))],
        ) as node:
            outbound, settings = node.services.outbound, node.services.settings
            alerts = node.services.component(AlertDelivery)
            with PushService() as service:
                keys = service.subscribe().subscription["keys"]
            device = SimpleNamespace(
                subscription=SimpleNamespace(endpoint=url, **keys), language=""
            )
            causes = [
                (await outbound.send_test_webhook(*settings.webhooks)).response,
                (await alerts.send_test_group_chat("shop")).response,
                (await alerts.send_test_push(device)).response,
                await probe(settings.merged, ServiceId("group_chat", "shop")),
            ]
    assert all("refused to connect to 127.9.0.3:443" in cause for cause in causes), causes
