"""Snoozed cases, whose state is derived from three columns of the conversation.

    state                      reminder  woken_at       waiting_since
    snoozed                    set       null           null
    woken, not yet recorded    set       null           set
    woken                      set       set            equal to woken_at
    handled                    set       set            null, or later than woken_at

A new message only updates ``waiting_since``, as it does on older releases. A timed job later
records the wake-up time in ``woken_at``, and clears the snooze columns of handled cases.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from peewee import fn

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.cases import NOTE, Case, CaseAction, Entry, SnoozeReason
from zmqchat.store import waits
from zmqchat.store.case_entries import (
    SYSTEM_AUTHOR,
    add_entry,
    check_access,
    lock_case,
    read_case,
    read_entries,
    update_case,
)
from zmqchat.store.database import Store
from zmqchat.store.dialects.base import Database
from zmqchat.store.models import CaseEntryTable, ConversationTable, EndedWaitTable, fetch_rows
from zmqchat.store.prepared import PreparedQuery
from zmqchat.store.timed_worker import TimedJob
from zmqchat.store.transactions import Transactions
from zmqchat.store.visibility import UNRESTRICTED, Viewer

MAX_SNOOZE_MS = 366 * 24 * 3600 * 1000
MAX_CASES_PER_STEP = 20


class _SnoozeRow(NamedTuple):
    """The columns of a conversation that snoozing depends on."""

    id: int
    customer: str
    last_seq: int
    is_done: int
    assignee: str | None
    waiting_since: int | None
    snoozed_at: int | None
    woken_at: int | None
    reminder: str | None


def start(
    transactions: Transactions,
    conversation: str,
    agent: tuple[str, str],
    until_ms: int | None,
    reminder: str = "",
    seq: int | None = None,
    viewer: Viewer = UNRESTRICTED,
) -> tuple[Case, Entry]:
    """Snooze a case until the customer writes or ``until_ms``, whichever comes first.

    Raise `Refused` if the customer is waiting and has written since ``seq``, the last message that
    the agent has seen. ``agent`` is the account name and the display name.
    """
    database, table = transactions.database, ConversationTable
    with transactions.write() as now_ms:
        if until_ms is not None and not now_ms < until_ms <= now_ms + MAX_SNOOZE_MS:
            raise Refused(ErrorCode.BAD_ARGUMENT, "until: expected a time within the next year")
        row = _lock_and_read(database, conversation, viewer)
        if row.is_done:
            raise Refused(ErrorCode.BAD_ARGUMENT, "act: cannot snooze a case that is done")
        if seq is not None and row.last_seq > seq and row.waiting_since is not None:
            raise Refused(ErrorCode.UNREAD)
        values: dict[Any, Any] = {table.snoozed_until: until_ms, table.reminder: reminder}
        if not read_case(database, conversation).snoozed:
            remove_from_queue(database, now_ms, conversation)
            values[table.snoozed_at] = now_ms
        update_case(database, now_ms, table.id == row.id, values)
        reason = str(SnoozeReason.SNOOZED)
        return add_entry(database, now_ms, conversation, NOTE, agent, msg=reminder, reason=reason)


def cancel(
    transactions: Transactions,
    conversation: str,
    agent: tuple[str, str],
    viewer: Viewer = UNRESTRICTED,
) -> tuple[Case, Entry]:
    """Undo a snooze. A customer who has not been answered regains their queue position."""
    database, events, table = transactions.database, transactions.events, ConversationTable
    with transactions.write() as now_ms:
        row = _lock_and_read(database, conversation, viewer)
        if row.snoozed_at is None or not read_case(database, conversation).snoozed:
            raise Refused(ErrorCode.BAD_ARGUMENT, "act: the case is not snoozed")
        state_before = events.lock_heads(database.cursor(), [conversation])
        _clear_snooze(database, row)
        since = waits.resume_snoozed_wait(database, row.id, row.snoozed_at)
        update_case(database, now_ms, table.id == row.id, {table.waiting_since: since})
        reason = str(SnoozeReason.UNSNOOZED)
        case, entry = add_entry(database, now_ms, conversation, NOTE, agent, reason=reason)
        events.add_change(database.cursor(), state_before, conversation, case, now_ms)
        return case, entry


def remove_from_queue(database: Database, now_ms: int, conversation: str) -> None:
    """Take a case out of the queue, and clear any earlier snooze."""
    row = _lock_and_read(database, conversation)
    waits.end_wait(database, now_ms, conversation)
    _clear_snooze(database, row)


def record_reply_during_snooze(database: Database, conversation: str) -> None:
    """If the desk has replied during a snooze, record that a reply ended the customer's wait."""
    row = _lock_and_read(database, conversation)
    if row.snoozed_at is not None and row.woken_at is None and row.waiting_since is None:
        waits.correct_after_snooze(database, row.id, row.customer, row.snoozed_at, None)


def purge_reminders(database: Database, purged_entries: Sequence[int]) -> None:
    """Clear the text of reminders whose entries were purged. The snoozes stay in effect."""
    table, entry = ConversationTable, CaseEntryTable
    is_snooze = (entry.conversation == table.id) & (entry.reason == str(SnoozeReason.SNOOZED))
    remaining = entry.select().where(is_snooze & entry.id.not_in(purged_entries))
    expired = (table.snoozed_at >= 0) & (table.reminder != "") & ~fn.EXISTS(remaining)
    table.update(reminder="").where(expired).execute(database)


def list_due(database: Database, now_ms: int) -> list[str]:
    """List the conversations for which `advance` must be called."""
    return [name for (name,) in _select_due(database, now_ms, MAX_CASES_PER_STEP)]


@PreparedQuery
def _select_due(now_ms: int, limit: int) -> Any:
    return ConversationTable.select(ConversationTable.customer).where(_is_due(now_ms)).limit(limit)


def _is_due(now_ms: int) -> Any:
    table, wait = ConversationTable, EndedWaitTable
    # A bot may have answered the customer before the job saw them waiting.
    waits_since_snooze = wait.select().where(
        (wait.conversation == table.id) & (wait.since > table.snoozed_at)
    )
    should_wake = table.woken_at.is_null() & (
        (table.snoozed_until <= now_ms)
        | table.waiting_since.is_null(False)
        | ((table.updated_at > table.snoozed_at) & fn.EXISTS(waits_since_snooze))
    )
    is_handled = (table.is_done == 1) | (table.woken_at != fn.COALESCE(table.waiting_since, -1))
    # >= 0 instead of IS NOT NULL, so that the index is used.
    return (table.snoozed_at >= 0) & (should_wake | is_handled)


def advance(transactions: Transactions, conversation: str) -> tuple[Case, Entry] | None:
    """Move a due case to its next state. Return the change if agents must be notified."""
    database, table = transactions.database, ConversationTable
    with transactions.write() as now_ms:
        row = _lock_and_read(database, conversation)
        if not table.select().where((table.id == row.id) & _is_due(now_ms)).exists(database):
            return None
        if row.is_done or row.woken_at is not None:
            _clear_snooze(database, row)
        elif row.waiting_since is not None:
            table.update(woken_at=row.waiting_since).where(table.id == row.id).execute(database)
        else:
            return _wake(transactions, now_ms, row)
        return None


def _wake(transactions: Transactions, now_ms: int, row: _SnoozeRow) -> tuple[Case, Entry]:
    database, events, table = transactions.database, transactions.events, ConversationTable
    state_before = events.lock_heads(database.cursor(), [row.customer])
    values = {table.waiting_since: now_ms, table.woken_at: now_ms}
    update_case(database, now_ms, table.id == row.id, values)
    is_snooze = CaseEntryTable.reason == str(SnoozeReason.SNOOZED)
    authors = (entry.author for entry in read_entries(database, row.customer, is_snooze, 1))
    case, entry = add_entry(
        database,
        now_ms,
        row.customer,
        CaseAction.WAIT,
        SYSTEM_AUTHOR,
        to=row.assignee or next(authors, None),
        msg=row.reminder or "",
        reason=str(SnoozeReason.SNOOZE_ENDED),
    )
    events.add_change(database.cursor(), state_before, row.customer, case, now_ms)
    return case, entry


def _lock_and_read(
    database: Database, conversation: str, viewer: Viewer = UNRESTRICTED
) -> _SnoozeRow:
    check_access(database, viewer, conversation)
    table, where = ConversationTable, ConversationTable.customer == conversation
    lock_case(database, conversation)
    columns = (getattr(table, name) for name in _SnoozeRow._fields)
    for row in fetch_rows(database, table.select(*columns).where(where)):
        return _SnoozeRow(*row)
    raise Refused(ErrorCode.NOT_FOUND, f"there is no conversation with {conversation!r}")


def _clear_snooze(database: Database, row: _SnoozeRow) -> None:
    if row.snoozed_at is None:
        return
    woken_at = row.woken_at or row.waiting_since
    waits.correct_after_snooze(database, row.id, row.customer, row.snoozed_at, woken_at)
    values = dict.fromkeys(("snoozed_at", "snoozed_until", "reminder", "woken_at"))
    ConversationTable.update(values).where(ConversationTable.id == row.id).execute(database)


def snooze_job(
    store: Store, now_ms: Callable[[], int], publish: Callable[[str, Case, Entry], None]
) -> TimedJob:
    async def is_due() -> bool:
        return bool(await store.read(list_due, now_ms()))

    async def step() -> None:
        for conversation in await store.read(list_due, now_ms()):
            with contextlib.suppress(Refused):  # erased in the meantime
                if change := await store.write(advance, conversation):
                    publish(conversation, *change)

    return TimedJob("snoozed cases", is_due, step)
