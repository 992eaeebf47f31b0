"""Writes and reads many messages through the Python client."""

import asyncio

from tests.support.client import V1Client, until
from zmqchat.client import Client, Message
from zmqchat.protocol.client_events import Key


async def write(customer: Client, over: asyncio.Event) -> int:
    """Write messages until stopped; return how many."""
    count = 0
    while not over.is_set():
        count += 1
        assert (await customer.send(f"{count}")).seq == count
        await asyncio.sleep(0.01)
    return count


async def read(desk: Client, counts: dict[str, int]) -> None:
    """Count incoming messages and check their order."""
    async for event in desk:
        if isinstance(event, Message):
            counts[event.conversation] += 1
            assert event.msg == f"{counts[event.conversation]}"


async def await_availability(customer: V1Client, *, here: bool) -> None:
    """Wait until a customer has received this availability."""

    def known() -> bool:
        told: list[bool] = [event["data"]["here"] for event in customer.of(Key.DESK)]
        return (customer.of(Key.WELCOME)[0]["data"]["deskHere"], *told)[-1] is here

    await until(f"here={here}", known, lambda: customer.events)
