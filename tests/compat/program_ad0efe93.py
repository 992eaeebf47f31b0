"""A program that was written for the client of release ad0efe93, and uses what this added.

    python program_ad0efe93.py NODE PASSWORD

It must not be changed: programs like it are out there.
"""

from __future__ import annotations

import asyncio
import sys

import aiohttp
from program_5e04755 import first
from program_b7955d5e import QUESTION, add_mailbox

from zmqchat.client import Account, Client, Drafts, Message


async def main(node: str, password: str) -> None:
    """Save, list and discard a draft, and read the team's figures."""
    cookies = aiohttp.CookieJar(unsafe=True)
    async with (
        aiohttp.ClientSession(node, cookie_jar=cookies, raise_for_status=True) as http,
        Client.connect(node, Account("anna", password), timeout=30.0) as anna,
    ):

        async def call(path: str, **body: object):
            response = await http.request("POST" if body else "GET", path, json=body or None)
            return (await response.json())["data"]

        token = await add_mailbox(http, password)
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "message/rfc822"}
        await http.post("/api/mailboxes/help/mail", data=QUESTION, headers=headers)
        eva = (await first(anna, Message)).conversation
        case, _ = await anna.case(eva)
        assert (case.adjusted_deadline or case.deadline) > case.waiting_since

        http.headers["X-XSRF-Token"] = (await call("/api/me"))["xsrf"]
        content = {"kind": "answer", "conversation": eva, "msg": "We do."}
        await call("/api/drafts/a", version="crm.1", content=content)
        (letter,) = (await call("/api/drafts"))["letters"]
        assert (letter["id"], letter["version"], letter["state"]) == ("a", "crm.1", "draft")
        assert content.items() <= letter["content"].items()
        assert (await call("/api/drafts/a/discard", version="crm.2"))["state"] == "discarded"
        assert Drafts.__match_args__[:2] == ("conversation", "drafts")
        assert (await call("/api/numbers/overview?counting=team"))["total"]["answers"] == 0


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
