"""The slots of reads that are not the chat's."""

import asyncio
from types import SimpleNamespace

import pytest

from zmqchat.store.db.read_order import LATE_FROM_S, LATE_UNTIL_S, ReadOrder, Requester, Urgency


async def start_reads(order, requesters, served):
    async def read(requester):
        async with order.admit(requester):
            served.append(requester)

    tasks = [asyncio.create_task(read(one)) for one in requesters]
    await asyncio.sleep(0)  # lets each task reach the queue
    return tasks


async def test_the_oldest_request_is_served_first():
    order, served = ReadOrder(2), []
    first, *others = (Requester(Urgency.LIST) for _ in range(4))
    async with order.admit(first):
        tasks = await start_reads(order, reversed(others), served)
        assert not served
    await asyncio.gather(*tasks)
    assert served == others


async def test_a_cancelled_read_passes_its_slot_on():
    order, served = ReadOrder(2), []
    first, *others = (Requester(Urgency.LIST) for _ in range(4))
    async with order.admit(first):
        waiting, granted, last = await start_reads(order, others, served)
        waiting.cancel()
    granted.cancel()
    await last
    assert served == others[-1:]


async def test_a_request_that_has_written_is_not_dropped():
    order, served = ReadOrder(2), []
    reader, writer = Requester(Urgency.LIST), Requester(Urgency.LIST)
    writer.has_written = True
    for one in (reader, writer):
        one.drop_reads(EOFError)
    dropped, finished = await start_reads(order, (reader, writer), served)
    with pytest.raises(EOFError):
        await dropped
    await finished
    assert served == [writer]


async def test_a_long_queue_prefers_the_requests_that_can_still_finish(monkeypatch):
    monkeypatch.setattr("zmqchat.store.db.read_order.time", SimpleNamespace(monotonic=lambda: 0))
    order, served = ReadOrder(2), []
    patient, late, begun, new = (Requester(Urgency.LIST) for _ in range(4))
    patient.since -= LATE_UNTIL_S
    late.since = begun.since = -LATE_FROM_S - 1
    async with order.admit(begun):
        tasks = await start_reads(order, (patient, late, begun, new), served)
    await asyncio.gather(*tasks)
    assert served == [begun, patient, new, late]
