"""Sending on a running node: slow customers, pauses, outages and secrets."""

import asyncio

from tests.features.messengers.nodes import messenger_node
from tests.features.messengers.sending.pager import CHANNEL, LONG, PARTS, Pager, Talk, talking
from tests.support.client import until
from zmqchat.features.messengers.interface.errors import (
    OutageError,
    RejectedError,
    TooFastError,
    UnconfirmedError,
)
from zmqchat.store.db.health import ServiceId, ServiceKind

TOKEN = "hunter2-hunter2"


async def test_a_slow_customer_delays_no_other(tmp_path):
    async with messenger_node(tmp_path, Pager, {"token": TOKEN}) as shop:
        pager, release = shop.messenger, asyncio.Event()
        pager.script = [OutageError("503"), release.wait, None, TooFastError("429", 0)]
        slow, other = [await Talk(shop.services.store).ask(name) for name in ("zoe", "max")]
        await slow.answer("First.", "Second.")
        await until("the retry hangs", lambda: len(pager.tried) == 2, lambda: shop.messenger.tried)
        await other.answer(LONG)
        await until(
            "the other answer arrives", lambda: pager.texts == PARTS, lambda: shop.messenger.tried
        )
        release.set()
        await until(
            "the rest arrives",
            lambda: pager.texts[3:] == ["First.", "Second."],
            lambda: shop.messenger.tried,
        )


async def test_answers_outlast_a_pause_and_an_outage(tmp_path, caplog):
    async with messenger_node(tmp_path, Pager, {"token": TOKEN}) as shop:
        talk, outbound = await Talk(shop.services.store).ask(), shop.services.outbound
        shop.messenger.script = [RejectedError(TOKEN), *[OutageError(TOKEN, "credentials")] * 99]
        await talk.answer("Refused.", "Here.")
        await until(
            "both were tried", lambda: len(shop.messenger.tried) > 1, lambda: shop.messenger.tried
        )
        await talk.store.health.flush()
        outlook = await talk.store.read(outbound.channels.read_outlook, talk.customer, [])
        assert outlook.status == "failing"
        assert (status := await shop.status())["problem"] == "credentials"
        assert "rejected" in caplog.text
        assert TOKEN not in f"{status} {caplog.text}"
        await shop.save(enabled=False)
        sender = next(one for one in outbound.senders if one.receiver == CHANNEL)
        failed = sender.failed
        await until(
            "the answer is postponed", lambda: sender.failed > failed, lambda: shop.messenger.tried
        )
        assert not shop.messenger.tried
        await shop.save(enabled=True)
        await until(
            "the answer arrives",
            lambda: shop.messenger.texts == ["Here."],
            lambda: shop.messenger.tried,
        )


async def test_only_consecutive_lost_responses_are_an_outage(db):
    lost = UnconfirmedError("connection closed")
    async with talking(db, lost, None, lost, lost) as (talk, _):
        talk.store.health.fingerprints = {ServiceId(ServiceKind.MESSENGER_OUT, "shop"): "1"}
        for status in ("ready", "ready", "ready", "failing"):
            await talk.answer("Here.")
            await talk.deliver()
            await talk.store.health.flush()
            assert await talk.store.read(talk.channel.read_status) == status
