"""A node with two teams and restricted visibility."""

import asyncio
import contextlib

from tornado.httpclient import AsyncHTTPClient

from tests.support.accounts import ask, bearer, data_of
from tests.web.one_node import GENEROUS
from tests.web.world import signed, world
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.tokens import Purpose
from zmqchat.store.accounts import accounts


@contextlib.asynccontextmanager
async def two_teams(folder, **settings):
    """Anna and her lead Lea are in sales, Sam is in support, and Audrey is an auditor."""
    asyncio.get_running_loop().set_debug(False)  # too slow for this many requests
    async with world(folder, {"limits": GENEROUS, **settings}) as here:
        for name in ("lea", "sam", "audrey"):
            account = await here.node.services.store.write(
                accounts.add_user, name, role=Role.AGENT, password=None, auditor=name == "audrey"
            )
            claims = {"sub": name, "role": "agent", "pv": account.password_version}
            here.everybody[name] = bearer(name, signed(here.tokens, Purpose.BEARER, **claims))
        for team, members in (("sales", ["anna", "lea"]), ("support", ["sam"])):
            await configure(here, f"team/{team}", name=team)
            for name in members:
                change = {"user": name, "member": True, "lead": name == "lea"}
                await call(here, "root", f"/api/teams/{team}/members", change)
        await configure(here, "routing/-", visibility="teams", ask_customer=True)
        yield here


async def request(here, who, path, body=None):
    return await ask(here.url + path, here[who], body, **{"X-XSRF-Token": here[who].xsrf})


async def call(here, who, path, body=None):
    """Return the data of a request that must succeed."""
    return data_of(await request(here, who, path, body))


async def configure(here, card, **changes):
    await call(here, "root", f"/api/settings/{card}", {"changes": changes})


async def start_conversation(here, who, team):
    """Send "hello" and a file to a team; return the file's id."""
    response = await AsyncHTTPClient().fetch(
        f"{here.url}/api/files/{here[who].user}?name=order.txt",
        method="POST",
        body="order 42",
        headers=here[who].headers | {"Content-Type": "text/plain"},
    )
    file = data_of(response)["id"]
    await call(here, who, "/api/messages", {"msg": "hello", "file": file, "route": {"team": team}})
    return file


async def write_to(here, who, team):
    """Send "hello" to a team; return the conversation."""
    await call(here, who, "/api/messages", {"msg": "hello", "route": {"team": team}})
    return here[who].user
