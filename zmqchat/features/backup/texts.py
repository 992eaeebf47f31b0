"""Keeps messages withdrawn or edited after a restore."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from zmqchat.features.backup.changes import RepeatedChanges
from zmqchat.features.backup.salvage import read_rows
from zmqchat.features.backup.sealed_rows import seal
from zmqchat.features.backup.table_copy import Row
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import edits
from zmqchat.store.messages.conversations import message_rows
from zmqchat.store.messages.edits import ImportedEdit
from zmqchat.store.models import MessageEditTable, MessageTable

# With the message's id, since a purged conversation starts its seqs again.


class LaterText(NamedTuple):
    """A message's latest version."""

    message_id: int
    edit: ImportedEdit


def read_edited(replaced: Database) -> Iterator[Row]:
    return seal(replaced, _read_edited(replaced))


def _read_edited(replaced: Database) -> Iterator[tuple[str, LaterText]]:
    table = MessageEditTable
    ids = {message for (message,) in read_rows(replaced, table.message)}
    for batch in batched(sorted(ids)):
        for row in message_rows(replaced, MessageTable.id.in_(batch), MessageTable.id):
            text = None if row.is_withdrawn else row.msg
            formatted = None if row.is_formatted is None else bool(row.is_formatted)
            edit = ImportedEdit(row.seq, text, formatted, row.version, row.edit_time or 0)
            yield row.conversation, LaterText(row.id, edit)


def repeat_edits(
    transactions: Transactions,
    now_ms: int,
    later: Iterable[tuple[str, LaterText]],
    result: RepeatedChanges,
) -> None:
    for name, (message_id, edit) in later:
        old = edits.find_outdated(transactions.database, name, edit)
        if old is not None and old.id == message_id:
            edits.repeat(transactions, now_ms, name, edit)
            change = "withdrawn" if edit.text is None else "edited"
            result.kept.append(f"{change}: message {edit.seq} in the conversation of {name!r}")
