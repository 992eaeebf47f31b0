"""Reads the changes of a conversation for a customer who polls."""

import msgspec

from zmqchat.protocol.client_events import Message, Position
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import first_page
from zmqchat.store.db.records import EDIT_LOOK_BACK_MS
from zmqchat.store.db.visibility import UNRESTRICTED
from zmqchat.store.messages import conversations, earlier_texts, positions

MAX_CHANGES = 50  # of each kind; a client that has missed more loads the history instead


class ConversationChanges(msgspec.Struct, rename="camel"):
    """New and edited messages, and the read marks. Edits can be repeated."""

    up_to: int = 0
    customer_read_seq: int = 0
    desk_read_seq: int = 0
    messages: list[Message] = msgspec.field(default_factory=list)
    edits: list[Message] = msgspec.field(default_factory=list)
    complete: bool = False
    up_to_id: str = ""
    contradicted: bool = False


def read(
    database: Database, conversation: str, position: Position | None, since_ms: int
) -> ConversationChanges:
    """Without ``position``, return only the one to start from."""
    changes = ConversationChanges()
    for state in conversations.get_states(database, [conversation]):
        changes = ConversationChanges(state.last_seq, state.customer_read_seq, state.desk_read_seq)
        changes.up_to_id = positions.find_id(database, conversation, state.last_seq)
    if position is None:
        return changes
    if position != Position(changes.up_to, changes.up_to_id):
        changes.contradicted = positions.is_contradicted(
            database, conversation, changes.up_to, position
        )
    after = position.seq
    if changes.contradicted or changes.up_to - after > MAX_CHANGES:
        return changes
    messages: list[Message] = []
    if count := changes.up_to - after:
        messages = conversations.read_page(
            database, conversation, after=after, limit=count
        ).messages
    ids = _list_edited_ids(database, conversation, since_ms - EDIT_LOOK_BACK_MS)
    edited = earlier_texts.read_messages(database, ids, UNRESTRICTED) if ids else []
    edits, has_more_edits = first_page(edited, MAX_CHANGES)
    if has_more_edits or len(messages) < count:
        return changes
    return msgspec.structs.replace(changes, messages=messages, edits=edits, complete=True)


def _list_edited_ids(database: Database, conversation: str, since_ms: int) -> list[int]:
    # Plain SQL, because building a peewee query would be most of an idle poll's cost.
    sql = (
        "SELECT DISTINCT e.message_id FROM conversation c"
        " JOIN message_edit e ON e.conversation_id = c.id"
        " WHERE c.customer = ? AND e.at >= ? LIMIT ?"
    )
    values = (conversation, since_ms, MAX_CHANGES + 1)
    cursor = database.execute_sql(sql.replace("?", database.param), values)
    return [message_id for (message_id,) in cursor.fetchall()]
