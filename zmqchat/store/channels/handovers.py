"""What a new e-mail conversation takes over from an earlier conversation.

Each function runs in the transaction that has stored a message of the new conversation.
"""

from zmqchat.protocol.cases import AssignmentReason, ClosingReason
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import case_events as events
from zmqchat.store.cases import case_history, cases, references, topics, wait_rules
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.channels import routes, threads
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    MessageTable,
    TeamMemberTable,
    fetch_rows,
)


def continue_chat(transactions: Transactions, now_ms: int, chat: str, new: str) -> cases.Updates:
    """Note that the address which a visitor gave has replied by e-mail."""
    database = transactions.database
    lock_case(database, chat)
    old, row = topics.find_conversation(database, chat), cases.lock(database, new)
    if old is None or chat == new:
        return []
    is_noted = (ConversationTable.id == row.id) & (CaseEntryTable.seq >= old.last_seq)
    if references.read(database, chat, is_noted, references.has_reason(ClosingReason.CONTINUED)):
        return []
    continues = events.ContinuesChat(_find_active_assignee(database, old))
    return [
        references.apply(transactions, now_ms, old, events.ChatContinued(), row),
        references.apply(transactions, now_ms, row, continues, old),
    ]


def follow_assignee(transactions: Transactions, now_ms: int, other: str, new: str) -> cases.Updates:
    """Give a thread to the agent who has the contact's other open thread in the same team."""
    database, member = transactions.database, TeamMemberTable
    old, row = topics.find_conversation(database, other), cases.lock(database, new)
    if old is None or old.is_done or old.team != row.team or row.assignee is not None:
        return []
    agent = _find_active_assignee(database, old)
    members = fetch_rows(database, member.select(member.agent).where(member.team == row.team))
    if agent is None or (members and (agent,) not in members):
        return []
    event = events.Reassign(row.case_version, agent, AssignmentReason.SAME_CONTACT)
    update = cases.apply(transactions, now_ms, row, event)
    return [(new, update)] if update else []


def redirect(
    transactions: Transactions,
    now_ms: int,
    old: str,
    new: str,
    action: events.Close,
    mail_seq: int,
) -> cases.Updates:
    """Let ``new`` answer the mail that has message ``mail_seq`` in ``old``."""
    database = transactions.database
    source, row = cases.lock(database, old), cases.lock(database, new)
    mails = (route.question_seqs for route in routes.list_recent(database, old, routes.RECENT))
    seqs = next((seqs for seqs in mails if mail_seq in seqs), (mail_seq,))
    since = wait_rules.open_since(cases.read_state(transactions, source))
    open_at = threads.find_open_time(database, old, redirected_seq=seqs[-1])
    if since and open_at and open_at <= since:  # the wait began with another mail
        since = case_history.find_question_time(database, source, MessageTable.seq >= seqs[0])
    assignee = _find_active_assignee(database, source)
    here = events.RedirectedHere(action.by, since, assignee, source.team, bool(source.is_urgent))
    away = events.Redirected(action, open_at)
    return [
        references.apply(transactions, now_ms, source, away, row, seqs=(seqs[0], seqs[-1])),
        references.apply(transactions, now_ms, row, here, source),
    ]


def answer_forward(transactions: Transactions, now_ms: int, new: str) -> cases.Updates:
    """If a forward started ``new``, tell its source about a reply, and end its snooze."""
    return references.report_on_forward(transactions, now_ms, new, events.ForwardAnswered())


def _find_active_assignee(database: Database, row: ConversationTable) -> str | None:
    """Return the assignee if that is a person who can still answer."""
    account = accounts.find(database, row.assignee) if row.assignee else None
    if account is None or account.disabled or account.auditor:
        return None
    return account.name if account.role in (Role.AGENT, Role.ADMIN) else None
