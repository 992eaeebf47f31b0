"""Stores notifications for agents and teams, and queues their delivery by push, mail or chat."""

import enum
from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

from zmqchat.protocol.client_events import iso_time
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models import ConversationTable, EventTable, NotificationTable, fetch_rows

RECEIVER = "alerts"  # the receiver name in the event queue
MAX_AGE_MS = 30 * 24 * 3600 * 1000  # older notifications may go, and older waits cause no alerts


class NotificationKind(enum.StrEnum):
    """The type of a notification. For SUMMARY and MORNING, ``text`` is a JSON list of teams."""

    WAITING = "waiting"  # one customer; ``about`` is `UnattendedCase.since_ms`
    SUMMARY = "summary"  # a list of waiting customers
    MORNING = "morning"  # the same list, sent when business hours begin
    # Shown in the desk's notification list (`bell`); ``about`` is a case entry id.
    ASSIGNED = "assigned"
    MENTION = "mention"  # ``text`` is the name of the mentioned team, if any
    NOTE = "note"  # tells the assignee about a note that does not mention them
    RATING = "rating"
    SNOOZE = "snooze"
    ABANDONED = "abandoned"  # for leads or admins: the assignee can no longer answer


class Notice(NamedTuple):
    """A notification about the new entry, for one agent's bell."""

    agent: str
    kind: NotificationKind
    team: str = ""  # the name of the mentioned team, if any
    is_quiet: bool = False  # it causes no push
    handover_of: str | None = None  # the colleague whose whole work is handed over


class Medium(enum.StrEnum):
    """How a notification is delivered; stored as the kind of the queued event."""

    PUSH = "push"  # the target is a device id
    MAIL = "mail"  # the target is a team id; "" for an agent or the default team address
    # The target is a group chat id. The old name is in rows, leases, metrics and REST responses.
    GROUP_CHAT = "channel"


class Notification(NamedTuple):
    """A notification to be stored."""

    agent: str | None  # None for the team
    kind: NotificationKind
    conversation: int  # the row id; a summary uses one of the conversations that it lists
    about: int | None = None  # a case entry id or a time; see `NotificationKind`
    author: str | None = None
    text: str = ""


def add(
    database: Database,
    now_ms: int,
    notification: Notification,
    targets: Iterable[tuple[Medium, str]] = (),
) -> int:
    """Store a notification and queue its deliveries inside a transaction; return its id."""
    values = notification._asdict() | {"kind": notification.kind.value, "at": now_ms}
    row = int(NotificationTable.insert(values).execute(database))
    for medium, target in targets:
        EventTable.insert(
            receiver=RECEIVER,
            conversation=notification.conversation,
            kind=medium.value,
            about=row,
            target=target,
            at=now_ms,
            due_at=now_ms,
            tries=0,
        ).execute(database)
    return row


def _involves(name: str) -> Any:
    table = NotificationTable
    own_conversation = ConversationTable.select(ConversationTable.id).where(
        ConversationTable.customer == name
    )
    return (table.agent == name) | (table.author == name) | table.conversation.in_(own_conversation)


def export_for_person(database: Database, name: str) -> Iterator[dict[str, Any]]:
    """Yield the notifications in which a person is the recipient, author or customer."""
    table = NotificationTable
    query = table.select(ConversationTable.customer, table.kind, table.at).join(ConversationTable)
    for customer, kind, at_ms in fetch_rows(
        database, query.where(_involves(name)).order_by(table.id)
    ):
        yield {"conversation": customer, "type": kind, "createTime": iso_time(at_ms)}
