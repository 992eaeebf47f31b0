"""Finds snoozed cases, whose state is derived from three columns of the conversation.

    state                      reminder  woken_at       waiting_since
    snoozed                    set       null           null
    woken, not yet recorded    set       null           set
    woken                      set       set            equal to woken_at
    handled                    set       set            null, or later than woken_at

A new message only updates ``waiting_since``. `list_due` finds the cases for which
`wait_rules.settle` has work to do, and those whose time has come.
"""

from collections.abc import Sequence
from typing import Any

from peewee import fn

from zmqchat.protocol.cases import SnoozeReason
from zmqchat.store.cases import case_history, cases
from zmqchat.store.cases.case_events import MessagesExpire
from zmqchat.store.cases.case_rules import UNANSWERED_SNOOZE_MS
from zmqchat.store.cases.message_times import is_after
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    EndedWaitTable,
    MessageTable,
    fetch_rows,
)

MAX_CASES_PER_STEP = 20


def purge_reminders(database: Database) -> None:
    """Clear the text of reminders whose entries were purged. The snoozes stay in effect."""
    table, entry = ConversationTable, CaseEntryTable
    is_snooze = (entry.conversation == table.id) & (entry.reason == str(SnoozeReason.SNOOZED))
    remaining = entry.select().where(is_snooze)
    expired = (table.snoozed_at >= 0) & (table.reminder != "") & ~fn.EXISTS(remaining)
    table.update(reminder="").where(expired).execute(database)


def before_messages_expire(transactions: Transactions, now_ms: int, ids: Sequence[int]) -> None:
    """Apply `MessagesExpire` to the snoozed cases among those that retention is about to change."""
    table = ConversationTable
    owners = MessageTable.select(MessageTable.conversation).where(MessageTable.id.in_(ids))
    query = table.select(table.customer).where(table.snoozed_at >= 0, table.id.in_(owners))
    for (customer,) in sorted(fetch_rows(transactions.database, query)):
        cases.apply_if_exists(transactions, now_ms, customer, MessagesExpire())


def list_due(database: Database, now_ms: int) -> list[str]:
    """List the conversations that need a `SnoozeDue` event."""
    rows = _select_due(database, now_ms, now_ms - UNANSWERED_SNOOZE_MS, MAX_CASES_PER_STEP)
    return [name for (name,) in rows]


@PreparedQuery
def _select_due(now_ms: int, expired_ms: int, limit: int) -> Any:
    query = ConversationTable.select(ConversationTable.customer)
    return query.where(_is_due(now_ms, expired_ms)).limit(limit)


def _is_due(now_ms: int, expired_ms: int) -> Any:
    table, wait = ConversationTable, EndedWaitTable
    # A bot may have answered the customer before the job saw them waiting.
    waits_since_snooze = wait.select().where(
        (wait.conversation == table.id) & (wait.since > table.snoozed_at)
    )
    paused_wait = wait.select().where(case_history.is_paused(wait))
    answers = MessageTable.select().where(
        MessageTable.conversation == table.id,
        is_after(table.snoozed_at),
        case_history.is_answer(table.customer),
        MessageTable.after_seq.is_null(),  # as in `SnoozeState.answer`
    )
    has_news = fn.EXISTS(waits_since_snooze) | (fn.EXISTS(paused_wait) & fn.EXISTS(answers))
    is_untimed = table.snoozed_until.is_null() & (table.snoozed_at <= expired_ms)
    should_wake = table.woken_at.is_null() & (
        (table.snoozed_until <= now_ms)
        | (is_untimed & fn.EXISTS(paused_wait))
        | table.waiting_since.is_null(False)
        | ((table.updated_at > table.snoozed_at) & has_news)
    )
    is_handled = (table.is_done == 1) | (table.woken_at != fn.COALESCE(table.waiting_since, -1))
    # >= 0 instead of IS NOT NULL, so that the index is used.
    return (table.snoozed_at >= 0) & (should_wake | is_handled)
