"""The REST calls of a node."""

import asyncio
import contextlib
import json
import logging
import sqlite3
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from tornado.httpclient import AsyncHTTPClient, HTTPClientError, HTTPRequest
from tornado.websocket import websocket_connect

from tests.support.client import DESK, V1Client, answer, fetch, socket_address
from tests.web.one_node import one_node
from zmqchat.errors import QueryTimeout, StoreUnavailable
from zmqchat.log import RateLimitedLog
from zmqchat.store.db.paging import PAGE_BYTES
from zmqchat.web.rest import handler
from zmqchat.web.rest.handler import ASSET_HEADERS, SECURITY_HEADERS


async def test_the_three_calls_of_the_original_with_and_without_prefix(tmp_path: Path) -> None:
    """Address, history and user list under both paths."""
    async with one_node(tmp_path) as node:
        url = node.record.url
        client = await V1Client("张三").start(url)
        await client.say("hi")
        await client.wait_for(3)
        await client.close()
        for base in (url, url + "/test/mq"):
            quoted = "%E5%BC%A0%E4%B8%89"
            address = await answer(f"{base}/chatMsg/getWebSocketAddress/{quoted}")
            expected = url.replace("http", "ws") + "/websocket/mq/chat/" + quoted
            assert address["data"] == expected
            history = await answer(f"{base}/chatMsg/getHistoryChat/{quoted}")
            assert [data["msg"] for data in history["data"]] == ["hi"]
            assert history["hasMore"] is False
            users = await answer(f"{base}/chatMsg/getUserList")
            assert users["data"] == ["张三"]


async def test_history_is_read_in_pages(tmp_path: Path) -> None:
    """The newest page first, then before and after a seq; each page oldest first."""
    async with one_node(tmp_path) as node:
        client = await V1Client("u1").start(node.record.url)
        for number in range(1, 8):
            await client.say(f"m{number}")
        await client.wait_for(3, 7)
        await client.close()

        async def page(query: str) -> tuple[list[int], bool]:
            found = await answer(f"{node.record.url}/chatMsg/getHistoryChat/u1?{query}")
            return [data["seq"] for data in found["data"]], found["hasMore"]

        assert await page("limit=3") == ([5, 6, 7], True)
        assert await page("limit=3&before=5") == ([2, 3, 4], True)
        assert await page("limit=3&before=2") == ([1], False)
        assert await page("limit=3&after=0") == ([1, 2, 3], True)
        assert await page("limit=3&after=5") == ([6, 7], False)


@pytest.mark.parametrize(
    ("path", "status", "error", "words"),
    [
        (
            "/chatMsg/getHistoryChat/u1?limit=0",
            400,
            "bad_argument",
            "limit: expected a number from 1",
        ),
        ("/chatMsg/getHistoryChat/u1?limit=501", 400, "bad_argument", "1 to 500, got '501'"),
        ("/chatMsg/getHistoryChat/u1?limit=x", 400, "bad_argument", "got 'x'"),
        ("/chatMsg/getHistoryChat/u1?before=-1", 400, "bad_argument", "before"),
        ("/chatMsg/getHistoryChat/u1?before=2&after=1", 400, "bad_argument", "exclusive"),
        ("/chatMsg/getHistoryChat/%20u1", 400, "bad_name", "space"),
        ("/chatMsg/getWebSocketAddress/" + "x" * 65, 400, "bad_name", "65 characters"),
        ("/api/conversations?before=nonsense", 400, "bad_argument", "before"),
        ("/api/nothing", 404, "not_found", "/api/nothing"),
        ("/pages/%00", 404, "not_found", "nothing at"),
        ("/pages/%2e%2e/app.py", 404, "not_found", "nothing at"),
        ("/pages/desk/desk.html", 404, "not_found", "nothing at"),
        ("/chatMsg/getHistoryChat/", 404, "not_found", "nothing at"),
    ],
)
@pytest.mark.long
async def test_bad_requests_get_an_error_code(
    tmp_path: Path, path: str, status: int, error: str, words: str
) -> None:
    """The response has the status, the code, and a message with the offending value."""
    async with one_node(tmp_path) as node:
        response = await fetch(node.record.url + path)
        decoded = json.loads(response.body)
        assert (response.code, decoded["code"], decoded["error"]) == (status, 0, error)
        assert words in decoded["msg"]


async def test_the_desks_lists(tmp_path: Path) -> None:
    """Online users sorted by name, and conversations with unread count and last message."""
    async with one_node(tmp_path) as node:
        url = node.record.url
        clients = [await V1Client(user).start(url) for user in ("b", "a", "c")]
        for client in clients:
            await client.wait_for(0)
            await client.say(f"from {client.user}")
            await client.wait_for(3)
        online = await answer(f"{url}/api/online?limit=2")
        assert (online["data"], online["hasMore"], online["online"]) == (["a", "b"], True, 3)
        assert (await answer(f"{url}/api/online?after=b"))["data"] == ["c"]
        rows = (await answer(f"{url}/api/conversations?limit=2"))["data"]
        assert [row["conversation"] for row in rows] == ["c", "a"]
        assert [row["unread"] for row in rows] == [1, 1]
        assert rows[0]["lastMessage"]["msg"] == "from c"
        rest = await answer(f"{url}/api/conversations?before={rows[-1]['cursor']}")
        assert [row["conversation"] for row in rest["data"]] == ["b"]
        assert rest["hasMore"] is False
        for client in clients:
            await client.close()


async def test_long_last_messages_shorten_the_desk_list(tmp_path: Path) -> None:
    """The response indicates that there is more."""
    async with one_node(tmp_path) as node:
        url = node.record.url
        for user in ("a", "b", "c"):
            client = await V1Client(user).start(url)
            await client.say("a" + "\x01" * (PAGE_BYTES // 15))  # as JSON 6 bytes each
            await client.wait_for(3)
            await client.close()
        page = await answer(f"{url}/api/conversations")
        names = [row["conversation"] for row in page["data"]]
        assert (names, page["hasMore"]) == (["c", "b"], True)


async def test_health_and_metrics(tmp_path: Path) -> None:
    """A running node is live and ready, and its counters reflect what happened."""
    async with one_node(tmp_path) as node:
        url = node.record.url
        await answer(f"{url}/livez")
        ready = (await answer(f"{url}/readyz"))["data"]
        assert set(ready["checks"].values()) == {"ok"}
        assert ready["database"].endswith("chat.db")
        client = await V1Client("u1").start(url)
        await client.say("hi", client_id="c1")
        await client.wait_for(5)
        await client.say("hi", client_id="c1")
        await client.wait_for(5, 2)
        text = (await fetch(f"{url}/metrics")).body.decode()
        assert 'zmqchat_messages_total{result="stored"} 1.0' in text
        assert 'zmqchat_messages_total{result="duplicate"} 1.0' in text
        assert 'zmqchat_sessions{role="customer"} 1.0' in text
        assert 'zmqchat_mesh_dropped_total{reason="cluster"} 0.0' in text
        assert "zmqchat_commit_seconds_count" in text
        assert "zmqchat_delivery_seconds_bucket" in text
        status = await node.services.monitor.status()
        assert status.commit_p95
        assert status.delivery_p95
        await client.close()
        for check in ready["checks"]:
            assert f'zmqchat_ready{{check="{check}"}} 1.0' in text
        with contextlib.closing(sqlite3.connect(tmp_path / "chat.db")) as database:
            database.execute("ALTER TABLE schema_migration RENAME TO gone")
        text = (await fetch(f"{url}/metrics")).body.decode()
        assert 'zmqchat_ready{check="schema"} 0.0' in text
        assert 'zmqchat_ready{check="database"} 1.0' in text


@pytest.mark.parametrize(("operators", "status"), [(None, 403), (["127.0.0.1"], 200)])
async def test_loopback_is_no_operator_by_default_if_a_proxy_ends_tls(tmp_path, operators, status):
    """A request from this machine looks like one through a local proxy that adds no header."""
    async with one_node(tmp_path, url="https://chat.example", operators=operators) as node:
        for path in ("/metrics", "/api/node", "/api/cluster"):
            assert (await fetch(f"http://{node.record.http}{path}")).code == status
        command = node.services.tokens.command_header(node.services.store.time.now_ms())
        response = await fetch(f"http://{node.record.http}/api/cluster", Authorization=command)
        assert response.code == 200


@pytest.mark.parametrize(
    ("operators", "headers"),
    [([], {}), (["192.0.2.1"], {}), (["127.0.0.1"], {"X-Forwarded-For": "192.0.2.1"})],
)
async def test_only_operators_see_node_status(
    tmp_path: Path, operators: list[str], headers: dict[str, str]
) -> None:
    """Other clients, including those behind an unknown proxy, see only readiness."""
    async with one_node(tmp_path, operators=operators) as node:
        url = node.record.url
        metrics = await fetch(f"{url}/metrics", **headers)
        assert (metrics.code, json.loads(metrics.body)["error"]) == (403, "forbidden")
        assert "scrape the nodes directly" in json.loads(metrics.body)["msg"]
        ready = await fetch(f"{url}/readyz", **headers)
        assert (ready.code, json.loads(ready.body)["data"]) == (200, "ready")
        node.services.cluster.drain()
        ready = await fetch(f"{url}/readyz", **headers)
        answered = json.loads(ready.body)
        assert (ready.code, answered["msg"], answered["data"]) == (503, "not ready", None)


async def test_every_response_has_security_headers(tmp_path: Path) -> None:
    """Covers pages, static files, API responses, errors and unknown paths."""
    async with one_node(tmp_path) as node:
        paths = ("/", "/pages/chat/chat.js", "/livez", "/api/none", "/pages/none", "/metrics")
        for path in (*paths, "/websocket/chat/u1"):
            headers = (await fetch(node.record.url + path)).headers
            expected = ASSET_HEADERS if path.endswith(".js") else SECURITY_HEADERS
            for name, value in expected.items():
                own_policy = name == "Content-Security-Policy" and path == "/"
                assert own_policy or headers[name] == value, (path, name)


async def test_pages_of_other_origins_get_nothing(tmp_path: Path) -> None:
    """An allowed origin is granted CORS without credentials, a foreign one is refused."""
    async with one_node(tmp_path) as node:
        address = f"{node.record.url}/chatMsg/getUserList"
        allowed = await fetch(address, Origin="https://shop.example")
        assert allowed.headers["Access-Control-Allow-Origin"] == "https://shop.example"
        assert "Access-Control-Allow-Credentials" not in allowed.headers
        refused = await fetch(f"{node.record.url}/api/none", Origin="https://shop.example")
        assert refused.code == 404
        assert refused.headers["Access-Control-Allow-Origin"] == "https://shop.example"
        foreign = await fetch(address, Origin="https://evil.example")
        assert foreign.code == 403
        assert "Access-Control-Allow-Origin" not in foreign.headers


async def test_query_timeout_has_a_distinct_error_code(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Pages then know that retrying on another node is pointless."""

    async def fails(*_: object, **__: object) -> None:
        raise QueryTimeout("the database gave up a query")

    async with one_node(tmp_path) as node:
        monkeypatch.setattr(node.services.store, "read", fails)
        response = await fetch(f"{node.record.url}/chatMsg/getHistoryChat/u1")
        assert (response.code, json.loads(response.body)["error"]) == (503, "query_timeout")


async def test_database_errors_are_not_exposed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    """Driver messages name hosts and accounts, so they are only logged, once per minute."""
    # Reset the throttling left by other tests.
    monkeypatch.setattr(handler, "_throttled_log", RateLimitedLog(handler.log))

    async def fails(*_: object, **__: object) -> None:
        raise StoreUnavailable("Access denied for user 'chat'@'db.internal'")

    async with one_node(tmp_path) as node:
        monkeypatch.setattr(node.services.store, "read", fails)
        monkeypatch.setattr(node.services.store, "log_in", fails)
        for path in ("/chatMsg/getHistoryChat/u1", "/test/mq/chatMsg/getHistoryChat/u2"):
            response = await fetch(node.record.url + path)
            assert (response.code, json.loads(response.body)["error"]) == (503, "unavailable")
            assert b"internal" not in response.body
        with pytest.raises(HTTPClientError) as refused:
            await websocket_connect(socket_address(node.record.url, DESK))
        assert refused.value.response is not None
        assert b"internal" not in refused.value.response.body
    assert caplog.text.count("requests: rejected, database unavailable: Access denied") == 1


async def test_bad_requests_do_not_flood_the_log(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    """Malformed HTTP is logged once per minute per address; answered requests are not logged."""
    caplog.set_level(logging.INFO, "tornado")
    async with one_node(tmp_path) as node:
        parts = urlsplit(node.record.url)
        for number in range(20):
            await fetch(f"{node.record.url}/api/online?after=%ff{number}")
            await fetch(f"{node.record.url}/pages/none{number}")
            await fetch(f"{node.record.url}/pages/%2e%2e/api.py")
            reader, writer = await asyncio.open_connection(parts.hostname, parts.port)
            writer.write(b"GET %d\r\n\r\n" % number)
            await reader.read()
            writer.close()
            await writer.wait_closed()
    lines = [record.getMessage() for record in caplog.records if record.name != "asyncio"]
    assert lines == ["127.0.0.1: invalid HTTP request: Malformed HTTP request line"]


async def test_pages_are_served_with_their_policy(tmp_path: Path) -> None:
    """Both pages name the desk, load nothing from elsewhere, and may reach the nodes."""
    async with one_node(tmp_path) as node:
        for path in ("/", "/desk"):
            page = await fetch(node.record.url + path)
            assert page.code == 200
            policy = page.headers["Content-Security-Policy"]
            assert "default-src 'none'" in policy
            assert node.record.url.replace("http", "ws") in policy
            text = page.body.decode()
            assert f'content="{DESK}"' in text
            assert "{{" not in text


async def test_head_is_get_without_a_body(tmp_path: Path) -> None:
    """Monitors use HEAD for pages and health checks, and would treat an error as an outage."""
    async with one_node(tmp_path) as node:
        for path in ("/", "/desk", "/widget.js", "/livez", "/readyz", "/api/conversations"):
            url = f"{node.record.url}{path}"
            got, head = [
                await AsyncHTTPClient().fetch(HTTPRequest(url, method=method))
                for method in ("GET", "HEAD")
            ]
            assert (head.code, head.body) == (200, b""), path
            for name in ("Content-Type", "Content-Length", "Cache-Control"):
                assert head.headers.get(name) == got.headers.get(name), (path, name)


@pytest.mark.parametrize(
    ("path", "method", "allowed"),
    [
        ("/", "POST", "GET, HEAD"),
        ("/favicon.ico", "DELETE", "GET, HEAD"),
        ("/livez", "PUT", "GET, HEAD, OPTIONS"),
        ("/livez", "PROPFIND", "GET, HEAD, OPTIONS"),
        ("/api/files/u1", "GET", "POST, OPTIONS"),
        ("/api/files/u1", "HEAD", "POST, OPTIONS"),
        ("/websocket/mq/chat/u1", "POST", "GET"),
        ("/websocket/mq/chat/u1", "HEAD", "GET"),
    ],
)
async def test_a_refused_method_is_answered_with_the_allowed_ones(
    tmp_path: Path, path: str, method: str, allowed: str
) -> None:
    """HTTP requires this for every 405."""
    async with one_node(tmp_path) as node:
        request = HTTPRequest(
            f"{node.record.url}{path}", method=method, allow_nonstandard_methods=True
        )
        answer = await AsyncHTTPClient().fetch(request, raise_error=False)
        assert (answer.code, sorted(answer.headers["Allow"].split(", "))) == (
            405,
            sorted(allowed.split(", ")),
        )
