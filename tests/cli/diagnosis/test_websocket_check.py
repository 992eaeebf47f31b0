"""`zmqchat doctor` opens a WebSocket to a node, and to servers that act like faulty proxies."""

import asyncio

import pytest
from aiohttp import test_utils, web

from tests.web.one_node import one_node
from zmqchat.cli.diagnosis import websocket_check
from zmqchat.cli.diagnosis.checks import Verdict
from zmqchat.config import Auth, Tls
from zmqchat.protocol.client_events import PROTOCOL_V1
from zmqchat.store.models import AuditTable


@pytest.fixture(autouse=True)
def _patient(monkeypatch):
    monkeypatch.setattr(websocket_check, "TIMEOUT_S", 120)


async def check(url):
    return await asyncio.to_thread(websocket_check.check_websocket, url, Tls())


async def check_proxy(handler):
    async with test_utils.RawTestServer(handler) as server:
        finding = await check(f"http://127.0.0.1:{server.port}")
    assert finding.verdict is Verdict.WARNING
    return finding


@pytest.mark.cluster
@pytest.mark.parametrize("mode", ["open", "accounts"])
async def test_a_node_passes_without_an_audit_entry(tmp_path, mode):
    async with one_node(tmp_path, auth=Auth(mode=mode)) as node:
        before = await node.services.store.read(AuditTable.select().count)
        assert (await check(node.record.url)).verdict is Verdict.OK

        async def redirect(request):
            return web.Response(status=308, headers={"Location": node.record.url + request.path})

        assert "redirected" in (await check_proxy(redirect)).text
        assert await node.services.store.read(AuditTable.select().count) == before


@pytest.mark.parametrize(("status", "advice"), [(200, "proxy"), (403, "proxy"), (429, "again")])
async def test_a_refused_upgrade(status, advice):
    async def refuse(_request):
        return web.Response(status=status)

    assert advice in (await check_proxy(refuse)).advice


@pytest.mark.parametrize(("protocols", "cause"), [([], "removed"), ([PROTOCOL_V1], "first frame")])
async def test_an_upgrade_alone_is_not_enough(protocols, cause):
    async def accept(request):
        socket = web.WebSocketResponse(protocols=protocols)
        await socket.prepare(request)
        return socket

    assert cause in (await check_proxy(accept)).text


async def test_an_unanswered_upgrade_times_out(monkeypatch):
    monkeypatch.setattr(websocket_check, "TIMEOUT_S", 0.1)
    assert "timed out" in (await check_proxy(lambda _: asyncio.Event().wait())).text
