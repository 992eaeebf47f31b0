"""The stored parts of answers. Writers must hold the lock of the conversation."""

from collections.abc import Sequence
from typing import Any, NamedTuple

from zmqchat.protocol.client_events import Message
from zmqchat.protocol.delivery import DeliveryState
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.messages.delivery_rules import Progress, advance
from zmqchat.store.models import ConversationTable, MessageTable
from zmqchat.store.models.messenger_parts import MessengerPartTable

MAX_OUTSIDE_ID_CHARS = 255

_ACCEPTED = (DeliveryState.SENT, DeliveryState.DELIVERED, DeliveryState.READ)
_WORST_FIRST = (DeliveryState.FAILED, DeliveryState.QUEUED, DeliveryState.UNKNOWN, *_ACCEPTED)


class SentPart(NamedTuple):
    """A row of `MessengerPartTable`. It is ``unknown`` while its request is in progress."""

    message: int
    number: int
    total: int
    part_id: str
    outside_id: str
    digest: str
    version: int
    event: int
    attempt: int
    state: str
    reason: str | None

    @property
    def is_accepted(self) -> bool:
        return self.state in _ACCEPTED

    @property
    def may_have_arrived(self) -> bool:
        return self.is_accepted or self.state == DeliveryState.UNKNOWN

    @property
    def progress(self) -> Progress:
        return Progress(DeliveryState(self.state), self.reason, self.attempt)


def sum_up(parts: Sequence[SentPart]) -> Progress:
    """Return the state of an answer, which is that of its worst part."""
    states = [part.progress for part in parts if part.number < part.total]
    if len(states) < parts[0].total:
        states.append(Progress(DeliveryState.QUEUED, None, parts[0].attempt))
    return min(states, key=lambda progress: _WORST_FIRST.index(progress.state))


def read(database: Database, customer: str, seq: int) -> list[SentPart]:
    return [SentPart(*row) for row in _select(database, customer, seq)]


@PreparedQuery
def _select(customer: str, seq: int) -> Any:
    table = MessengerPartTable
    query = table.select(*(getattr(table, name) for name in SentPart._fields))
    query = query.join(MessageTable).join(ConversationTable).order_by(table.number)
    return query.where(ConversationTable.customer == customer, MessageTable.seq == seq)


def add(database: Database, part: SentPart) -> None:
    conversation = MessageTable.select(MessageTable.conversation).where(
        MessageTable.id == part.message
    )
    MessengerPartTable.insert(conversation=conversation, **part._asdict()).execute(database)


def change(database: Database, part: SentPart, /, **values: object) -> None:
    MessengerPartTable.update(**values).where(_matches(part)).execute(database)


def change_all(database: Database, answer: Message, /, **values: object) -> None:
    table = MessengerPartTable
    table.update(**values).where(table.message == int(answer.id, 16)).execute(database)


def delete(database: Database, part: SentPart) -> None:
    MessengerPartTable.delete().where(_matches(part)).execute(database)


def _matches(part: SentPart) -> Any:
    table = MessengerPartTable
    return (table.message == part.message) & (table.part_id == part.part_id)


def report(
    database: Database, part: SentPart, state: DeliveryState, reason: str | None, outside_id: str
) -> bool:
    """Store what the messenger says about a part, and return whether its state has advanced."""
    after = advance(part.progress, Progress(state, reason, part.attempt))
    outside_id = part.outside_id or clean_id(outside_id)
    if (after, outside_id) != (part.progress, part.outside_id):
        reason = after.reason and str(after.reason)
        change(database, part, state=str(after.state), reason=reason, outside_id=outside_id)
    return after.state != part.state


def clean_id(outside_id: str) -> str:
    """Return an id, or "" if the database cannot store it."""
    is_valid = len(outside_id) <= MAX_OUTSIDE_ID_CHARS and outside_id.isprintable()
    return outside_id if is_valid else ""


def find_version(database: Database, message_id: int) -> int | None:
    """Return the current version of an answer, unless it was deleted."""
    return next((version for (version,) in _select_version(database, message_id)), None)


@PreparedQuery
def _select_version(message_id: int) -> Any:
    return MessageTable.select(MessageTable.version).where(MessageTable.id == message_id)
