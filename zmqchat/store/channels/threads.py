"""The threads of a conversation, and the choice of a thread for an answer."""

from __future__ import annotations

from msgspec.structs import replace
from peewee import fn

from zmqchat.protocol.channels import ChannelThread, ReplyRoute, ScheduledReply
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR
from zmqchat.store.channels import routes
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import Draft
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    MessageTable,
    ScheduledMessageTable,
    fetch_rows,
)

RECENT_ANSWERS = 500


def choose_route(database: Database, draft: Draft) -> ReplyRoute:
    """Return the route that an answer names, or else that of its quote, or the current one."""
    customer, named = draft.conversation, draft.reply_route
    if named and (seen := routes.find(database, customer, named)):
        return seen
    current = routes.find_current(database, customer)
    if current is None or not current.is_active:
        return ReplyRoute()
    route = (draft.reply_to and _find_quoted(database, customer, draft.reply_to)) or current.route
    if named is None:
        return route
    # Its author has seen no route, or one that has expired.
    return replace(route, copies=()) if get_customer_channel(customer) else ReplyRoute()


def make_current(
    database: Database, now_ms: int, customer: str, seq: int, route: ReplyRoute
) -> None:
    """Keep the answers after message ``seq`` in the thread of ``route``."""
    lock_case(database, customer)
    current = routes.find_current(database, customer)
    if current and current.is_active and current.route.first_seq != route.first_seq:
        routes.add(database, now_ms, customer, seq, routes.find_newest(database, customer, route))


def _find_quoted(database: Database, customer: str, seq: int) -> ReplyRoute | None:
    recent = routes.list_recent(database, customer, routes.RECENT)
    quoted = next((route for route in recent if seq in route.question_seqs), None)
    quoted = quoted or routes.find_for_answers(database, customer, [seq]).get(seq)
    return quoted and routes.find_newest(database, customer, quoted)


def list_recent(database: Database, customer: str) -> list[ChannelThread]:
    """Return the threads of the recent routes, the current one first."""
    newest, seqs = dict[int, routes.RouteRow](), dict[int, set[int]]()
    for row in routes.list_rows(database, customer, routes.RECENT):
        if row.route.channel:
            newest.setdefault(row.route.first_seq, row)
            seqs.setdefault(row.route.first_seq, set()).update(row.route.question_seqs)
    answers = _list_answers(database, customer)
    routed = routes.find_for_answers(database, customer, answers)
    in_chat = (after for seq, after in answers.items() if seq not in routed)
    settled = dict.fromkeys(newest, max([_find_closed_seq(database, customer), *in_chat]))
    for seq, route in routed.items():
        if (thread := route.first_seq) in newest:
            seqs[thread].add(seq)
            settled[thread] = max(settled[thread], answers[seq])
    for _, after_seq, route in _read_scheduled(database, customer):
        settled[route.first_seq] = max(settled.get(route.first_seq, 0), after_seq)
    return [_describe(row, seqs[thread], settled[thread]) for thread, row in newest.items()]


def list_scheduled(database: Database, customer: str) -> list[ScheduledReply]:
    return [
        ScheduledReply(client_id, route.to, route.copies, route.subject)
        for client_id, _, route in _read_scheduled(database, customer)
    ]


def _read_scheduled(database: Database, customer: str) -> list[tuple[str, int, ReplyRoute]]:
    """Return each scheduled reply's client id, the seq after which it was written, and route."""
    table = ScheduledMessageTable
    query = table.select(table.author, table.client_id, table.after_seq)
    query = query.where(table.receiver == customer, table.after_seq.is_null(False))
    rows = fetch_rows(database, query.order_by(table.due_at).limit(routes.RECENT))
    by_key = {routes.answer_key(author, one): (one, seq) for author, one, seq in rows}
    pinned = routes.find_pinned(database, customer, list(by_key)) if rows else {}
    return [(*by_key[key], route) for key, route in pinned.items() if route.channel]


def _describe(row: routes.RouteRow, seqs: set[int], settled_seq: int) -> ChannelThread:
    route, question = row.route, max(row.route.question_seqs, default=0)
    return ChannelThread(
        reply_route=row.id,
        to=route.to,
        copies=route.copies,
        offered_copies=route.offered_copies,
        subject=route.subject,
        seqs=sorted(seqs),
        unanswered_seq=question if question > settled_seq else None,
    )


def _list_answers(database: Database, customer: str) -> dict[int, int]:
    """Return, by the seq of each recent answer, the seq after which it was written."""
    table = MessageTable
    query = table.select(table.seq, fn.COALESCE(table.after_seq, table.seq - 1))
    query = query.join(ConversationTable).where(
        ConversationTable.customer == customer, table.agent.is_null(False), ~table.is_withdrawn
    )
    return dict(fetch_rows(database, query.order_by(table.seq.desc()).limit(RECENT_ANSWERS)))


def _find_closed_seq(database: Database, customer: str) -> int:
    """Return the last message before an agent last closed the case, or 0."""
    entry, is_own = CaseEntryTable, ConversationTable.customer == customer
    closings = entry.select(fn.MAX(entry.seq)).join(ConversationTable)
    closings = closings.where(is_own, entry.kind == "done", entry.author != SYSTEM_AUTHOR[0])
    return closings.scalar(database) or 0
