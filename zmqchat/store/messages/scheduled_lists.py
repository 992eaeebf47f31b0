"""The scheduled messages by or to a person: listing, export and erasure."""

from collections.abc import Iterator
from typing import Any

import msgspec
from peewee import fn

from zmqchat.protocol.buttons import read_labels
from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.server_events import LetterFields, ScheduledMessage
from zmqchat.store.cases import case_history
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.messages.scheduled import IS_NOTICE, SUMMARY_COLUMNS, time_field
from zmqchat.store.models import (
    ConversationTable,
    MessageTable,
    ScheduledMessageTable,
    UserTable,
    fetch_rows,
)

MAX_LISTED_ANSWERS = 20  # per conversation

_author, _client_id = ScheduledMessageTable.author, ScheduledMessageTable.client_id


class ScheduledAnswer(msgspec.Struct, rename="camel"):
    """An agent's scheduled answer, as shown to colleagues."""

    author: str
    agent: str  # the author's display name
    msg: str
    due_at: str
    formatted: bool
    client_id: str
    author_disabled: bool | msgspec.UnsetType = msgspec.UNSET  # if so, it will not be sent
    hold_if_answered: bool | msgspec.UnsetType = msgspec.UNSET  # a colleague's answer stops it


def list_by_author(
    database: Database, author: str, after: str, limit: int
) -> list[ScheduledMessage]:
    """List an author's scheduled messages in client id order, starting after ``after``."""
    return [_to_message(row) for row in _select_by_author(database, author, after, limit)]


@PreparedQuery
def _select_by_author(author: str, after: str, limit: int) -> Any:
    condition = (_author == author) & (_client_id > after)
    table = ScheduledMessageTable
    details = (table.reply_to, table.is_formatted, table.button_count, table.hold_if_answered)
    query = table.select(*SUMMARY_COLUMNS, *details, table.letter, table.is_generated)
    query = query.select_extend(IS_NOTICE, _has_later_question())
    return query.where(condition).order_by(_client_id).limit(limit)


def _has_later_question() -> Any:
    """Match the answers whose customer has written since they were scheduled."""
    table = ScheduledMessageTable
    messages = MessageTable.select(MessageTable.seq).join(
        ConversationTable, on=MessageTable.conversation == ConversationTable.id
    )
    return fn.EXISTS(
        messages.where(
            ConversationTable.customer == table.receiver,
            MessageTable.seq > table.after_seq,
            MessageTable.author == table.receiver,
        )
    )


def _to_message(row: tuple[Any, ...]) -> ScheduledMessage:
    client_id, receiver, msg, file, due_at, is_held, *details, is_notice, has_later_question = row
    reply_to, is_formatted, button_count, hold_if_answered, letter, is_generated = details
    return ScheduledMessage(
        client_id,
        receiver,
        msg,
        file,
        reply_to=reply_to,
        formatted=bool(is_formatted),
        buttons=read_labels(msg, button_count),
        answered_by_colleague=bool(is_held and hold_if_answered and not is_notice),
        letter=letter and msgspec.json.decode(letter, type=LetterFields),
        generated=bool(is_generated) or msgspec.UNSET,
        customer_wrote_since=bool(has_later_question and not is_notice) or msgspec.UNSET,
        interim=bool(is_notice) or msgspec.UNSET,
        **time_field(due_at, is_held),
    )


@PreparedQuery
def _select_answers(customer: str, limit: int) -> Any:
    table = ScheduledMessageTable
    disabled_at = UserTable.select(UserTable.disabled_at).where(UserTable.name == _author)
    query = table.select(
        _author, table.agent, table.msg, table.due_at, table.is_formatted, _client_id, disabled_at
    ).where(
        table.receiver == customer, case_history.is_scheduled_answer(), table.node.is_null(False)
    )
    query = query.select_extend(table.hold_if_answered)
    return query.order_by(table.due_at).limit(limit)


def list_answers(database: Database, customer: str) -> list[ScheduledAnswer]:
    """List the next `MAX_LISTED_ANSWERS` answers to a customer, earliest first."""
    rows = _select_answers(database, customer, MAX_LISTED_ANSWERS)
    return [
        ScheduledAnswer(
            author,
            agent,
            msg,
            iso_time(due),
            bool(formatted),
            client_id,
            bool(disabled) or msgspec.UNSET,
            bool(yields) or msgspec.UNSET,
        )
        for author, agent, msg, due, formatted, client_id, disabled, yields in rows
    ]


def export_for_person(database: Database, name: str) -> Iterator[dict[str, Any]]:
    """Yield the scheduled messages by and to a person. A forward of their e-mail is neither."""
    table = ScheduledMessageTable
    is_theirs = (_author == name) | table.letter.is_null() | table.after_seq.is_null(False)
    query = table.select(_author, *SUMMARY_COLUMNS, table.is_generated)
    rows = fetch_rows(database, query.where(_involves(name), is_theirs).order_by(table.id))
    for author, client_id, receiver, msg, file, due_at, is_held, is_generated in rows:
        fields = {"author": author, "receiver": receiver, "msg": msg, "clientId": client_id}
        fields |= {"file": file, "dueAt": iso_time(due_at), "held": bool(is_held)}
        yield fields | ({"generated": True} if is_generated else {})


def delete_for_person(database: Database, name: str) -> int:
    return int(ScheduledMessageTable.delete().where(_involves(name)).execute(database))


def _involves(name: str) -> Any:
    return (_author == name) | (ScheduledMessageTable.receiver == name)
