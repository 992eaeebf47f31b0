"""The edit history: the earlier texts of messages, and the list of edited messages."""

from collections.abc import Collection
from typing import Any, NamedTuple

from peewee import fn

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import MAX_NUMBER, EarlierText, Message, iso_time
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.rows import MessageRow
from zmqchat.store.db.visibility import Viewer, visible
from zmqchat.store.messages.conversations import message_rows
from zmqchat.store.models import ConversationTable, MessageEditTable, MessageTable, fetch_rows


class EditRef(NamedTuple):
    """Identifies an edit, without its text."""

    conversation: str
    message: int
    version: int  # the message's version after the edit
    at_ms: int


def read(database: Database, message_ids: Collection[int]) -> dict[int, list[EarlierText]]:
    """Return the earlier texts by message id, oldest first; a message with none is omitted."""
    edit = MessageEditTable
    query = edit.select(edit.message, edit.version, edit.msg, edit.file_name, edit.at)
    query = query.where(edit.msg != "")  # see `delete_texts`
    history: dict[int, list[EarlierText]] = {}
    for batch in batched(message_ids):
        rows = fetch_rows(database, query.where(edit.message.in_(batch)).order_by(edit.version))
        for message, version, msg, file_name, at_ms in rows:
            history.setdefault(message, []).append(
                EarlierText(version, msg, file_name, iso_time(at_ms))
            )
    return history


def read_by_seq(database: Database, conversation: str, seq: int) -> list[EarlierText]:
    message_id = get_message(database, conversation, seq).id
    return read(database, [message_id]).get(message_id, [])


def delete_texts(database: Database, message_id: int) -> None:
    """Delete a message's earlier texts and file names, but keep the record of its edits."""
    emptied = MessageEditTable.update(msg="", file_name=None)
    emptied.where(MessageEditTable.message == message_id).execute(database)


def get_message(database: Database, conversation: str, seq: int) -> MessageRow:
    """Return a message, or raise `Refused`."""
    where = (ConversationTable.customer == conversation) & (MessageTable.seq == seq)
    for row in message_rows(database, where, None):
        return row
    raise Refused(ErrorCode.NOT_FOUND, f"there is no message {seq} in {conversation!r}")


def read_messages(database: Database, ids: Collection[int], viewer: Viewer) -> list[Message]:
    """Return the current versions of those messages that the viewer may see."""
    where = MessageTable.id.in_(ids) & visible(viewer)
    return [row.to_message() for row in message_rows(database, where, MessageTable.id)]


def edited_since(database: Database, since_ms: int, limit: int | None = None) -> list[EditRef]:
    """List the last edit of each message that was edited since ``since_ms``, newest first.

    Readers send only the current text, so ``limit`` counts messages and not their versions.
    Polls must use `EDIT_LOOK_BACK_MS`.
    """
    rows = _select_edited(database, since_ms, MAX_NUMBER if limit is None else limit)
    return [EditRef(*row) for row in rows]


@PreparedQuery
def _select_edited(since_ms: int, limit: int) -> Any:
    edit, later = MessageEditTable, MessageEditTable.alias()
    is_later = (later.message == edit.message) & (later.version > edit.version)
    is_last = ~fn.EXISTS(later.select(later.id).where(is_later))
    query = edit.select(ConversationTable.customer, edit.message, edit.version + 1, edit.at)
    query = query.join(ConversationTable).where(edit.at >= since_ms, is_last)
    return query.order_by(edit.at.desc()).limit(limit)


def list_edited_ids(database: Database, conversation: str, seq: int, limit: int) -> list[int]:
    """List the ids of a conversation's edited messages up to a seq, newest first.

    This runs for each client that reconnects, so it avoids the cost of building a peewee query.
    """
    sql = (
        "SELECT e.message_id FROM conversation c JOIN message_edit e ON e.conversation_id = c.id"
        " WHERE c.customer = ? AND e.version = 0"
        " AND (SELECT seq FROM message WHERE id = e.message_id) <= ? ORDER BY e.id DESC LIMIT ?"
    )
    cursor = database.execute_sql(sql.replace("?", database.param), (conversation, seq, limit))
    return [message_id for (message_id,) in cursor.fetchall()]
