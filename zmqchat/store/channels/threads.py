"""The threads of a conversation: which one an answer goes to, and which are unanswered."""

from collections.abc import Sequence
from typing import Any

from msgspec.structs import asdict, replace
from peewee import Case, fn

from zmqchat.protocol.cases import CaseAction, ClosingReason
from zmqchat.protocol.channels import ChannelThread, ReplyRoute, ScheduledReply, ThreadPart
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.cases import case_history, references, topics, wait_rules
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR
from zmqchat.store.cases.thanks import is_thanks_mail
from zmqchat.store.channels import addresses, routes
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.records import Draft
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    EndedWaitTable,
    MessageTable,
    ScheduledMessageTable,
    fetch_rows,
)

RECENT_ANSWERS = 500
_WAIT_AFTER = "threads_wait_after"  # the time of the last mail from before threads could wait


def choose_route(database: Database, draft: Draft) -> ReplyRoute:
    """Return the route that an answer names, or else that of its quote, or the current one."""
    customer, named = draft.conversation, draft.reply_route
    if named and (seen := routes.find(database, customer, named)):
        return seen
    current = routes.find_current(database, customer)
    if current is None or not current.is_active:
        return ReplyRoute()
    route = current.route
    if draft.reply_to:  # the current copies may never have had a mail whose route is gone
        route = _find_quoted(database, customer, draft.reply_to) or replace(route, copies=())
    if named is None:
        return route
    # Its author has seen no route, or one that has expired.
    return replace(route, copies=()) if get_customer_channel(customer) else ReplyRoute()


def make_current(
    database: Database, now_ms: int, draft: Draft, seq: int, route: ReplyRoute
) -> None:
    """Keep the answers after message ``seq`` in the draft's thread, and with its quoted mail."""
    customer = draft.conversation
    lock_case(database, customer)
    current = routes.find_current(database, customer)
    if current is None or not current.is_active or current.route.parent == route.parent:
        return
    if draft.reply_to or current.route.first_seq != route.first_seq:
        routes.add(database, now_ms, customer, seq, routes.find_newest(database, customer, route))


def _find_quoted(database: Database, customer: str, seq: int) -> ReplyRoute | None:
    recent = routes.list_recent(database, customer, routes.RECENT)
    quoted = next((route for route in recent if seq in route.question_seqs), None)
    quoted = quoted or routes.find_for_answers(database, customer, [seq]).get(seq)
    if quoted is None or routes.is_former(database, customer, quoted):
        return None
    return routes.find_newest(database, customer, quoted)


def has_later_mail(database: Database, customer: str, seq: int) -> bool:
    """Whether the customer has written again in the thread of a message; if unknown, she has."""
    quoted = _find_quoted(database, customer, seq)
    return quoted is None or any(
        route.first_seq == quoted.first_seq and min(route.question_seqs, default=0) > seq
        for route in routes.list_recent(database, customer, routes.RECENT)
    )


def list_recent(database: Database, customer: str) -> list[ChannelThread]:
    """Return the threads of the recent routes, the current one first."""
    parts, questions = dict[int, dict[tuple[int, ...], ThreadPart]](), dict[int, int]()
    redirected = _list_redirected(database, customer)
    rows = routes.list_rows(database, customer, routes.RECENT)
    former = routes.filter_former(database, customer, (route for _, route in rows))
    for row, route in rows:
        if route.channel and route not in former:
            thread, seqs = route.first_seq, list(route.question_seqs)
            part = ThreadPart(
                row, route.to, route.copies, route.offered_copies, route.subject, seqs
            )
            parts.setdefault(thread, {}).setdefault(route.parent, part)
            asked = seqs if redirected.isdisjoint(seqs) else []
            questions[thread] = max([questions.get(thread, 0), *asked])
    answers = dict(_select_all_answers(database, customer, RECENT_ANSWERS))
    routed = routes.find_for_answers(database, customer, answers)
    in_chat = (after for seq, after in answers.items() if seq not in routed)
    settled = dict.fromkeys(parts, max([_find_closed_seq(database, customer), *in_chat]))
    for seq, route in routed.items():
        if (thread := route.first_seq) in parts:
            if route.parent in parts[thread]:
                parts[thread][route.parent].seqs.append(seq)
            settled[thread] = max(settled[thread], answers[seq])
    for _, after_seq, route in _read_scheduled(database, customer):
        settled[route.first_seq] = max(settled.get(route.first_seq, 0), after_seq)
    return [_describe(list(parts[one].values()), questions[one], settled[one]) for one in parts]


def find_open_time(
    database: Database,
    customer: str,
    drafts: Sequence[Draft] = (),
    *,
    redirected_seq: int = 0,
    with_skipped: bool = False,
) -> int | None:
    """Return the time of the oldest unanswered mail, if a conversation has several threads.

    ``drafts`` are answers that are about to be stored. ``redirected_seq`` is the last message of a
    mail that is about to be answered in another conversation. That answers no other mail, so a
    single thread is then searched too. For ``with_skipped``, see `_find_skipped_seq`.
    """
    if get_customer_channel(customer) != EMAIL_CHANNEL:
        return None
    address = addresses.find_by_customer(database, customer)
    if address and address.thread and not redirected_seq:
        return None
    recent = routes.list_recent(database, customer, routes.RECENT)
    if len({route.first_seq for route in recent}) < 2 and not redirected_seq:
        return None
    if (row := topics.find_conversation(database, customer)) is None:
        return None
    redirected = _list_redirected(database, customer) | {redirected_seq}
    own = (route for route in recent if redirected.isdisjoint(route.question_seqs))
    thread_of = {seq: route.first_seq for route in own for seq in route.question_seqs}
    answers = dict(_select_standing_answers(database, customer, RECENT_ANSWERS))
    routed = routes.find_for_answers(database, customer, answers)
    ends = [(route.first_seq, answers[seq]) for seq, route in routed.items()]
    chosen = [(choose_route(database, draft).first_seq, draft) for draft in drafts]
    ends += [(thread, row.last_seq) for thread, _ in chosen]
    settled = dict(sorted(ends))  # keeps each thread's highest seq
    seqs = [seq for seq, thread in thread_of.items() if seq > settled.get(thread, 0)]
    oldest_seq = min(thread_of, default=0) if len(recent) == routes.RECENT else 0
    if not (seqs or oldest_seq):
        return None
    may_skip = not (with_skipped or redirected_seq)
    skipped_seq = _find_skipped_seq(database, row, routed, chosen) if may_skip else 0
    return _find_owed_time(database, row, seqs, oldest_seq, skipped_seq)


def has_skipped_mail(database: Database, customer: str) -> bool:
    """Whether a mail is unanswered although the conversation no longer waits for it."""
    oldest_at = find_open_time(database, customer, with_skipped=True)
    return oldest_at is not None and find_open_time(database, customer) is None


def _find_skipped_seq(
    database: Database,
    row: ConversationTable,
    stored: dict[int, ReplyRoute],
    drafts: list[tuple[int, Draft]],
) -> int:
    """Return the seq of the last answer that followed another, if neither chose a thread; or 0.

    A bot may answer for as long as the conversation waits, and never reach its other
    threads. Such an answer therefore ends the wait, and *skips* their mail.
    """
    unpinned = routes.list_unpinned(database, row.customer, stored)
    thread_of = {seq: stored[seq].first_seq for seq in unpinned}
    for seq, (thread, draft) in enumerate(drafts, row.last_seq + 1):
        if not draft.reply_to and draft.reply_route is None:
            thread_of[seq] = thread
    return max((seq for seq, one in thread_of.items() if thread_of.get(seq - 1) == one), default=0)


def _find_owed_time(
    database: Database, row: ConversationTable, seqs: list[int], oldest_seq: int, after_seq: int
) -> int | None:
    """Return the time of the first of these messages that still needs an answer.

    Messages from before the upgrade, an import or a closing count only within the current wait. So
    do all messages before ``oldest_seq``, whose threads were not read.
    """
    message, wait = MessageTable, EndedWaitTable
    is_new = message.seq > max(row.imported_seq, _find_closed_seq(database, row.customer))
    is_new &= message.create_time + 0 > int(key_values.get(database, _WAIT_AFTER) or 0)
    is_owed = message.seq.in_(seqs) & is_new
    paused = wait.select(wait.since).join(ConversationTable)
    paused = paused.where(wait.conversation == row.id, case_history.is_paused(wait))
    if since := wait_rules.earliest(row.waiting_since, paused.scalar(database)):
        may_be_open = message.seq.in_(seqs) | (message.seq < oldest_seq)
        is_owed |= may_be_open & (message.create_time + 0 >= since)
    query = message.select(message.create_time, message.client_id).where(
        message.conversation == row.id, case_history.is_question_by(row.customer), is_owed
    )
    query = query.where(message.seq > after_seq)
    rows = fetch_rows(database, query.order_by(message.seq).limit(routes.RECENT))
    return next((at for at, client_id in rows if not is_thanks_mail(client_id)), None)


def _list_redirected(database: Database, customer: str) -> set[int]:
    """Return the last seq of each mail that is answered in another conversation."""
    rows = _select_redirected(database, customer, routes.RECENT)
    return {references.Pointer(*row).last_seq for row in rows}


@PreparedQuery
def _select_redirected(customer: str, limit: int) -> Any:
    is_redirected = references.has_reason(ClosingReason.REDIRECTED)
    return references.select_pointers(customer, is_redirected).limit(limit)


def list_scheduled(database: Database, customer: str) -> list[ScheduledReply]:
    return [
        ScheduledReply(client_id, route.to, route.copies, route.subject)
        for client_id, _, route in _read_scheduled(database, customer)
    ]


def _read_scheduled(database: Database, customer: str) -> list[tuple[str, int, ReplyRoute]]:
    """Return each scheduled reply's client id, the seq after which it was written, and route.

    A held reply settles no question, so its seq is 0.
    """
    rows = _select_scheduled(database, customer, routes.RECENT)
    by_key = {routes.answer_key(author, one): (one, seq) for author, one, seq in rows}
    pinned = routes.find_pinned(database, customer, list(by_key)) if rows else {}
    former = routes.filter_former(database, customer, pinned.values())
    return [(*by_key[key], one) for key, one in pinned.items() if one.channel and one not in former]


@PreparedQuery
def _select_scheduled(customer: str, limit: int) -> Any:
    table = ScheduledMessageTable
    query = table.select(
        table.author, table.client_id, Case(None, [(table.is_held, 0)], table.after_seq)
    )
    query = query.where(table.receiver == customer, table.after_seq.is_null(False))
    return query.order_by(table.due_at).limit(limit)


def _describe(parts: list[ThreadPart], question: int, settled_seq: int) -> ChannelThread:
    whole = replace(parts[0], seqs=sorted(seq for part in parts for seq in part.seqs))
    unanswered = question if question > settled_seq else None
    return ChannelThread(**asdict(whole), unanswered_seq=unanswered, parts=parts)


@PreparedQuery
def _select_all_answers(customer: str, limit: int) -> Any:
    return _select_answers(customer).limit(limit)


@PreparedQuery
def _select_standing_answers(customer: str, limit: int) -> Any:
    return _select_answers(customer).where(~case_history.may_be_lost()).limit(limit)


def _select_answers(customer: str) -> Any:
    """Select each answer's seq, and the seq after which it was written; newest first."""
    table = MessageTable
    query = table.select(table.seq, fn.COALESCE(table.after_seq, table.seq - 1))
    query = query.join(ConversationTable).where(
        ConversationTable.customer == customer, case_history.is_answer(customer)
    )
    return query.order_by(table.seq.desc())


def _find_closed_seq(database: Database, customer: str) -> int:
    """Return the last message before an agent or an import last closed the case, or 0."""
    return _select_closed_seq(database, customer)[0][0] or 0


@PreparedQuery
def _select_closed_seq(customer: str) -> Any:
    entry, is_own = CaseEntryTable, ConversationTable.customer == customer
    closings = entry.select(fn.MAX(entry.seq)).join(ConversationTable)
    is_imported = entry.seq <= ConversationTable.imported_seq
    is_final = (entry.author != SYSTEM_AUTHOR.account) | is_imported
    later = CaseEntryTable.alias()
    undone = later.select(later.id).where(
        later.conversation == entry.conversation,
        later.id + 0 > entry.id,
        later.seq == entry.seq,
        fn.COALESCE(later.kind, "") == str(CaseAction.REOPEN),
    )
    is_done = fn.COALESCE(entry.kind, "") == str(CaseAction.DONE)  # avoids the index on kind
    return closings.where(is_own, is_done, is_final, ~fn.EXISTS(undone))
