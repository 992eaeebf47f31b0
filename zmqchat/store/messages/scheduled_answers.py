"""Updates a case when an agent's scheduled answer is delivered, is held, or fails."""

from collections.abc import Collection
from typing import Any

from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import case_history, cases
from zmqchat.store.cases.case_events import (
    ScheduledAnswerFailed,
    ScheduledAnswerHeld,
    ScheduledAnswerSent,
)
from zmqchat.store.cases.case_state import Answer, Author
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import scheduled, scheduled_claims
from zmqchat.store.messages.scheduled import DueMessage
from zmqchat.store.models import (
    FileTable,
    MessageTable,
    ScheduledMessageTable,
    UserTable,
    fetch_rows,
)

HOLD_MS = 7 * 24 * 3600 * 1000  # afterwards, the text of a held answer remains in its note


def confirm(transactions: Transactions, due: DueMessage, seq: int) -> cases.CaseUpdate | None:
    """Update the case after an answer was stored as message ``seq``. Repeating this is harmless."""
    with transactions.write() as now_ms:
        return confirm_in_transaction(transactions, now_ms, due, seq)


@PreparedQuery
def _select_answer_time(conversation_id: int, customer: str, seq: int) -> Any:
    message = MessageTable
    return message.select(message.create_time).where(
        message.conversation == conversation_id,
        message.seq == seq,
        case_history.is_answer(customer),
    )


def confirm_in_transaction(
    transactions: Transactions, now_ms: int, due: DueMessage, seq: int
) -> cases.CaseUpdate | None:
    database, draft, message = transactions.database, due.draft, MessageTable
    row = cases.lock(database, draft.conversation)
    if not (sent := _select_answer_time(database, row.id, row.customer, seq)):
        return None
    ((sent_at,),) = sent
    after_seq = seq
    if draft.after_seq is not None:  # an edit may have lowered it since the delivery began
        table = ScheduledMessageTable
        stored = table.select(table.after_seq).where(table.id == due.row).scalar(database)
        after_seq = draft.after_seq if stored is None else min(stored, draft.after_seq)
    written_at = due.written_at or now_ms
    times = [case_history.find_question_time(database, row, message.seq > after_seq)]
    if draft.after_seq is not None:  # otherwise its author has just chosen to send it
        times.append(case_history.find_requeue_time(database, row, written_at))
    asked_at = min(filter(None, times), default=None)
    event = ScheduledAnswerSent(Answer(sent_at, draft.author), written_at, asked_at)
    return cases.apply(transactions, now_ms, row, event)


def hold_overtaken(transactions: Transactions) -> list[tuple[str, cases.CaseUpdate]]:
    """Hold the due answers that a colleague's has overtaken, and ask their authors.

    For the case, such an answer is cancelled. If its author releases it, it is a new one.
    """
    database, table = transactions.database, ScheduledMessageTable
    updates: list[tuple[str, cases.CaseUpdate]] = []
    with transactions.write() as now_ms:
        columns = (table.id, table.receiver, table.author, table.agent, table.msg, table.written_at)
        query = table.select(*columns).where(
            table.due_at <= now_ms, scheduled_claims.is_overtaken()
        )
        for row_id, customer, author, agent, text, written_at in fetch_rows(
            database, query.order_by(table.due_at).limit(scheduled_claims.BATCH_ROWS)
        ):
            hold = table.update(is_held=True, due_at=now_ms + HOLD_MS, written_at=None)
            is_pending = (table.id == row_id) & ~table.is_held & table.node.is_null(False)
            if hold.where(is_pending).execute(database):
                cancelled = scheduled.cancellation(database, customer, written_at)
                for event in (cancelled, ScheduledAnswerHeld(Author(author, agent), text)):
                    update = cases.apply_if_exists(transactions, now_ms, customer, event)
                    updates += [] if update is None else [(customer, update)]
    return updates


def fail(transactions: Transactions, author: str, client_id: str) -> cases.CaseUpdate | None:
    """Replace a scheduled answer with a note, exactly once, and queue its customer."""
    database = transactions.database
    with transactions.write() as now_ms:
        if (due := scheduled.remove_undelivered(database, author, client_id)) is None:
            return None
        return note_failure(transactions, now_ms, due)


def note_failure(
    transactions: Transactions, now_ms: int, due: DueMessage, *, may_have_left: bool = False
) -> cases.CaseUpdate | None:
    database, draft = transactions.database, due.draft
    admins = accounts.read(database, UserTable.role == Role.ADMIN)
    event = ScheduledAnswerFailed(
        Author(draft.author, draft.agent or draft.author),
        read_text(database, due),
        due.written_at or now_ms,
        tuple(admin.name for admin in admins),
        may_have_left,
    )
    return cases.apply_if_exists(transactions, now_ms, draft.conversation, event)


def read_text(database: Database, due: DueMessage) -> str:
    """Return the text for a note about an answer."""
    file_name = FileTable.select(FileTable.name).where(FileTable.key == due.draft.file)
    return due.draft.msg or file_name.scalar(database) or ""


def fail_all(transactions: Transactions, author: str) -> None:
    """Fail all answers of an agent who is being erased, each in a separate transaction."""
    table = ScheduledMessageTable
    query = table.select(table.client_id).where(
        table.author == author, table.agent.is_null(False), ~table.is_held
    )
    query = query.where(table.letter.is_null())  # the e-mail feature fails these
    for (client_id,) in fetch_rows(transactions.database, query.order_by(table.due_at)):
        fail(transactions, author, client_id)


def find_blocked(database: Database, customers: Collection[str]) -> set[str]:
    found = accounts.read(database, UserTable.name.in_(list(customers)))
    return {account.name for account in found if account.disabled}
