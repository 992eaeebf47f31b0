"""Decides whether the replaced database has a backup's history, and is newer.

Only then does a token that it lacks count as revoked. The audit log is the evidence: the erase key
is the same in all copies of a database, and each restore renews the epoch.
"""

from __future__ import annotations

from collections.abc import Iterator

from zmqchat.features.backup.gaps import CarryOverGap, read_gaps
from zmqchat.features.backup.manifest import Manifest
from zmqchat.features.backup.salvage import read_rows
from zmqchat.features.backup.table_copy import Row, RowReader
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models import AuditTable, fetch_rows

# An erasure changes the other columns.
_ENTRY = (AuditTable.id, AuditTable.at, AuditTable.action)


def read_entries(replaced: Database) -> Iterator[Row]:
    """All of them, since the repeat of an interrupted restore may use another backup."""
    yield (0, 0, "")  # distinguishes an empty log from a carry-over of release 0.8
    yield from read_rows(replaced, *_ENTRY)


def read_backups(replaced: Database) -> Iterator[Row]:
    """Yield the descriptions of the backups that were made of the database."""
    return read_rows(replaced, AuditTable.detail, where=AuditTable.action == "backup")


def find_doubt(copy: Database, manifest: Manifest, read: RowReader) -> str | None:
    """Return why there is no such evidence, if so. ``copy`` must have no new audit entries yet."""
    ((erase_key,),) = read("erase_key")
    if not erase_key:
        return "the replaced database was empty"
    if erase_key != key_values.get(copy, key_values.ERASE_KEY):
        return "the replaced database was new, or unrelated to the backup"
    if not any(read("audit_entries")):
        return "the interrupted restore was begun by an earlier release"
    if (manifest.description,) in read("backups") or _continues_log(copy, read):
        return None
    if CarryOverGap.AUDIT_LOG in read_gaps(read):
        return "the replaced database's audit log is damaged"
    return "the replaced database's audit log does not show that it is newer than the backup"


def _continues_log(copy: Database, read: RowReader) -> bool:
    newest = fetch_rows(copy, AuditTable.select(*_ENTRY).order_by(AuditTable.id.desc()).limit(1))
    entries = iter(read("audit_entries"))
    return any(entry in newest for entry in entries) and next(entries, None) is not None
