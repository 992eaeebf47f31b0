"""A program that was written for the client of release 31dbc0ca, and uses what this added.

    python program_31dbc0ca.py NODE PASSWORD

It must not be changed: programs like it are out there.
"""

from __future__ import annotations

import asyncio
import sys

import aiohttp
from program_1b357052 import call

from zmqchat.client import Account, Client

WELCOME, RESUME, PING, LISTS, ONLINE = 0, 9, 13, 29, 30


class Desk:
    """A plain WebSocket client that follows the lists."""

    async def connect(self, http: aiohttp.ClientSession, node: str):
        """Return the first checkpoint."""
        self.events = []
        address = await call(http, "/chatMsg/getWebSocketAddress/root")
        self.socket = await http.ws_connect(
            f"{address}&batch=1", protocols=["zmqchat.v1"], origin=node
        )
        welcome = await self.wait_for(WELCOME)
        await self.socket.send_json({"key": LISTS, "data": {"rows": True, "checkpoints": True}})
        return welcome["checkpoint"]

    async def wait_for(self, key: int):
        while not (found := [event for event in self.events if event["key"] == key]):
            self.events.append(await self.socket.receive_json(timeout=60))
        return found[0]["data"]

    async def ask(self, key: int, **fields: object):
        await self.socket.send_json({"key": key, **fields})
        return await self.wait_for(key)


async def main(node: str, password: str) -> None:
    """Resume a desk from its checkpoint, ask who is online, and read a customer's record."""
    async with (
        aiohttp.ClientSession(node, cookie_jar=aiohttp.CookieJar(unsafe=True)) as admin,
        Client.connect(node, Account("carl", password), timeout=30.0) as carl,
    ):
        await call(admin, "/api/sign-in", {"name": "root", "password": password})
        await carl.send("Hello")
        desk = Desk()
        first = await desk.connect(admin, node)
        checkpoint = await desk.ask(PING)
        assert checkpoint["time"] >= first["time"]
        await desk.socket.close()

        await carl.send("Where is my parcel?")
        await desk.connect(admin, node)
        request = {name: checkpoint[name] for name in ("settings", "hintTime")}
        request |= {"since": checkpoint["time"], "holds": {"carl": [1, -1, -1]}}
        resumed = await desk.ask(RESUME, data=request)
        assert (resumed["complete"], resumed["here"]) == (True, ["carl"])
        rows = [event["data"].get("row") for event in desk.events if event["key"] == LISTS]
        assert ("carl", 2) in [(row["conversation"], row["lastSeq"]) for row in rows if row]
        assert "carl" in (await desk.ask(ONLINE))["list"]["names"]
        await desk.socket.close()

        customer = await call(admin, "/api/customers/carl?record=1&allAccounts=1")
        assert customer["record"]["others"] == []


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
