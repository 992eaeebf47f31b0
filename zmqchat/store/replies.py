"""Saved replies of the agents, by name."""

from __future__ import annotations

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.store.dialects.base import Database
from zmqchat.store.models import SavedReplyTable, fetch_rows
from zmqchat.store.transactions import Transactions

MAX_REPLIES = 200  # pages load all of them


class Reply(msgspec.Struct, frozen=True):
    """A saved reply; a language without a text has ""."""

    name: str
    en: str
    zh: str


def read(database: Database) -> list[Reply]:
    query = SavedReplyTable.select(SavedReplyTable.name, SavedReplyTable.en, SavedReplyTable.zh)
    replies = (Reply(*row) for row in fetch_rows(database, query))
    return sorted(replies, key=lambda reply: reply.name.casefold())


def save(transactions: Transactions, reply: Reply, *, instead_of: str | None = None) -> None:
    """Save a reply, or rename the one called ``instead_of``; a reply without text is deleted."""
    database = transactions.database
    with transactions.write():
        if not (reply.en or reply.zh):
            SavedReplyTable.delete().where(SavedReplyTable.name == reply.name).execute(database)
            return
        own = SavedReplyTable.name == reply.name
        if reply.name != instead_of and SavedReplyTable.select().where(own).bind(database).exists():
            raise Refused(ErrorCode.BAD_ARGUMENT, f"saved reply {reply.name!r} already exists")
        SavedReplyTable.delete().where(SavedReplyTable.name == instead_of).execute(database)
        if SavedReplyTable.select().bind(database).count() >= MAX_REPLIES:
            raise Refused(ErrorCode.BAD_ARGUMENT, f"too many saved replies; at most {MAX_REPLIES}")
        SavedReplyTable.insert(msgspec.structs.asdict(reply)).execute(database)
