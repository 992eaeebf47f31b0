"""Scheduled and prepared messages."""

import asyncio
import datetime
from pathlib import Path

import pytest

from tests.client.reading import texts
from tests.support.accounts import PASSWORD
from tests.support.client import DESK
from tests.support.jobs import keep_running
from tests.web.one_node import one_node
from tests.web.world import world
from zmqchat.client import Account, Client, ErrorCode, Message, Name, Receipt, Refused, Visitor

HOUR_S = 3600


async def test_schedule_list_and_cancel(tmp_path: Path) -> None:
    keep_running("deliver scheduled messages")
    done: asyncio.Queue[Message | Receipt | Exception] = asyncio.Queue()
    async with (
        one_node(tmp_path) as node,
        Client.connect(node.record.url, Name("u1")) as customer,
        Client.connect(node.record.url, Name(DESK)) as desk,
    ):
        in_an_hour = datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=1)
        never = [
            await customer.send("delay", delay=HOUR_S),
            await customer.send("at", deliver_at=in_an_hour),
            await customer.send("level", level=17),
        ]
        for receipt in never:
            assert receipt.message is None
            assert receipt.due_at is not None
            due_at = datetime.datetime.fromisoformat(receipt.due_at)
            assert abs(due_at - in_an_hour) < datetime.timedelta(minutes=10)
        to_come = await customer.scheduled()
        assert {one.client_id: one.msg for one in to_come} == {
            receipt.client_id: text
            for receipt, text in zip(never, ("delay", "at", "level"), strict=True)
        }
        customer.send_soon("soon", level=1, on_done=done.put_nowait)
        assert isinstance(await done.get(), Receipt)
        customer.send_and_forget("forgotten", delay=0.5)
        assert sorted(await texts(desk, 2)) == ["forgotten", "soon"]
        for receipt in never:
            await customer.cancel(receipt.client_id)
        # A delivered message may stay listed briefly.
        left = {one.client_id for one in await customer.scheduled()}
        assert left.isdisjoint(receipt.client_id for receipt in never)
        with pytest.raises(ValueError, match="level: expected 1 to 18, got 19"):
            customer.send_and_forget("never", level=19)
        with pytest.raises(ValueError, match="expected one of"):
            customer.send_and_forget("never", level=1, delay=1)
        with pytest.raises(ValueError, match="unknown argument: dealy"):
            customer.send_and_forget("never", dealy=1)


async def test_prepared_message_is_sent_only_if_block_succeeds(tmp_path: Path) -> None:
    async with (
        world(tmp_path) as here,
        Client.connect(here.url, Visitor("Zoé")) as zoe,
        Client.connect(here.url, Account("anna", PASSWORD)) as anna,
    ):
        with pytest.raises(LookupError):
            async with anna.prepared("Your order is on its way.", to=zoe.welcome.user):
                raise LookupError("no such order")
        async with anna.prepared("It is on its way.", to=zoe.welcome.user) as held:
            assert [one.client_id for one in await anna.scheduled()] == [held.client_id]
        assert await texts(zoe, 1) == ["It is on its way."]
        with pytest.raises(Refused) as refused:
            await anna.cancel(held.client_id)
        assert refused.value.code is ErrorCode.DELIVERED
