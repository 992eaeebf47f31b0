"""Deletes old data: messages, entries of the audit log, customers who never wrote, and more.

It deletes in small transactions, smaller for long texts, and pauses after each for as long as it
took, so that nodes can write. The row of a conversation is never deleted: its next message must not
get a number that was used before.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple

from peewee import Select, Value, fn

from zmqchat.protocol.client_events import Role
from zmqchat.store import audit_log, files
from zmqchat.store.dialects.base import Database
from zmqchat.store.models import (
    AnnouncementTable,
    AuditNoteTable,
    CaseEntryTable,
    ConversationTable,
    CustomerDetailsTable,
    EndedWaitTable,
    EventTable,
    MessageTable,
    ScheduledMessageTable,
    Table,
    UserTable,
    rows_of,
)
from zmqchat.store.records import AuditEntry
from zmqchat.store.search_index import CHARS_AT_ONCE
from zmqchat.store.transactions import OPERATOR, Report, Transactions, unreported

ROWS_AT_ONCE = 1000
PAUSE_S = 0.01  # at least
UNSENT = "unattached uploads"  # of whatever age: nodes delete them as well
DAY_MS = 24 * 3600 * 1000


class Purge(NamedTuple):
    """A kind of rows to delete, with the condition that they are older than a time.

    ``after`` deletes data that belongs to them, in the same transaction. ``chars`` is the length of
    their text, which limits the size of a transaction.
    """

    kind: str
    model: type[Table]
    older_than: Callable[[int], Any]
    after: Callable[[Database, Sequence[int]], object] | None = None
    chars: Any = Value(0)


def _idle_customer(limit_ms: int) -> Any:
    """Match customers who never wrote; disabled accounts are kept, so that they stay disabled."""
    wrote = ConversationTable.select(ConversationTable.id).where(
        ConversationTable.customer == UserTable.name
    )
    never_wrote = ~fn.EXISTS(wrote)
    idle = (UserTable.changed_at < limit_ms) & UserTable.disabled_at.is_null()
    return (UserTable.role == Role.CUSTOMER) & idle & never_wrote


def _old_details(limit_ms: int) -> Any:
    """Match details of customers without a visit or message since then."""
    own = ConversationTable.customer == CustomerDetailsTable.customer
    newer = ConversationTable.select().where(own & (ConversationTable.updated_at >= limit_ms))
    return (CustomerDetailsTable.changed_at < limit_ms) & ~fn.EXISTS(newer)


def _old_announcement(limit_ms: int) -> Any:
    """Match all but the newest: SQLite would reuse its id, which nodes have already announced."""
    other = AnnouncementTable.alias()
    newest = other.select(fn.MAX(other.id).alias("id")).alias("newest")
    # MySQL can use the table in a subquery of DELETE only as a derived table.
    kept = Select([newest], [newest.c.id])
    return (AnnouncementTable.create_time < limit_ms) & (AnnouncementTable.id < kept)


PURGES = (
    Purge(
        "messages",
        MessageTable,
        lambda limit_ms: MessageTable.create_time < limit_ms,
        files.delete_of_messages,
        fn.LENGTH(MessageTable.msg).coerce(False),  # otherwise peewee converts it to text
    ),
    Purge(
        "scheduled messages",
        ScheduledMessageTable,
        lambda limit_ms: ScheduledMessageTable.due_at < limit_ms,
    ),
    Purge("case entries", CaseEntryTable, lambda limit_ms: CaseEntryTable.create_time < limit_ms),
    Purge("announcements", AnnouncementTable, _old_announcement),
    Purge("waits", EndedWaitTable, lambda limit_ms: EndedWaitTable.ended_at < limit_ms),
    Purge("events", EventTable, lambda limit_ms: EventTable.at < limit_ms),
    Purge("audit entries", AuditNoteTable, lambda limit_ms: AuditNoteTable.at < limit_ms),
    Purge("customer details", CustomerDetailsTable, _old_details),
    Purge("accounts", UserTable, _idle_customer),
)


def purge(
    transactions: Transactions,
    *,
    days: int,
    dry_run: bool = False,
    pause: Callable[[float], None] = time.sleep,
    report: Report = unreported,
) -> dict[str, int]:
    """Delete data older than a number of days; return the number of rows by kind.

    With ``dry_run`` only count them. ``pause`` is called between transactions.
    """
    limit_ms = transactions.now_ms() - days * DAY_MS
    if dry_run:
        rows = {one.kind: _count(transactions, one, limit_ms) for one in PURGES}
        return rows | {UNSENT: files.count_unsent(transactions)}
    rows = {one.kind: _delete(transactions, one, limit_ms, pause, report) for one in PURGES}
    rows[UNSENT] = files.delete_unsent(transactions)
    counts = ", ".join(f"{count} {kind}" for kind, count in rows.items())
    detail = f"older than {days} days: {counts}"
    audit_log.note(transactions, AuditEntry("purge", OPERATOR, detail=detail))
    return rows


def _count(transactions: Transactions, one: Purge, limit_ms: int) -> int:
    query = one.model.select().where(one.older_than(limit_ms)).bind(transactions.database)
    return int(query.count())


def _delete(
    transactions: Transactions,
    one: Purge,
    limit_ms: int,
    pause: Callable[[float], None],
    report: Report,
) -> int:
    rows = 0
    key: Any = one.model._meta.primary_key  # noqa: SLF001 - peewee's way to ask
    for some in _found(transactions, one, key, limit_ms):
        started = time.monotonic()
        with transactions.write():
            # Check the condition again: the customer may have written or returned in the meantime.
            query = one.model.delete().where(key.in_(some) & one.older_than(limit_ms))
            rows += query.execute(transactions.database)
            if one.after is not None:
                one.after(transactions.database, some)
        report(f"deleted {rows:,} {one.kind}")
        pause(max(PAUSE_S, time.monotonic() - started))
    return rows


def _found(transactions: Transactions, one: Purge, key: Any, limit_ms: int) -> Iterator[list[int]]:
    """Yield the keys of old rows in batches, each once, without an open transaction."""
    last = -1
    while True:
        query = one.model.select(key, one.chars).where((key > last) & one.older_than(limit_ms))
        query = query.order_by(key).limit(ROWS_AT_ONCE)
        some: list[int] = []
        chars = 0
        for last, length in rows_of(transactions.database, query):
            chars += length
            if some and chars > CHARS_AT_ONCE:
                yield some
                some, chars = [], length
            some.append(last)
        if not some:
            return
        yield some
