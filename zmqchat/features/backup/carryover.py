"""The *carry-over*: everything that a restore takes from the database that it replaces.

A restore in steps saves it in a table, since a repeat no longer finds the old rows. That table
exists only during such a restore, and is in no backup. A later release may have to read it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

import msgspec
import peewee

from zmqchat.features.backup import (
    access,
    channels,
    history,
    imports,
    letters,
    moved_files,
    revocations,
)
from zmqchat.features.backup.manifest import Manifest
from zmqchat.features.backup.table_copy import (
    BATCH_ROWS,
    Row,
    RowReader,
    read_used_ids,
    reserve_ids,
)
from zmqchat.store.accounts import bots
from zmqchat.store.db import backup_health, health
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.declarations import FeatureData
from zmqchat.store.models import ConversationTable, fetch_rows

_CREATE_TABLE = """
    CREATE TABLE restore_carryover (
        kind VARCHAR(32) NOT NULL,
        number BIGINT NOT NULL,
        content MEDIUMBLOB NOT NULL,
        PRIMARY KEY (kind, number)
    ) ENGINE=InnoDB
"""
_INSERT = "INSERT INTO restore_carryover VALUES (%s, %s, %s)"
_SELECT = "SELECT content FROM restore_carryover WHERE kind = %s AND number = %s"


class CarriedOver(NamedTuple):
    """What a restore reports of its carry-over."""

    erasures: int
    access: access.CarriedAccess


def _read_monitored_backups(replaced: Database) -> Iterable[Row]:
    monitored = {service for service, _ in health.read(replaced)}
    return sorted(monitored & {backup_health.LOCAL, backup_health.OFFSITE})


_READERS: dict[str, Callable[[Database], Iterable[Row]]] = {
    "monitored_backups": _read_monitored_backups,
    "used_ids": lambda replaced: read_used_ids(replaced).items(),
    "erase_key": revocations.read_erase_key,
    "erasures": revocations.read_erasures,
    "sign_outs": revocations.read_sign_outs,
    "deleted_keys": channels.read_keys_of_deleted_messages,
    "erased_addresses": imports.read_erased_addresses,
    "ended_drafts": letters.read_ended_drafts,
    "objects": moved_files.read_known_objects,
    "audit_entries": history.read_entries,
    "backups": history.read_backups,
    "disabled": access.read_disabled,
    "password_versions": access.read_password_versions,
    "bot_versions": lambda replaced: bots.read_used_versions(replaced).items(),
    "revoked_mail_links": access.read_revoked_mail_links,
    "valid_tokens": access.read_valid_tokens,
}


def read_current(replaced: Database, kind: str) -> Iterable[Row]:
    return _READERS[kind](replaced)


def read_saved(server: Database, kind: str) -> Iterator[Row]:
    number = 0
    while batch := server.execute_sql(_SELECT, (kind, number)).fetchone():
        yield from map(tuple, msgspec.json.decode(batch[0]))
        number += 1


def save(server: Database) -> None:
    server.execute_sql(_CREATE_TABLE)
    for kind, read in _READERS.items():
        for number, rows in enumerate(peewee.chunked(read(server), BATCH_ROWS)):
            with server.atomic():
                server.execute_sql(_INSERT, (kind, number, msgspec.json.encode(rows)))


def delete_saved(server: Database) -> None:
    if "restore_carryover" in server.get_tables():  # IF EXISTS would always need the privilege
        server.execute_sql("DROP TABLE restore_carryover")


def apply(
    transactions: Transactions, manifest: Manifest, read: RowReader, data: FeatureData, desk: str
) -> CarriedOver:
    """Change the working copy of a backup."""
    doubt = history.find_doubt(transactions.database, manifest, read)
    _reset_backup_health(transactions, read("monitored_backups"))
    _reserve_used_ids(transactions, dict(read("used_ids")))
    ((erase_key,),) = read("erase_key")
    erased = revocations.reapply_erasures(transactions, erase_key, read("erasures"), data, desk)
    revocations.add_sign_outs(transactions, read("sign_outs"))
    channels.add_keys(transactions, read("deleted_keys"))
    imports.add_erased_addresses(transactions, read("erased_addresses"))
    letters.end_drafts(transactions, read("ended_drafts"))
    moved_files.add_known_objects(transactions, read("objects"))
    carried = access.CarriedAccess(doubt) if doubt else access.reapply(transactions, read)
    return CarriedOver(erased, carried)


def _reset_backup_health(transactions: Transactions, monitored: Iterable[Row]) -> None:
    """Expect the nightly backups of this machine, not those of the machine that was backed up."""
    backup_health.forget(transactions)
    for service in monitored:
        backup_health.expect(transactions, health.ServiceId(*service))


def _reserve_used_ids(transactions: Transactions, used: dict[str, int]) -> None:
    """Never reuse an id of the replaced database: receivers discard events that they know."""
    # Conversations list deleted labels, whose ids are missing from release 0.3's server backups.
    lists = ConversationTable.select(ConversationTable.labels).distinct()
    with transactions.write():
        rows = fetch_rows(transactions.database, lists)
        labels = [int(label) for (text,) in rows for label in (text or "").split(",") if label]
        reserve_ids(transactions.database, used | {"label": max([used.get("label", 0), *labels])})
