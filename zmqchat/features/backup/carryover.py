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
from zmqchat.features.backup.damage import ERASURES_UNREADABLE, find_damage, stop_if_damaged
from zmqchat.features.backup.gaps import GAPS_KIND, CarryOverGap, read_gaps
from zmqchat.features.backup.manifest import Manifest
from zmqchat.features.backup.salvage import require_readable
from zmqchat.features.backup.table_copy import (
    BATCH_ROWS,
    Row,
    RowReader,
    read_used_ids,
    reserve_ids,
)
from zmqchat.store.db import backup_health, health
from zmqchat.store.db.dialects.base import Database, Dialect, as_start_error
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.declarations import FeatureData
from zmqchat.store.models import ConversationTable, fetch_rows
from zmqchat.store.models.health import ServiceHealthTable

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
    gaps: list[CarryOverGap]


def _read_monitored_backups(replaced: Database) -> Iterable[Row]:
    require_readable(replaced, ServiceHealthTable.kind)
    monitored = {service for service, _ in health.read(replaced)}
    return sorted(monitored & {backup_health.LOCAL, backup_health.OFFSITE})


def _read_used_ids(replaced: Database) -> Iterator[Row]:
    used = read_used_ids(replaced)
    valid = [(table, number) for table, number in used.items() if isinstance(number, int)]
    yield from valid
    if len(valid) < len(used):
        raise ValueError("a counter is overwritten")


_Reader = Callable[[Database], Iterable[Row]]

# A restore stops if one of these is damaged. The texts name what is lost.
_REQUIRED: dict[str, tuple[_Reader, str]] = {
    "erase_key": (revocations.read_erase_key, "the key to its erasures"),
    "erasures": (revocations.read_erasures, "its erasures"),
    "sign_outs": (revocations.read_sign_outs, "its sign-outs"),
}
_OPTIONAL: dict[str, dict[CarryOverGap, _Reader]] = {
    "monitored_backups": {CarryOverGap.MONITORED_BACKUPS: _read_monitored_backups},
    "used_ids": {CarryOverGap.USED_IDS: _read_used_ids},
    "deleted_keys": {CarryOverGap.DELETED_MESSAGES: channels.read_keys_of_deleted_messages},
    "erased_addresses": {CarryOverGap.ERASED_ADDRESSES: imports.read_erased_addresses},
    "ended_drafts": {CarryOverGap.DRAFTS: letters.read_ended_drafts},
    "objects": {CarryOverGap.OBJECTS: moved_files.read_known_objects},
    "audit_entries": {CarryOverGap.AUDIT_LOG: history.read_entries},
    "backups": {CarryOverGap.AUDIT_LOG: history.read_backups},
    "disabled": {CarryOverGap.ACCOUNTS: access.read_disabled},
    "password_versions": {CarryOverGap.ACCOUNTS: access.read_password_versions},
    "bot_versions": {CarryOverGap.ACCOUNTS: access.read_bot_versions},
    "revoked_mail_links": {CarryOverGap.MAIL_LINKS: access.read_revoked_mail_links},
    "valid_tokens": {
        CarryOverGap.SCOPED_TOKENS: access.read_scoped_tokens,
        CarryOverGap.SETTING_TOKENS: access.read_setting_tokens,
        CarryOverGap.ONE_TIME_LINKS: access.read_one_time_links,
    },
}


class ReplacedDatabase:
    """Reads the carry-over. Its errors name this database, not the working copy of the backup."""

    def __init__(self, dialect: Dialect, database: Database) -> None:
        self._dialect = dialect
        self._database = database
        self._gaps: set[CarryOverGap] = set()

    def read_current(self, kind: str) -> Iterator[Row]:
        with as_start_error(self._dialect):
            if kind == GAPS_KIND:
                yield from sorted((gap.name,) for gap in self._gaps)
            elif kind in _REQUIRED:
                read, subject = _REQUIRED[kind]
                with stop_if_damaged(self._dialect, f"{subject} cannot be read"):
                    yield from read(self._database)
            else:
                yield from self._read_optional(kind)

    def _read_optional(self, kind: str) -> Iterator[Row]:
        for gap, read in _OPTIONAL[kind].items():
            try:
                yield from read(self._database)
            except Exception as error:
                if not find_damage(error):
                    raise
                self._gaps.add(gap)

    def read_saved(self, kind: str) -> Iterator[Row]:
        number = 0
        with as_start_error(self._dialect), stop_if_damaged(self._dialect, ERASURES_UNREADABLE):
            while batch := self._database.execute_sql(_SELECT, (kind, number)).fetchone():
                yield from map(tuple, msgspec.json.decode(batch[0]))
                number += 1


def save(dialect: Dialect, server: Database) -> None:
    server.execute_sql(_CREATE_TABLE)
    replaced = ReplacedDatabase(dialect, server)
    for kind in (*_REQUIRED, *_OPTIONAL, GAPS_KIND):
        for number, rows in enumerate(peewee.chunked(replaced.read_current(kind), BATCH_ROWS)):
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
    return CarriedOver(erased, carried, read_gaps(read))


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
