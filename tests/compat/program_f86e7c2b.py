"""A program that was written for the client of release f86e7c2b, and uses what this added.

    python program_f86e7c2b.py NODE PASSWORD

It must not be changed: programs like it are out there.
"""

from __future__ import annotations

import asyncio
import sys

import aiohttp
from program_1b357052 import call

from zmqchat.client import Account, Client


async def main(node: str, password: str) -> None:
    """Send notices that make no work, search widely, hand work over, and erase an address."""
    async with aiohttp.ClientSession(node, cookie_jar=aiohttp.CookieJar(unsafe=True)) as admin:
        me = await call(admin, "/api/sign-in", {"name": "root", "password": password})
        admin.headers["X-XSRF-Token"] = me["xsrf"]

        async def list_statuses() -> dict[str, str]:
            rows = await call(admin, "/api/conversations")
            return {row["conversation"]: row["case"]["status"] for row in rows}

        token = await call(admin, "/api/tokens", {"name": "crm", "scopes": ["send"]})
        notice = {"msg": "It has shipped.", "interim": True, "startDone": True}
        headers = {"Authorization": f"Bearer {token['token']}"}
        async with aiohttp.ClientSession(node, headers=headers) as crm:
            for customer in ("carl", "shop:42"):
                await call(crm, "/api/messages", notice | {"receiver": customer})
        assert await list_statuses() == {"carl": "done", "shop:42": "done"}
        async with Client.connect(node, Account("carl", password), timeout=30.0) as carl:
            sent = await carl.send("Where is my parcel?")
        assert sent.interim is False
        assert await list_statuses() == {"carl": "open", "shop:42": "done"}

        found = await call(admin, "/api/conversation-search?matching=wide", {"q": "carl"})
        assert [one["conversation"] for one in found["matches"]] == ["carl"]

        await call(admin, "/api/conversations/carl/case", {"act": "give", "to": "anna"})
        handover = {"assignee": "anna", "scope": "open", "to": ["root"]}
        assert (await call(admin, "/api/workload/share-out", handover))["shares"] == {"root": 1}
        await call(admin, "/api/notifications?grouped=1")

        request = {"confirm": "erase", "email": "carl@home.example"}
        while not (erasure := await call(admin, "/api/customers/carl/erasure", request))["done"]:
            pass
        assert erasure["userProblem"] is None


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
