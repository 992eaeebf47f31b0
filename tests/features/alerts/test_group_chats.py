"""Alerts in group chats, posted to a local imitation of each service."""

import contextlib
import socket
import time

import pytest

from tests.features.alerts.chat_services import PATHS, SIGNING_SECRET, chat_services
from tests.features.alerts.sending import send_alert
from tests.outbound.records import failure
from tests.settings.admin import admin_node
from tests.store.stores import draft, store_draft
from tests.support.accounts import ask, data_of, error_of
from tests.support.client import until
from tests.web.one_node import config_of, one_node
from zmqchat.config.sections.alerts import Alerts, OnDutyStep, TeamStep
from zmqchat.features.alerts.content import Alert, WaitingCustomer
from zmqchat.features.alerts.delivery import AlertDelivery
from zmqchat.features.alerts.group_chats import GroupChatTransport
from zmqchat.outbound.outbound import probe
from zmqchat.settings.encryption import SecretCipher
from zmqchat.settings.live import LiveSettings
from zmqchat.settings.merging import SettingsSources, read_file_secrets
from zmqchat.store.db.health import ServiceId
from zmqchat.store.jobs import restore_hold
from zmqchat.store.notifications.notifications import NotificationKind

NOW_MS = 1_800_000_000_000
TOM = WaitingCustomer("shop:tom/1", "Tom", NOW_MS - 600_000, excerpt="Do you sell gift cards?")


@contextlib.asynccontextmanager
async def posting(folder, service, *, alerts=None, **keys):
    """Yield the server, and a function that posts an alert to one group chat on it."""
    async with chat_services(lambda: NOW_MS) as server, one_node(folder) as node:
        group_chat = server.group_chat(folder, service, **keys)
        file = config_of(folder, group_chats=[group_chat], alerts=alerts or Alerts())
        sources = SettingsSources(file, read_file_secrets(file), SecretCipher(bytes(32)))
        settings = LiveSettings(sources, store=None, announce=None)
        transport = GroupChatTransport(
            settings, node.services.store.health, lambda: "https://chat.example", lambda: NOW_MS
        )

        def send(customer=TOM, total=1, target=group_chat.id):
            customers = [customer] * min(total, 50)
            alert = Alert(1, NotificationKind.WAITING, NOW_MS, None, customers, total)
            return send_alert(transport, alert, target)

        try:
            yield server, send
        finally:
            await transport.close()


@pytest.mark.parametrize("service", PATHS)
@pytest.mark.long
async def test_each_service_accepts_an_alert(tmp_path, service):
    async with posting(tmp_path, service) as (server, send):
        assert (await send()).ok
    assert server.posts == [
        "A customer is waiting\nTom (10 mins)\nhttps://chat.example/desk/c/shop%3Atom%2F1"
    ]


async def test_a_long_wait_is_in_hours_or_days(tmp_path):
    waits = {0: "1 min", 119: "119 mins", 120: "2 hrs", 2879: "47 hrs", 3098: "2 days"}
    async with posting(tmp_path, "slack") as (server, send):
        for minutes in waits:
            await send(WaitingCustomer("tom", "Tom", NOW_MS - minutes * 60_000))
    lines = [post.splitlines()[1] for post in server.posts]
    assert lines == [f"Tom ({wait})" for wait in waits.values()]


async def test_summary_follows_the_language_and_content_settings(tmp_path):
    alerts = Alerts(show_content=True, language="zh")
    async with posting(tmp_path, "feishu", alerts=alerts) as (server, send):
        await send(total=1000)
    title, *lines, more, link = server.posts[0].splitlines()
    assert (title, more) == ("1000 位客户正在等待", "还有 995 位")
    assert [TOM.excerpt in line for line in lines] == [True] * 5
    assert link == "https://chat.example/desk"


@pytest.mark.parametrize("service", ["discord", "wecom"])
@pytest.mark.parametrize("text", ["🧶" * 200, "א" + " 1" * 99])  # the numbers get direction marks
async def test_longest_messages_fit(tmp_path, service, text):
    customer = WaitingCustomer("🧶" * 64, text[:64], 0, excerpt=text)
    async with posting(tmp_path, service, alerts=Alerts(show_content=True)) as (_, send):
        assert (await send(customer)).ok
        assert (await send(customer, total=1000)).ok


async def test_customers_cannot_mention_or_format(tmp_path):
    markup = "<!here> @all &#64;all\n[a](https://x.example) *b* `c`\u202e"
    async with posting(tmp_path, "slack", alerts=Alerts(show_content=True)) as (server, send):
        await send(TOM._replace(name=markup, excerpt=markup))
    _, line, _ = server.posts[0].splitlines()
    assert line.count("here") == 2
    assert not [part for part in [*"<>@&[]*`\u202e", "://"] if part in line]


@pytest.mark.parametrize(("service", "code"), [("feishu", "19021"), ("dingtalk", "310000")])
@pytest.mark.parametrize("signing_secret", ["", SIGNING_SECRET + "x"])
async def test_wrong_signature_is_a_failure(tmp_path, service, code, signing_secret):
    async with posting(tmp_path, service, signing_secret=signing_secret) as (_, send):
        result = await send()
    assert (result.ok, result.status) == (False, 200)
    assert code in result.response


@pytest.mark.parametrize(
    ("service", "status", "body", "logged"),
    [
        ("slack", 410, "channel_is_archived", "channel_is_archived"),
        ("slack", 404, "Cannot POST /services/T012/B034/token", "no error code"),
        ("mattermost", 200, "<!doctype html><title>Sign in</title>", "no error code"),
        ("rocket_chat", 200, {"success": False}, "no error code"),
        ("feishu", 200, "", "no error code"),
        ("wecom", 200, {"errcode": 93000, "errmsg": "invalid webhook url"}, '"errcode": 93000'),
    ],
)
async def test_errors_are_reported_by_code_only(tmp_path, service, status, body, logged):
    async with posting(tmp_path, service) as (server, send):
        server.failures.append((status, body))
        result = await send()
    assert (result.ok, result.status, result.response) == (False, status, logged)


async def test_disabled_and_deleted_group_chats_get_nothing(tmp_path):
    async with posting(tmp_path, "slack", enabled=False) as (server, send):
        assert [await send(), await send(target="deleted")] == [None, None]
    assert server.posts == []


async def test_admin_sends_a_test(tmp_path, monkeypatch):
    resolve = socket.getaddrinfo
    monkeypatch.setattr(socket, "getaddrinfo", lambda _, *a, **k: resolve("127.0.0.1", *a, **k))
    async with (
        chat_services(lambda: NOW_MS) as server,
        admin_node(
            tmp_path, group_chats=[server.group_chat(tmp_path, "slack", enabled=False)]
        ) as admin,
    ):

        def send_test(item):
            return ask(f"{admin.url}/api/group-chats/{item}/test", admin.person, {})

        assert data_of(await send_test("slack"))["ok"]
        assert error_of(await send_test("new")) == (404, "not_found")
        await admin.change("group_chat/new", {"name": "New"})
        assert data_of(await send_test("new"))["reason"] == "incomplete"
        url = server.url.replace("http://127.0.0.1", "https://chat.invalid")
        await admin.secret("group_chat/new", value=url + PATHS["slack"])
        assert data_of(await send_test("new"))["reason"] == "not_public"
        await admin.store.write(restore_hold.begin)
        assert data_of(await send_test("slack"))["reason"] == "restore_hold"
        assert len(server.posts) == 1


async def test_waiting_customer_reaches_the_group_chat_after_a_rate_limit(tmp_path):
    alerts = Alerts(on_duty=OnDutyStep(after_s=0), team=TeamStep(after_s=0))
    async with (
        chat_services(lambda: time.time() * 1000) as server,
        one_node(
            tmp_path, alerts=alerts, group_chats=[server.group_chat(tmp_path, "dingtalk")]
        ) as node,
    ):
        server.failures.append((200, {"errcode": 410100, "errmsg": "send too fast"}))
        await store_draft(node.services.store, draft("zoe", "Where is my tent?"))
        await until("a post", lambda: bool(server.posts), lambda: server.failures)
    assert server.posts[0].endswith("/desk/c/zoe")


async def test_a_group_chat_is_tested_and_probed(tmp_path):
    async with (
        chat_services(lambda: 0) as server,
        one_node(tmp_path, group_chats=[server.group_chat(tmp_path, "wecom")]) as node,
    ):
        services, service = node.services, ServiceId("group_chat", "wecom")
        assert await probe(services.settings.merged, service) is None
        push = ServiceId("push", server.url.removeprefix("http://"))
        assert "not public" in await probe(services.settings.merged, push)
        assert server.posts == []
        server.failures.append((200, {"errcode": 93000, "errmsg": "invalid key secret"}))
        await services.component(AlertDelivery).send_test_group_chat("wecom")
        assert await failure(services.store, *service) == '200 "errcode": 93000'
        await services.component(AlertDelivery).send_test_group_chat("wecom")
        assert await failure(services.store, *service) is None
