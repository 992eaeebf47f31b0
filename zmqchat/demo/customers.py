"""Scripted customers. Each asks a question, and replies to answers until its lines run out."""

import asyncio
from collections.abc import Callable
from typing import Any, NamedTuple

from zmqchat.client import Client, MarkRead, Message, SiteUser, Typing, Unanswered
from zmqchat.demo.shop.content import claims_of

TYPING_S = 1.5
LAST_LINE = "That was my script. To write as a customer yourself, open {shop}"


class Script(NamedTuple):
    """A customer's name, the delay before the first line, and the lines."""

    name: str
    delay_s: float
    lines: tuple[str, ...]


SCRIPTS = (
    Script(
        "Sofia Marino",
        0,
        (
            "Hello! Answer me, and I will reply. Is the tent on this page in stock? {shop}",
            "Thanks. Write to me again after you have killed a node, with the demo's buttons.",
            "Your message has arrived. How long does delivery take?",
            "Can I return the tent if it is too small?",
        ),
    ),
    Script(
        "James Whitlock",
        45,
        (
            "Hi, can I still change the address of my order?",
            "The new one is 12 Mill Lane, Keswick.",
            "Thank you for your help!",
        ),
    ),
    Script(
        "Mei Tanaka",
        120,
        (
            "When will my sleeping bag arrive?",
            "Is it warm enough for Norway in September?",
            "Good to know, thanks.",
        ),
    ),
)


async def play(
    script: Script,
    chat: str,
    site_token: Callable[[dict[str, Any]], str],
    shop: str,
    has_written: asyncio.Event,
) -> None:
    """Play a script, and then stay online. ``shop`` is the URL of the shop's page."""
    claims = claims_of(script.name) | {"name": f"{script.name} (scripted)"}
    first, *replies = (line.format(shop=shop) for line in (*script.lines, LAST_LINE))
    await asyncio.sleep(script.delay_s)
    async with Client.connect([chat], SiteUser(lambda: site_token(claims))) as client:
        await _send(client, first)
        has_written.set()
        async for event in client:
            if replies and isinstance(event, Message) and event.sender != client.welcome.user:
                await client.tell(MarkRead(event.conversation, event.seq))
                await client.tell(Typing(typing=True))
                await asyncio.sleep(TYPING_S)
                await _send(client, replies.pop(0))


async def _send(client: Client, text: str) -> None:
    """Send a line until a node answers; both may be stopped for a while."""
    client_id = None
    while True:
        try:
            await client.send(text, client_id=client_id)
        except Unanswered as error:
            client_id = error.client_id
        else:
            return
