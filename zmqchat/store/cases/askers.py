"""Distinguishes people who asked for help from people whom the team wrote to."""

from typing import Any

from peewee import fn

from zmqchat.protocol.cases import ReferenceReason
from zmqchat.store.cases.case_history import is_question_by
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models import CaseEntryTable, ConversationTable, MessageTable


def is_asker() -> Any:
    """Match the conversations whose customer may get a reminder or a request for a rating."""
    questions = MessageTable.select(MessageTable.id).where(
        MessageTable.conversation == ConversationTable.id,
        is_question_by(ConversationTable.customer),
    )
    # A reply to a forward answers the team's question.
    has_question = fn.EXISTS(questions) & ~_has_entry(ReferenceReason.FORWARDED_FROM)
    return has_question | _has_entry(ReferenceReason.HAS_DUPLICATE)


def has_asked(database: Database, customer: str) -> bool:
    query = ConversationTable.select().where(ConversationTable.customer == customer, is_asker())
    return bool(query.exists(database))


def _has_entry(reason: ReferenceReason) -> Any:
    entry = CaseEntryTable
    entries = entry.select(entry.id).where(entry.conversation == ConversationTable.id)
    return fn.EXISTS(entries.where(entry.added_reason == str(reason)))
