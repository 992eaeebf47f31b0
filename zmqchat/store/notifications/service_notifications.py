"""The admins' notifications about services that have a problem: one per admin and outage.

They have a table of their own, since every other notification is about a conversation.
"""

import collections
from collections.abc import Collection, Mapping
from typing import Any, NamedTuple

from zmqchat.protocol.client_events import Role, iso_time
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.health import RECEIVING_KINDS, ServiceId, ServiceKind
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import ServiceNotificationTable, UserTable, fetch_rows
from zmqchat.store.notifications.bell import BellItem

KIND = "service"
# A service that breaks again within this time is still in the same outage.
SAME_OUTAGE_MS = 3600 * 1000
# Clients identify notifications by the id of a case entry. These ids are beyond all of those, and
# still exact in JavaScript.
_FIRST_ENTRY = 2**52
# These have their own title.
_REASONS = (*RECEIVING_KINDS, ServiceKind.DISK, ServiceKind.BACKUP, ServiceKind.DATE)

_IS_ADMIN = (UserTable.role == Role.ADMIN.value) & UserTable.disabled_at.is_null()


class Changes(NamedTuple):
    """The writes that bring the notifications up to date. The lists hold row ids."""

    expired: list[int]
    resolved: list[int]
    reopened: list[int]
    added: list[tuple[int, ServiceId, str]]  # the admin's row id, the service and its name


def plan(database: Database, problems: Mapping[ServiceId, str], now_ms: int) -> Changes:
    """Compare the notifications with the services that have a problem, given with their names."""
    changes, notified = Changes([], [], [], []), set()
    for row, owner, kind, item, resolved_at in _select_all(database):
        service = ServiceId(kind, item)
        if resolved_at is not None and resolved_at + SAME_OUTAGE_MS <= now_ms:
            changes.expired.append(row)
            continue
        notified.add((owner, service))
        if resolved_at is None and service not in problems:
            changes.resolved.append(row)
        elif resolved_at is not None and service in problems:
            changes.reopened.append(row)
    if problems:
        changes.added.extend(
            (admin, service, name)
            for (admin,) in fetch_rows(database, UserTable.select(UserTable.id).where(_IS_ADMIN))
            for service, name in problems.items()
            if (admin, service) not in notified
        )
    return changes


@PreparedQuery
def _select_all() -> Any:
    table = ServiceNotificationTable
    return table.select(table.id, table.owner, table.kind, table.item, table.resolved_at)


def apply(transactions: Transactions, changes: Changes) -> None:
    """Store the changes. Several nodes may do so at once, with the same result."""
    table, database = ServiceNotificationTable, transactions.database
    with transactions.write() as now_ms:
        table.delete().where(table.id.in_(changes.expired)).execute(database)
        table.update(resolved_at=now_ms).where(table.id.in_(changes.resolved)).execute(database)
        table.update(resolved_at=None).where(table.id.in_(changes.reopened)).execute(database)
        for admin, service, name in changes.added:
            # The admin may have been erased since the changes were planned.
            if UserTable.select().where(UserTable.id == admin).exists(database):
                insert = table.insert(owner=admin, name=name, at=now_ms, **service._asdict())
                insert.on_conflict_ignore().execute(database)


def _select(*columns: Any) -> Any:
    table = ServiceNotificationTable
    return table.select(*columns).join(UserTable).where(table.resolved_at.is_null(), _IS_ADMIN)


def list_items(database: Database, user: str) -> list[BellItem]:
    """List an admin's notifications about problems that still exist."""
    table = ServiceNotificationTable
    query = _select(table.id, table.kind, table.name, table.at, table.read_at)
    return [
        BellItem(
            entry=_FIRST_ENTRY + row,
            kind=KIND,
            conversation="",
            customer_name="",
            author="",
            author_name="",
            picture=None,
            team="",
            text=name,
            time=iso_time(at_ms),
            read=read_at is not None,
            reason=kind if kind in _REASONS else None,
        )
        for row, kind, name, at_ms, read_at in fetch_rows(
            database, query.where(UserTable.name == user)
        )
    ]


@PreparedQuery
def _select_unread() -> Any:
    table = ServiceNotificationTable
    return _select(UserTable.name, table.id, table.at).where(table.read_at.is_null())


def get_unread_states(database: Database) -> Mapping[str, set[tuple[int, int]]]:
    """Return the entry id and time of each admin's unread notifications."""
    unread = collections.defaultdict(set)
    for user, row, at_ms in _select_unread(database):
        unread[user].add((_FIRST_ENTRY + row, at_ms))
    return unread


def mark_read(transactions: Transactions, user: str, entries: Collection[int]) -> None:
    table = ServiceNotificationTable
    if rows := [entry - _FIRST_ENTRY for entry in entries if entry > _FIRST_ENTRY]:
        is_own = table.owner.in_(UserTable.select(UserTable.id).where(UserTable.name == user))
        with transactions.write() as now_ms:
            update = table.update(read_at=now_ms).where(table.id.in_(rows), is_own)
            update.execute(transactions.database)
