"""Finds the marks in the conversations and in the inboxes."""

import asyncio
import re
import sqlite3
from collections import defaultdict
from collections.abc import Iterator
from contextlib import suppress
from email.message import EmailMessage
from typing import Any

import pymysql

from tests.support.mail_servers.accounts import Account, text_of
from tests.support.mail_servers.shop import MailShop
from tests.tools.faults.databases import Database
from tests.tools.faults.mail.checker import MARK, Copy, Found, file_mark, place_of
from zmqchat.protocol.names import get_customer_channel

POLL_S = 0.5
ANSWER = re.compile(rf"(?m)^The answer is ({MARK.pattern})")  # not in a quote
COUNT_UNFILED = (
    "SELECT COUNT(*) FROM sent_copy JOIN delivery_state USING (message_id) "
    "WHERE state = 'sent' AND number = 0"
)
SELECT_TEXTS = (
    "SELECT customer, msg, delivery_state.state FROM message "
    "JOIN conversation ON conversation.id = message.conversation_id "
    "LEFT JOIN delivery_state ON delivery_state.message_id = message.id"
)


async def try_query(database: Database, sql: str) -> list[tuple[Any, ...]]:
    """Return no rows while the database is down."""
    with suppress(sqlite3.OperationalError, pymysql.OperationalError):
        return await asyncio.to_thread(database.query, sql)
    return []


class Observer:
    """Follows the database during a run, and reads the result as an agent does."""

    def __init__(self, shop: MailShop, database: Database, mailbox: Account, sent: Account) -> None:
        self.sent = sent
        self.inboxes: list[Account] = []
        self.states: dict[str, str | None] = {}  # of all stored marks; only answers have one
        self._shop = shop
        self._database = database
        self._mailbox = mailbox
        self._conversations: dict[str, str] = {}  # by mark

    async def follow(self) -> None:
        while True:
            for conversation, text, state in await try_query(self._database, SELECT_TEXTS):
                for mark in MARK.findall(text):
                    self._conversations[mark], self.states[mark] = conversation, state
            await asyncio.sleep(POLL_S)

    async def await_stored(self, mark: str) -> str:
        """Return the name of the conversation that a mark appears in."""
        while mark not in self._conversations:  # noqa: ASYNC110
            await asyncio.sleep(POLL_S)
        return self._conversations[mark]

    async def read_all(self) -> Found:
        conversations, states = [], {}
        for name in self._database.heads():
            by_seq, marks = await self._shop.states(name), []
            for message in await self._shop.history(name):
                marks += await self._marks_of(message)
                states[marks[-1]] = by_seq.get(message["seq"])
            conversations.append((await self._place_of(name), marks))
        mailbox, copies = list(self._read_mailbox()), self._read_inboxes()
        return Found(conversations, mailbox, copies, states, self._read_sent_folder())

    async def await_filed(self) -> None:
        while await try_query(self._database, COUNT_UNFILED) != [(0,)]:  # noqa: ASYNC110
            await asyncio.sleep(POLL_S)

    def _read_sent_folder(self) -> list[str]:
        return [mark for mail in self.sent.mails() for mark in ANSWER.findall(text_of(mail))]

    async def _marks_of(self, message: dict[str, Any]) -> list[str]:
        if file := message.get("file"):
            path = f"/api/files/{message['conversation']}/{file['id']}"
            return [file_mark(await self._shop.fetch(path))]
        return MARK.findall(message["msg"]) or [repr(message["msg"])]

    async def _place_of(self, name: str) -> str:
        if not get_customer_channel(name):
            return name
        customer = await self._shop.call(f"/api/customers/{name}")
        return place_of(customer["email"], customer.get("subject", ""))

    def _read_mailbox(self) -> Iterator[str]:
        for mail in self._mailbox.mails():
            if mail.get_content_type() != "multipart/report":
                yield from MARK.findall(text_of(mail))[:1]  # further ones are quoted
                for part in mail.iter_attachments():
                    yield file_mark(part.get_payload(decode=True))

    def _read_inboxes(self) -> dict[str, set[Copy]]:
        copies = defaultdict(set)
        for inbox in self.inboxes:
            for mail in inbox.mails():
                (queue_id,) = re.findall(r"\sid (\w+)", mail.get_all("Received")[-1])
                for mark in MARK.findall(text_of(mail)):
                    copies[mark].add(Copy(inbox.address, mail["Message-ID"].strip(), queue_id))
        return dict(copies)


def find_mail(inbox: Account, mark: str) -> EmailMessage | None:
    return next((mail for mail in inbox.mails() if mark in MARK.findall(text_of(mail))), None)
