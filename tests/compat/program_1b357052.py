"""A program that was written for the client of release 1b357052, and uses what this added.

    python program_1b357052.py NODE PASSWORD

It must not be changed: programs like it are out there.
"""

from __future__ import annotations

import asyncio
import sys

import aiohttp
from program_5e04755 import first

from zmqchat.client import Account, Client, Message


async def call(http: aiohttp.ClientSession, path: str, body: object = None):
    response = await http.request("GET" if body is None else "POST", path, json=body)
    assert response.status == 200, await response.text()
    return (await response.json())["data"]


async def main(node: str, password: str) -> None:
    """With a scoped token, send a notice, fill a record, search, and erase the customer."""
    async with (
        aiohttp.ClientSession(node, cookie_jar=aiohttp.CookieJar(unsafe=True)) as admin,
        aiohttp.ClientSession(node) as crm,
        Client.connect(node, Account("anna", password), timeout=30.0) as anna,
    ):
        me = await call(admin, "/api/sign-in", {"name": "root", "password": password})
        admin.headers["X-XSRF-Token"] = me["xsrf"]
        scopes = ["read", "draft", "organise", "send", "erase"]
        token = await call(admin, "/api/tokens", {"name": "crm", "scopes": scopes})
        crm.headers["Authorization"] = f"Bearer {token['token']}"
        refused = await crm.get("/api/settings")
        assert (refused.status, (await refused.json())["reason"]) == (403, "missing_scope")

        async with Client.connect(node, Account("carl", password), timeout=30.0) as carl:
            await carl.send("Where is my parcel?")
        await first(anna, Message)
        notice = {"receiver": "carl", "msg": "It has shipped.", "interim": True}
        assert (await call(crm, "/api/messages", notice))["message"]["interim"] is True
        case, _ = await anna.case("carl")
        assert case.waiting_since is not None

        path, fields = "/api/customers/carl", {"Plan": "pro"}
        assert (await call(crm, path, {"fields": fields}))["fields"] == fields
        await call(admin, f"{path}/note", {"text": "Free shipping"})
        assert (await call(crm, f"{path}?record=1"))["record"]["note"]["text"] == "Free shipping"
        found = await call(crm, "/api/conversation-search", {"q": "carl"})
        assert [one["conversation"] for one in found["matches"]] == ["carl"]

        request = {"confirm": "erase", "email": "carl@home.example"}
        while not (erasure := await call(crm, f"{path}/erasure", request))["done"]:
            pass
        assert erasure["unproven"] == []
        await call(admin, f"/api/tokens/{token['id']}/revoke", {})
        assert (await crm.get("/api/me")).status == 401


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
