"""The rows of received messages, and the backlog."""

from collections.abc import Collection, Sequence
from typing import Any, NamedTuple

import msgspec
from peewee import fn

from zmqchat.features.messengers.receiving.records import Written
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery, insert_new_rows
from zmqchat.store.models import ConversationTable, MessageTable, fetch_rows
from zmqchat.store.models.channels import MessengerBacklogTable, MessengerMessageTable

MAX_BACKLOG_CUSTOMERS = 1000  # that are served at once


class ReceivedRow(NamedTuple):
    """A row of `MessengerMessageTable`."""

    key_hash: str
    customer: str
    seq: int
    last_seq: int
    is_editable: bool
    changed_at: int
    outside_id: str
    at: int

    @property
    def seqs(self) -> tuple[int, ...]:
        return tuple(range(self.seq, self.last_seq + 1))


class BacklogEntry(NamedTuple):
    """A row of `MessengerBacklogTable`."""

    id: int
    customer: str
    at: int
    written: Written


def add_received(database: Database, rows: Sequence[ReceivedRow]) -> None:
    insert_new_rows(database, MessengerMessageTable, ReceivedRow._fields, rows)


def find_received(database: Database, keys: Collection[str]) -> list[ReceivedRow]:
    """Return the rows of these messages; those of one message oldest first."""
    return sorted(map(ReceivedRow._make, _select_received(database, list(keys)))) if keys else []


@PreparedQuery
def _select_received(keys: list[str]) -> Any:
    table = MessengerMessageTable
    columns = (getattr(table, name) for name in ReceivedRow._fields)
    return table.select(*columns).where(table.key_hash.in_(keys))


def has_question_or_answer(database: Database, customer: str) -> bool:
    return bool(_select_question_or_answer(database, customer))


@PreparedQuery
def _select_question_or_answer(customer: str) -> Any:
    query = MessageTable.select(MessageTable.id).join(ConversationTable).limit(1)
    return query.where(ConversationTable.customer == customer, ~MessageTable.is_interim)


def find_seq(database: Database, customer: str, outside_id: str) -> int | None:
    return next((seq for (seq,) in _select_seq(database, customer, outside_id)), None)


@PreparedQuery
def _select_seq(customer: str, outside_id: str) -> Any:
    table = MessengerMessageTable
    query = table.select(table.seq).order_by(table.seq.desc()).limit(1)
    return query.where(table.customer == customer, table.outside_id == outside_id)


def mark_changed(database: Database, key: str, at_ms: int) -> None:
    table = MessengerMessageTable
    table.update(changed_at=at_ms).where(table.key_hash == key).execute(database)


def add_to_backlog(database: Database, now_ms: int, customer: str, written: Written) -> None:
    content = msgspec.json.encode(written).decode()
    MessengerBacklogTable.insert(customer=customer, content=content, at=now_ms).execute(database)


def list_backlog_customers(database: Database) -> list[str]:
    return [customer for (customer,) in _select_backlog_customers(database)]


@PreparedQuery
def _select_backlog_customers() -> Any:
    table = MessengerBacklogTable
    query = table.select(table.customer).group_by(table.customer)
    return query.order_by(fn.MIN(table.id)).limit(MAX_BACKLOG_CUSTOMERS)


def find_next_in_backlog(database: Database, customer: str) -> BacklogEntry | None:
    table = MessengerBacklogTable
    query = table.select(table.id, table.at, table.content).where(table.customer == customer)
    for row, at_ms, content in fetch_rows(database, query.order_by(table.id).limit(1)):
        return BacklogEntry(row, customer, at_ms, msgspec.json.decode(content, type=Written))
    return None


def take_from_backlog(database: Database, entry: BacklogEntry) -> bool:
    """Delete an entry; return False if another node or an erasure has done so."""
    table = MessengerBacklogTable
    has_key = table.content.contains(entry.written.key)  # SQLite reuses ids
    return bool(table.delete().where(table.id == entry.id, has_key).execute(database))
