"""REST requests of the Python client through a load balancer."""

from __future__ import annotations

import contextlib

import pytest
from aiohttp import test_utils, web
from msgspec.json import Decoder

from zmqchat.client import Name, Refused, Unreachable
from zmqchat.client.rest import MAX_BALANCER_RETRIES, Rest


@pytest.mark.parametrize(
    ("body", "nodes", "retries"),
    [
        ("<html>", 1, MAX_BALANCER_RETRIES),  # from a proxy
        ('{"message": "no upstream"}', 1, MAX_BALANCER_RETRIES),
        ('{"code": 0}', 2, MAX_BALANCER_RETRIES),  # from one of the URL's nodes
        ('{"code": 0}', 1, 0),  # from its only node
    ],
)
async def test_only_balancers_are_retried(body: str, nodes: int, retries: int) -> None:
    statuses = [*[503] * retries, 200, *[503] * (retries + 1), 200]

    async def respond(_: web.BaseRequest) -> web.Response:
        status = statuses.pop(0)
        return web.Response(status=status, text="{}" if status == 200 else body)

    async with test_utils.RawTestServer(respond) as server, contextlib.AsyncExitStack() as stack:
        rest = Rest([], Name("ann"), None)
        stack.push_async_callback(rest.close)
        rest.nodes.update([str(server.make_url("/"))] * nodes)
        assert await rest.request("/api/me", Decoder()) == {}
        with pytest.raises(Unreachable):
            await rest.request("/api/me", Decoder())
    assert statuses == [200]


@contextlib.asynccontextmanager
async def responding(*responses):
    """Yield a function that sends a request. The last status and body repeat."""
    queue = list(responses)

    async def respond(_):
        status, body = queue.pop(0) if len(queue) > 1 else queue[0]
        return web.Response(status=status, text=body)

    async with test_utils.RawTestServer(respond) as server, contextlib.AsyncExitStack() as stack:
        rest = Rest([str(server.make_url("/"))], Name("ann"), None)
        stack.push_async_callback(rest.close)
        yield lambda: rest.request("/api/me", Decoder())


@pytest.mark.parametrize(
    ("status", "body", "error", "text"),
    [
        (404, "404 page not found", Unreachable, "the proxy responded with HTTP status 404"),
        (404, '{"message": "no route"}', Unreachable, "the proxy responded with HTTP status 404"),
        (404, '{"code": 0, "error": "not_found", "msg": "by the node"}', Refused, "by the node"),
        (403, '{"msg": "by a firewall"}', Refused, "by a firewall"),
    ],
)
async def test_only_a_404_from_a_proxy_is_an_outage(status, body, error, text):
    async with responding((200, "{}"), (status, body)) as request:
        await request()
        with pytest.raises(error, match=text):
            await request()


@pytest.mark.parametrize(("body", "error"), [("<html>", Unreachable), ("{}", Refused)])
async def test_a_404_before_any_node_has_responded_points_to_the_url(body, error):
    async with responding((404, body)) as request:
        with pytest.raises(error, match="status 404, not from a node: check the URL"):
            await request()
