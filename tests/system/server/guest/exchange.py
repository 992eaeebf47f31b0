"""python exchange.py URL PASSWORD TEXT: a customer asks, and anna answers."""

import asyncio
import sys

from zmqchat.client import Account, Client, Message, Visitor, reconnecting, rest, session

# Under emulation, checking a password alone takes longer than the client's usual timeouts.
rest.REQUEST_TIMEOUT_S = reconnecting.START_TIMEOUT_S = 300
session.WELCOME_TIMEOUT_S = session.PING_TIMEOUT_S = 300


async def receive(client: Client, text: str) -> Message:
    async for event in client:
        if isinstance(event, Message) and event.msg == text:
            return event
    raise AssertionError(f"never received {text}")


async def main(url: str, password: str, text: str) -> None:
    async with (
        Client.connect(url, Account("anna", password), timeout=60) as desk,
        Client.connect(url, Visitor("Zoé"), timeout=60) as customer,
    ):
        await customer.send(f"{text}?")
        question = await receive(desk, f"{text}?")
        await desk.send(text, to=question.conversation)
        await receive(customer, text)


asyncio.run(main(*sys.argv[1:]))
