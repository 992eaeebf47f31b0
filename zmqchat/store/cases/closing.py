"""Keeps thank-you messages out of the queue, and finds inactive cases.

See docs/owners/closing.md.
"""

import itertools
from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any, NamedTuple

import peewee

from zmqchat.protocol.cases import CaseAction, ClosingReason
from zmqchat.protocol.names import FIRST_ANSWERS_BOT
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import case_history, topics
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR
from zmqchat.store.cases.imported import IS_DORMANT
from zmqchat.store.cases.thanks import is_question, is_thanks, is_thanks_mail, may_be_thanks
from zmqchat.store.db.dialects.base import Database, HeadRow
from zmqchat.store.db.records import Draft, Revision
from zmqchat.store.models import CaseEntryTable, ConversationTable, MessageTable, fetch_rows

MAX_CASES_PER_STEP = 20
_RECENT_MESSAGES = 20  # how many messages are searched for the latest answer


class InactiveCase(NamedTuple):
    """An open case whose last message is a reply to the customer."""

    conversation: str
    revision: Revision
    typed_at: int | None


def find_thanks(
    database: Database, drafts: Sequence[Draft], heads: Mapping[str, HeadRow]
) -> set[str]:
    """Return the customers of closed or snoozed cases whose drafts only say thanks.

    ``heads`` are the locked conversation rows, by customer.
    """
    thanks_only = {
        draft.conversation
        for draft in drafts
        if not draft.by_desk
        and (head := heads.get(draft.conversation)) is not None
        and _is_closed_or_snoozed(head)
        and (is_thanks_mail(draft.client_id) or may_be_thanks(draft.msg))
    }
    if not thanks_only:
        return thanks_only
    agents = _find_last_agents(database, thanks_only)
    for draft in drafts:
        name = draft.conversation
        if name not in thanks_only or draft.by_desk:
            continue
        account = accounts.find(database, name)
        names = f"{agents[name] or ''} {account.display_name if account else ''}"
        says_thanks = is_thanks_mail(draft.client_id) or is_thanks(draft.msg, names)
        if draft.file or draft.wants_person or not says_thanks:
            thanks_only.remove(name)
    return {name for name in thanks_only if not _may_have_open_question(database, heads[name])}


def stays_done_on_thanks(database: Database, customer: str) -> bool:
    row = topics.find_conversation(database, customer)
    return bool(row and row.is_done and not _may_have_open_question(database, row))


def is_done_for_customer(database: Database, customer: str) -> bool:
    """Whether a case is closed. A visitor must not learn that an address's owner has replied."""
    entry = CaseEntryTable
    closings = (
        entry.select(peewee.fn.COALESCE(entry.added_reason, entry.reason))
        .join(ConversationTable)
        .where(ConversationTable.customer == customer, ConversationTable.is_done)
        .where(entry.kind == str(CaseAction.DONE))
    )
    latest = fetch_rows(database, closings.order_by(entry.id.desc()).limit(1))
    return any(reason != ClosingReason.CONTINUED for (reason,) in latest)


def _is_closed_or_snoozed(head: HeadRow) -> bool:
    """Whether a case is closed or snoozed until a set time. Other snoozes end on any message."""
    return bool(head.is_done or (head.snoozed_until and head.to_case().snoozed))


def _may_have_open_question(database: Database, head: HeadRow | ConversationTable) -> bool:
    """Whether an agent may have asked a question, to which "OK, thanks" could be the answer."""
    entry, message = CaseEntryTable, MessageTable
    answers = message.select(message.msg).where(
        message.conversation == head.id,
        message.seq > head.last_seq - _RECENT_MESSAGES,
        message.author != head.customer,
    )
    last = answers.select(message.seq, message.is_interim & message.agent.is_null(False))
    last = last.where(~case_history.is_notice()).order_by(message.seq.desc()).limit(1)
    last_seq, is_template = next(iter(fetch_rows(database, last)), (0, False))
    if is_template:  # it asks for any reply
        return True
    if not head.is_done:
        return _has_question(database, answers.where(message.seq >= last_seq))
    closings = entry.select(entry.reason, entry.seq).where(
        entry.conversation == head.id, entry.kind == str(CaseAction.DONE)
    )
    latest = fetch_rows(database, closings.order_by(entry.id.desc()).limit(1))
    reason, seq = latest[0] if latest else (None, None)
    later = answers.where(message.seq > (seq or 0))
    if reason == ClosingReason.INACTIVE and not later.where(message.is_agent_notice).exists(
        database
    ):
        return True  # the reminder has asked
    return _has_question(database, later)


def _has_question(database: Database, texts: Any) -> bool:
    return any(is_question(msg) for (msg,) in fetch_rows(database, texts))


def _find_last_agents(database: Database, customers: Collection[str]) -> dict[str, str | None]:
    """Map each customer to the display name of the agent who last replied."""
    table, message = ConversationTable, MessageTable
    recent = (message.conversation == table.id) & (message.seq > table.last_seq - _RECENT_MESSAGES)
    answers = message.select(message.agent).where(recent & message.agent.is_null(False))
    query = table.select(table.customer, answers.order_by(message.seq.desc()).limit(1))
    return dict(fetch_rows(database, query.where(table.customer.in_(customers))))


def find_inactive(
    database: Database,
    from_ms: int,
    to_ms: int,
    *where: Any,
    is_reminded: bool,
    stays_open: Callable[[Database, str], bool] = lambda *_: False,
) -> list[InactiveCase]:
    """List cases that are awaiting the customer's reply and were last active in this period.

    Messages and case changes count as activity; reading does not. Notices count only if there is
    no other message. ``is_reminded`` selects whether the last message is the automatic reminder or
    an ordinary reply. A case is not inactive while the team still owes the customer something: an
    answer, or the work of a handover.
    """
    table, message = ConversationTable, MessageTable
    other = MessageTable.alias()
    others = other.select(other.seq).where(
        other.conversation == table.id, ~case_history.is_notice(other)
    )
    last_seq = peewee.fn.COALESCE(others.order_by(other.seq.desc()).limit(1), table.last_seq)
    is_last = (message.conversation == table.id) & (message.seq == last_seq)
    is_automatic: Any = message.author == SYSTEM_AUTHOR.account
    is_reminder = is_automatic & ~message.is_interim  # not a greeting or an away reply
    last_answer = message.select().where(
        is_last,
        message.author != table.customer,
        is_reminder if is_reminded else ~is_reminder,
        message.create_time <= to_ms,
        (message.create_time >= from_ms) | (table.case_version >= from_ms),
    )
    standing = message.select(message.author).where(
        message.conversation == table.id,
        ~message.is_withdrawn,
        ~is_automatic,
        ~case_history.is_notice(),
        (message.author != table.customer) | ~message.is_interim,
    )
    # In old data, a customer whose only answer was withdrawn is not queued.
    last_author = peewee.fn.COALESCE(standing.order_by(message.seq.desc()).limit(1), "")
    columns = (table.customer, table.last_seq, table.case_version, table.typed_at)
    query = table.select(*columns).where(
        table.updated_at >= from_ms,
        ~table.is_done & ~table.is_urgent & ~IS_DORMANT,
        # A plain IS NULL would make the database use an index that matches nearly every row.
        peewee.fn.COALESCE(table.waiting_since, table.snoozed_at).is_null(),
        table.case_version <= to_ms,
        peewee.fn.EXISTS(last_answer),
        last_author != table.customer,
        (last_author != FIRST_ANSWERS_BOT) | table.is_for_person,  # it closes its own topics
        ~case_history.has_scheduled_answer(to_latest=False),
        ~case_history.is_assigned_by_hand(by_assignee=False),
        ~case_history.is_assigned_by_hand(by_assignee=True),
        *where,
    )
    query = query.order_by(table.updated_at).limit(MAX_CASES_PER_STEP)
    for offset in itertools.count(0, MAX_CASES_PER_STEP):
        page = fetch_rows(database, query.offset(offset))
        rows = [row for row in page if not stays_open(database, row[0])]
        if rows or len(page) < MAX_CASES_PER_STEP:
            break
    return [InactiveCase(name, Revision(seq, version), at) for name, seq, version, at in rows]
