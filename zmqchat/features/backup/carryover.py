"""The *carry-over*: everything that a restore takes from the database that it replaces.

A restore in steps saves it in a table, since a repeat no longer finds the old rows. That table
exists only during such a restore, and is in no backup. A later release may have to read it.
"""

from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

import msgspec
import peewee

from zmqchat.features.backup import (
    access,
    cancellations,
    channels,
    connections,
    customers,
    history,
    imports,
    letters,
    moved_files,
    receivers,
    revocations,
    sealed_rows,
    staff,
    stored_secrets,
    texts,
)
from zmqchat.features.backup.changes import RepeatedChanges
from zmqchat.features.backup.damage import ERASURES_UNREADABLE, find_damage, stop_if_damaged
from zmqchat.features.backup.gaps import GAPS_KIND, CarryOverGap, read_gaps
from zmqchat.features.backup.manifest import Manifest
from zmqchat.features.backup.salvage import require_readable
from zmqchat.features.backup.sealed_rows import BackupPeople
from zmqchat.features.backup.table_copy import (
    BATCH_ROWS,
    Row,
    RowReader,
    read_used_ids,
    reserve_ids,
)
from zmqchat.protocol.customer_profile import Details, Edits
from zmqchat.store.accounts import bots
from zmqchat.store.db import backup_health, health
from zmqchat.store.db.dialects.base import Database, Dialect, as_start_error
from zmqchat.store.db.records import EndedAccess
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.declarations import FeatureData
from zmqchat.store.jobs import restore_hold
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
_NAMES_KIND = "names"  # see `sealed_rows`
_SELECT = "SELECT content FROM restore_carryover WHERE kind = %s AND number = %s"


class CarriedOver(NamedTuple):
    """What a restore reports of its carry-over."""

    erasures: int
    changes: RepeatedChanges
    gaps: list[CarryOverGap]
    repeat_since_ms: int | None  # see `restore_hold.find_repeat_since`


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
    "cancelled": {CarryOverGap.CANCELLATIONS: cancellations.read_cancelled},
    "objects": {CarryOverGap.OBJECTS: moved_files.read_known_objects},
    "audit_entries": {CarryOverGap.AUDIT_LOG: history.read_entries},
    "backups": {CarryOverGap.AUDIT_LOG: history.read_backups},
    "repeat_since": {CarryOverGap.RESTORE_HOLD: history.read_repeat_since},
    "disabled": {CarryOverGap.ACCOUNTS: access.read_disabled},
    "password_versions": {CarryOverGap.ACCOUNTS: access.read_password_versions},
    "bot_versions": {CarryOverGap.ACCOUNTS: access.read_bot_versions},
    "accounts": {CarryOverGap.ACCOUNTS: staff.read_accounts},
    "factors": {CarryOverGap.FACTORS: staff.read_factors},
    "memberships": {CarryOverGap.MEMBERSHIPS: staff.read_memberships},
    "alert_mails": {CarryOverGap.CONSENTS: staff.read_alert_mails},
    "addresses": {CarryOverGap.MAIL_LINKS: customers.read_addresses},
    "link_access": {CarryOverGap.MAIL_LINKS: customers.read_ended_link_access},
    "unsubscribed": {CarryOverGap.CONSENTS: customers.read_unsubscribed},
    "notice_obstacles": {CarryOverGap.CONSENTS: customers.read_notice_obstacles},
    "shop_blocks": {CarryOverGap.CONSENTS: customers.read_shop_blocks},
    "separations": {CarryOverGap.PERSON_LINKS: customers.read_separations},
    "edited_messages": {CarryOverGap.EDITS: texts.read_edited},
    "secrets": {CarryOverGap.SECRETS: stored_secrets.read_changed},
    "receivers": {CarryOverGap.RECEIVERS: receivers.read_states},
    "connections": {CarryOverGap.RECEIVERS: connections.read_parts},
    _NAMES_KIND: {
        CarryOverGap.ACCOUNTS: sealed_rows.read_names,
        CarryOverGap.MAIL_LINKS: sealed_rows.read_names_with_revoked_links,
    },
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
        if kind != _NAMES_KIND:
            _save_rows(server, kind, replaced.read_current(kind))


def save_names(dialect: Dialect, server: Database) -> None:
    """Call this in the transaction that marks the database as half restored."""
    _save_rows(server, _NAMES_KIND, ReplacedDatabase(dialect, server).read_current(_NAMES_KIND))


def delete_names(server: Database) -> None:
    """Call this in the transaction that removes that mark."""
    server.execute_sql("DELETE FROM restore_carryover WHERE kind = %s", (_NAMES_KIND,))


def _save_rows(server: Database, kind: str, rows: Iterable[Row]) -> None:
    for number, batch in enumerate(peewee.chunked(rows, BATCH_ROWS)):
        with server.atomic():
            server.execute_sql(_INSERT, (kind, number, msgspec.json.encode(batch)))


def delete_saved(server: Database) -> None:
    if "restore_carryover" in server.get_tables():  # IF EXISTS would always need the privilege
        server.execute_sql("DROP TABLE restore_carryover")


def apply(
    transactions: Transactions, manifest: Manifest, read: RowReader, data: FeatureData, desk: str
) -> CarriedOver:
    """Change the working copy of a backup."""
    doubt = history.find_doubt(transactions.database, manifest, read)
    since_ms = history.find_repeat_since(transactions.database, manifest, read, doubt)
    if since_ms is not None:
        restore_hold.require_repeat(transactions, since_ms)
    _reset_backup_health(transactions, read("monitored_backups"))
    _reserve_used_ids(transactions, dict(read("used_ids")))
    ((erase_key,),) = read("erase_key")
    erased = revocations.reapply_erasures(transactions, erase_key, read("erasures"), data, desk)
    revocations.add_sign_outs(transactions, read("sign_outs"))
    channels.add_keys(transactions, read("deleted_keys"))
    imports.add_erased_addresses(transactions, read("erased_addresses"))
    moved_files.add_known_objects(transactions, read("objects"))
    changes = RepeatedChanges(doubt)
    if doubt is None:
        names = sorted({name for (name,) in read(_NAMES_KIND)})
        people = BackupPeople(transactions, sealed_rows.readmit(transactions, names))
        _repeat_account_changes(transactions, read, people, changes)
        _repeat_customer_changes(transactions, read, people, changes)
        cancellations.repeat(transactions, read("cancelled"), changes)
    letters.end_drafts(transactions, read("ended_drafts"))  # a cancelled letter has become a draft
    return CarriedOver(erased, changes, read_gaps(read), since_ms)


def _repeat_account_changes(
    transactions: Transactions, read: RowReader, people: BackupPeople, result: RepeatedChanges
) -> None:
    valid = {key for (key,) in read("valid_tokens")}
    later = dict(people.unseal(read("accounts"), staff.LaterAccount))
    factors = list(people.unseal(read("factors"), staff.LaterFactor))
    secrets, states = list(read("secrets")), list(read("receivers"))
    parts = list(read("connections"))
    versions, gaps = people.resolve(read("password_versions")), read_gaps(read)
    access.revoke_tokens(transactions, valid, gaps, result)
    with transactions.write() as now_ms:
        bots.skip_versions(transactions.database, dict(read("bot_versions")))
        stored_secrets.replace(transactions, now_ms, secrets, result)
        with_secret = {name for name, *_ in secrets}
        is_complete = CarryOverGap.RECEIVERS not in gaps
        receivers.switch_off(
            transactions, now_ms, states, with_secret, result, is_complete=is_complete
        )
        if is_complete:
            connections.disconnect(transactions, now_ms, parts, result)
        sign_ins = access.AccessChanges(transactions, now_ms, result)
        team = staff.StaffChanges(transactions, now_ms, result)
        sign_ins.raise_versions(versions)
        team.replace_credentials(later)
        if CarryOverGap.FACTORS not in gaps:
            team.replace_factors(later, factors)
        # In this order, the last admin is one who is still on the team, if there is any.
        sign_ins.disable(people.resolve(read("disabled")), versions)
        team.lower_roles(later)
        team.lower_memberships(people.unseal(read("memberships"), tuple[str, staff.Membership]))
        team.update_profiles(later)
        team.stop_alert_mails(people.unseal(read("alert_mails"), bool))


def _repeat_customer_changes(
    transactions: Transactions, read: RowReader, people: BackupPeople, result: RepeatedChanges
) -> None:
    with transactions.write() as now_ms:
        changes = customers.CustomerChanges(transactions, now_ms, result)
        changes.correct_addresses(people.unseal(read("addresses"), tuple[Details, Edits]))
        changes.end_link_access(people.unseal(read("link_access"), EndedAccess))
        changes.unsubscribe(read("unsubscribed"))
        changes.stop_notices(read("notice_obstacles"))
        changes.block_shop(people.unseal(read("shop_blocks"), int))
        changes.separate(people.unseal(read("separations"), str))
        edited = people.unseal(read("edited_messages"), texts.LaterText)
        texts.repeat_edits(transactions, now_ms, edited, result)


def _reset_backup_health(transactions: Transactions, monitored: Iterable[Row]) -> None:
    """Expect the nightly backups of this machine, not those of the machine that was backed up."""
    backup_health.forget(transactions)
    for service in monitored:
        backup_health.expect(transactions, health.ServiceId(*service))


def _reserve_used_ids(transactions: Transactions, used: dict[str, int]) -> None:
    """Never reuse an id of the replaced database: receivers discard events that they know."""
    # Conversations list deleted labels, whose ids are missing from old server backups.
    lists = ConversationTable.select(ConversationTable.labels).distinct()
    with transactions.write():
        rows = fetch_rows(transactions.database, lists)
        labels = [int(label) for (text,) in rows for label in (text or "").split(",") if label]
        reserve_ids(transactions.database, used | {"label": max([used.get("label", 0), *labels])})
