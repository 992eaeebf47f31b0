"""Hands a forward's conversation over with its source, whose agents must read the reply."""

from collections.abc import Sequence

from zmqchat.protocol.cases import ASSIGNMENT_ACTIONS, CaseAction, ClosingReason, ReferenceReason
from zmqchat.store.cases import cases, references, topics
from zmqchat.store.cases.case_entries import lock_case, read_entries
from zmqchat.store.cases.case_events import Action, Give, SourceMoved
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import Viewer, visible
from zmqchat.store.models import CaseEntryTable


def list_following(
    database: Database, sources: Sequence[str], action: Action, viewer: Viewer
) -> list[str]:
    """List the forwards that follow an action on their sources, and the forwards of those."""
    is_forward = references.has_reason(ReferenceReason.FORWARDED)
    names = list(sources)
    for name in names:  # it grows
        for forward in references.read(database, name, is_forward, visible(viewer)):
            if forward.other not in names and not _stays(database, forward.other, action):
                names.append(forward.other)
    return names[len(sources) :][: references.MAX_REFERENCES]


def follow(
    transactions: Transactions, source: str, names: Sequence[str], action: Action
) -> cases.Updates:
    """Give forwards their source's team and assignee."""
    database = transactions.database
    with transactions.write() as now_ms:
        for name in sorted((source, *names)):
            lock_case(database, name)
        row = topics.find_conversation(database, source)
        if row is None:
            return []
        event = SourceMoved(row.team, row.assignee)
        updates: cases.Updates = []
        for name in names:
            if _stays(database, name, action):  # a colleague was faster
                continue
            if update := cases.apply_if_exists(transactions, now_ms, name, event):
                updates.append((name, update))
        return updates


def _stays(database: Database, forward: str, action: Action) -> bool:
    """Whether a person has moved a forward, or has joined it with another matter."""
    # An agent who has only taken it loses it by a handover, but not because the source is taken.
    kinds = (CaseAction.ASSIGN,) if isinstance(action, Give) else ASSIGNMENT_ACTIONS
    is_moved = CaseEntryTable.kind.in_([str(kind) for kind in kinds])
    is_moved &= CaseEntryTable.author != SYSTEM_AUTHOR.account
    if read_entries(database, forward, is_moved, 1):
        return True
    is_joined = references.has_reason(ReferenceReason.HAS_DUPLICATE)
    is_joined |= references.has_reason(ClosingReason.DUPLICATE)
    return bool(references.read(database, forward, is_joined, limit=1))
