"""An account's problem that a messenger reports after it has accepted an answer."""

import asyncio

import pytest

from tests.features.messengers.nodes import messenger_node
from tests.features.messengers.served import OnlyConversation, served
from tests.support.client import DESK, eventually
from tests.support.jobs import running
from tests.support.messengers.wechat import MockWeChat
from tests.support.messengers.whatsapp import MockWhatsApp
from zmqchat.config import Node
from zmqchat.store.notifications import service_notifications
from zmqchat.web.monitoring import health_report

NO_PAYMENT = 131042
UNDELIVERABLE = 131026


@pytest.fixture
def meta():
    with MockWhatsApp() as mock:
        mock.statuses = ()
        yield mock


async def begin(shop, mock):
    desk = OnlyConversation(shop)
    mock.write(1, "Hello")
    await desk.shows("Hello")
    return desk


async def post(meta, payload):
    assert (await asyncio.wrap_future(meta.deliver(payload))).status == 200


async def report(meta, number, state, code=0):
    await post(meta, meta.status(meta.shown[number], state, code=code))


async def problem_of(shop):
    return (await shop.status())["problem"]


async def test_whatsapp_fails_and_alerts_until_a_delivery(tmp_path, meta, monkeypatch):
    monkeypatch.setattr(health_report, "FAILURE_GRACE_MS", 0)
    async with served(tmp_path, meta) as shop:
        desk, monitor = await begin(shop, meta), shop.services.monitor.health
        await desk.answer("One")
        await desk.reports("sent")
        await report(meta, 0, "failed", NO_PAYMENT)
        failing = await shop.status()
        assert (failing["problem"], failing["detail"]) == ("restricted", "error 131042: No")

        await desk.answer("Two")
        await desk.reports("unavailable", "sent")
        await report(meta, 1, "sent")
        assert (await shop.test())["ok"]
        await monitor.check()
        assert [one.health.kind for one in monitor.report.serious_problems] == ["messenger_out"]
        (item,) = await shop.store.read(service_notifications.list_items, DESK)
        assert item.reason == "messenger"

        await report(meta, 1, "delivered")
        assert (await shop.status())["state"] == "working"


async def test_only_news_about_the_account_changes_its_health(tmp_path, meta):
    async with served(tmp_path, meta) as shop:
        desk = await begin(shop, meta)
        for text in "ABCD":
            await desk.answer(text)
        await desk.reports(*["sent"] * 4)
        for *status, problem in (
            (0, "failed", UNDELIVERABLE, ""),
            (1, "delivered", ""),
            (2, "failed", NO_PAYMENT, "restricted"),
            (1, "delivered", "restricted"),  # repeated
            (1, "read", "restricted"),  # it was delivered before the failure
            (3, "read", ""),  # Meta may skip "delivered"
            (2, "failed", NO_PAYMENT, ""),  # repeated
        ):
            await report(meta, *status)
            assert await problem_of(shop) == problem, status


async def test_an_error_without_a_message_counts_until_the_token_changes(tmp_path, meta):
    async with served(tmp_path, meta) as shop:
        for code, problem in ((130429, ""), (None, ""), (131031, "restricted")):
            await post(meta, meta.payload(errors=[{"code": code, "title": "Locked\0\ud800"}]))
            assert await problem_of(shop) == problem
        await shop.save(values={"access_token": "EAA" + "x" * 30})
        assert await problem_of(shop) == ""


async def test_the_failure_outlasts_its_node_and_ends_at_another(tmp_path, meta):
    listed = [Node(name=name, http="127.0.0.1:0") for name in ("n1", "n2")]
    values = meta.options | meta.secrets
    async with messenger_node(
        tmp_path, meta.kind, values, url=meta.url, id=meta.account, nodes=listed
    ) as shop:
        meta.nodes = lambda: [shop.url]
        desk = await begin(shop, meta)
        await desk.answer("One")
        await desk.answer("Two")
        await desk.reports("sent", "sent")
        for status, problem in (((0, "failed", NO_PAYMENT), "restricted"), ((1, "delivered"), "")):
            async with running(shop.settings.file_config, listed[1], None) as second:
                await second.join()
                meta.nodes = lambda: [second.record.url]
                await report(meta, *status)
            assert await problem_of(shop) == problem


async def test_wechat_fails_until_an_answer_is_accepted(tmp_path):
    with MockWeChat() as wecom:
        async with served(tmp_path, wecom) as shop:
            desk = await begin(shop, wecom)
            await desk.answer("One")
            await desk.reports("sent")
            answer = wecom.shown[0]
            wecom.add_event(
                answer.address, "msg_send_fail", fail_msgid=answer.outside_id, fail_type=8
            )
            await eventually(lambda: problem_of(shop), "restricted")
            assert (await shop.test())["ok"]
            assert (await shop.status())["detail"] == "fail_type 8: the company is not verified"

            await desk.answer("Two")
            await desk.reports("unavailable", "sent")
            assert (await shop.status())["state"] == "working"
