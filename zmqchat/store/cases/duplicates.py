"""Closes a conversation as the duplicate of another one, its *target*, and undoes that."""

from msgspec.structs import replace
from peewee import fn

from zmqchat.errors import InvalidField, NotApplicable
from zmqchat.protocol.cases import ClosingReason, ReferenceReason
from zmqchat.store.cases import (
    case_history,
    case_rules,
    cases,
    references,
    repeats,
    topics,
    wait_rules,
)
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.cases.case_events import Close, DuplicateAdded, DuplicateRemoved, TargetMoved
from zmqchat.store.cases.case_state import Author
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import Revision
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import UNRESTRICTED, Viewer
from zmqchat.store.models import CaseEntryTable, ConversationTable, MessageTable, fetch_rows
from zmqchat.store.models.desk import CaseReferenceTable


def close(
    transactions: Transactions,
    duplicate: str,
    target: str,
    action: Close,
    viewer: Viewer = UNRESTRICTED,
    *,
    has_restricted_teams: bool = False,
) -> cases.Updates:
    """Return the duplicate's change first. The caller checks that both are one person's."""
    if duplicate == target:
        raise InvalidField("of", "expected another conversation")
    database = transactions.database
    with transactions.write() as now_ms:
        rows = {name: cases.lock(database, name, viewer) for name in sorted((duplicate, target))}
        row, other = rows[duplicate], rows[target]
        repeats.check_is_new(database, duplicate, action)
        if row.is_done:
            raise NotApplicable("case_done", "the conversation is already done")
        case = cases.read_state(transactions, row)
        since = wait_rules.open_since(case) if case_rules.needs_answer(case) else None
        if since and has_restricted_teams and row.team not in (None, other.team):
            text = "of: its team cannot read this question; give both conversations to one team"
            raise NotApplicable("other_team", text)
        seqs = _find_questions(database, row, since) if since else (0, 0)
        action = replace(action, reason=ClosingReason.DUPLICATE)
        added = DuplicateAdded(action.by, since, case.is_urgent)
        return [
            references.apply(transactions, now_ms, row, action, other),
            references.apply(transactions, now_ms, other, added, row, seqs=seqs),
        ]


def _find_questions(database: Database, row: ConversationTable, since: int) -> tuple[int, int]:
    """Return the first and last question of a wait. If it has none, the last one stands in."""
    message = MessageTable
    query = message.select(fn.MIN(message.seq), fn.MAX(message.seq)).where(
        message.conversation == row.id, case_history.is_question_by(row.customer)
    )
    first = query.where(fn.COALESCE(message.edit_time, message.create_time) >= since)
    last = fetch_rows(database, query)[0][1] or 0
    return first.scalar(database) or last, last


def find_target(database: Database, duplicate: str) -> references.Pointer | None:
    """Return the pointer of a conversation whose last closing was as a duplicate."""
    found = references.read(database, duplicate, references.has_reason(ClosingReason.DUPLICATE))
    closing = cases.find_rating_or_closing(database, duplicate) if found else None
    return found[0] if closing and closing.id == found[0].entry else None


def list_pending(database: Database, target: str, viewer: Viewer) -> list[str]:
    """List the unanswered duplicates that a conversation has taken since it was last closed."""
    pointers = references.list_visible(database, target, viewer)
    closing = cases.find_rating_or_closing(database, target) if pointers else None
    return [
        one.other
        for one in pointers
        if one.reason == ReferenceReason.HAS_DUPLICATE
        and one.first_seq
        and (closing is None or one.entry > closing.id)
        and find_target(database, one.other)
    ]


def follow(transactions: Transactions, target: str, names: list[str]) -> cases.Updates:
    """Give duplicates their target's team and assignee, who must be able to read them."""
    with transactions.write() as now_ms:
        for name in sorted((target, *names)):
            lock_case(transactions.database, name)
        if (row := topics.find_conversation(transactions.database, target)) is None:
            return []
        event = TargetMoved(row.team, row.assignee)
        updates = ((one, cases.apply_if_exists(transactions, now_ms, one, event)) for one in names)
        return [(name, update) for name, update in updates if update]


def undo(transactions: Transactions, duplicate: str, by: Author) -> cases.Updates:
    """Release the target of a duplicate that was reopened. Until then, both wait."""
    database, table, entry = transactions.database, CaseReferenceTable, CaseEntryTable
    if (pointer := find_target(transactions.reader, duplicate)) is None:
        return []
    with transactions.write() as now_ms:
        for name in sorted((duplicate, pointer.other)):
            lock_case(database, name)
        row, other = (topics.find_conversation(database, one) for one in (duplicate, pointer.other))
        if not row or not other or row.is_done or find_target(database, duplicate) != pointer:
            return []
        columns = (entry.id, entry.seq, entry.create_time, table.undo_version, table.undo_since)
        query = table.select(*columns).join(entry).order_by(entry.id.desc()).limit(1)
        is_added = references.has_reason(ReferenceReason.HAS_DUPLICATE)
        query = query.where(entry.conversation == other.id, table.other == row.id, is_added)
        for entry_id, seq, at, version, since in fetch_rows(database, query):
            table.delete().where(table.entry.in_([entry_id, pointer.entry])).execute(database)
            is_intact = version is not None and not _has_changed_message(database, other, at)
            event = DuplicateRemoved(by, Revision(seq, version) if is_intact else None, since)
            update = cases.with_entry(cases.apply(transactions, now_ms, other, event))
            return [(other.customer, update)]
        return []


def _has_changed_message(database: Database, row: ConversationTable, since: int) -> bool:
    """While the customer waits anyway, an edit or a failed answer leaves the case as it is."""
    message = MessageTable
    changed = case_history.may_be_lost(since) | (message.edit_time + 0 >= since)
    return bool(message.select().where(message.conversation == row.id, changed).exists(database))
