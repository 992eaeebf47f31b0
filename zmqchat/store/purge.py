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
    AuditTable,
    CaseEntryTable,
    ConversationTable,
    CustomerDetailsTable,
    EndedWaitTable,
    EventTable,
    MessageTable,
    ScheduledMessageTable,
    Table,
    UserTable,
    fetch_rows,
)
from zmqchat.store.records import AuditEntry
from zmqchat.store.search_index import BATCH_CHARS
from zmqchat.store.transactions import OPERATOR, Report, Transactions, ignore_progress

BATCH_ROWS = 1000
PAUSE_S = 0.01  # at least
UNSENT = "unattached uploads"  # of whatever age: nodes delete them as well
DAY_MS = 24 * 3600 * 1000


class PurgeRule(NamedTuple):
    """A kind of rows to delete, with the condition that they are older than a time.

    ``after`` deletes data that belongs to them, in the same transaction. ``chars`` is the length of
    their text, which limits the size of a transaction.
    """

    kind: str
    model: type[Table]
    older_than: Callable[[int], Any]
    after: Callable[[Database, Sequence[int]], object] | None = None
    chars: Any = Value(0)


def _idle_customer(cutoff_ms: int) -> Any:
    """Match customers who never wrote; disabled accounts are kept, so that they stay disabled."""
    wrote = ConversationTable.select(ConversationTable.id).where(
        ConversationTable.customer == UserTable.name
    )
    never_wrote = ~fn.EXISTS(wrote)
    idle = (UserTable.changed_at < cutoff_ms) & UserTable.disabled_at.is_null()
    return (UserTable.role == Role.CUSTOMER) & idle & never_wrote


def _old_details(cutoff_ms: int) -> Any:
    """Match details of customers without a visit or message since then."""
    own = ConversationTable.customer == CustomerDetailsTable.customer
    newer = ConversationTable.select().where(own & (ConversationTable.updated_at >= cutoff_ms))
    return (CustomerDetailsTable.changed_at < cutoff_ms) & ~fn.EXISTS(newer)


def _old_announcement(cutoff_ms: int) -> Any:
    """Match all but the newest: SQLite would reuse its id, which nodes have already announced."""
    other = AnnouncementTable.alias()
    newest = other.select(fn.MAX(other.id).alias("id")).alias("newest")
    # MySQL can use the table in a subquery of DELETE only as a derived table.
    kept = Select([newest], [newest.c.id])
    return (AnnouncementTable.create_time < cutoff_ms) & (AnnouncementTable.id < kept)


PURGE_RULES = (
    PurgeRule(
        "messages",
        MessageTable,
        lambda cutoff_ms: MessageTable.create_time < cutoff_ms,
        files.delete_for_messages,
        fn.LENGTH(MessageTable.msg).coerce(False),  # otherwise peewee converts it to text
    ),
    PurgeRule(
        "scheduled messages",
        ScheduledMessageTable,
        lambda cutoff_ms: ScheduledMessageTable.due_at < cutoff_ms,
    ),
    PurgeRule(
        "case entries", CaseEntryTable, lambda cutoff_ms: CaseEntryTable.create_time < cutoff_ms
    ),
    PurgeRule("announcements", AnnouncementTable, _old_announcement),
    PurgeRule("waits", EndedWaitTable, lambda cutoff_ms: EndedWaitTable.ended_at < cutoff_ms),
    PurgeRule("events", EventTable, lambda cutoff_ms: EventTable.at < cutoff_ms),
    PurgeRule("audit entries", AuditTable, lambda cutoff_ms: AuditTable.at < cutoff_ms),
    PurgeRule("customer details", CustomerDetailsTable, _old_details),
    PurgeRule("accounts", UserTable, _idle_customer),
)


def purge(
    transactions: Transactions,
    *,
    days: int,
    dry_run: bool = False,
    pause: Callable[[float], None] = time.sleep,
    report: Report = ignore_progress,
) -> dict[str, int]:
    """Delete data older than a number of days; return the number of rows by kind.

    With ``dry_run`` only count them. ``pause`` is called between transactions.
    """
    cutoff_ms = transactions.now_ms() - days * DAY_MS
    if dry_run:
        rows = {rule.kind: _count(transactions, rule, cutoff_ms) for rule in PURGE_RULES}
        return rows | {UNSENT: files.count_unsent(transactions)}
    rows = {
        rule.kind: _delete(transactions, rule, cutoff_ms, pause, report) for rule in PURGE_RULES
    }
    rows[UNSENT] = files.delete_unsent(transactions)
    counts = ", ".join(f"{count} {kind}" for kind, count in rows.items())
    detail = f"older than {days} days: {counts}"
    audit_log.record(transactions, AuditEntry("purge", OPERATOR, detail=detail))
    return rows


def _count(transactions: Transactions, rule: PurgeRule, cutoff_ms: int) -> int:
    query = rule.model.select().where(rule.older_than(cutoff_ms)).bind(transactions.database)
    return int(query.count())


def _delete(
    transactions: Transactions,
    rule: PurgeRule,
    cutoff_ms: int,
    pause: Callable[[float], None],
    report: Report,
) -> int:
    rows = 0
    key: Any = rule.model._meta.primary_key  # noqa: SLF001 - public in peewee
    for batch in _expired_keys(transactions, rule, key, cutoff_ms):
        started = time.monotonic()
        with transactions.write():
            # Check the condition again: the customer may have written or returned in the meantime.
            query = rule.model.delete().where(key.in_(batch) & rule.older_than(cutoff_ms))
            rows += query.execute(transactions.database)
            if rule.after is not None:
                rule.after(transactions.database, batch)
        report(f"deleted {rows:,} {rule.kind}")
        pause(max(PAUSE_S, time.monotonic() - started))
    return rows


def _expired_keys(
    transactions: Transactions, rule: PurgeRule, key: Any, cutoff_ms: int
) -> Iterator[list[int]]:
    """Yield the keys of old rows in batches, each once, without an open transaction."""
    last = -1
    while True:
        query = rule.model.select(key, rule.chars).where((key > last) & rule.older_than(cutoff_ms))
        query = query.order_by(key).limit(BATCH_ROWS)
        batch: list[int] = []
        chars = 0
        for last, length in fetch_rows(transactions.database, query):
            chars += length
            if batch and chars > BATCH_CHARS:
                yield batch
                batch, chars = [], length
            batch.append(last)
        if not batch:
            return
        yield batch
