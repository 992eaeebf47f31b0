"""Reviews agents' scheduled messages after a restore or lost commits.

The lost period may have sent or cancelled any of them. Those that are due, or only wait for Undo,
are stopped like failed ones. The authors of the others are asked to check them.

One key has the range of row ids that remain. Every node finishes the review before it delivers.
"""

from typing import Any, Protocol

from peewee import fn

from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import ScheduledAnswerRestored
from zmqchat.store.cases.case_state import Author
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.rows import is_bot_account
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import scheduled, scheduled_answers
from zmqchat.store.messages.scheduled import DueMessage
from zmqchat.store.models import ScheduledMessageTable, UserTable, fetch_rows

_KEY = "scheduled_review"  # its value is ``AFTER_ID LAST_ID``


class LetterNoter(Protocol):
    """Returns a letter with the conversation and the text of a note about it."""

    def __call__(
        self, transactions: Transactions, now_ms: int, due: DueMessage, *, is_stopped: bool
    ) -> DueMessage: ...


def request(database: Database) -> None:
    """Have the present rows reviewed. Call this inside a transaction."""
    table = ScheduledMessageTable
    if last_id := table.select(fn.MAX(table.id)).where(_is_by_agent()).scalar(database):
        key_values.put(database, _KEY, f"0 {last_id}")


def is_pending(database: Database) -> bool:
    return key_values.get(database, _KEY) is not None


def review_next(transactions: Transactions, note_letter: LetterNoter | None) -> cases.Updates:
    """Review one message, exactly once in the cluster."""
    database = transactions.database
    with transactions.serialized() as now_ms:
        taken = _take_next(database, now_ms)
        if taken is None:
            return []
        author, client_id, is_stopped = taken
        due = scheduled.lock(database, author, client_id)
        if due is None:
            return []
        if scheduled.find_delivered(database, author, client_id, due.draft.conversation):
            return []  # its delivery only has to update the case
        if is_stopped:
            scheduled.remove_undelivered(database, author, client_id)
        if due.letter and note_letter:
            due = note_letter(transactions, now_ms, due, is_stopped=is_stopped)
        customer = due.draft.conversation
        if is_stopped:
            update = scheduled_answers.note_failure(transactions, now_ms, due, may_have_left=True)
        else:
            text = scheduled_answers.read_text(database, due)
            event = ScheduledAnswerRestored(Author(author, str(due.draft.agent)), text)
            update = cases.apply_if_exists(transactions, now_ms, customer, event)
        return [(customer, update)] if update else []


def _take_next(database: Database, now_ms: int) -> tuple[str, str, bool] | None:
    """Advance the range. Return a message's author and client id, and whether to stop it."""
    remaining = key_values.get(database, _KEY)
    if remaining is None:
        return None
    after_id, last_id = map(int, remaining.split())
    table = ScheduledMessageTable
    must_stop = (table.due_at <= now_ms) | table.node.is_null() | scheduled.AWAITS_UNDO
    query = table.select(table.id, table.author, table.client_id, must_stop)
    query = query.where(table.id > after_id, table.id <= last_id, _is_by_agent())
    rows = fetch_rows(database, query.order_by(table.id).limit(1))
    if not rows:
        key_values.delete(database, _KEY)
        return None
    row_id, author, client_id, is_stopped = rows[0]
    key_values.put(database, _KEY, f"{row_id} {last_id}")
    return author, client_id, bool(is_stopped)


def _is_by_agent() -> Any:
    """Match people's answers and letters, except those that wait for their release anyway."""
    table = ScheduledMessageTable
    bots = UserTable.select(UserTable.id).where(UserTable.name == table.author, is_bot_account())
    return table.agent.is_null(False) & ~table.is_held & ~fn.EXISTS(bots)
