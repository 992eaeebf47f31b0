"""Records and reads a customer's completed waits.

A *wait* is a period in which a customer is waiting for an answer. Its duration is the wait time in
the statistics.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from peewee import fn

from zmqchat.protocol.cases import CaseAction
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.names import get_customer_site
from zmqchat.store import accounts
from zmqchat.store.dialects.base import Database
from zmqchat.store.models import ConversationTable, EndedWaitTable, MessageTable, fetch_rows


def end_wait(database: Database, now_ms: int, conversation: str) -> None:
    """End a customer's wait as unanswered; the conversation's row must already be locked."""
    query = ConversationTable.select(ConversationTable.id, ConversationTable.waiting_since)
    rows: Any = query.where(ConversationTable.customer == conversation).tuples().bind(database)
    ((row_id, since),) = rows
    if since is None:
        return
    wait = {"conversation": row_id, "site": get_customer_site(conversation), "since": since}
    EndedWaitTable.insert(wait, ended_at=now_ms).execute(database)
    ConversationTable.update(waiting_since=None).where(ConversationTable.id == row_id).execute(
        database
    )


class LastWait(NamedTuple):
    """A customer's most recent completed wait."""

    id: int
    since: int
    agent: str | None  # who answered; None if the case was closed without an answer
    is_waiting_again: bool


def find_last_wait(database: Database, conversation: str) -> LastWait | None:
    is_waiting = ConversationTable.waiting_since.is_null(False)
    waits = EndedWaitTable.select(
        EndedWaitTable.id, EndedWaitTable.since, EndedWaitTable.agent, is_waiting
    )
    query = waits.join(ConversationTable).where(ConversationTable.customer == conversation)
    for row in fetch_rows(database, query.order_by(EndedWaitTable.id.desc()).limit(1)):
        return LastWait(*row)
    return None


def find_thanks_time(database: Database, conversation: str) -> int | None:
    """Return the time of the last message if the customer sent it and it needed no answer."""
    table, message, wait = ConversationTable, MessageTable, EndedWaitTable
    ended = wait.select().where(wait.conversation == table.id, wait.ended_at >= message.create_time)
    query = message.select(message.create_time).join(table).where(table.customer == conversation)
    last = query.where(message.seq == table.last_seq, message.author == conversation)
    time_ms: int | None = last.where(table.is_done, ~fn.EXISTS(ended)).bind(database).scalar()
    return time_ms


def is_answered(database: Database, last: LastWait | None, act: CaseAction) -> bool:
    """Whether the last wait was answered. If ``act`` is a handover, bot replies don't count."""
    if last is None:
        return True
    if last.agent is None or act is not CaseAction.ASSIGN:
        return last.agent is not None
    account = accounts.find(database, last.agent)
    return account is None or account.role is not Role.BOT


def resume_unanswered_wait(
    database: Database, customer: str, answer_seq: int, after_seq: int
) -> int | None:
    """If a scheduled answer left a question unaddressed, return when the customer began waiting.

    The answer was written when ``after_seq`` was the last message, so it cannot address later
    questions. If the answer ended a wait, that wait stays recorded only if it began before those
    questions.
    """
    table, message, wait = ConversationTable, MessageTable, EndedWaitTable
    row_id = (
        table.select(table.id).where(table.customer == customer, ~table.is_done).scalar(database)
    )
    later = message.select(message.create_time).where(
        message.conversation == row_id, message.seq > after_seq
    )
    answered_at = later.where(message.seq == answer_seq).scalar(database)
    by_others = later.where(message.author != customer, message.seq != answer_seq)
    handled_seq = by_others.select(fn.MAX(message.seq)).scalar(database) or after_seq
    questions = later.where(message.seq > handled_seq, message.seq < answer_seq)
    asked_at = questions.order_by(message.seq).limit(1).scalar(database)
    if asked_at is None:
        return None
    is_ended = (wait.conversation == row_id) & (wait.ended_at == answered_at)
    ended = wait.select(wait.id, wait.since).where(is_ended, wait.agent.is_null(False))
    for wait_id, since in fetch_rows(database, ended.order_by(wait.id.desc()).limit(1)):
        if since >= asked_at:
            wait.delete().where(wait.id == wait_id).execute(database)
        return int(max(since, asked_at))
    return None  # the customer was not waiting, for example after saying thanks


def _ended_by_snooze(row_id: int, snoozed_at: int) -> Any:
    wait = EndedWaitTable
    return (wait.conversation == row_id) & (wait.ended_at == snoozed_at) & wait.agent.is_null()


def resume_snoozed_wait(database: Database, row_id: int, snoozed_at: int) -> int | None:
    """Delete the unanswered wait that a snooze interrupted, if any, and return its start."""
    wait = EndedWaitTable
    query = wait.select(wait.id, wait.since).where(_ended_by_snooze(row_id, snoozed_at))
    for wait_id, since in fetch_rows(database, query.order_by(wait.id)):
        wait.delete().where(wait.id == wait_id).execute(database)
        return int(since)
    return None


def correct_after_snooze(
    database: Database, row_id: int, customer: str, snoozed_at: int, woken_at: int | None
) -> None:
    """Make the recorded waits match what the customer experienced.

    Snoozing a case ends a wait, and waking it starts another. If the customer's question was still
    unanswered, the two are merged. If only a reminder woke the case, the second wait is deleted.
    """
    wait, message = EndedWaitTable, MessageTable
    query = message.select(message.create_time, message.author).order_by(message.seq).limit(1)
    first = query.where((message.conversation == row_id) & (message.create_time > snoozed_at))
    for sent_at, author in fetch_rows(database, first):
        # The desk answered during the snooze.
        if author != customer and (woken_at is None or sent_at < woken_at):
            answered = wait.update(ended_at=sent_at, agent=author)
            answered.where(_ended_by_snooze(row_id, snoozed_at)).execute(database)
    if woken_at is None:
        return
    is_wake_wait = (wait.conversation == row_id) & (wait.since == woken_at)
    for (ended_at,) in fetch_rows(
        database, wait.select(wait.ended_at).where(is_wake_wait).limit(1)
    ):
        since = resume_snoozed_wait(database, row_id, snoozed_at)
        if since is None:
            is_question = (message.author == customer) & message.create_time.between(
                woken_at, ended_at
            )
            since = (
                query.where((message.conversation == row_id) & is_question).bind(database).scalar()
            )
        change = wait.delete() if since is None else wait.update(since=since)
        change.where(is_wake_wait).execute(database)
