"""SQL conditions for the questions that still wait, which retention spares.

A question may only seem old, because it was written under a wrong date. An imported one is not
spared: its wait may have ended elsewhere. Each condition matches only if a message from before
``cutoff_ms`` is spared, so a new question does not extend the life of older data.
"""

from typing import Any

from peewee import fn

from zmqchat.store.cases.case_history import is_paused
from zmqchat.store.db.rows import IS_SNOOZED
from zmqchat.store.models import ConversationTable, EndedWaitTable, MessageTable


def is_spared(cutoff_ms: int) -> Any:
    """Match the old messages of a wait that is running or snoozed.

    That includes the notices between its questions, so that the history gets no gap.
    """
    case = ConversationTable
    own = case.select(case.id).where(case.id == MessageTable.conversation, _is_in_wait())
    return (MessageTable.create_time < cutoff_ms) & fn.EXISTS(own)


def belongs_to_spared(message_id: Any, cutoff_ms: int) -> Any:
    """Match the rows whose column ``message_id`` refers to a spared message."""
    message = MessageTable
    return fn.EXISTS(
        message.select(message.id).where(message.id == message_id, is_spared(cutoff_ms))
    )


def has_spared(customer: Any, cutoff_ms: int) -> Any:
    """Match the rows whose column ``customer`` names a conversation with a spared message."""
    return fn.EXISTS(_select_cases(cutoff_ms).where(ConversationTable.customer == customer))


def is_during_spared_wait(conversation_id: Any, at: Any, cutoff_ms: int) -> Any:
    """Match the rows of a spared message's conversation, from the start of its wait.

    The column ``at`` is a row's time, or null for something that has not ended.
    """
    own = _select_cases(cutoff_ms).where(ConversationTable.id == conversation_id)
    return fn.EXISTS(own.where(at.is_null() | (at >= _wait_start())))


def _select_cases(cutoff_ms: int) -> Any:
    """Select the conversations with a spared message."""
    case, message = ConversationTable, MessageTable
    spared = message.select(message.id).where(
        message.conversation == case.id, message.create_time < cutoff_ms, _is_in_wait()
    )
    return case.select(case.id).where(_is_pending(), fn.EXISTS(spared))


def _is_pending() -> Any:
    return ConversationTable.waiting_since.is_null(False) | IS_SNOOZED


def _wait_start() -> Any:
    wait = EndedWaitTable
    # A snooze that has ended starts a second wait, so the paused one has the question's time.
    paused_since = wait.select(fn.MIN(wait.since)).where(is_paused(wait))
    return fn.COALESCE(paused_since, ConversationTable.waiting_since)


def _is_in_wait() -> Any:
    case, message, since = ConversationTable, MessageTable, _wait_start()
    is_edited = (message.author == case.customer) & (message.edit_time >= since)
    is_new = (message.create_time >= since) | is_edited
    return _is_pending() & (message.seq > case.imported_seq) & is_new
