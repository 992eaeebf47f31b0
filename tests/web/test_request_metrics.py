"""Requests are measured and logged by their route's pattern, never by their path."""

import asyncio
import time
from urllib.parse import urlsplit

from tornado.httpclient import AsyncHTTPClient

from tests.web.one_node import one_node
from zmqchat.errors import StoreUnavailable
from zmqchat.web import request_metrics

NAME = "zmqchat_http_request_seconds"


async def get(node, path):
    return await AsyncHTTPClient().fetch(node.record.url + path, raise_error=False)


def samples(node, suffix):
    return {
        (sample.labels["route"], sample.labels["status"]): sample.value
        for metric in node.services.registry.collect()
        for sample in metric.samples
        if sample.name == NAME + suffix
    }


async def test_requests_are_counted_by_pattern_and_class_of_status(tmp_path, monkeypatch, caplog):
    async def fail():
        raise StoreUnavailable("down")

    async with one_node(tmp_path) as node:
        await get(node, "/livez")
        assert "slow request" not in caplog.text
        monkeypatch.setattr(request_metrics, "SLOW_REQUEST_S", 0)
        for path in ("/{}", "/api/{}", "/pages/{}.js", "/websocket/chat/{}", "/livez?name={}"):
            for customer in ("zoe1", "zoe2"):
                await get(node, path.format(customer))
        await get(node, "/api/files/zoe1/" + "a" * 32)
        with monkeypatch.context() as patch:
            patch.setattr(node.services.monitor, "run_checks", fail)
            await get(node, "/readyz")
        assert samples(node, "_count") == {
            ("/livez", "2xx"): 3,
            ("unmatched", "4xx"): 4,
            ("/pages/*", "4xx"): 2,
            ("/websocket/*", "4xx"): 2,
            ("/api/files/{user}/{id}", "4xx"): 1,
            ("/readyz", "5xx"): 1,
        }
        assert f"{NAME}_bucket".encode() in (await get(node, "/metrics")).body
    assert caplog.text.count("/websocket/*: slow request") == 1
    assert "zoe" not in caplog.text


async def test_the_time_of_an_upload_does_not_count(tmp_path):
    async with one_node(tmp_path) as node:
        url = urlsplit(node.record.url)
        reader, writer = await asyncio.open_connection(url.hostname, url.port)
        writer.write(b"POST /livez HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n")
        writer.write(b"Content-Length: 2\r\nExpect: 100-continue\r\n\r\n")
        await reader.readuntil(b"\r\n\r\n")
        await get(node, "/metrics")  # time passes
        sent_at = time.monotonic()
        writer.write(b"{}")
        await reader.read()
        elapsed_s = time.monotonic() - sent_at
        writer.close()
        await writer.wait_closed()
        assert 0 < samples(node, "_sum")["/livez", "4xx"] <= elapsed_s
