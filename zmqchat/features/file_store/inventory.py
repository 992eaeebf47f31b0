"""Reports where the contents of files are, what is left to move, and what holds it up."""

from collections.abc import Iterator
from typing import Any

import msgspec
from peewee import fn

from zmqchat.config.sections.data import Files
from zmqchat.features.file_store import candidates
from zmqchat.features.file_store.mover import DAY_MS, JOB_NAME
from zmqchat.store.db import bulk, health, nodes
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.health import ServiceId, ServiceKind
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.jobs import restore_hold
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.conversations import FileObjectTable, FileTable
from zmqchat.store.objects import pointers, refill_state
from zmqchat.store.objects.pointers import IS_MOVED, Direction
from zmqchat.store.objects.sealing import Pointer

_IRREGULAR = (
    "the remaining files cannot move, because their chunks are missing or irregular; see the"
    " nodes' logs, and check a backup with zmqchat verify"
)
_UNCONFIRMED = (
    "files.store has changed, and the restore is unconfirmed; run zmqchat files check, and then"
    " zmqchat confirm-restore; on a staging copy, never confirm it"
)
_REFILLING = (
    "the bucket's refill is unfinished; if it has stopped, continue it with zmqchat server backup"
    " restore-files (in containers: daily-backup restore-files)"
)
_JOB = ServiceId(ServiceKind.JOB, JOB_NAME)
_BUCKET_KINDS = (ServiceKind.FILE_STORE, ServiceKind.MOVED_FILES)


class Amount(msgspec.Struct, frozen=True):
    """A number of files or objects, and their size."""

    count: int = 0
    bytes: int = 0


class FileInventory(msgspec.Struct, frozen=True):
    """The result of `zmqchat files status`."""

    store: str | None
    direction: Direction
    in_database: Amount
    in_bucket: Amount
    to_move: Amount
    unused: Amount  # objects
    problems: list[str]


def take_inventory(transactions: Transactions, files: Files) -> FileInventory:
    """Read only the database, so that this also works while the bucket is down."""
    database = transactions.database
    due_before_ms = transactions.now_ms() - files.move_after_days * DAY_MS
    with database.connection_context():
        direction = pointers.read_state(database).direction
        is_left = _is_left_to_move(direction, due_before_ms)
        to_move = measure(database, FileTable, is_left) if files.store else Amount()
        problems = list(_list_failures(database, files.store))
        if files.store and to_move.count:
            problems += _list_obstacles(database, files.store, direction)
            if _are_all_irregular(database, is_left):
                problems.append(_IRREGULAR)
        return FileInventory(
            store=files.store,
            direction=direction,
            in_database=measure(database, FileTable, FileTable.object.is_null()),
            in_bucket=measure(database, FileTable, IS_MOVED),
            to_move=to_move,
            unused=measure(database, FileObjectTable, pointers.is_unused()),
            problems=problems,
        )


def measure(database: Database, table: type[FileTable | FileObjectTable], where: Any) -> Amount:
    query = table.select(fn.COUNT(table.bytes), fn.SUM(table.bytes)).where(where)
    ((count, size),) = fetch_rows(database, query)
    return Amount(count, int(size or 0))


def _is_left_to_move(direction: Direction, due_before_ms: int) -> Any:
    if direction is Direction.DATABASE:
        return IS_MOVED
    return pointers.is_due(due_before_ms) | candidates.is_half_moved()


def _are_all_irregular(database: Database, where: Any) -> bool:
    columns = (FileTable.key, FileTable.object, FileTable.bytes)
    has_files = False
    for _, key, name, size in bulk.scan(database, columns, where):
        if name or not candidates.is_irregular(database, key, Pointer.generate(size)):
            return False
        has_files = True
    return has_files


def describe_wrong_bucket(database: Database, address: str | None) -> str | None:
    recorded = pointers.read_state(database).address
    if not recorded or recorded == address:
        return None
    return f"files.store is {address or 'not set'}, but files were moved to {recorded}"


def _list_failures(database: Database, address: str | None) -> Iterator[str]:
    if pointers.has_pointers(database) and (problem := describe_wrong_bucket(database, address)):
        yield _UNCONFIRMED if address and restore_hold.is_held(database) else problem
    if address is None:
        return
    if refill_state.is_unfinished(database):
        yield _REFILLING
    causes = {
        record.cause
        for (service, _), record in health.read(database).items()
        if record.failing_since is not None and (service == _JOB or service.kind in _BUCKET_KINDS)
    }
    for cause in sorted(causes):
        yield f"a node reports: {cause}; test the bucket with zmqchat files check"


def _list_obstacles(database: Database, address: str, direction: Direction) -> Iterator[str]:
    if restore_hold.is_held(database):
        yield "nothing moves until the restore is confirmed; on a staging copy, never confirm it"
    if not any(node.http for node in nodes.list_registered(database)):
        yield "nothing moves until a node runs"
    unready = pointers.list_unready_nodes(database, address)
    if unready and direction is Direction.BUCKET:
        yield (
            "nothing moves until these nodes run with this files.store:"
            f" {', '.join(unready)}; restart them, or remove a dead one with zmqchat forget"
        )
