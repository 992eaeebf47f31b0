"""After a conflict between tabs, two letters name the same uploads. Each can be sent only once."""

from collections.abc import Sequence

from peewee import fn

from zmqchat.chat.sessions.event_filter import may_access
from zmqchat.features.email.answers.letter_size import MAX_FILES
from zmqchat.features.email.redirect import file_copies
from zmqchat.protocol.client_events import File
from zmqchat.store.database import Store
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import Draft
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.messages import files
from zmqchat.store.models import FileTable, ScheduledMessageTable, fetch_rows


async def copy_taken(
    store: Store, viewer: Viewer, draft: Draft, keys: Sequence[str]
) -> tuple[str, ...]:
    """Return the keys, with a copy for each upload that another letter has taken."""
    taken = await store.read(_list_taken, draft.author, keys) if keys else []
    copies: dict[str, str] = {}
    for place, file in taken:
        if place != draft.author and not await may_access(store, viewer, place):
            continue
        (copy,) = await file_copies.prepare(store, place, [file])
        if isinstance(copy, File):
            await store.write(_assign, draft, copy.id)
            copies[file.id] = copy.id
    return tuple(copies.get(key, key) for key in keys)


def _list_taken(database: Database, author: str, keys: Sequence[str]) -> list[tuple[str, File]]:
    """List those of an author's files that are sent or held, each with its conversation."""
    table = ScheduledMessageTable
    holders = table.select().where(
        table.author == author, fn.INSTR(table.letter, FileTable.key) > 0
    )
    query = FileTable.select(FileTable.conversation, FileTable.key).where(
        FileTable.key.in_(keys),
        FileTable.uploader == author,
        FileTable.message.is_null(False) | fn.EXISTS(holders),
    )
    rows = fetch_rows(database, query.limit(MAX_FILES))
    found = [(place, files.find(database, place, key)) for place, key in rows]
    return [(place, stored.file) for place, stored in found if stored]


def _assign(transactions: Transactions, draft: Draft, key: str) -> None:
    update = FileTable.update(conversation=draft.conversation, uploader=draft.author)
    with transactions.write():
        update.where(FileTable.key == key).execute(transactions.database)
