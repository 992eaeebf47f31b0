"""A program that was written for the client of release 1ab9a7ae, and uses what this added.

    python program_1ab9a7ae.py NODE PASSWORD

It must not be changed: programs like it are out there.
"""

from __future__ import annotations

import asyncio
import sys

import aiohttp
from program_1b357052 import call
from program_31dbc0ca import PING, WELCOME, Desk

from zmqchat.client import Account, Client


async def is_lost(http: aiohttp.ClientSession, session: str, sent: int) -> bool | None:
    query = {"via": 4711, "session": session, "sent": sent}
    async with http.get("/chatMsg/getWebSocketAddress/root", params=query) as response:
        body = await response.json()
    assert body["data"].startswith("ws://")
    return body["lost"]


async def main(node: str, password: str) -> None:
    """Ask for the verdict on a socket, and how long ago a waiting customer has left."""
    async with aiohttp.ClientSession(node, cookie_jar=aiohttp.CookieJar(unsafe=True)) as admin:
        await call(admin, "/api/sign-in", {"name": "root", "password": password})
        desk = Desk()
        await desk.connect(admin, node)
        session = (await desk.wait_for(WELCOME))["session"]
        await desk.ask(PING)
        assert await is_lost(admin, session, sent=2) is False
        assert await is_lost(admin, session, sent=3) is True
        await desk.socket.close()

        async def read_details():
            rows = await call(admin, "/api/conversations?order=queue")
            return next(row["queue"] for row in rows if row["conversation"] == "carl")

        async with Client.connect(node, Account("carl", password), timeout=30.0) as carl:
            await carl.send("Where is my parcel?")
            assert "leftAgoMs" not in await read_details()
        for _ in range(1200):
            if "leftAgoMs" in (details := await read_details()):
                break
            await asyncio.sleep(0.05)
        assert details["here"]
        assert details["leftAgoMs"] >= 0


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
