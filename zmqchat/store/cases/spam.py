"""Marks a chat as spam, which closes it and blocks its customer, and undoes that."""

from typing import Any

from msgspec.structs import replace
from peewee import fn

from zmqchat.errors import InvalidField
from zmqchat.protocol.cases import CLOSING_ACTIONS, Case, CaseAction, ClosingReason, Entry
from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import cases, repeats
from zmqchat.store.cases.case_entries import EntryFinder
from zmqchat.store.cases.case_events import BlockSpam, Reopen, Unblock, UndoSpam
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.models import CaseEntryTable, UserTable

Changes = list[tuple[Case, Entry]]  # in order; the last one has the request's id


def act(
    transactions: Transactions, conversation: str, action: BlockSpam | UndoSpam, viewer: Viewer
) -> Changes:
    """Apply either action in one transaction; raise as `cases.act` does."""
    if get_customer_channel(conversation):
        raise InvalidField("spam", "expected a chat, not an e-mail or a messenger's conversation")
    if isinstance(action, UndoSpam):
        return _undo(transactions, conversation, action, viewer)
    return _block(transactions, conversation, action, viewer)


def _block(
    transactions: Transactions, conversation: str, action: BlockSpam, viewer: Viewer
) -> Changes:
    # With the exclusive lock, no message can arrive between the check for one and the block.
    with transactions.exclusive() as now_ms:
        row = cases.lock(transactions.database, conversation, viewer)
        repeats.check_is_new(transactions.database, conversation, action)
        case, entry = cases.with_entry(cases.apply(transactions, now_ms, row, action))
        if entry.kind == CaseAction.BLOCK:
            agent = action.by.account
            accounts.set_blocked(transactions, now_ms, conversation, agent, blocked=True)
        return [(replace(case, blocked=True), entry)]


def _undo(
    transactions: Transactions, conversation: str, action: UndoSpam, viewer: Viewer
) -> Changes:
    database, changes = transactions.database, []
    # Every block takes the exclusive lock, so none can replace this one meanwhile.
    with transactions.write() as now_ms:
        row = cases.lock(database, conversation, viewer)
        repeats.check_is_new(database, conversation, action)
        repeats.check_version(database, conversation, action)
        if _is_blocked_as_spam(database, conversation):
            agent = action.by.account
            accounts.set_blocked(transactions, now_ms, conversation, agent, blocked=False)
            changes.append(cases.apply(transactions, now_ms, row, Unblock(action.by)))
            row = cases.lock(database, conversation)
        reopen = Reopen(action.by, request_id=action.request_id)
        changes.append(cases.apply(transactions, now_ms, row, reopen))
    return [cases.with_entry(change) for change in changes]


def _is_blocked_as_spam(database: Database, customer: str) -> bool:
    """Whether the last closing made the current block. A command's block has no entry."""
    closing = _find_closing(database, customer)
    if closing is None or (closing.kind, closing.reason) != (CaseAction.BLOCK, ClosingReason.SPAM):
        return False
    query = UserTable.select(UserTable.disabled_at).where(UserTable.name == customer)
    blocked_ms: int | None = query.scalar(database)
    return blocked_ms is not None and iso_time(blocked_ms) == closing.create_time


@EntryFinder
def _find_closing() -> Any:
    kind = fn.COALESCE(CaseEntryTable.kind, "")  # avoids the large index on kind
    return kind.in_([str(action) for action in CLOSING_ACTIONS])
