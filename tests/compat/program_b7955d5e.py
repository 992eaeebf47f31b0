"""A program that was written for the client of release b7955d5e, and uses what this added.

    python program_b7955d5e.py NODE PASSWORD

It must not be changed: programs like it are out there.
"""

from __future__ import annotations

import asyncio
import sys

import aiohttp
from program_5e04755 import first

from zmqchat.client import Account, Client, MailThread, Message, NewSetAside, Storage

QUESTION = "From: eva@home.example\nTo: help@shop.example\nSubject: Tents\n\nDo you sell them?"
NEWSLETTER = "From: news@list.example\nList-Id: <list.example>\nPrecedence: bulk\n\nOur offers"


async def add_mailbox(http: aiohttp.ClientSession, password: str) -> str:
    """Return the token with which mail is posted."""
    response = await http.post("/api/sign-in", json={"name": "root", "password": password})
    headers = {"X-XSRF-Token": (await response.json())["data"]["xsrf"]}
    changes = {"address": "help@shop.example", "conversation_per": "thread"}
    await http.post("/api/settings/mailbox/help", json={"changes": changes}, headers=headers)
    response = await http.post("/api/mailboxes/help/token", json={}, headers=headers)
    return (await response.json())["data"]["token"]


async def main(node: str, password: str) -> None:
    """Use threads, deadlines, generated answers and the count of set-aside mail."""
    cookies = aiohttp.CookieJar(unsafe=True)
    async with (
        aiohttp.ClientSession(node, cookie_jar=cookies, raise_for_status=True) as http,
        Client.connect(node, Account("anna", password), timeout=30.0) as anna,
    ):
        token = await add_mailbox(http, password)
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "message/rfc822"}
        await http.post("/api/mailboxes/help/mail", data=QUESTION, headers=headers)
        eva = (await first(anna, Message)).conversation
        assert await anna.mail_thread(eva) == MailThread("Tents", "eva@home.example", via="")
        case, _ = await anna.case(eva)
        assert case.deadline > case.waiting_since
        assert (await anna.send("We do.", to=eva, generated=True)).generated
        await http.post("/api/mailboxes/help/mail", data=NEWSLETTER, headers=headers)
        await first(anna, NewSetAside, new=1)
        assert Storage.__match_args__[0] == "available"


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
