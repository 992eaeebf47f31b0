"""Keeps a restore from bringing back erased messages, and from sending an answer twice."""

import contextlib
import sqlite3
from collections.abc import Iterable, Iterator

from msgspec.json import decode

from zmqchat.features.backup.salvage import read_rows
from zmqchat.features.backup.table_copy import Row
from zmqchat.store.channels import receipts
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models.channels import (
    ChannelKeyTable,
    MessengerBacklogTable,
    MessengerMessageTable,
)
from zmqchat.store.models.incoming_mail import IncomingMailTable
from zmqchat.store.outbound.event_queue import claim_all_answers


def read_keys_of_deleted_messages(replaced: Database) -> Iterator[Row]:
    """These must count as received, since channels are read from the backup's position.

    So must messages that their customer has changed, which would return with their original text.
    Damage among the present messages yields no key: one that is taken for deleted would be lost.
    """
    # A temporary database: the keys may not fit into memory, and those of mails have no index.
    with contextlib.closing(sqlite3.connect("")) as scratch:
        scratch.execute("CREATE TABLE present (hash TEXT PRIMARY KEY) WITHOUT ROWID")
        scratch.executemany(
            "INSERT OR IGNORE INTO present VALUES (?)", _read_present_keys(replaced)
        )
        for row in read_rows(replaced, ChannelKeyTable.key_hash):
            if not scratch.execute("SELECT 1 FROM present WHERE hash = ?", row).fetchone():
                yield row


def _read_present_keys(database: Database) -> Iterator[Row]:
    yield from read_rows(database, IncomingMailTable.key_hash)
    table = MessengerMessageTable
    yield from read_rows(database, table.key_hash, where=table.changed_at == 0)
    # These updates are waiting for a download, and so have no message yet.
    for (content,) in read_rows(database, MessengerBacklogTable.content):
        yield (decode(content)["key"],)


def add_keys(transactions: Transactions, keys: Iterable[Row]) -> None:
    with transactions.write():
        for (key_hash,) in keys:
            receipts.add_key(transactions.database, key_hash)


def claim_queued_answers(transactions: Transactions) -> None:
    with transactions.write():
        claim_all_answers(transactions.database)
