"""Reads events and history through the Python client."""

from zmqchat.client import (
    Client,
    Message,
)


async def next_events[T](client: Client, kind: type[T], count: int) -> list[T]:
    """Wait for a number of events of a type."""
    found: list[T] = []
    async for event in client:
        if isinstance(event, kind):
            found.append(event)
            if len(found) == count:
                break
    return found


async def texts(client: Client, count: int) -> list[str]:
    """Wait for a number of messages."""
    return [message.msg for message in await next_events(client, Message, count)]
