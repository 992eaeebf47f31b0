"""Keeps a restore from reviving scheduled messages that were cancelled since the backup."""

from collections.abc import Iterable, Iterator

from zmqchat.features.backup.changes import RepeatedChanges
from zmqchat.features.backup.salvage import read_rows
from zmqchat.features.backup.table_copy import Row
from zmqchat.features.email.letters import holding
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import cancellations
from zmqchat.store.models import CancelledMessageTable, ScheduledMessageTable, fetch_rows


def read_cancelled(database: Database) -> Iterator[Row]:
    return read_rows(database, CancelledMessageTable.key, CancelledMessageTable.at)


def repeat(transactions: Transactions, replaced: Iterable[Row], result: RepeatedChanges) -> None:
    """Ignore the cancellations that the backup knows: such an id was scheduled again."""
    database, table = transactions.database, ScheduledMessageTable
    known: dict[str, int] = dict(read_cancelled(database))
    later = {key: at_ms for key, at_ms in replaced if known.get(key) != at_ms}
    pending = table.select(table.author, table.client_id).where(table.node.is_null(False))
    for author, client_id in fetch_rows(database, pending.order_by(table.id)):
        if cancellations.to_key(author, client_id) in later:
            holding.undo(transactions, author, client_id)
            result.kept.append(f"cancelled: the scheduled message {client_id!r} of {author!r}")
    with transactions.write():
        cancellations.put(database, later)  # for the next restore
