"""A shop with a mailbox, as its agent and its visitors use it through the REST API."""

import asyncio
import json
import random
import re
import time
import uuid
from collections.abc import Callable, Container, Iterable
from contextlib import suppress
from email.message import EmailMessage
from typing import Any

from tornado.httpclient import AsyncHTTPClient, HTTPClientError

from tests.support.accounts import ANONYMOUS, PASSWORD, Person, bearer, cheap_hashes, sign_in
from tests.support.cluster_processes import NO_LIMITS
from tests.support.mail_servers.accounts import Account, text_of
from tests.support.processes import PATIENCE_S
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.store.db.transactions import open_database

REQUEST_S = 5.0  # then another node is tried


def shop_settings(mailbox: Account | None) -> dict[str, Any]:
    """Return the keys of nodes.yaml. Letters leave after one second."""
    return {
        "auth": {"mode": "accounts"},
        "limits": {**NO_LIMITS, "free_disk_bytes": 0},
        "mail": {"after_s": 1, "url": "https://chat.shop.example", "internal": True},
        "mailboxes": [mailbox.settings()] if mailbox else [],
    }


class MailShop:
    """Each request goes to a random node, and is repeated while nodes or the database are down."""

    def __init__(self, urls: Callable[[], Iterable[str]]) -> None:
        self.agent = ANONYMOUS
        self._urls = urls

    async def sign_in(self, database_url: str) -> None:
        with open_database(database_url) as transactions, cheap_hashes():
            accounts.add_user(transactions, "anna", role=Role.ADMIN, password=PASSWORD)
        self.agent = await sign_in(next(iter(self._urls())), "anna")

    async def fetch(
        self,
        path: str,
        body: object = None,
        person: Person | None = None,
        codes: Container[int] = (200,),
    ) -> bytes:
        person = person or self.agent
        deadline = time.monotonic() + PATIENCE_S
        while time.monotonic() < deadline:
            with suppress(OSError, HTTPClientError):
                response = await AsyncHTTPClient().fetch(
                    random.choice(list(self._urls())) + path,
                    method="GET" if body is None else "POST",
                    body=None if body is None else json.dumps(body),
                    headers={**person.headers, "X-XSRF-Token": person.xsrf},
                    request_timeout=REQUEST_S,
                    raise_error=False,
                )
                if response.code != 503:
                    assert response.code in codes, (path, response.body)
                    return response.body
            await asyncio.sleep(0.2)
        raise AssertionError(f"no node responded to {path} within {PATIENCE_S:g} s")

    async def call(self, path: str, body: object = None, person: Person | None = None) -> Any:
        return json.loads(await self.fetch(path, body, person))["data"]

    async def visitor(self, address: str) -> tuple[Person, str]:
        """Return a new visitor who has entered an address, and the browser's address proof."""
        while True:
            granted = await self.call("/api/identity", {"displayName": "Ann"}, ANONYMOUS)
            person = bearer(granted["user"], granted["token"])
            body = {"email": address, "prove": True}
            details = await self.call(f"/api/customers/{person.user}", body, person)
            if proof := details.get("addressProof"):  # a repeated request gets none
                return person, proof

    async def open_link(self, letter: EmailMessage, proof: str) -> None:
        """Open a letter's link in the browser that entered the address, which verifies it."""
        (token, *_) = re.findall(r"#open=([\w.-]+)", text_of(letter))
        await self.call("/api/identity", {"mail": token, "addressProof": proof}, ANONYMOUS)

    async def say(self, person: Person, text: str) -> None:
        await self.call("/api/messages", {"msg": text, "clientId": uuid.uuid4().hex}, person)

    async def answer(self, conversation: str, text: str) -> None:
        body = {"msg": text, "receiver": conversation, "clientId": uuid.uuid4().hex}
        await self.call("/api/messages", body)

    async def hold_letter(self, conversation: str, text: str) -> str:
        """Answer as the desk does, and return the id for `undo`."""
        body = {"msg": text, "conversation": conversation, "clientId": uuid.uuid4().hex}
        await self.call("/api/letters", body)
        return body["clientId"]

    async def undo(self, client_id: str) -> bool:
        """Return False if it is too late."""
        path = f"/api/messages/scheduled/{client_id}"
        response = await self.fetch(path, {"act": "cancel"}, codes=(200, 409))
        return b'"delivered"' not in response

    async def history(self, conversation: str, person: Person | None = None) -> list[Any]:
        return await self.call(f"/chatMsg/getHistoryChat/{conversation}?limit=500", None, person)

    async def states(self, conversation: str) -> dict[int, str]:
        """The delivery states of a conversation's answers, by seq."""
        overview = await self.call(f"/api/conversations/{conversation}/delivery")
        return {one["seq"]: one["state"] for one in overview["states"]}
