"""`zmqchat doctor` posts large bodies to a node, and to a server that acts like a proxy."""

import asyncio

import pytest
from aiohttp import test_utils, web

from tests.web.one_node import one_node
from zmqchat.cli.diagnosis import body_size_check
from zmqchat.cli.diagnosis.checks import Verdict
from zmqchat.config import Auth, Limits, Tls
from zmqchat.store.models import AuditTable


@pytest.fixture(autouse=True)
def _patient(monkeypatch):
    monkeypatch.setattr(body_size_check, "TIMEOUT_S", 120)


async def check(url):
    findings = body_size_check.check_body_sizes(url, Tls(), Limits(file_bytes=2_000_000))
    return await asyncio.to_thread(list, findings)


@pytest.mark.cluster
async def test_a_node_passes_without_an_audit_entry(tmp_path):
    async with one_node(tmp_path, auth=Auth(mode="accounts")) as node:
        before = await node.services.store.read(AuditTable.select().count)
        assert [one.verdict for one in await check(node.record.url)] == [Verdict.OK] * 2
        assert await node.services.store.read(AuditTable.select().count) == before


@pytest.mark.parametrize(("status", "warning_count"), [(413, 1), (403, 1), (429, 0), (502, 0)])
async def test_a_proxy_with_a_limit(status, warning_count):
    async def respond(request):
        if len(await request.content.read()) > 1024 * 1024:
            return web.Response(status=status, text="<h1>No</h1>")
        return web.json_response({"code": 0}, status=404)

    async with test_utils.RawTestServer(respond) as server:
        url = f"http://127.0.0.1:{server.port}"
        letter, *others = await check(url)
    assert letter.verdict is Verdict.OK
    text = f"{url}: a proxy refuses a file of 2,000,000 bytes with HTTP status {status}"
    assert [(one.verdict, one.text) for one in others] == [(Verdict.WARNING, text)] * warning_count
