"""Reads what a waiting customer has asked, and records offered articles in the case's history."""

from typing import Any, NamedTuple

from peewee import fn

from zmqchat.features.self_service.clauses import list_clauses
from zmqchat.features.suggestions.question_text import MAX_READ_CHARS, essence
from zmqchat.protocol.cases import ArticleReason, CaseAction, Entry
from zmqchat.store.cases import case_history, case_rules, cases, topics, turn_rules
from zmqchat.store.cases.case_entries import read_entries
from zmqchat.store.cases.case_events import ArticleHelped, ArticlesOffered
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.rows import decode_file
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import CaseEntryTable, ConversationTable, MessageTable, fetch_rows

MAX_MESSAGES = 6  # a customer who has written more in one wait needs a person
MAX_NOTES = 10  # about articles, per wait; edits could otherwise add any number
_CLOCK_SLACK_MS = 500  # a chat asks when its own countdown of the bot's time has ended


class OpenQuestions(NamedTuple):
    """What a customer has written or edited in the current wait."""

    since: int
    last_seq: int
    texts: list[str]  # oldest first, without small talk
    is_complete: bool  # false if there is more, such as a file or a deleted question


def read_unless_with_bot(database: Database, customer: str, now_ms: int) -> OpenQuestions | None:
    """The chat itself waits for the grace, so that a program which asks at once gets an offer."""
    row = topics.find_conversation(database, customer)
    if row and row.bot and turn_rules.is_working(row.bot_until, now_ms + _CLOCK_SLACK_MS):
        return None
    return read_questions(database, customer)


def read_questions(database: Database, customer: str) -> OpenQuestions | None:
    """Return None if the customer is not waiting, or is to be left to a person."""
    row, message = topics.find_conversation(database, customer), MessageTable
    if row is None or (since := row.waiting_since) is None:
        return None
    if case_rules.wants_person(row.person_asked_at, since, has_snooze=row.snoozed_at is not None):
        return None
    start = fn.SUBSTR(message.msg, 1, MAX_READ_CHARS)
    query = message.select(message.create_time, message.file, start).where(
        message.conversation == row.id, message.author == customer, _is_written_since(since)
    )
    rows = fetch_rows(database, query.order_by(message.seq).limit(MAX_MESSAGES + 1))
    if not 0 < len(rows) <= MAX_MESSAGES:
        return None
    texts = [text for _, file, text in rows if not file or decode_file(file).name != text]
    is_complete = rows[0][0] == since and not any(
        file or _has_unread_part(text) for _, file, text in rows
    )
    return OpenQuestions(since, row.last_seq, list(filter(essence, texts)), is_complete)


def _has_unread_part(text: str) -> bool:
    """Whether a message is cut off, or has only parts that matching skips, such as a quote."""
    return len(text) >= MAX_READ_CHARS or (not essence(text) and bool(list_clauses(text)))


def _is_written_since(since: int) -> Any:
    return fn.COALESCE(MessageTable.edit_time, MessageTable.create_time) >= since


def record_offer(
    transactions: Transactions, customer: str, asked: OpenQuestions, titles: list[str]
) -> cases.CaseUpdate | None:
    """Add a note, unless this wait already has the same one."""
    with transactions.write() as now_ms:
        row, text = cases.lock(transactions.database, customer), " · ".join(titles)
        entries = _read_entries(transactions.database, customer, asked.since)
        if row.waiting_since != asked.since or not _is_news(entries, ArticleReason.OFFERED, text):
            return None
        return cases.apply(transactions, now_ms, row, ArticlesOffered(text))


def record_help(
    transactions: Transactions, customer: str, title: str, covered: OpenQuestions | None
) -> cases.CaseUpdate | None:
    """Record that an article helped. ``covered`` is None unless it fits all these questions."""
    with transactions.write() as now_ms:
        database = transactions.database
        row = cases.lock(database, customer)
        if row.waiting_since is None:
            return None
        entries = _read_entries(database, customer, row.waiting_since)
        if not _is_news(entries, ArticleReason.HELPED, title):
            return None
        covers_wait = (
            covered is not None
            and covered.is_complete
            and covered == read_questions(database, customer)
            and not any(entry.author or entry.kind == CaseAction.WAIT for entry in entries)
            and not _owes_answer(database, row, covered.since)
        )
        in_topic = MessageTable.seq >= topics.find_current_start(database, row)
        has_answers = case_history.find_any_answer(database, row, in_topic) is not None
        return cases.apply(
            transactions, now_ms, row, ArticleHelped(title, covers_wait, has_answers)
        )


def _read_entries(database: Database, customer: str, since: int) -> list[Entry]:
    return read_entries(database, customer, CaseEntryTable.create_time + 0 >= since)


def _is_news(entries: list[Entry], reason: ArticleReason, text: str) -> bool:
    noted = [entry.msg for entry in entries if entry.reason == reason]
    return text not in noted and len(noted) < MAX_NOTES


def _owes_answer(database: Database, row: ConversationTable, since: int) -> bool:
    """Whether an answer is scheduled or has failed, or was written or withdrawn during the wait."""
    table, message = ConversationTable, MessageTable
    unsettled = message.select(message.id).where(
        message.conversation == row.id,
        message.author.not_in([row.customer, SYSTEM_AUTHOR.account]),
        ~message.is_agent_notice,
        _is_written_since(since) | case_history.may_be_lost(),
    )
    is_owed = case_history.has_scheduled_answer(to_latest=False) | fn.EXISTS(unsettled)
    return bool(table.select().where(table.id == row.id, is_owed).exists(database))
