"""Lookups through a node."""

import asyncio
import json
import re
import socket
import subprocess
import sys
from pathlib import Path

import pytest

from tests.features.email.intake.shop import ANN, open_shop
from tests.features.orders.lookups import path, sign_in_zoe
from tests.settings.admin import admin_node
from tests.support.aborting import aborted_post
from tests.support.accounts import ask, error_of
from tests.support.client import eventually, until
from tests.support.order_server import ORDER
from tests.support.ports import free_ports
from tests.web.one_node import one_node
from tests.web.teams import configure
from zmqchat.config.sections.orders import OrdersConfig
from zmqchat.errors import StoreUnavailable
from zmqchat.features.orders import shop as shop_client
from zmqchat.features.orders.settings import list_services
from zmqchat.store.accounts import read_log
from zmqchat.store.db import health
from zmqchat.store.jobs import restore_hold
from zmqchat.web.monitoring.health_monitor import probe

TEST = "/api/orders/test"
MANUAL = Path(__file__).parents[3] / "docs/developers/orders.md"


def from_manual(language):
    return re.search(rf"```{language}\n(.*?)```", MANUAL.read_text(), re.DOTALL)[1]


async def read_failures(shop):
    await shop.store.health.flush()
    records = (await shop.store.read(health.read)).items()
    return [one.cause for (key, _), one in records if key.kind == "orders" and one.failing_since]


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@pytest.mark.long
async def test_the_manuals_example(tmp_path):
    (port,) = free_ports(1)
    async with open_shop(tmp_path, orders=OrdersConfig(internal=True)) as shop:
        zoe = await sign_in_zoe(shop)
        await configure(shop.here, "orders/-", url=f"http://127.0.0.1:{port}/")
        assert (await shop.call(path(zoe)))["state"] == "off"
        assert (await shop.call(TEST, {}))["reason"] == "incomplete"
        assert "orders" not in (await shop.call("/api/setup"))["connected"]
        secret = (await shop.call("/api/settings/orders/-/secret", {}))["secret"]
        assert "orders" in (await shop.call("/api/setup"))["connected"]
        (service,) = list_services(shop.settings.merged)
        assert await probe(shop.settings.merged, service)
        assert (await shop.call(path(zoe)))["state"] == "failed"

        command = [sys.executable, "-c", from_manual("python")]
        variables = {"SECRET": secret, "PORT": str(port)}
        with await asyncio.to_thread(subprocess.Popen, command, env=variables) as example:
            try:
                await until("the example listens", lambda: is_listening(port), example.poll)
                assert await probe(shop.settings.merged, service) is None
                (order,) = (await shop.call(path(zoe)))["items"]
                assert (order["title"], order["fields"][0]["value"]) == ("Order 10482", "Shipped")
                assert (await shop.call(TEST, {"email": "zoe@example.com"}))["items"] == [order]
                assert (await shop.call(TEST, {}))["ok"]
                await shop.call("/api/settings/orders/-/secret", {})
                cause = (await shop.call(path(zoe)))["cause"]
                assert cause == "401 Unauthorized; check that the shop has the current key"
            finally:
                example.kill()


async def test_the_address_needs_https(tmp_path, endpoint):
    async with admin_node(tmp_path) as admin:
        for url in (endpoint.url, endpoint.url.replace("http:", "https:")):
            assert "url" in await admin.problems("orders/-", changes={"url": url})
        problems = await admin.problems("orders/-", changes={"url": "http://shop.example/"})
        assert problems == {"url": "https_required"}


async def test_open_mode_has_no_lookups(tmp_path, endpoint):
    async with one_node(tmp_path, orders=endpoint.config) as node:
        assert (await ask(node.record.url + path("shop:42"))).code == 404
        (service,) = list_services(node.services.settings.merged)
        assert "auth.mode" in service.problem


@pytest.mark.long
async def test_failures_are_reported_and_nothing_is_stored(tmp_path, endpoint, caplog):
    async with open_shop(tmp_path, orders=endpoint.config) as shop:
        zoe = await sign_in_zoe(shop, email="zoe@example.com", email_verified=True)
        assert (await shop.call(path(zoe)))["items"] == [ORDER]
        assert endpoint.requests == [json.loads(from_manual("json"))]
        for endpoint.status, endpoint.response, cause in (
            (500, ORDER, "500 Internal Server Error"),
            (200, ORDER, '200 the response has no key "items"'),
            (200, [ORDER] * 2000, "200 the response is larger than 256 KiB"),
        ):
            assert [(await shop.call(path(zoe)))["cause"]] == await read_failures(shop) == [cause]
        endpoint.status, endpoint.response = 204, b""
        assert (await shop.call(path(zoe)))["state"] == "ok"
        assert not await read_failures(shop)
    stored = b"".join(file.read_bytes() for file in tmp_path.glob("chat.db*"))
    assert ORDER["title"].encode() not in stored + caplog.text.encode()
    assert "zoe@example.com" not in caplog.text


@pytest.mark.long
async def test_a_hanging_shop(tmp_path, endpoint, monkeypatch):
    monkeypatch.setattr(shop_client, "MAX_CONCURRENT", 2)
    async with open_shop(tmp_path, orders=endpoint.config) as shop:
        orders = path(await sign_in_zoe(shop))
        endpoint.responding.clear()
        waiting = asyncio.gather(shop.call(orders), shop.call(orders))
        await until(
            "both have arrived", lambda: len(endpoint.requests) == 2, lambda: endpoint.requests
        )
        assert (await shop.call(orders))["state"] == "busy"
        await shop.chat()
        endpoint.responding.set()
        assert [one["state"] for one in await waiting] == ["ok", "ok"]

        endpoint.responding.clear()
        monkeypatch.setattr(shop_client, "TIMEOUT_S", 0.05)
        for _ in range(3):
            assert (await shop.call(orders))["cause"].startswith("timeout")
        assert await read_failures(shop)


@pytest.mark.long
async def test_access_read_log_and_restore_hold(tmp_path, endpoint, monkeypatch):
    def fail(*_):
        raise StoreUnavailable("database or disk is full")

    async with open_shop(tmp_path, orders=endpoint.config) as shop:
        await configure(shop.here, "read_log/-", enabled=True)
        ann = await shop.chat(is_verified=True, team="sales")
        for who, body, status in (("sam", None, 404), ("ann", None, 403), ("audrey", {}, 403)):
            assert (await shop.ask(path(ann), body, who)).code == status
        with monkeypatch.context() as patch:
            patch.setattr(read_log, "record", fail)
            assert error_of(await shop.ask(path(ann))) == (503, "unavailable")
        await shop.store.write(restore_hold.begin)
        assert (await shop.call(path(ann)))["state"] == "held"
        assert (await shop.call(TEST, {}))["reason"] == "restore_hold"
        assert not endpoint.requests

        await shop.store.write(restore_hold.confirm, "root")
        assert (await shop.call(path(ann), who="anna"))["email"] == ANN
        (entry,) = await shop.store.read(read_log.list_entries, before=None, agent="anna", limit=9)
        assert (entry.kind, entry.conversation) == ("opened", ann)


async def test_a_short_secret_is_not_used(tmp_path, endpoint):
    (tmp_path / "orders.secret").write_text("short")
    async with admin_node(tmp_path, orders=endpoint.config) as admin:
        assert "at least 32 bytes" in (await admin.call(TEST, {}))["response"]
        assert "at least 32 bytes" in str(await admin.call("/api/services"))
        assert not endpoint.requests


@pytest.mark.long
async def test_an_aborted_lookup_frees_its_slot(tmp_path, endpoint, monkeypatch):
    async def count_active():
        return shop.services.component(shop_client.ShopClient)._active

    async def count_received():
        return len(endpoint.requests)

    monkeypatch.setattr(shop_client, "TIMEOUT_S", 3600)
    async with open_shop(tmp_path, orders=endpoint.config) as shop:
        endpoint.responding.clear()
        ann = await shop.chat(is_verified=True, team="sales")
        async with aborted_post(shop.url + path(ann), shop.here["lea"], {}):
            await eventually(count_received, 1)
            await eventually(count_active, 1)
        await eventually(count_active, 0)
        assert not await read_failures(shop)
