"""Personal data export and erasure; `personal_data` lists the kinds of data.

An erasure is one transaction. It inserts a tombstone row, which notifies other nodes and prevents
the name from being reused.

The transaction blocks all other writes, so it must be short. An agent may have many messages, so
the agent is disabled first, and the messages are anonymized in batches before the erasure.
Customers need no such step: they only write in their own conversation.
"""

from __future__ import annotations

import functools
import itertools
import operator
import time
from collections.abc import Iterator
from typing import Any

from peewee import fn

from zmqchat.errors import ErrorCode, Refused
from zmqchat.store import (
    accounts,
    audit_log,
)
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    CustomerDetailsTable,
    DetailsWordTable,
    ErasureTable,
    IndexProgressTable,
    MessageEditTable,
    MessageTable,
    NoteWordTable,
    SearchTextTable,
    Table,
    UserTable,
    UserWordTable,
    tables,
)
from zmqchat.store.name_columns import columns_with_names
from zmqchat.store.paging import batched
from zmqchat.store.person_erasure import Person
from zmqchat.store.person_export import Record, find_sent_messages
from zmqchat.store.personal_data import PERSONAL_DATA
from zmqchat.store.purge import PAUSE_S
from zmqchat.store.records import AuditEntry
from zmqchat.store.transactions import OPERATOR, Transactions


def export(transactions: Transactions, name: str) -> Iterator[Record]:
    """Yield all data about a person, and record the export in the audit log.

    Raises `Refused` if no data is stored about the person.
    """
    records = _iter_records(transactions, name)
    first = next(records, None)
    if first is None:
        raise _not_found_error(transactions, name)
    audit_log.record(transactions, AuditEntry("export", OPERATOR, subject=name))
    return itertools.chain([first], records)


def _iter_records(transactions: Transactions, name: str) -> Iterator[Record]:
    for data in PERSONAL_DATA:
        for record in data.export(transactions.database, name):
            yield {"kind": data.kind, **record}


def erase(transactions: Transactions, name: str, *, desk: str) -> dict[str, int]:
    """Erase a person; return the number of rows by kind.

    Raise `Refused` if no data is stored about the person, if the person was already erased, or if
    ``name`` equals ``desk``, the name of the shared account that agents send messages as.
    """
    if name == desk:
        raise Refused(ErrorCode.FORBIDDEN, f"{name!r} is the desk's account and cannot be erased")
    if not any(count_remaining(transactions, name).values()):
        raise _not_found_error(transactions, name)
    account = accounts.find(transactions.database, name)
    if account is not None and account.role.is_agent:
        accounts.disable_user(transactions, name)
    person = Person(name, transactions.erased_names.pseudonym(name))
    anonymized = _anonymize_messages(transactions, person)
    rows = _erase(transactions, person)
    return rows | {"message": rows["message"] + anonymized}


def _anonymize_messages(transactions: Transactions, person: Person) -> int:
    """Anonymize a person's messages in other conversations, pausing between batches."""
    database, row_count = transactions.database, 0
    for batch in batched(find_sent_messages(database, person.name)):
        started = time.monotonic()
        with transactions.write():
            anonymized = MessageTable.update(author=person.pseudonym, agent=None)
            row_count += anonymized.where(MessageTable.id.in_(batch)).execute(database)
        time.sleep(max(PAUSE_S, time.monotonic() - started))
    return row_count


def _erase(transactions: Transactions, person: Person) -> dict[str, int]:
    database, names = transactions.database, transactions.erased_names
    with transactions.exclusive() as now_ms:
        if names.is_erased(database, person.name):
            raise _not_found_error(transactions, person.name)
        tombstone = {"name_hash": names.hash_name(person.name), "erased_at": now_ms}
        ErasureTable.insert(tombstone).execute(database)
        rows = {data.kind: data.erase(database, person) for data in reversed(PERSONAL_DATA)}
        entry = AuditEntry("erase", OPERATOR, subject=person.pseudonym)
        audit_log.add(transactions, now_ms, entry)
    return rows


def count_remaining(transactions: Transactions, name: str) -> dict[str, int]:
    """Count the rows that contain a name, by table; scans the whole database."""
    counts = {}
    for model in tables():
        if columns := columns_with_names(model):
            has_name = functools.reduce(operator.or_, (column == name for column in columns))
            query = model.select().where(has_name).bind(transactions.database)
            counts[str(model._meta.table_name)] = int(query.count())  # noqa: SLF001 - public in peewee
    return counts


def count_orphans(transactions: Transactions) -> dict[str, int]:
    """Count orphaned rows by table; there should be none.

    Such rows contain no names, but may hold text from deleted messages. Scans the whole database.
    """
    database = transactions.database
    references: tuple[tuple[type[Table], Any, Any], ...] = (
        (SearchTextTable, SearchTextTable.message, MessageTable.id),
        (MessageEditTable, MessageEditTable.message, MessageTable.id),
        (IndexProgressTable, IndexProgressTable.conversation, ConversationTable.id),
        (UserWordTable, UserWordTable.owner, UserTable.id),
        (DetailsWordTable, DetailsWordTable.owner, CustomerDetailsTable.id),
        (NoteWordTable, NoteWordTable.owner, CaseEntryTable.id),
    )
    counts = {}
    for model, foreign_key, key in references:
        query = model.select().where(~fn.EXISTS(key.model.select().where(key == foreign_key)))
        counts[str(model._meta.table_name)] = int(query.bind(database).count())  # noqa: SLF001 - public in peewee
    return counts


def _not_found_error(transactions: Transactions, name: str) -> Refused:
    if transactions.erased_names.is_erased(transactions.database, name):
        return Refused(ErrorCode.ERASED, repr(name))
    return Refused(ErrorCode.NOT_FOUND, f"no data is stored about {name!r}")
