"""Health records, probes and recovery of webhooks."""

import asyncio
import logging
import socket
import ssl

import msgspec

from tests.outbound.hooks import HANG, Hook
from tests.outbound.records import failure
from tests.store.stores import draft, store_draft
from tests.support.certificates import make_authority
from tests.support.client import until
from tests.web.one_node import one_node
from zmqchat.config import Webhook
from zmqchat.outbound import http
from zmqchat.outbound.outbound import probe
from zmqchat.store.db.health import ServiceId
from zmqchat.store.outbound import event_queue
from zmqchat.store.outbound.deliveries import yaml_receiver_name


async def test_a_webhook_is_tested_and_probed(tmp_path, monkeypatch):
    hook = Hook(tmp_path)
    hook.response_body = b"token=secret"
    service = ServiceId("webhook", yaml_receiver_name(hook.url))
    async with one_node(tmp_path, webhooks=[msgspec.convert(hook.settings(), Webhook)]) as node:
        store, settings = node.services.store, node.services.settings

        async def cause_after_test(status):
            hook.answer = lambda _: status
            await node.services.outbound.send_test_webhook(next(iter(settings.webhooks)))
            return await failure(store, *service)

        async with hook.serving():
            assert await probe(settings.merged, service) is None
            assert hook.posts == []
            assert await cause_after_test(500) == "500 Internal Server Error"
            with monkeypatch.context() as patch:
                patch.setattr(http, "REQUEST_TIMEOUT_S", 0.2)
                assert await cause_after_test(HANG) == "timeout: no response within 0.2 s"
            assert await cause_after_test(200) is None
        cause = await cause_after_test(200)
        assert cause.startswith("cannot connect to 127.0.0.1:")
        assert await probe(settings.merged, service) == cause


async def test_a_probe_verifies_the_certificate_within_a_time_limit(tmp_path, monkeypatch):
    make_authority(tmp_path, "push", "IP:127.0.0.1")
    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    tls.load_cert_chain(tmp_path / "push.pem", tmp_path / "push.key")
    hook, client = Hook(tmp_path), http.CheckedHttpClient(internal=True)
    async with hook.serving(tls):
        result = await client.probe(hook.url.replace("http:", "https:"))
    assert "invalid certificate: self-signed" in result.response
    monkeypatch.setattr(http, "CONNECT_TIMEOUT_S", 0.2)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        result = await client.probe(f"https://127.0.0.1:{silent.getsockname()[1]}")
    assert result.response.startswith("timeout while connecting")
    await client.close()


async def test_a_receiver_that_fails_now_and_then_does_not_fill_the_log(tmp_path, caplog):
    caplog.set_level(logging.INFO, "zmqchat.outbound.reporting")
    hook = Hook(tmp_path)
    webhooks = [msgspec.convert(hook.settings(), Webhook)]
    async with hook.serving(), one_node(tmp_path, webhooks=webhooks) as node:
        for status in (200, 500, 503, 200, 500, 200, 500, 200, 500):
            hook.answer = lambda _, status=status: status
            await node.services.outbound.send_test_webhook(*node.services.settings.webhooks)
    levels = [one.levelname for one in caplog.records if one.name.endswith(".reporting")]
    assert levels == ["WARNING", "INFO", "WARNING"]


async def test_a_long_backlog_follows_a_successful_test_at_once(tmp_path, monkeypatch):
    monkeypatch.setattr(event_queue, "backoff_ms", lambda _: 600_000)
    monkeypatch.setattr(event_queue, "LISTED_EVENTS", 2)
    hook, texts = Hook(tmp_path), list("12345")
    hook.answer = lambda _: 500
    webhooks = [msgspec.convert(hook.settings(events=["message"]), Webhook)]
    async with one_node(tmp_path, webhooks=webhooks) as node:
        services = node.services
        await asyncio.gather(*(store_draft(services.store, draft("zoe", text)) for text in texts))
        async with hook.serving():
            senders = services.outbound
            await until("a failure", lambda: any(s.failed for s in senders.senders), lambda: None)
            hook.answer = lambda _: 200
            assert (await senders.send_test_webhook(*services.settings.webhooks)).ok
            await until("all", lambda: hook.texts("zoe") == texts, lambda: hook.taken)
