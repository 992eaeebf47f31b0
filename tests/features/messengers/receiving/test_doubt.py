"""An unconfirmed answer ends the wait once it has arrived, unless something else is owed."""

import contextlib

import pytest

from tests.features.messengers.receiving.shop import BOB, Fast, open_shop, says
from zmqchat.features.messengers.interface.errors import UnconfirmedError
from zmqchat.store.cases import closing, topics


@contextlib.asynccontextmanager
async def unconfirmed_answer(folder, *later_results):
    results = [UnconfirmedError(), *later_results]

    class Unsure(Fast):
        async def send(self, part):
            if results and (error := results.pop(0)):
                raise error
            return part.id

    async with open_shop(folder, Unsure) as shop:
        [received] = await shop.receive(says("In stock?"))
        await shop.call("/api/messages", {"receiver": received.customer, "msg": "Yes."})
        await shop.wait_for_states(received.customer, "unknown")
        yield shop, received.customer


async def is_waiting_after_arrival(shop, customer, seq):
    assert (await shop.store.read(topics.find_conversation, customer)).waiting_since
    await shop.call(f"/api/conversations/{customer}/delivery", {"arrived": [seq]})
    return bool((await shop.store.read(topics.find_conversation, customer)).waiting_since)


@pytest.mark.parametrize(("act", "waits"), [("take", False), ("give_back", False), ("wait", True)])
@pytest.mark.long
async def test_only_a_decision_to_queue_outlasts_the_arrival(tmp_path, act, waits):
    async with unconfirmed_answer(tmp_path) as (shop, customer):
        seen = (await shop.store.read(topics.find_conversation, customer)).assignee
        await shop.act(act, seen=seen)
        assert await is_waiting_after_arrival(shop, customer, 2) == waits


@pytest.mark.parametrize("is_start", [True, False])
async def test_only_a_question_outlasts_the_arrival(tmp_path, is_start):
    async with unconfirmed_answer(tmp_path) as (shop, customer):
        await shop.receive(says("/start" if is_start else "And in red?", is_start=is_start))
        assert await is_waiting_after_arrival(shop, customer, 2) != is_start


@pytest.mark.parametrize("is_same_wait", [True, False])
async def test_another_lost_answer_counts_only_for_its_wait(tmp_path, is_same_wait):
    async with unconfirmed_answer(tmp_path, UnconfirmedError()) as (shop, customer):
        if not is_same_wait:
            await shop.act("done", seq=2)
        await shop.receive(says("And in red?"))
        await shop.call("/api/messages", {"receiver": customer, "msg": "No."})
        await shop.wait_for_states(customer, "unknown", "unknown")
        assert await is_waiting_after_arrival(shop, customer, 4) == is_same_wait


async def test_a_greeting_does_not_prevent_automatic_closing(tmp_path):
    async with open_shop(tmp_path, Fast) as shop:
        [greeted] = await shop.receive(says("/start", BOB, is_start=True))
        await shop.receive(says("In stock?"))
        await shop.receive(says("/start", is_start=True))
        idle = await shop.store.read(closing.find_inactive, 0, 2**50, is_reminded=False)
        assert [case.conversation for case in idle] == [greeted.customer]
