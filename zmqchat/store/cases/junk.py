"""The one rule for junk: a blocked customer's conversation, and a topic that stands closed as spam.

Nothing is stored, so unblocking or reopening brings everything back. All conditions are for queries
that include `ConversationTable`.
"""

from typing import Any

from peewee import fn

from zmqchat.protocol.cases import CaseAction, ClosingReason
from zmqchat.store.db.rows import IS_BLOCKED
from zmqchat.store.models import CaseEntryTable, ConversationTable, TopicTable

_TOPIC, _CLOSING = TopicTable.alias("junk_topic"), CaseEntryTable.alias("junk_closing")


def at_time(time_ms: Any) -> Any:
    """Match what happened in a conversation at this time, such as the end of a wait."""
    return _is_junk((_TOPIC.started_at <= time_ms) & (_TOPIC.ended_at >= time_ms))


def at_seq(seq: Any) -> Any:
    """Match the message with this number, or an entry that follows it, such as a rating."""
    return _is_junk((_TOPIC.first_seq <= seq) & (_CLOSING.seq >= seq))


def _is_junk(is_in_topic: Any) -> Any:
    return IS_BLOCKED | _is_closed_as_spam(is_in_topic)


def _is_closed_as_spam(is_in_topic: Any) -> Any:
    """Unblocking takes spam back too. If spam made the block, that block alone decides."""
    later = CaseEntryTable.alias("junk_later")
    unblocks = later.select(later.id).where(
        later.conversation == _CLOSING.conversation,
        later.id + 0 > _CLOSING.id,  # this and COALESCE leave only the index on conversation
        fn.COALESCE(later.kind, "") == str(CaseAction.UNBLOCK),
    )
    # "+ 0" makes the database start from the closings as spam. Most conversations have none.
    topics = _CLOSING.select(_TOPIC.id).join(_TOPIC, on=_TOPIC.entry == _CLOSING.id + 0)
    is_own = _CLOSING.conversation == ConversationTable.id
    is_spam = _CLOSING.added_reason == str(ClosingReason.SPAM)
    stands = (fn.COALESCE(_CLOSING.kind, "") == str(CaseAction.DONE)) & ~_is_found(unblocks)
    return _is_found(topics.where(is_own, is_spam, is_in_topic, stands))


def _is_found(numbers: Any) -> Any:
    """Unlike EXISTS, which MariaDB may answer by first reading a whole table, it uses the index."""
    return fn.COALESCE(numbers.limit(1), -1) >= 0
