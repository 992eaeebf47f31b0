"""What happens later: an unread answer is taken back, and a silent topic is closed."""

from zmqchat.features.first_answers import attempts
from zmqchat.features.first_answers.limits import DAY_MS
from zmqchat.protocol.cases import ClosingReason, RequeueReason
from zmqchat.protocol.names import FIRST_ANSWERS_BOT
from zmqchat.store.cases import case_history, case_rules, cases
from zmqchat.store.cases.case_events import AnswerWithdrawn, CloseInactive
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import Revision
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.jobs import restore_hold
from zmqchat.store.models import ConversationTable, MessageTable, fetch_rows
from zmqchat.store.models.first_answers import FirstAnswerTable, Outcome

BATCH = 20


def list_next(database: Database) -> list[tuple[int, int, str]]:
    """List the time, the id and the customer of the attempts that are checked next."""
    table = FirstAnswerTable
    query = table.select(table.check_at, table.id, ConversationTable.customer)
    query = query.join(ConversationTable).where(table.check_at > 0)
    return fetch_rows(database, query.order_by(table.check_at).limit(BATCH))


def check(transactions: Transactions, attempt_id: int, customer: str) -> cases.CaseUpdate | None:
    """Take the next step of an attempt, unless another node was faster."""
    database, table = transactions.database, FirstAnswerTable
    with transactions.write() as now_ms:
        row = attempts.lock(database, customer)
        query = table.select().where(table.id == attempt_id, table.check_at <= now_ms)
        if row is None or (attempt := query.bind(database).first()) is None:
            return None
        if attempts.has_died(attempt, now_ms):
            attempts.change(database, attempt, outcome=Outcome.ERROR, check_at=None)
            return None
        seq = attempt.answer_seq
        if attempt.outcome == Outcome.SENT and not _was_read(database, row, seq):
            attempts.change(database, attempt, outcome=Outcome.UNREAD, check_at=None)
            return _take_back(transactions, now_ms, row, seq)
        if attempt.outcome == Outcome.SENT:
            attempts.change(database, attempt, outcome=Outcome.READ, check_at=attempt.at + DAY_MS)
            return None
        is_attended = case_rules.is_typing(row.typed_at, now_ms) or _is_owed(database, row)
        if is_attended or restore_hold.is_held(database):
            attempts.change(database, attempt, check_at=now_ms + attempts.UNREAD_MS)
            return None
        attempts.change(database, attempt, check_at=None)
        if not _is_silent(database, row, seq):
            return None
        event = CloseInactive(Revision(row.last_seq, row.case_version), ClosingReason.UNCONFIRMED)
        return cases.apply(transactions, now_ms, row, event)


def _was_read(database: Database, row: ConversationTable, seq: int) -> bool:
    """A customer who has confirmed the answer has read it, even if her read mark was lost."""
    return row.customer_read_seq >= seq or bool(
        row.is_done and case_history.find_question_time(database, row, MessageTable.seq > seq)
    )


def _take_back(
    transactions: Transactions, now_ms: int, row: ConversationTable, seq: int
) -> cases.CaseUpdate | None:
    """The message stays in her chat, but as an interim one, which no query takes for an answer."""
    database, message = transactions.database, MessageTable
    is_own = (message.seq == seq) & (message.author == FIRST_ANSWERS_BOT)
    if (answer := case_history.find_any_answer(database, row, is_own)) is None:
        return None
    message.update(is_interim=True).where(message.conversation == row.id, is_own).execute(database)
    next_answer = case_history.find_answer(database, row, message.seq > seq)
    event = AnswerWithdrawn(answer, next_answer, RequeueReason.UNREAD)
    return cases.apply(transactions, now_ms, row, event)


def _is_silent(database: Database, row: ConversationTable, seq: int) -> bool:
    """Whether only notices have followed the answer, and the team owes nothing."""
    if row.is_done or row.is_for_person or row.is_urgent or row.waiting_since or row.snoozed_at:
        return False
    message = MessageTable
    later = message.select().where(
        message.conversation == row.id,
        message.seq > seq,
        message.author != SYSTEM_AUTHOR.account,
        ~case_history.is_notice(),
    )
    return not later.exists(database)


def _is_owed(database: Database, row: ConversationTable) -> bool:
    """Whether a bot has scheduled an answer. An agent's makes the topic a person's."""
    is_owed = case_history.has_scheduled_answer(to_latest=False) & ~ConversationTable.is_for_person
    return bool(
        ConversationTable.select().where(ConversationTable.id == row.id, is_owed).exists(database)
    )
