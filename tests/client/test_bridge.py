"""A bridge's retries, order and end, against a server that responds like a node or a proxy."""

import asyncio
import contextlib
from datetime import UTC, datetime

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from tests.support.client import until
from zmqchat.client import Refused, Unreachable
from zmqchat.client import bridge as bridge_module
from zmqchat.protocol.api_channel import BridgeUser

ANN, BEN = BridgeUser("ann"), BridgeUser("ben")
STORED = 200, {"data": {"conversation": "app:ann", "duplicate": False}}
BUSY = 503, {"code": 0, "error": "busy"}


class Node:
    """Records requests, and responds to each when ``responses`` has a status and a body."""

    def __init__(self, responses):
        self.bodies, self.headers, self.responses = [], [], asyncio.Queue()
        self.respond(*responses)

    def respond(self, *responses):
        for response in responses:
            self.responses.put_nowait(response)

    async def handle(self, request):
        if "Expect" in request.headers:
            await request.writer.write(b"HTTP/1.1 100 Continue\r\n\r\n")
        self.bodies.append(await request.json())
        self.headers.append(request.headers)
        status, body = await self.responses.get()
        if isinstance(body, str):
            return web.Response(text=body, status=status)
        return web.json_response(body, status=status)


@pytest.fixture(autouse=True)
def _short_delays(monkeypatch):
    monkeypatch.setattr(bridge_module, "retry_delay_s", lambda _failures: 0.001)


@contextlib.asynccontextmanager
async def bridged(*responses, retry_s=3600):
    node = Node(responses)
    async with RawTestServer(node.handle) as server:
        url = str(server.make_url(""))
        async with bridge_module.Bridge.connect(url, "app", "token\n", retry_s=retry_s) as bridge:
            yield bridge, node


async def test_closed_bridge_fails_without_a_retry():
    async with bridged(STORED) as (bridge, node):
        assert (await bridge.send(ANN, "m1", "hi")).conversation == "app:ann"
        assert node.headers[0]["Authorization"] == "Bearer token"
    assert bridge._rest.is_closed
    with pytest.raises(Unreachable, match="the client is closed"):
        await bridge.send(ANN, "m2", "hi")


async def test_temporary_failures_are_retried():
    async with bridged(BUSY, (404, "Not Found"), STORED) as (bridge, node):
        await bridge.send(ANN, "m1", "hi")
        assert len(node.bodies) == 3


@pytest.mark.parametrize(
    ("response", "error", "text"),
    [
        (BUSY, Unreachable, "127.0.0.1"),
        ((404, "Not Found"), Unreachable, "no API channels here"),
        ((413, "<html>"), Refused, "a proxy refused it"),
        (
            (413, {"code": 0, "error": "message_too_large", "msg": "by the node"}),
            Refused,
            "by the node",
        ),
    ],
)
async def test_failure_after_the_deadline_names_its_cause(response, error, text):
    async with bridged(response, STORED, retry_s=0) as (bridge, _):
        with pytest.raises(error, match=text):
            await bridge.send(ANN, "m1", "hi")


async def test_only_a_large_body_asks_before_it_is_sent():
    async with bridged(STORED, STORED) as (bridge, node):
        for text in ("hi", "x" * bridge_module.LARGE_BODY_BYTES):
            await bridge.send(ANN, "m1", text)
        assert ["Expect" in headers for headers in node.headers] == [False, True]


async def test_message_waits_only_for_those_of_its_customer():
    async with bridged() as (bridge, node):
        calls = ((ANN, "first"), (ANN, "second"), (BEN, "other"))
        sending = asyncio.gather(*(bridge.send(user, name, "hi") for user, name in calls))
        await until("two requests", lambda: len(node.bodies) >= 2, lambda: node.bodies)
        early = {body["id"] for body in node.bodies}
        node.respond(STORED, STORED, STORED)
        await sending
        assert early == {"first", "other"}


async def test_edits_and_blocks_have_the_given_time_or_the_current_one():
    start, given = datetime.now(UTC), datetime(2020, 1, 1, tzinfo=UTC)
    async with bridged(*[STORED] * 4) as (bridge, node):
        for time in (given, None):
            await bridge.edit(ANN, "m1", None, time=time)
            await bridge.report_block(ANN, time=time)
    times = [datetime.fromisoformat(body["time"]) for body in node.bodies]
    assert times[:2] == [given, given]
    assert min(times[2:]) >= start
