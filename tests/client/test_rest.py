"""REST requests of the Python client through a load balancer."""

from __future__ import annotations

import contextlib

import pytest
from aiohttp import test_utils, web
from msgspec.json import Decoder

from zmqchat.client import Name, Unreachable
from zmqchat.client.rest import MAX_BALANCER_RETRIES, Rest


@pytest.mark.parametrize(
    ("content_type", "nodes", "retries"),
    [
        ("text/html", 1, MAX_BALANCER_RETRIES),  # from a proxy
        ("application/json", 2, MAX_BALANCER_RETRIES),  # from one of the URL's nodes
        ("application/json", 1, 0),  # from its only node
    ],
)
async def test_only_balancers_are_retried(content_type: str, nodes: int, retries: int) -> None:
    statuses = [*[503] * retries, 200, *[503] * (retries + 1), 200]

    async def respond(_: web.BaseRequest) -> web.Response:
        return web.Response(status=statuses.pop(0), text="{}", content_type=content_type)

    async with test_utils.RawTestServer(respond) as server, contextlib.AsyncExitStack() as stack:
        rest = Rest([], Name("ann"), None)
        stack.push_async_callback(rest.close)
        rest.nodes.update([str(server.make_url("/"))] * nodes)
        assert await rest.request("/api/me", Decoder()) == {}
        with pytest.raises(Unreachable):
            await rest.request("/api/me", Decoder())
    assert statuses == [200]
