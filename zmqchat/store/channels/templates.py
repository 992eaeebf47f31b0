"""Finds the approved template that an agent has sent after a reply window closed."""

from peewee import fn

from zmqchat.protocol.delivery import TEMPLATE_PREFIX, DeliveryState
from zmqchat.store.cases.case_rules import TEMPLATE_SNOOZE_MS
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models import ConversationTable, DeliveryStateTable, MessageTable


def find_template_time(database: Database, customer: str, now_ms: int) -> int | None:
    """Return the time of a recent template that awaits a reply. It rules out another one."""
    message, state = MessageTable, DeliveryStateTable
    messages = message.select().join(ConversationTable).order_by(message.seq.desc()).limit(1)
    messages = messages.where(ConversationTable.customer == customer)
    asked_seq = messages.select(message.seq).where(message.author == customer).scalar(database)
    is_lost = state.state.in_([str(DeliveryState.FAILED), str(DeliveryState.UNKNOWN)])
    query = messages.select(message.create_time).where(
        message.seq > (asked_seq or 0),
        message.is_interim & ~message.is_withdrawn,
        message.client_id.startswith(TEMPLATE_PREFIX),
        ~fn.EXISTS(state.select(state.id).where(state.message == message.id, is_lost)),
    )
    sent_at: int | None = query.scalar(database)
    return sent_at if sent_at and now_ms < sent_at + TEMPLATE_SNOOZE_MS else None
