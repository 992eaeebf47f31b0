"""Agent actions on cases, and the entries that record them; see `zmqchat.protocol.cases`."""

from __future__ import annotations

from typing import Any

import msgspec
import peewee
from peewee import fn

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.cases import NOTE, Act, Case, Entry, Rating
from zmqchat.protocol.client_events import iso_time
from zmqchat.store import accounts
from zmqchat.store.dialects.base import Database
from zmqchat.store.entry_ids import insert_entry
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    EndedWaitTable,
    MessageTable,
    fetch_rows,
)
from zmqchat.store.paging import batched
from zmqchat.store.rows import CASE_ROW, make_case
from zmqchat.store.transactions import Transactions
from zmqchat.store.visibility import UNRESTRICTED, Viewer, may_change
from zmqchat.store.waits import end_wait, is_answered, last_wait

ASSIGNMENT_ACTS = {Act.TAKE, Act.GIVE, Act.GIVE_BACK}
# After these actions the customer waits for an answer.
_WAIT_ACTS = {Act.GIVE, Act.REOPEN, Act.WAIT, Act.URGENT}
_WAIT_UNLESS_ANSWERED = {Act.GIVE, Act.REOPEN}
_BLOCK_ACTS = {Act.BLOCK, Act.UNBLOCK}
_STATUS_NEUTRAL_ACTS = {Act.UNBLOCK, Act.NOT_URGENT}

_ENTRY_ROW = (
    CaseEntryTable.id,
    CaseEntryTable.kind,
    CaseEntryTable.author,
    CaseEntryTable.agent,
    CaseEntryTable.given_to,
    CaseEntryTable.msg,
    CaseEntryTable.create_time,
    CaseEntryTable.team,
    CaseEntryTable.reason,
)

MAX_ENTRIES = 500  # per case; the newest are returned
WEEK_MS = 7 * 24 * 3600 * 1000


def act(
    transactions: Transactions,
    conversation: str,
    act: Act,
    agent: tuple[str, str],
    *,
    to: str | None = None,
    seen: str | None = None,
    seq: int | None = None,
    team: str | None = None,
    viewer: Viewer = UNRESTRICTED,
) -> tuple[Case, Entry]:
    """Apply an agent's action to a case. ``agent`` is an (account, display name) pair.

    The assignee changes only if the current one matches ``seen``: if two agents take a case at the
    same time, the second is refused with ``taken``. Closing a case is refused with ``unread`` if
    the customer is waiting and has written after ``seq``, the newest message that the agent has
    seen. ``give`` also moves the case to ``team``, if set; "" removes it from its team.
    """
    if act is not Act.GIVE:
        to = team = None
    # Blocking takes the exclusive lock, so no message from the customer is stored afterwards.
    with transactions.exclusive() if act is Act.BLOCK else transactions.write() as now_ms:
        database, events = transactions.database, transactions.events
        _check_access(database, viewer, conversation)
        before = events.before(database.cursor(), [conversation])
        where = ConversationTable.customer == conversation
        closes_case = act in (Act.DONE, Act.BLOCK)
        values: dict[Any, Any] = (
            {} if act in _STATUS_NEUTRAL_ACTS else {ConversationTable.is_done: closes_case}
        )
        if closes_case or act in (Act.URGENT, Act.NOT_URGENT):
            values[ConversationTable.is_urgent] = act is Act.URGENT
        if act in _BLOCK_ACTS:
            blocked = act is Act.BLOCK
            accounts.set_blocked(transactions, now_ms, conversation, agent[0], blocked=blocked)
        resumed_wait_id: int | None = None
        if act in _WAIT_ACTS:
            last = last_wait(database, conversation)
            if not (act in _WAIT_UNLESS_ANSWERED and is_answered(database, last, act)):
                since = None if last is None else last.since
                waiting = fn.COALESCE(ConversationTable.waiting_since, since, now_ms)
                values[ConversationTable.waiting_since] = waiting
                resumed_wait_id = None if last is None or last.is_waiting_again else last.id
            elif team is not None and to is None:
                # Start a new wait, so that the earlier answer stays in the statistics.
                waiting = fn.COALESCE(ConversationTable.waiting_since, now_ms)
                values[ConversationTable.waiting_since] = waiting
        if act in ASSIGNMENT_ACTS:
            values |= _handover(database, to, team) if act is Act.GIVE else {}
            assignee = agent[0] if act is Act.TAKE else to
            where &= _assigned_to(seen) | _assigned_to(assignee)  # already set if this is a retry
            values[ConversationTable.assignee] = assignee
        if act is Act.DONE and seq is not None:
            where &= (ConversationTable.last_seq <= seq) | ConversationTable.waiting_since.is_null()
        if not update_case(database, now_ms, where, values):
            raise _refusal(database, conversation, act)
        if resumed_wait_id is not None:  # the wait continues, and must not count twice
            EndedWaitTable.delete().where(EndedWaitTable.id == resumed_wait_id).execute(database)
        if closes_case:
            end_wait(database, now_ms, conversation)
        case, entry = add_entry(database, now_ms, conversation, act, agent, to=to, team=team)
        events.add_change(database.cursor(), before, conversation, case, now_ms)
        return case, entry


def _check_access(database: Database, viewer: Viewer, conversation: str) -> None:
    """Lock a conversation against transfers; raise `Refused` if the viewer may not change it."""
    if viewer.restricted or viewer.auditor:
        table, where = ConversationTable, ConversationTable.customer == conversation
        table.update(entries=table.entries).where(where).execute(database)
        rows = fetch_rows(database, table.select(table.team, table.assignee).where(where))
        if not any(may_change(viewer, *row) for row in rows):
            raise Refused(ErrorCode.NOT_FOUND, f"there is no conversation with {conversation!r}")


def mark_waiting(transactions: Transactions) -> int:
    """Mark customers as waiting if a node without case support stored their message.

    This applies if the last message is the customer's, is less than a week old, and is newer than
    the last case change. Updates run in batches. Returns the number of customers marked.
    """
    is_last = (MessageTable.conversation == ConversationTable.id) & (
        MessageTable.seq == ConversationTable.last_seq
    )
    by_customer = MessageTable.author == ConversationTable.customer
    is_newer = MessageTable.create_time > ConversationTable.case_version
    customer_message = MessageTable.select().where(is_last & by_customer & is_newer)
    unmarked = ConversationTable.waiting_since.is_null() & fn.EXISTS(customer_message)
    recent = ConversationTable.updated_at > transactions.now_ms() - WEEK_MS
    query = ConversationTable.select(ConversationTable.id).where(recent & unmarked)
    candidates = fetch_rows(transactions.reader, query)
    rows = 0
    for batch in batched(row_id for (row_id,) in candidates):
        with transactions.write():
            values = {
                ConversationTable.waiting_since: ConversationTable.updated_at,
                ConversationTable.is_done: False,
            }
            update = ConversationTable.update(values).where(
                ConversationTable.id.in_(batch) & unmarked
            )
            rows += update.execute(transactions.database)
    return rows


def _assigned_to(assignee: str | None) -> Any:
    column = ConversationTable.assignee
    return column.is_null() if assignee is None else column == assignee


def add_note(
    transactions: Transactions,
    conversation: str,
    agent: tuple[str, str],
    msg: str,
    client_id: str | None,
    viewer: Viewer = UNRESTRICTED,
) -> tuple[Case, Entry]:
    """Store an internal note. A retry with the same client id returns the existing note."""
    with transactions.write() as now_ms:
        database = transactions.database
        _check_access(database, viewer, conversation)
        if client_id is not None:
            sent = (CaseEntryTable.author == agent[0]) & (CaseEntryTable.client_id == client_id)
            if found := _read_entries(database, conversation, sent):
                return _read_case(database, conversation), found[0]
        if not update_case(database, now_ms, ConversationTable.customer == conversation, {}):
            raise _refusal(database, conversation)
        return add_entry(database, now_ms, conversation, NOTE, agent, msg=msg, client_id=client_id)


def rate(transactions: Transactions, customer: str, rating: Rating, msg: str) -> tuple[Case, Entry]:
    """Store or replace the rating for the latest closure. Raises `Refused` if the case is open."""
    with transactions.write() as now_ms:
        database = transactions.database
        is_customer = ConversationTable.customer == customer
        if not update_case(database, now_ms, is_customer & ConversationTable.is_done, {}):
            raise Refused(ErrorCode.FORBIDDEN, "the conversation is not done")
        previous = find_rating(database, customer)
        if previous is not None:
            values = {CaseEntryTable.kind: str(rating), CaseEntryTable.msg: msg}
            CaseEntryTable.update(values).where(CaseEntryTable.id == previous.id).execute(database)
            case = _read_case(database, customer)
            entry = msgspec.structs.replace(previous, kind=str(rating), msg=msg)
        else:
            assignee = (
                ConversationTable.select(ConversationTable.assignee)
                .where(is_customer)
                .bind(database)
                .scalar()
            )
            account = accounts.find(database, customer)
            author = (customer, customer if account is None else account.display_name)
            case, entry = add_entry(
                database, now_ms, customer, rating, author, to=assignee, msg=msg
            )
        transactions.events.add_rating(database.cursor(), customer, entry.id, now_ms)
        return case, entry


def find_rating(database: Database, customer: str) -> Entry | None:
    """Return the rating since the case was last closed, if there is one."""
    kinds = [*Rating, Act.DONE]
    found = _read_entries(
        database, customer, CaseEntryTable.kind.in_([str(kind) for kind in kinds]), 1
    )
    return found[0] if found and found[0].kind != Act.DONE else None


def list_entries(database: Database, conversation: str, after: int = 0) -> list[Entry]:
    """Return the newest `MAX_ENTRIES` case entries with an id above ``after``, oldest first."""
    return _read_entries(database, conversation, CaseEntryTable.id > after)


def addressed_to(
    database: Database, agent: str, since_ms: int, visible: Any = None
) -> list[tuple[str, Entry]]:
    """List entries for an agent since a time, each with its conversation, oldest first.

    These are assignments to the agent by a colleague, and notes with any mention: the caller
    filters them by name. An entry is omitted if the agent has since added one to the same case.
    ``visible`` is an optional condition on the conversation.
    """
    later = CaseEntryTable.alias()
    reacted = later.select().where(
        (later.author == agent)
        & (later.conversation == CaseEntryTable.conversation)
        & (later.id > CaseEntryTable.id)
    )
    assigned = (CaseEntryTable.kind == str(Act.GIVE)) & (CaseEntryTable.given_to == agent)
    mentions = (CaseEntryTable.kind == NOTE) & (
        CaseEntryTable.msg.contains("@") | CaseEntryTable.msg.contains("＠")
    )
    recent = (CaseEntryTable.create_time >= since_ms) & (CaseEntryTable.author != agent)
    if visible is not None:
        recent &= visible
    found: list[tuple[str, Entry]] = []
    for kind in (assigned, mentions):  # each uses a different index
        query = (
            CaseEntryTable.select(ConversationTable.customer, *_ENTRY_ROW)
            .join(ConversationTable)
            .where(recent & kind & ~fn.EXISTS(reacted))
            .order_by(CaseEntryTable.create_time.desc())
            .limit(MAX_ENTRIES)
        )
        found += [
            (customer, _entry_from_row(*row)) for customer, *row in fetch_rows(database, query)
        ]
    return sorted(found, key=lambda pair: pair[1].id)


def update_case(database: Database, now_ms: int, where: Any, values: dict[Any, Any]) -> int:
    """Update a case, incrementing its entry count and version."""
    version = ConversationTable.case_version
    next_version = peewee.Case(None, [(version >= now_ms, version + 1)], now_ms)
    updated_at = ConversationTable.updated_at
    values |= {
        ConversationTable.case_version: next_version,
        ConversationTable.entries: ConversationTable.entries + 1,
        updated_at: peewee.Case(None, [(updated_at > now_ms, updated_at)], now_ms),
    }
    return int(ConversationTable.update(values).where(where).execute(database))


def add_entry(
    database: Database,
    now_ms: int,
    conversation: str,
    kind: str,
    agent: tuple[str, str],
    *,
    to: str | None = None,
    msg: str = "",
    client_id: str | None = None,
    team: str | None = None,
    reason: str | None = None,
) -> tuple[Case, Entry]:
    row = ConversationTable.select(ConversationTable.id).where(
        ConversationTable.customer == conversation
    )
    values = {
        "conversation": row.bind(database).scalar(),
        "kind": str(kind),
        "author": agent[0],
        "agent": agent[1],
        "given_to": to,
        "msg": msg,
        "client_id": client_id,
        "create_time": now_ms,
        "team": team,
        "reason": reason,
    }
    entry_id = insert_entry(database, values)
    entry = Entry(entry_id, str(kind), *agent, to, msg, iso_time(now_ms), team, reason)
    return _read_case(database, conversation), entry


def _read_case(database: Database, conversation: str) -> Case:
    query = ConversationTable.select(*CASE_ROW).where(ConversationTable.customer == conversation)
    (row,) = fetch_rows(database, query)
    return make_case(*row)


def _read_entries(
    database: Database, conversation: str, where: Any, limit: int = MAX_ENTRIES
) -> list[Entry]:
    query = (
        CaseEntryTable.select(*_ENTRY_ROW)
        .join(ConversationTable)
        .where((ConversationTable.customer == conversation) & where)
        .order_by(CaseEntryTable.id.desc())
        .limit(limit)
    )
    return [_entry_from_row(*row) for row in reversed(fetch_rows(database, query))]


def _entry_from_row(*row: Any) -> Entry:
    row_id, kind, author, agent, to, msg, create_time, team, reason = row
    return Entry(row_id, kind, author, agent, to, msg, iso_time(create_time), team, reason)


def _handover(database: Database, to: str | None, team: str | None) -> dict[Any, Any]:
    """Validate the recipient of ``give``, and return the column update for its team."""
    if to is not None or team is None:
        _check_agent(database, to)
    return {} if team is None else {ConversationTable.team: team or None}


def _check_agent(database: Database, name: str | None) -> None:
    account = None if name is None else accounts.find(database, name)
    if account is None or account.disabled or account.auditor or not account.role.is_agent:
        raise Refused(ErrorCode.BAD_ARGUMENT, f"to: expected an agent account, got {name!r}")


def _refusal(database: Database, conversation: str, act: Act | None = None) -> Refused:
    """Return the reason why no row was changed."""
    query = ConversationTable.select(ConversationTable.assignee).where(
        ConversationTable.customer == conversation
    )
    rows = fetch_rows(database, query)
    if not rows:
        return Refused(ErrorCode.NOT_FOUND, f"there is no conversation with {conversation!r}")
    if act is Act.DONE:
        return Refused(ErrorCode.UNREAD)
    ((assignee,),) = rows
    detail = "not assigned" if assignee is None else f"assigned to {assignee!r}"
    return Refused(ErrorCode.TAKEN, detail)
