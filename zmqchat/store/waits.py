"""Records and reads a customer's completed waits."""

from __future__ import annotations

from typing import Any, NamedTuple

from zmqchat.protocol.cases import Act
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.names import get_customer_site
from zmqchat.store import accounts
from zmqchat.store.dialects.base import Database
from zmqchat.store.models import ConversationTable, EndedWaitTable, fetch_rows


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


def last_wait(database: Database, conversation: str) -> LastWait | None:
    is_waiting = ConversationTable.waiting_since.is_null(False)
    waits = EndedWaitTable.select(
        EndedWaitTable.id, EndedWaitTable.since, EndedWaitTable.agent, is_waiting
    )
    own = waits.join(ConversationTable).where(ConversationTable.customer == conversation)
    for row in fetch_rows(database, own.order_by(EndedWaitTable.id.desc()).limit(1)):
        return LastWait(*row)
    return None


def is_answered(database: Database, last: LastWait | None, act: Act) -> bool:
    """Whether the customer was answered already; a bot that hands over has not answered."""
    if last is None:
        return True
    if last.agent is None or act is not Act.GIVE:
        return last.agent is not None
    account = accounts.find(database, last.agent)
    return account is None or account.role is not Role.BOT
