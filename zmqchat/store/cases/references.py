"""Case entries that point to another conversation.

An entry is sent to every agent who sees its conversation, so it has only a reason. The pointer is a
separate row, which is read per viewer, and which the database deletes with either side.
"""

from typing import Any, NamedTuple

from zmqchat.protocol.cases import SEPARATE_REPLY_REASONS, ClosingReason, ReferenceReason
from zmqchat.store.cases import cases, wait_marks
from zmqchat.store.cases.case_events import DuplicateAdded, Event, RedirectedHere, SnoozeDue
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import Viewer, visible
from zmqchat.store.models import CaseEntryTable, ConversationTable, fetch_rows
from zmqchat.store.models.desk import CaseReferenceTable

MAX_REFERENCES = 50  # that are listed for a conversation, the newest ones


class Pointer(NamedTuple):
    """An entry with the conversation that it points to; see `CaseReferenceTable`."""

    entry: int
    reason: str
    other: str
    first_seq: int
    last_seq: int


def apply(
    transactions: Transactions,
    now_ms: int,
    row: ConversationTable,
    event: Event,
    other: ConversationTable,
    *,
    seqs: tuple[int, int] = (0, 0),
) -> tuple[str, cases.CaseUpdate]:
    """Apply an event to a locked conversation, and let its entry point to ``other``."""
    case, entry = cases.with_entry(cases.apply(transactions, now_ms, row, event))
    if isinstance(event, DuplicateAdded | RedirectedHere) and event.since is not None:
        wait_marks.copy(transactions.database, other.id, row.id, event.since)
    has_only_waited = row.snoozed_at is None and case.urgent == bool(row.is_urgent)
    CaseReferenceTable.insert(
        entry=entry.id,
        other=other.id,
        first_seq=seqs[0],
        last_seq=seqs[1],
        undo_version=case.version if has_only_waited else None,
        undo_since=row.waiting_since,
    ).execute(transactions.database)
    return row.customer, (case, entry)


def read(
    database: Database, customer: str, *where: Any, limit: int = MAX_REFERENCES
) -> list[Pointer]:
    """Return a conversation's pointers, newest first. `ConversationTable` is the other one."""
    query = select_pointers(customer, *where).limit(limit)
    return [Pointer(*row) for row in fetch_rows(database, query)]


def select_pointers(customer: str, *where: Any) -> Any:
    table, entry, own = CaseReferenceTable, CaseEntryTable, ConversationTable.alias()
    columns = (entry.id, entry.added_reason, ConversationTable.customer)
    query = table.select(*columns, table.first_seq, table.last_seq).join(entry)
    query = query.join(own, on=own.id == entry.conversation)
    query = query.join(ConversationTable, on=ConversationTable.id == table.other)
    return query.where(own.customer == customer, *where).order_by(entry.id.desc())


def has_any(database: Database, customer: str) -> bool:
    """Whether a conversation points to another one. Few do."""
    return bool(_select_any(database, customer))


@PreparedQuery
def _select_any(customer: str) -> Any:
    query = CaseReferenceTable.select(CaseReferenceTable.entry).join(CaseEntryTable)
    return query.join(ConversationTable).where(ConversationTable.customer == customer).limit(1)


def has_reason(reason: ClosingReason | ReferenceReason) -> Any:
    return CaseEntryTable.added_reason == str(reason)


def list_visible(database: Database, customer: str, viewer: Viewer) -> list[Pointer]:
    """List the pointers that a viewer may follow. A duplicate brings its own duplicates along."""
    found, seen = read(database, customer, visible(viewer)), {customer}
    if len(found) >= MAX_REFERENCES:  # outsiders' replies must not displace a duplicate
        is_reply = CaseEntryTable.added_reason.in_(SEPARATE_REPLY_REASONS)
        replies = [one for one in found if one.reason in SEPARATE_REPLY_REASONS]
        found = (read(database, customer, visible(viewer), ~is_reply) + replies)[:MAX_REFERENCES]
    is_duplicate = has_reason(ReferenceReason.HAS_DUPLICATE)
    for pointer in found:  # it grows
        room = MAX_REFERENCES - len(found)
        if room and pointer.reason == ReferenceReason.HAS_DUPLICATE and pointer.other not in seen:
            seen.add(pointer.other)
            nested = read(database, pointer.other, visible(viewer), is_duplicate, limit=room)
            found += (one._replace(entry=pointer.entry) for one in nested if one.other not in seen)
    return sorted(found, key=lambda pointer: pointer.entry)


def find_redirected(database: Database, customer: str, seq: int) -> str | None:
    """Return the conversation in which message ``seq`` is answered instead, if there is one."""
    table, is_redirected = CaseReferenceTable, has_reason(ClosingReason.REDIRECTED)
    found = read(database, customer, is_redirected, table.first_seq <= seq, table.last_seq >= seq)
    return found[0].other if found else None


def report_on_forward(
    transactions: Transactions, now_ms: int, new: str, event: Event
) -> cases.Updates:
    """If a forward started ``new``, apply an event to its source, and end an expired snooze."""
    database = transactions.database
    if not (found := read(database, new, has_reason(ReferenceReason.FORWARDED_FROM), limit=1)):
        return []
    row, source = cases.lock(database, new), cases.lock(database, found[0].other)
    noted = apply(transactions, now_ms, source, event, row)
    woken = cases.apply_if_exists(transactions, now_ms, source.customer, SnoozeDue())
    return [noted, (source.customer, woken)] if woken else [noted]
