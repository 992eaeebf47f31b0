"""Reads a case for `case_rules`, and the facts from its history that events and timers need."""

from typing import Any, NamedTuple

from msgspec.structs import replace
from peewee import JOIN, fn

from zmqchat.protocol.cases import ASSIGNMENT_ACTIONS, CaseAction, RequeueReason, SnoozeReason
from zmqchat.protocol.delivery import DeliveryState
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import topics, wait_marks, wait_rules
from zmqchat.store.cases.case_state import (
    SYSTEM_AUTHOR,
    Answer,
    CaseState,
    SnoozeState,
    Wait,
    WaitEnd,
)
from zmqchat.store.cases.message_times import follows_entry, is_after
from zmqchat.store.cases.thanks import is_question, is_thanks
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery, reading_once
from zmqchat.store.db.rows import is_bot_account
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    DeliveryStateTable,
    EndedWaitTable,
    MessageTable,
    ScheduledMessageTable,
    UserTable,
    fetch_rows,
)

RECENT_WAITS = 50  # if an older answer is withdrawn, the statistics are not corrected
RECENT_MESSAGES = 20
LOST_STATES = (DeliveryState.FAILED, DeliveryState.UNKNOWN)  # such an answer does not stand

ANSWERS_NOTHING = -1  # the ``after_seq`` of a scheduled notice

_IS_BOT = is_bot_account()


class _RecentMessage(NamedTuple):
    """The columns of a message that the state of its case depends on."""

    seq: int
    create_time: int
    edit_time: int | None
    author: str
    agent: str | None
    msg: str
    file: str | None
    is_withdrawn: int


@reading_once()
def read_state(database: Database, row: ConversationTable) -> CaseState:
    """Read the state of a conversation whose row is locked."""
    wait_rows = _select_waits.defer(database, row.id)
    account = accounts.find(database, row.customer)
    waits = tuple(_make_wait(row, *wait) for wait in reversed(list(wait_rows)))
    late_answer = None
    if row.is_done and waits and waits[-1].agent is None:
        late_answer = find_answer(database, row, is_after(waits[-1].ended_at))
    marks = wait_marks.read_own(database, row.id) if waits else frozenset()
    case = CaseState(
        is_done=bool(row.is_done),
        waiting_since=row.waiting_since,
        assignee=row.assignee,
        last_seq=row.last_seq,
        person_asked_at=row.person_asked_at,
        is_for_person=bool(row.is_for_person),
        bot=row.bot,
        bot_until=row.bot_until,
        version=row.case_version,
        team=row.team,
        is_urgent=bool(row.is_urgent),
        is_blocked=account is not None and account.disabled,
        snooze=None if row.snoozed_at is None else _read_snooze(database, row, row.snoozed_at),
        promised_until=row.promised_until,
        was_promised_until=row.was_promised_until,
        waits=waits,
        marks=marks,
        closed_follow_up=bool(marks and row.is_done) and _is_closed_follow_up(database, waits[-1]),
        thanked_at=_find_thanks_time(database, row, waits) if row.is_done else None,
        edited_at=0 if row.waiting_since is None else _find_edit_time(database, row),
        late_answer=late_answer,
        follows_closed_wait=bool(waits) and _follows_closed_wait(database, row, waits[-1]),
        typed_at=row.typed_at,
    )
    since = wait_rules.open_since(case)
    return replace(case, waits_with_thanks=bool(since and is_only_thanks(database, row, since)))


@PreparedQuery
def _select_waits(conversation_id: int) -> Any:
    wait = EndedWaitTable
    return (
        wait.select(wait.id, wait.since, wait.ended_at, wait.reason, wait.agent, _IS_BOT)
        .join(UserTable, JOIN.LEFT_OUTER, on=UserTable.name == wait.agent)
        .where(wait.conversation == conversation_id)
        .order_by(wait.id.desc())
        .limit(RECENT_WAITS)
    )


def _make_wait(row: ConversationTable, *columns: Any) -> Wait:
    """An old row may have no reason, or still ``snoozed`` although its paused wait has ended."""
    wait_id, since, ended_at, reason, agent, is_bot = columns
    if agent is not None:
        reason = WaitEnd.ANSWERED
    elif reason in (None, WaitEnd.SNOOZED):
        reason = WaitEnd.SNOOZED if ended_at == row.snoozed_at else WaitEnd.CLOSED
    return Wait(since, ended_at, WaitEnd(reason), agent, bool(is_bot), wait_id)


def _follows_closed_wait(database: Database, row: ConversationTable, last: Wait) -> bool:
    if row.waiting_since is None or last.reason not in (WaitEnd.CLOSED, WaitEnd.THANKS):
        return False
    return find_answer(database, row, is_after(last.ended_at)) is None


def _is_closed_follow_up(database: Database, wait: Wait) -> bool:
    query = EndedWaitTable.select().join(ConversationTable)
    query = query.where(EndedWaitTable.id == wait.id, wait_marks.is_follow_up())
    return wait.reason is WaitEnd.CLOSED and bool(query.exists(database))


def is_paused(wait: Any) -> Any:
    """Match the wait that a conversation's current snooze has paused."""
    table = ConversationTable
    is_own = (wait.conversation == table.id) & (wait.ended_at == table.snoozed_at)
    snoozed = str(WaitEnd.SNOOZED)
    return is_own & wait.agent.is_null() & (fn.COALESCE(wait.reason, snoozed) == snoozed)


def _read_snooze(database: Database, row: ConversationTable, at: int) -> SnoozeState:
    entry, sent_at = CaseEntryTable, MessageTable.create_time
    authors = entry.select(entry.author).where(
        entry.conversation == row.id, entry.reason == str(SnoozeReason.SNOOZED)
    )
    returned_at = row.woken_at or row.waiting_since
    is_new = (sent_at >= returned_at) & follows_entry(at)
    return SnoozeState(
        at=at,
        until=row.snoozed_until,
        reminder=row.reminder or "",
        by=authors.order_by(entry.id.desc()).limit(1).scalar(database),
        woken_at=row.woken_at,
        # For a scheduled answer, `ScheduledAnswerSent` decides how much of the wait it ends.
        answer=find_answer(database, row, is_after(at) & MessageTable.after_seq.is_null()),
        asked_at=returned_at and find_question_time(database, row, is_new),
    )


def _find_thanks_time(
    database: Database, row: ConversationTable, waits: tuple[Wait, ...]
) -> int | None:
    """Return the time of a closed case's last message, if the customer sent it without waiting."""
    is_last = MessageTable.seq == row.last_seq
    return find_question_time(
        database, row, is_last & is_after(waits[-1].ended_at) if waits else is_last
    )


def is_only_thanks(database: Database, row: ConversationTable, since: int) -> bool:
    """Whether a wait began with the customer's thanks, and nothing else has followed."""
    recent = _list_recent(database, row)
    agent, answer = next(((one.agent, one.msg) for one in recent if one.agent), ("", ""))
    if is_question(answer):
        return False
    said = [
        (one.create_time, one.file is None and is_thanks(one.msg, agent))
        for one in recent
        if one.author == row.customer and max(one.create_time, one.edit_time or 0) >= since
    ]
    is_only = any(at == since for at, _ in said) and all(thanks for _, thanks in said)
    return is_only and find_requeue_time(database, row, since) is None


def _list_recent(database: Database, row: ConversationTable) -> list[_RecentMessage]:
    return [_RecentMessage(*one) for one in _select_recent(database, row.id, RECENT_MESSAGES)]


@PreparedQuery
def _select_recent(conversation_id: int, limit: int) -> Any:
    message = MessageTable
    columns = [getattr(message, name) for name in _RecentMessage._fields]
    query = message.select(*columns).where(message.conversation == conversation_id)
    return query.order_by(message.seq.desc()).limit(limit)


def _find_edit_time(database: Database, row: ConversationTable) -> int:
    after_seq = row.last_seq - RECENT_MESSAGES
    times = (
        one.edit_time or 0
        for one in _list_recent(database, row)
        if one.seq > after_seq and one.author == row.customer and not one.is_withdrawn
    )
    return max(times, default=0)


def find_requeue_time(database: Database, row: ConversationTable, after_ms: int) -> int | None:
    """Return when a person, or a failed edit, first queued the customer after a time."""
    at: int | None = _select_requeue_time(database, row.id, after_ms)[0][0]
    return at


@PreparedQuery
def _select_requeue_time(conversation_id: int, after_ms: int) -> Any:
    entry = CaseEntryTable
    kind = fn.COALESCE(entry.kind, "")  # avoids the large index on kind
    is_for_team = (kind == str(CaseAction.ASSIGN)) & entry.assignee.is_null()
    is_marked = kind.in_([str(CaseAction.WAIT), str(CaseAction.URGENT)])
    return entry.select(fn.MIN(entry.create_time + 0)).where(
        entry.conversation == conversation_id,
        entry.create_time + 0 > after_ms,
        (entry.author != SYSTEM_AUTHOR.account)
        | (entry.added_reason == str(RequeueReason.NOT_CHANGED)),
        is_for_team | is_marked,
    )


def find_question_time(database: Database, row: ConversationTable, where: Any) -> int | None:
    """Return the time of the customer's first message that matches a condition."""
    message = MessageTable
    query = message.select(message.create_time).where(
        message.conversation == row.id, is_question_by(row.customer), where
    )
    sent_at: int | None = query.order_by(message.seq).limit(1).scalar(database)
    return sent_at


def is_question_by(customer: Any, message: Any = MessageTable) -> Any:
    """Match a customer's messages, except one that only started the conversation."""
    return (message.author == customer) & ~message.is_interim


def is_answer(customer: Any) -> Any:
    """Match messages by an agent or a bot that are neither withdrawn nor interim."""
    message = MessageTable
    is_by_desk = (message.author != customer) & (message.author != SYSTEM_AUTHOR.account)
    return is_by_desk & ~message.is_withdrawn & ~message.is_interim


def is_notice(message: Any = MessageTable) -> Any:
    """Match the interim messages of bots, and what an agent has written to many customers."""
    bots = UserTable.select(UserTable.id).where(UserTable.name == message.author, _IS_BOT)
    return message.is_interim & (message.is_agent_notice | fn.EXISTS(bots))


def has_failed() -> Any:
    """Match messages that a channel has given up on."""
    return _has_state(DeliveryState.FAILED)


def may_be_lost(since_ms: int = 0) -> Any:
    """Match messages that have failed since a time, or whose delivery has become unknown."""
    return _has_state(*LOST_STATES, since_ms=since_ms)


def _has_state(*states: DeliveryState, since_ms: int = 0) -> Any:
    table = DeliveryStateTable
    matches = fn.COALESCE(table.state, "").in_(list(map(str, states)))  # avoids its index
    if since_ms:
        matches &= table.at + 0 >= since_ms
    return fn.EXISTS(table.select(table.id).where(table.message == MessageTable.id, matches))


def is_up_to_date(customer: Any) -> Any:
    """Match all messages but scheduled ones that were written before the customer's latest."""
    message, question = MessageTable, MessageTable.alias()
    missed = question.select(question.id).where(
        question.conversation == message.conversation,
        question.seq.between(message.after_seq + 1, message.seq),
        is_question_by(customer, question),
    )
    return message.after_seq.is_null() | ~fn.EXISTS(missed)


def find_answer(database: Database, row: ConversationTable, where: Any) -> Answer | None:
    """Return the first standing answer that matches a condition."""
    return find_any_answer(database, row, where & is_up_to_date(row.customer) & ~may_be_lost())


def find_any_answer(database: Database, row: ConversationTable, where: Any) -> Answer | None:
    """Like `find_answer`, but include unconfirmed answers, and outdated scheduled ones."""
    message = MessageTable
    query = (
        message.select(message.create_time, message.author, _IS_BOT)
        .join(UserTable, JOIN.LEFT_OUTER, on=UserTable.name == message.author)
        .where(message.conversation == row.id, where)
        .where(is_answer(row.customer), ~has_failed())
    )
    for sent_at, author, is_bot in fetch_rows(database, query.order_by(message.seq).limit(1)):
        return Answer(sent_at, author, bool(is_bot))
    return None


def find_untraced_answer(database: Database, row: ConversationTable) -> Answer | None:
    """Return the last answered wait's end, if no message has that time, as after a set-back."""
    wait, message = EndedWaitTable, MessageTable
    same_time = message.select(message.id).where(
        message.conversation == row.id, message.create_time == wait.ended_at
    )
    query = wait.select(wait.ended_at, wait.agent, fn.EXISTS(same_time))
    query = query.where(wait.conversation == row.id, wait.agent.is_null(False))
    rows = fetch_rows(database, query.order_by(wait.id.desc()).limit(1))
    return next((Answer(at, agent) for at, agent, is_traced in rows if not is_traced), None)


def select_human_answers(customer: Any) -> Any:
    """Select the standing answers that agents, not bots, have given to a customer."""
    message = MessageTable
    query = message.select(message.id).join(ConversationTable)
    query = query.join(UserTable, JOIN.LEFT_OUTER, on=UserTable.name == message.author)
    return query.where(
        ConversationTable.customer == customer,
        is_answer(customer),
        ~may_be_lost(),
        fn.COALESCE(_IS_BOT, 0) == 0,
    )


def find_template(database: Database, row: ConversationTable, seq: int) -> Answer | None:
    """Return a messenger's template, unless the customer has written since."""
    message = MessageTable
    query = message.select(message.create_time, message.author)
    query = query.join(UserTable, on=UserTable.name == message.author).where(~is_notice())
    query = query.where(message.conversation == row.id, message.seq == seq, message.is_interim)
    for sent_at, author in fetch_rows(database, query):
        if find_question_time(database, row, message.seq > seq) is None:
            return Answer(sent_at, author, False)
    return None


def find_rated_agent(database: Database, row: ConversationTable) -> str | None:
    """Return who last answered the current topic, or else the assignee, if they last answered."""
    if agent := _find_last_agent(database, row, topics.find_current_start(database, row)):
        return agent
    return row.assignee if row.assignee == _find_last_agent(database, row, 0) else None


def _find_last_agent(database: Database, row: ConversationTable, first_seq: int) -> str | None:
    """Return the person who last answered since a message, or else the bot that did."""
    message = MessageTable
    query = (
        message.select(message.author)
        .join(UserTable, JOIN.LEFT_OUTER, on=UserTable.name == message.author)
        .where(message.conversation == row.id, message.seq >= first_seq, is_answer(row.customer))
        .order_by(fn.COALESCE(_IS_BOT, 0), message.seq.desc())
    )
    agent: str | None = query.limit(1).scalar(database)
    return agent


# Conditions on `ConversationTable`: decisions of people, which timers must respect.


def is_assigned_by_hand(*, by_assignee: bool) -> Any:
    """Match cases that the assignee took, or else was given, with no answer or Done since."""
    table, entry, later, message = (
        ConversationTable,
        CaseEntryTable,
        CaseEntryTable.alias(),
        MessageTable,
    )
    kinds = [str(kind) for kind in ASSIGNMENT_ACTIONS]
    # COALESCE avoids the large index on kind.
    latest = later.select(fn.MAX(later.id + 0)).where(
        later.conversation == table.id, fn.COALESCE(later.kind, "").in_(kinds)
    )
    answers = message.select(message.id).where(
        message.conversation == table.id,
        message.seq > entry.seq,
        message.author == table.assignee,
        ~message.is_withdrawn & ~message.is_agent_notice,
    )
    is_by_assignee = entry.author == table.assignee
    is_handover = (entry.assignee == table.assignee) & (entry.author != SYSTEM_AUTHOR.account)
    decided = is_by_assignee if by_assignee else is_handover & ~is_by_assignee
    closing, reopening = CaseEntryTable.alias(), CaseEntryTable.alias()
    undone = reopening.select(reopening.id).where(
        reopening.conversation == table.id,
        reopening.id + 0 > closing.id,
        fn.COALESCE(reopening.kind, "") == str(CaseAction.REOPEN),
    )
    closings: Any = closing.select(fn.COUNT(closing.id)).where(
        closing.conversation == table.id,
        closing.id + 0 > entry.id,
        fn.COALESCE(closing.kind, "").in_([str(CaseAction.DONE), str(CaseAction.BLOCK)]),
        ~fn.EXISTS(undone),
    )
    decided &= closings == 0
    return fn.EXISTS(entry.select(entry.id).where(entry.id == latest, decided, ~fn.EXISTS(answers)))


def is_scheduled_answer() -> Any:
    """Match the scheduled messages by the desk, except notices, new e-mails and forwards."""
    table = ScheduledMessageTable
    is_answer = table.letter.is_null() | table.after_seq.is_null(False)
    is_answer &= fn.COALESCE(table.after_seq, 0) != ANSWERS_NOTHING
    return table.agent.is_null(False) & ~table.is_held & is_answer


def has_scheduled_answer(*, to_latest: bool) -> Any:
    """Match cases with a scheduled answer; ``to_latest`` requires that no question followed it."""
    table, scheduled, message = ConversationTable, ScheduledMessageTable, MessageTable
    query = scheduled.select(scheduled.id).where(
        scheduled.receiver == table.customer, is_scheduled_answer()
    )
    questions = message.select(message.id).where(
        message.conversation == table.id,
        message.seq > scheduled.after_seq,
        is_question_by(table.customer),
    )
    return fn.EXISTS(query.where(~fn.EXISTS(questions)) if to_latest else query)


def is_back_for_reminder() -> Any:
    """Match cases that a snooze has returned to the queue, with only notices since."""
    table, message = ConversationTable, MessageTable
    times = message.select(message.create_time).where(
        message.conversation == table.id, ~is_notice()
    )
    latest_ms = fn.COALESCE(times.order_by(message.seq.desc()).limit(1), -1)
    woken_ms = fn.COALESCE(table.woken_at, -1)
    return (woken_ms == table.waiting_since) & (latest_ms < woken_ms)
