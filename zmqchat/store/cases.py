"""Agent actions, notes and ratings; see `zmqchat.protocol.cases`.

A *case* is a conversation's state: its status, its waiting time and its assignee. A *wait*
is a period in which a customer is waiting for an answer. ``give`` is the action that hands a case
over to another agent or team.
"""

from __future__ import annotations

from typing import Any

import msgspec
from peewee import fn

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.cases import NOTE, Case, CaseAction, ClosingReason, Entry, Rating
from zmqchat.store import accounts, bell, snooze
from zmqchat.store.case_entries import add_entry, check_access, read_case, read_entries, update_case
from zmqchat.store.dialects.base import Database
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    EndedWaitTable,
    MessageTable,
    fetch_rows,
)
from zmqchat.store.paging import batched
from zmqchat.store.records import Revision
from zmqchat.store.transactions import Transactions
from zmqchat.store.visibility import UNRESTRICTED, Viewer
from zmqchat.store.waits import find_last_wait, find_thanks_time, is_answered

ASSIGNMENT_ACTIONS = {CaseAction.TAKE, CaseAction.ASSIGN, CaseAction.UNASSIGN}
# These actions can put the customer back in the queue.
_WAIT_ACTIONS = {CaseAction.ASSIGN, CaseAction.REOPEN, CaseAction.WAIT, CaseAction.URGENT}
_WAIT_UNLESS_ANSWERED = {CaseAction.ASSIGN, CaseAction.REOPEN}
_CLOSING_ACTIONS = {CaseAction.DONE, CaseAction.BLOCK}
_BLOCK_ACTIONS = {CaseAction.BLOCK, CaseAction.UNBLOCK}
_STATUS_NEUTRAL_ACTIONS = {CaseAction.UNBLOCK, CaseAction.NOT_URGENT}


WEEK_MS = 7 * 24 * 3600 * 1000


def act(
    transactions: Transactions,
    conversation: str,
    act: CaseAction,
    agent: tuple[str, str],
    *,
    to: str | None = None,
    seen: str | None = None,
    seq: int | None = None,
    team: str | None = None,
    msg: str = "",
    reason: ClosingReason | None = None,
    requires: Revision | None = None,
    mentioned: bell.Mentioned | None = None,
    viewer: Viewer = UNRESTRICTED,
) -> tuple[Case, Entry]:
    """Apply an agent's action to a case. ``agent`` is an (account, display name) pair.

    - ``seen`` is the assignee that the agent last saw. If the assignee has changed since, an
      assignment is refused with the error code ``taken``, so two agents cannot both take a case.
    - ``seq`` is the newest message that the agent has seen. Closing the case is refused with
      the error code ``unread`` if the customer is waiting and has written since.
    - ``to``, ``team`` and ``msg`` apply only to a handover: the new assignee, the new team ("" for
      no team, None to keep the current one), and a note for the recipient.
    - ``requires``, if given, is the revision that the case must still have.
    """
    if act is not CaseAction.ASSIGN:
        to, team, msg = None, None, ""
    # Blocking takes the exclusive lock, so no message from the customer is stored afterwards.
    with transactions.exclusive() if act is CaseAction.BLOCK else transactions.write() as now_ms:
        database, events = transactions.database, transactions.events
        check_access(database, viewer, conversation)
        heads_before = events.lock_heads(database.cursor(), [conversation])
        if act in _BLOCK_ACTIONS:
            is_block = act is CaseAction.BLOCK
            accounts.set_blocked(transactions, now_ms, conversation, agent[0], blocked=is_block)
        to_queue = team is not None and to is None
        waiting_since, resumed_wait_id = _plan_wait(
            database, now_ms, conversation, act, to_queue=to_queue
        )
        values = _status_values(act, waiting_since)
        where = _is_unchanged(conversation, seq if act is CaseAction.DONE else None, requires)
        if act in ASSIGNMENT_ACTIONS:
            values |= _handover_values(database, to, team) if act is CaseAction.ASSIGN else {}
            assignee = agent[0] if act is CaseAction.TAKE else to
            # On a retry, the case already has its new assignee.
            where &= _is_assigned_to(seen) | _is_assigned_to(assignee)
            values[ConversationTable.assignee] = assignee
        if not update_case(database, now_ms, where, values):
            raise _explain_failed_update(database, conversation, act)
        _update_waits(database, now_ms, conversation, act, resumed_wait_id)
        stored_reason = str(reason) if reason and act is CaseAction.DONE else None
        case, entry = add_entry(
            database,
            now_ms,
            conversation,
            act,
            agent,
            to=to,
            team=team,
            msg=msg,
            reason=stored_reason,
            mentioned=mentioned,
        )
        events.add_change(database.cursor(), heads_before, conversation, case, now_ms)
        return case, entry


def _status_values(act: CaseAction, waiting_since: int | None) -> dict[Any, Any]:
    """Return the column updates for a case's status, urgency and wait."""
    table, closes_case = ConversationTable, act in _CLOSING_ACTIONS
    values: dict[Any, Any] = {} if act in _STATUS_NEUTRAL_ACTIONS else {table.is_done: closes_case}
    if closes_case or act in (CaseAction.URGENT, CaseAction.NOT_URGENT):
        values[table.is_urgent] = act is CaseAction.URGENT
    if waiting_since is not None:
        values[table.waiting_since] = fn.COALESCE(table.waiting_since, waiting_since)
    return values


def _is_unchanged(conversation: str, seq: int | None, requires: Revision | None) -> Any:
    """Match a case that has no unanswered message after ``seq`` and is at the required revision."""
    table = ConversationTable
    where = table.customer == conversation
    if seq is not None:
        where &= (table.last_seq <= seq) | table.waiting_since.is_null()
    if requires is not None:
        where &= table.last_seq == requires.last_seq
        where &= table.case_version == requires.case_version
    return where


def _update_waits(
    database: Database, now_ms: int, conversation: str, act: CaseAction, resumed_wait_id: int | None
) -> None:
    if resumed_wait_id is not None:  # a resumed wait must not also count as a completed one
        EndedWaitTable.delete().where(EndedWaitTable.id == resumed_wait_id).execute(database)
    if act in _CLOSING_ACTIONS:
        snooze.remove_from_queue(database, now_ms, conversation)


def _plan_wait(
    database: Database, now_ms: int, conversation: str, act: CaseAction, *, to_queue: bool
) -> tuple[int | None, int | None]:
    """Return the start of the customer's wait after an action, and the id of any resumed wait."""
    if act not in _WAIT_ACTIONS:
        return None, None
    snooze.record_reply_during_snooze(database, conversation)
    last_wait = find_last_wait(database, conversation)
    if act in _WAIT_UNLESS_ANSWERED and is_answered(database, last_wait, act):
        # Start a new wait, so that the earlier answer stays in the statistics.
        return now_ms if to_queue else None, None
    if (since := find_thanks_time(database, conversation)) or last_wait is None:
        return since or now_ms, None
    return last_wait.since, None if last_wait.is_waiting_again else last_wait.id


def mark_waiting(transactions: Transactions) -> int:
    """Mark customers as waiting if their message was stored by a release that predates cases.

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
    marked_count = 0
    for batch in batched(row_id for (row_id,) in candidates):
        with transactions.write():
            values = {
                ConversationTable.waiting_since: ConversationTable.updated_at,
                ConversationTable.is_done: False,
            }
            update = ConversationTable.update(values).where(
                ConversationTable.id.in_(batch) & unmarked
            )
            marked_count += update.execute(transactions.database)
    return marked_count


def _is_assigned_to(assignee: str | None) -> Any:
    column = ConversationTable.assignee
    return column.is_null() if assignee is None else column == assignee


def add_note(
    transactions: Transactions,
    conversation: str,
    agent: tuple[str, str],
    msg: str,
    client_id: str | None,
    viewer: Viewer = UNRESTRICTED,
    *,
    mentioned: bell.Mentioned | None = None,
) -> tuple[Case, Entry]:
    """Store an internal note. A retry with the same client id returns the existing note."""
    with transactions.write() as now_ms:
        database = transactions.database
        check_access(database, viewer, conversation)
        if client_id is not None:
            is_same_note = (CaseEntryTable.author == agent[0]) & (
                CaseEntryTable.client_id == client_id
            )
            if existing := read_entries(database, conversation, is_same_note):
                return read_case(database, conversation), existing[0]
        if not update_case(database, now_ms, ConversationTable.customer == conversation, {}):
            raise _explain_failed_update(database, conversation)
        return add_entry(
            database,
            now_ms,
            conversation,
            NOTE,
            agent,
            msg=msg,
            client_id=client_id,
            mentioned=mentioned,
        )


def rate(transactions: Transactions, customer: str, rating: Rating, msg: str) -> tuple[Case, Entry]:
    """Store or replace the rating of a closed case. Raises `Refused` if the case is open."""
    with transactions.write() as now_ms:
        database = transactions.database
        is_customer = ConversationTable.customer == customer
        if not update_case(database, now_ms, is_customer & ConversationTable.is_done, {}):
            raise Refused(ErrorCode.FORBIDDEN, "the conversation is not done")
        previous = find_rating(database, customer)
        if previous is not None:
            values = {CaseEntryTable.kind: str(rating), CaseEntryTable.msg: msg}
            CaseEntryTable.update(values).where(CaseEntryTable.id == previous.id).execute(database)
            case = read_case(database, customer)
            entry = msgspec.structs.replace(previous, kind=str(rating), msg=msg)
            bell.on_rating_changed(database, now_ms, entry)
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
    """Return the rating given after the case was last closed, if there is one."""
    kinds = [*Rating, CaseAction.DONE]
    # Closing a case again after a thank-you message does not start a new rating.
    is_thanks_closure = fn.COALESCE(CaseEntryTable.reason, "") == str(ClosingReason.THANKS)
    latest = read_entries(
        database,
        customer,
        CaseEntryTable.kind.in_([str(kind) for kind in kinds]) & ~is_thanks_closure,
        1,
    )
    return latest[0] if latest and latest[0].kind != CaseAction.DONE else None


def _handover_values(database: Database, to: str | None, team: str | None) -> dict[Any, Any]:
    """Validate the recipient of a handover, and return the update for the team column."""
    if to is not None or team is None:
        _check_agent(database, to)
    return {} if team is None else {ConversationTable.team: team or None}


def _check_agent(database: Database, name: str | None) -> None:
    account = None if name is None else accounts.find(database, name)
    if account is None or account.disabled or account.auditor or not account.role.is_agent:
        raise Refused(ErrorCode.BAD_ARGUMENT, f"to: expected an agent account, got {name!r}")


def _explain_failed_update(
    database: Database, conversation: str, act: CaseAction | None = None
) -> Refused:
    """Return the error that explains why an update matched no row."""
    query = ConversationTable.select(ConversationTable.assignee).where(
        ConversationTable.customer == conversation
    )
    rows = fetch_rows(database, query)
    if not rows:
        return Refused(ErrorCode.NOT_FOUND, f"there is no conversation with {conversation!r}")
    if act is CaseAction.DONE:
        return Refused(ErrorCode.UNREAD)
    ((assignee,),) = rows
    detail = "not assigned" if assignee is None else f"assigned to {assignee!r}"
    return Refused(ErrorCode.TAKEN, detail)
