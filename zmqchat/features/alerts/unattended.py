"""Reads the cases that trigger alerts: a customer is waiting, and no agent has taken the case."""

import enum
from collections.abc import Collection
from typing import Any, NamedTuple

from peewee import JOIN, SQL, Case, fn

from zmqchat.protocol.cases import (
    SEPARATE_REPLY_REASONS,
    AssignmentReason,
    CaseAction,
    ReferenceReason,
)
from zmqchat.store.accounts import devices
from zmqchat.store.cases.case_history import is_notice
from zmqchat.store.cases.imported import IS_DORMANT, IS_IMPORTED, first_new_time
from zmqchat.store.cases.wait_rules import unless_ahead
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.rows import is_bot
from zmqchat.store.models import (
    AlertStepTable,
    CaseEntryTable,
    ConversationTable,
    MessageTable,
    fetch_rows,
)
from zmqchat.store.notifications.notifications import MAX_AGE_MS
from zmqchat.store.queue.escalation import escalates_at
from zmqchat.store.queue.reader import QueueContext, QueueFilter, read_queue

_ALERT_RESET_ACTIONS = [
    str(act)
    for act in (
        CaseAction.TAKE,
        CaseAction.ASSIGN,
        CaseAction.UNASSIGN,
        CaseAction.REOPEN,
        CaseAction.WAIT,
    )
]
_ALL = SQL("1 = 1")


class EscalationStep(enum.StrEnum):
    """A stage in an alert's escalation; the first three are named after their settings."""

    ASSIGNEE = "assignee"
    ON_DUTY = "on_duty"
    TEAM = "team"
    MORNING = "morning"


class UnattendedCase(NamedTuple):
    """A waiting customer, with the steps of their alert so far."""

    row: int  # the conversation's database id
    customer: str
    team: str | None
    assignee: str | None
    waiting_since_ms: int
    last_message_ms: int
    # Identifies the alert. This timestamp is initially the start of the wait. It advances when the
    # case is handed over or reopened, or when the customer writes again after an agent took the
    # case, or after an import.
    since_ms: int
    steps: dict[EscalationStep, int]  # the time at which each step was triggered
    bot_until_ms: int | None = None  # see `turn_rules`
    # Set by `read_queued`:
    is_live: bool = False  # the customer is in the chat now
    deadline_ms: int = 0
    escalates_at_ms: int = 0


def has_waiting_cases(database: Database, now_ms: int) -> bool:
    return bool(_select_one_waiting(database, now_ms))


@PreparedQuery
def _select_one_waiting(now_ms: int) -> Any:
    return ConversationTable.select(ConversationTable.id).where(_is_waiting(now_ms)).limit(1)


def has_waiting_cases_and_devices(database: Database, now_ms: int) -> bool:
    """Whether a case is waiting, and any device has a push subscription."""
    return bool(_select_one_to_push(database, now_ms))


@PreparedQuery
def _select_one_to_push(now_ms: int) -> Any:
    query = ConversationTable.select(ConversationTable.id).where(_is_waiting(now_ms))
    return query.where(fn.EXISTS(devices.select_subscribed(now_ms))).limit(1)


def fingerprint(database: Database, now_ms: int) -> object:
    """Return a value that changes whenever the waiting cases do. Much cheaper than `read`."""
    table = ConversationTable
    columns = (table.id, table.waiting_since, table.last_seq, table.case_version)
    return fetch_rows(database, table.select(*map(fn.SUM, columns)).where(_is_waiting(now_ms)))


def _is_waiting(now_ms: int) -> Any:
    """Match recent waits, and imported ones of any age once the customer has written again."""
    table, oldest_ms = ConversationTable, now_ms - MAX_AGE_MS
    is_recent = (table.waiting_since >= oldest_ms) | (IS_IMPORTED & (table.updated_at >= oldest_ms))
    return (table.waiting_since >= 0) & is_recent & ~IS_DORMANT


def read(database: Database, now_ms: int, where: Any = _ALL) -> list[UnattendedCase]:
    """List the unattended cases that match a condition, longest wait first."""
    table, message = ConversationTable, MessageTable
    waiting = _is_waiting(now_ms) & where
    latest = (message.conversation == table.id) & (message.seq == table.last_seq)
    columns = (table.customer, table.team, table.assignee, table.waiting_since, _last_message_ms())
    rows = _join_waiting(
        database, waiting, message, latest, *columns, _resumed_ms(), table.bot_until
    )
    if not rows:
        return []
    last_actions, steps = _read_last_actions(database, waiting), _read_steps(database, waiting)
    cases = []
    for row, customer, team, assignee, waiting_since, last_ms, resumed_ms, bot_until in rows:
        since, taken_by, seen_seq = last_actions.get(row, (waiting_since, None, None))
        since = unless_ahead(since, now_ms, waiting_since)
        if taken_by is not None and taken_by == assignee:
            if seen_seq is not None and (next_ms := _next_message_ms(database, row, seen_seq)):
                since = max(since + 1, unless_ahead(next_ms, now_ms, 0))
            else:
                continue
        if (since := max(since, unless_ahead(resumed_ms or 0, now_ms, 0))) < now_ms - MAX_AGE_MS:
            continue
        times = (waiting_since, unless_ahead(last_ms or 0, now_ms, 0), since)
        triggered = steps.get((row, since), {})
        cases.append(UnattendedCase(row, customer, team, assignee, *times, triggered, bot_until))
    return sorted(cases, key=lambda case: (case.waiting_since_ms, case.row))


def read_queued(
    database: Database, context: QueueContext, names: Collection[str] | None = None
) -> list[UnattendedCase]:
    """List all unattended cases, or those of some customers, in queue order."""
    entries = read_queue(database, context, QueueFilter(names=names, with_dormant=False))
    parts: list[Any] = [_ALL]
    if names is not None:
        waiting = [entry.conversation for entry in entries]
        parts = [ConversationTable.customer.in_(batch) for batch in batched(waiting)]
    cases = {case.customer: case for part in parts for case in read(database, context.now_ms, part)}
    return [
        case._replace(
            is_live=entry.is_here, deadline_ms=entry.deadline, escalates_at_ms=escalates_at(entry)
        )
        for entry in entries
        if (case := cases.get(entry.conversation)) and case.waiting_since_ms == entry.since
    ]


def list_alerted(database: Database, now_ms: int, where: Any) -> list[str]:
    """List the customers whose wait has caused an alert, even if it has ended; longest first."""
    step, table = AlertStepTable, ConversationTable
    steps = step.select(step.id).where(
        step.conversation == table.id, step.waiting_since >= table.waiting_since
    )
    query = table.select(table.customer).where(_is_waiting(now_ms), where, fn.EXISTS(steps))
    return [name for (name,) in database.execute(query.order_by(table.waiting_since)).fetchall()]


def _last_message_ms() -> Any:
    """Select the time of the joined last message. A notice is no reason for an alert."""
    message = MessageTable.alias()
    others = message.select(message.create_time).where(
        message.conversation == ConversationTable.id, ~is_notice(message)
    )
    last_other = others.order_by(message.seq.desc()).limit(1)
    return Case(None, [(MessageTable.is_interim, last_other)], MessageTable.create_time)


def _resumed_ms() -> Any:
    """Select the time of the first message after an import."""
    return Case(None, [(IS_IMPORTED, first_new_time())])


def _join_waiting(
    database: Database, waiting: Any, other: Any, on: Any, *columns: Any
) -> list[tuple[Any, ...]]:
    """Join a table to the waiting cases; an outer join makes the database read the cases first."""
    query = ConversationTable.select(ConversationTable.id, *columns)
    return fetch_rows(database, query.join(other, JOIN.LEFT_OUTER, on=on).where(waiting))


def _read_last_actions(
    database: Database, waiting: Any
) -> dict[int, tuple[int, str | None, int | None]]:
    """Return the time of each case's last manual action in this wait, and who took the case.

    The third value is the seq of the last message before the action, if others have followed.
    """
    entry, table = CaseEntryTable, ConversationTable
    in_this_wait = (entry.conversation == table.id) & (entry.create_time >= table.waiting_since)
    # Neither a contact's further thread nor a duplicate means that an agent is answering.
    passive = [str(AssignmentReason.SAME_CONTACT), str(ReferenceReason.HAS_DUPLICATE)]
    passive += SEPARATE_REPLY_REASONS
    manual = in_this_wait & entry.reason.is_null()
    manual &= entry.added_reason.is_null() | entry.added_reason.not_in(passive)
    manual &= (entry.kind != str(CaseAction.TAKE)) | ~is_bot(entry.author)  # from an old node
    columns = (entry.id, entry.kind, entry.create_time, entry.author, entry.assignee)
    seq = fn.NULLIF(entry.seq, table.last_seq)
    rows = _join_waiting(database, waiting, entry, manual, *columns, seq)
    return {
        row: (at_ms, author if kind == CaseAction.TAKE or assignee == author else None, seen_seq)
        for row, _, kind, at_ms, author, assignee, seen_seq in sorted(rows)
        if kind in _ALERT_RESET_ACTIONS
    }


def _read_steps(
    database: Database, waiting: Any
) -> dict[tuple[int, int], dict[EscalationStep, int]]:
    step, table = AlertStepTable, ConversationTable
    in_this_wait = (step.conversation == table.id) & (step.waiting_since >= table.waiting_since)
    rows = _join_waiting(
        database, waiting, step, in_this_wait, step.waiting_since, step.step, step.at
    )
    steps: dict[tuple[int, int], dict[EscalationStep, int]] = {}
    for row, since, name, at_ms in rows:
        if name is not None:
            steps.setdefault((row, since), {})[EscalationStep(name)] = at_ms
    return steps


def _next_message_ms(database: Database, conversation: int, after_seq: int) -> int | None:
    later = (MessageTable.conversation == conversation) & (MessageTable.seq > after_seq)
    later &= ~is_notice()
    query = MessageTable.select(MessageTable.create_time).where(later).order_by(MessageTable.seq)
    sent_at: int | None = query.limit(1).scalar(database)
    return sent_at
