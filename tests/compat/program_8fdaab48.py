"""A program that was written for the client of release 8fdaab48, and uses what this added.

    python program_8fdaab48.py NODE PASSWORD

It must not be changed: programs like it are out there.
"""

from __future__ import annotations

import asyncio
import sys
import time

import aiohttp
from program_1b357052 import call
from program_31dbc0ca import Desk

from zmqchat.client import Account, Client

PAUSE = 31


async def mark_spam(admin: aiohttp.ClientSession) -> None:
    async with admin.get("/api/team") as response:
        assert (await response.json())["canBlockSpam"] is True
    path = "/api/conversations/carl/case"
    marked = await call(admin, path, {"act": "block", "spam": True, "seq": 1})
    assert (marked["case"]["blocked"], marked["entry"]["reason"]) == (True, "spam")
    rows = await call(admin, "/api/conversations?filter=status:blocked")
    assert [row["conversation"] for row in rows] == ["carl"]
    assert (await call(admin, "/api/numbers/overview?counting=team"))["omittedJunk"] == 1
    case = (await call(admin, path, {"act": "unblock", "spam": True}))["case"]
    assert case["status"] == "open"
    assert "blocked" not in case


async def main(node: str, password: str) -> None:
    """Mark a chat as spam and undo that, receive the pause of alerts, and confirm the date."""
    async with Client.connect(node, Account("carl", password), timeout=30.0) as carl:
        await carl.send("Buy followers!")
    async with aiohttp.ClientSession(node, cookie_jar=aiohttp.CookieJar(unsafe=True)) as admin:
        me = await call(admin, "/api/sign-in", {"name": "root", "password": password})
        admin.headers["X-XSRF-Token"] = me["xsrf"]
        await mark_spam(admin)

        now_ms = time.time_ns() // 1_000_000
        await call(admin, "/api/me/alerts", {"pausedUntil": now_ms + 3_600_000})
        desk = Desk()
        await desk.connect(admin, node)
        assert await desk.wait_for(PAUSE) == {"pausedUntil": now_ms + 3_600_000}
        await desk.socket.close()

        assert (await call(admin, "/api/date/confirm", {"date": now_ms}))["doubtedDate"] is None


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
