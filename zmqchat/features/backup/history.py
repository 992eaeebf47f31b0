"""Decides whether the replaced database has a backup's history, and is newer.

Only then does a token that it lacks count as revoked. The audit log is the evidence: the erase key
is the same in all copies of a database, and each restore renews the epoch.
"""

from collections.abc import Iterator

from peewee import fn

from zmqchat.features.backup.gaps import CarryOverGap, read_gaps
from zmqchat.features.backup.manifest import Manifest
from zmqchat.features.backup.salvage import read_rows
from zmqchat.features.backup.table_copy import Row, RowReader
from zmqchat.protocol.client_events import parse_iso_time
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.jobs import restore_hold
from zmqchat.store.models import AuditTable, ConversationTable, SettingTable, fetch_rows

# An erasure changes the other columns.
_ENTRY = (AuditTable.id, AuditTable.at, AuditTable.action)


def read_entries(replaced: Database) -> Iterator[Row]:
    """All of them, since the repeat of an interrupted restore may use another backup."""
    return read_rows(replaced, *_ENTRY)


def read_backups(replaced: Database) -> Iterator[Row]:
    """Yield the descriptions of the backups that were made of the database, or restored to it."""
    is_named = AuditTable.action.in_(["backup", "restore"])
    return read_rows(replaced, AuditTable.detail, where=is_named)


def find_doubt(copy: Database, manifest: Manifest, read: RowReader) -> str | None:
    """Return why there is no such evidence, if so. ``copy`` must have no new audit entries yet."""
    ((erase_key,),) = read("erase_key")
    if not erase_key:
        return "the replaced database was empty"
    if erase_key != key_values.get(copy, key_values.ERASE_KEY):
        return "the replaced database was new, or unrelated to the backup"
    if not any(read("accounts")):
        return "the interrupted restore was begun by an earlier release"
    if (manifest.description,) in read("backups") or _continues_log(copy, read):
        return None
    if CarryOverGap.AUDIT_LOG in read_gaps(read):
        return "the replaced database's audit log is damaged"
    return "the replaced database's audit log does not show that it is newer than the backup"


def read_repeat_since(replaced: Database) -> Iterator[Row]:
    is_key = SettingTable.key == restore_hold.REPEAT_SINCE_KEY
    return ((int(value),) for (value,) in read_rows(replaced, SettingTable.value, where=is_key))


def find_repeat_since(
    copy: Database, manifest: Manifest, read: RowReader, doubt: str | None
) -> int | None:
    """Return the time from which erasures are unknown, if any. Call it right after `find_doubt`."""
    # An unconfirmed restore passes its time on: repeating it finds evidence, but no erasures.
    times = [restore_hold.find_repeat_since(copy)]
    if doubt is None:
        times += [since_ms for (since_ms,) in read("repeat_since")]
    else:
        times.append(_find_last_change(copy, manifest))
    return min((one for one in times if one is not None), default=None)


def _find_last_change(copy: Database, manifest: Manifest) -> int:
    """The data can be much older than its backup, as with a provider's copy of the database."""
    columns = (AuditTable.at, ConversationTable.updated_at)
    last_ms: int = max(one.model.select(fn.MAX(one)).scalar(copy) or 0 for one in columns)
    if manifest.is_plain:
        return last_ms
    made_ms = parse_iso_time(manifest.made_at)
    return min(last_ms or made_ms, made_ms)


def _continues_log(copy: Database, read: RowReader) -> bool:
    newest = fetch_rows(copy, AuditTable.select(*_ENTRY).order_by(AuditTable.id.desc()).limit(1))
    entries = iter(read("audit_entries"))
    return any(entry in newest for entry in entries) and next(entries, None) is not None
