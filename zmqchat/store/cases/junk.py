"""The one rule for junk: a blocked customer's conversation, and a topic that stands closed as spam.

Nothing is stored, so unblocking or reopening brings everything back. All conditions are for queries
that include `ConversationTable`. Their subqueries are scalar, since MariaDB may answer EXISTS by
first reading a whole table.
"""

from __future__ import annotations

from typing import Any

from peewee import SQL, fn

from zmqchat.protocol.cases import CaseAction, ClosingReason
from zmqchat.protocol.client_events import Role
from zmqchat.store.models import CaseEntryTable, ConversationTable, TopicTable, UserTable

_TOPIC, _CLOSING = TopicTable.alias("junk_topic"), CaseEntryTable.alias("junk_closing")


def at_time(time_ms: Any) -> Any:
    """Match what happened in a conversation at this time, such as the end of a wait."""
    return _is_junk((_TOPIC.started_at <= time_ms) & (_TOPIC.ended_at >= time_ms))


def at_seq(seq: Any) -> Any:
    """Match the message with this number, or an entry that follows it, such as a rating."""
    return _is_junk((_TOPIC.first_seq <= seq) & (_CLOSING.seq >= seq))


def _is_junk(is_in_topic: Any) -> Any:
    return _is_blocked() | _is_closed_as_spam(is_in_topic)


def _is_blocked() -> Any:
    """A customer may have become an agent, who is then disabled and not blocked."""
    user = UserTable.alias("junk_user")
    disabled_at = user.select(user.disabled_at).where(
        user.name == ConversationTable.customer, user.role == Role.CUSTOMER.value
    )
    return fn.COALESCE(disabled_at, -1) >= 0


def _is_closed_as_spam(is_in_topic: Any) -> Any:
    """Spam may block as well, so unblocking takes it back too."""
    later = CaseEntryTable.alias("junk_later")
    unblocks = later.select(fn.COUNT(SQL("*"))).where(
        later.conversation == _CLOSING.conversation,
        later.id + 0 > _CLOSING.id,  # this and COALESCE leave only the index on conversation
        fn.COALESCE(later.kind, "") == str(CaseAction.UNBLOCK),
    )
    topics = _TOPIC.select(fn.COUNT(SQL("*"))).join(_CLOSING, on=_CLOSING.id == _TOPIC.entry + 0)
    is_spam = _CLOSING.added_reason == str(ClosingReason.SPAM)
    stands = fn.COALESCE(unblocks, 0) == 0
    found = topics.where(_TOPIC.conversation == ConversationTable.id, is_in_topic, is_spam, stands)
    return fn.COALESCE(found, 0) > 0
