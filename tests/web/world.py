"""A node in accounts mode, with a user of each role."""

import asyncio
import contextlib
import dataclasses
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import jwt

from tests.support.accounts import (
    ANONYMOUS,
    PASSWORD,
    Person,
    bearer,
    cheap_hashes,
    sign_in,
    visitor,
)
from tests.support.client import V1Client, until
from tests.web.one_node import one_node
from zmqchat.config import Auth, Site
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.tokens import Purpose, Tokens, UserToken
from zmqchat.running_node import RunningNode
from zmqchat.store.accounts import accounts, bots
from zmqchat.store.db import audit_log, nodes
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import open_database

SITE_SECRET = "s" * 32


@dataclasses.dataclass(frozen=True)
class World:
    """A node with a user of every role."""

    url: str
    everybody: dict[str, Person]
    tokens: Tokens  # signs as the node does
    node: RunningNode
    database: str

    def __getitem__(self, who: str) -> Person:
        """Return a user by name."""
        return self.everybody[who]


@contextlib.asynccontextmanager
async def world(
    folder: Path, settings: dict[str, Any] | None = None, **auth: Any
) -> AsyncIterator[World]:
    """Run a node in accounts mode, with a visitor, another one, an agent, an admin and a bot.

    ``settings`` are further ones of nodes.yaml.
    """
    (folder / "shop.secret").write_text(SITE_SECRET)
    site = Site("shop", str(folder / "shop.secret"), ["https://shop.example"])
    rules = Auth(**{"mode": "accounts", "sites": [site], **auth})
    async with one_node(folder, auth=rules, **{"operators": [], **(settings or {})}) as node:
        database = (settings or {}).get("database", f"sqlite:///{folder}/chat.db")
        await asyncio.to_thread(add_people, database)
        url = node.record.url
        tokens = Tokens(await node.services.store.write(nodes.cluster_secret), "zmqchat")
        everybody = {
            "nobody": ANONYMOUS,
            "anna": await sign_in(url, "anna"),
            "root": await sign_in(url, "root"),
            "carl": await sign_in(url, "carl"),
            "faq": bearer("faq", signed(tokens, Purpose.BEARER, sub="faq", role="bot", pv=1)),
            "forged": bearer("forged", signed(Tokens(b"x" * 32, "zmqchat"))),
            "late": bearer("late", signed(tokens, exp=1_700_000_000)),
        }
        if rules.identity != "required":
            everybody |= {"ann": await visitor(url), "ben": await visitor(url, "Ann")}
        yield World(url, everybody, tokens, node, database)


def add_people(database: str) -> None:
    """Give an agent, an admin and a customer accounts with a password, and a bot one without."""
    with cheap_hashes(), open_database(database) as transactions:
        for name, role in (("anna", Role.AGENT), ("root", Role.ADMIN), ("carl", Role.CUSTOMER)):
            accounts.add_user(transactions, name, role=role, display_name=None, password=PASSWORD)
        bots.renew(transactions, "faq", "Questions")


def signed(tokens: Tokens, purpose: Purpose = Purpose.IDENTITY, **claims: Any) -> str:
    """Sign a valid identity token, with these claims overridden."""
    whole: dict[str, Any] = {"sub": "v-0123456789abcdef", "role": "customer", "name": "x", "iat": 0}
    whole |= {"exp": 4_000_000_000} | claims
    return tokens.make(purpose, UserToken(**whole))


def vouched(**claims: Any) -> dict[str, str]:
    """Return the identity request that the shop's page sends for its user."""
    now = {"iss": "shop", "sub": "42", "name": "Zoé", "exp": 0, **claims}
    return {"token": jwt.encode(now, jwt.Key.load(SITE_SECRET, "HS256"))}


async def noted(here: World) -> dict[str, list[AuditEntry]]:
    """Return the audit entries by action, after pending writes have finished."""
    running = here.node.services.tasks._running
    await until("all is written", lambda: not running, lambda: running)
    found = dict[str, list[AuditEntry]]()
    with open_database(here.database) as transactions, transactions.database.connection_context():
        for entry in audit_log.read(transactions.database):
            found.setdefault(entry.action, []).append(entry)
    return found


async def close_code(user: str, address: str) -> int | None:
    """Connect, and return the close code; no event may arrive before it."""
    client = V1Client(user)
    await client.open(address, "zmqchat.v1")
    await client.ended()
    assert client.events == []
    return client.close_code


async def error_to(client: V1Client, text: str) -> str:
    """Send an event followed by a PING; return the resulting error code, or ""."""
    errors, pongs = len(client.of(6)), len(client.of(13))
    await client.send_raw(text)
    await client.send({"key": 13, "data": {}})
    await client.wait_for(13, pongs + 1)
    new = client.of(6)[errors:]
    return new[0]["data"]["code"] if new else ""
