"""Compares a client's position in a conversation with the stored history.

A database that was restored without a change of the epoch gives the seqs of lost messages to new
ones. Only their ids tell them apart. The statements are plain SQL, because they run for every
reconnect and every poll.
"""

from collections.abc import Collection

from zmqchat.protocol.client_events import Position
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.ids import format_id
from zmqchat.store.db.paging import batched

_MESSAGES = "conversation c JOIN message m ON m.conversation_id = c.id"


def is_contradicted(database: Database, conversation: str, head: int, position: Position) -> bool:
    """Whether the history ends before a position, or has another message there.

    A missing message proves nothing, since it may have been purged.
    """
    if head < position.seq:
        return True
    if not position.id:
        return False
    return find_id(database, conversation, position.seq) not in ("", position.id)


def find_id(database: Database, conversation: str, seq: int) -> str:
    """Return the id of a message, or "" if there is none."""
    sql = f"SELECT m.id FROM {_MESSAGES} WHERE c.customer = ? AND m.seq = ?"  # noqa: S608 - a constant
    row = database.execute_sql(sql.replace("?", database.param), (conversation, seq)).fetchone()
    return format_id(row[0]) if row else ""


def find_newest_ids(
    database: Database, conversations: Collection[str]
) -> dict[tuple[str, int], str]:
    """Return the id of each conversation's newest message, by conversation and seq."""
    ids: dict[tuple[str, int], str] = {}
    for batch in batched(conversations):
        where = f"m.seq = c.last_seq AND c.customer IN ({', '.join([database.param] * len(batch))})"
        sql = f"SELECT c.customer, m.seq, m.id FROM {_MESSAGES} WHERE {where}"  # noqa: S608 - placeholders only
        for name, seq, message_id in database.execute_sql(sql, batch).fetchall():
            ids[name, seq] = format_id(message_id)
    return ids
