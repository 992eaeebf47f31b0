"""A shop with teams and a mailbox, which needs no mail server's program."""

import asyncio
import contextlib
from collections.abc import AsyncIterator
from typing import Any

import msgspec
from tornado.httpclient import AsyncHTTPClient

from tests.support.accounts import PASSWORD, cheap_hashes
from tests.support.processes import PATIENCE_S
from tests.support.shop import Shop
from zmqchat.config import Config
from zmqchat.demo.mail_sink import serve_mail
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.store.channels import addresses


@contextlib.asynccontextmanager
async def team_settings() -> AsyncIterator[dict[str, Any]]:
    """Yield sections of `Config`. Conversations go to *sales*, and are hidden from *repairs*."""
    async with await asyncio.start_server(serve_mail, "127.0.0.1") as smtp:
        mailbox = {
            "id": "support",
            "address": "support@shop.example",
            "provider": "forwarding",
            "smtp_server": f"127.0.0.1:{smtp.sockets[0].getsockname()[1]}",
            "smtp_security": "none",
            "conversation_per": "thread",
        }
        sections = {
            "teams": [{"id": team, "name": team} for team in ("sales", "repairs")],
            "routing": {"visibility": "teams", "default_team": "sales"},
            "mail": {"internal": True},
            "mailboxes": [mailbox],
        }
        config = msgspec.convert({"nodes": [], **sections}, Config)
        yield {name: getattr(config, name) for name in sections}


async def add_agent(shop: Shop, name: str, team: str) -> None:
    with cheap_hashes():
        await shop.store.write(accounts.add_user, name, role=Role.AGENT, password=PASSWORD)
    await shop.call(f"/api/teams/{team}/members", {"user": name, "member": True})


async def create_mail_token(shop: Shop) -> str:
    return str((await shop.call("/api/mailboxes/support/token", {}))["token"])


async def post_mail(shop: Shop, token: str, source: str) -> None:
    await AsyncHTTPClient().fetch(
        f"{shop.url}/api/mailboxes/support/mail",
        method="POST",
        body=source,
        headers={"Authorization": f"Bearer {token}", "Content-Type": "message/rfc822"},
        request_timeout=PATIENCE_S,
    )


async def receive_mail(shop: Shop, token: str, sender: str) -> str:
    """Return the conversation of a new sender's question."""
    head = f"From: {sender}\nTo: support@shop.example\nSubject: Parcel\nContent-Type: text/html"
    await post_mail(shop, token, f"{head}\n\n<p>Where is my parcel?</p>\n")
    (found,) = await shop.store.read(addresses.find_all, sender)
    return found.customer
