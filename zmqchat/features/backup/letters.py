"""Keeps a restore from reviving drafts that were sent, discarded or erased since the backup."""

from __future__ import annotations

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.letters import LetterTable


def copy_ended_drafts(transactions: Transactions, replaced: Database) -> None:
    table = LetterTable
    drafts = table.select(table.author, table.client_id).where(table.state == "draft")
    ended = table.select(table.state, table.version, table.updated_at)
    ended = ended.where(table.content.is_null())
    with replaced.connection_context(), transactions.write():
        for author, client_id in fetch_rows(transactions.database, drafts):
            is_same = (table.author == author) & (table.client_id == client_id)
            for state, version, at_ms in fetch_rows(replaced, ended.where(is_same)):
                update = table.update(state=state, version=version, updated_at=at_ms, content=None)
                update.where(is_same).execute(transactions.database)
