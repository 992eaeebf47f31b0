"""Deletes unused objects, for `zmqchat files prune`.

The names come from the database, never from a listing of the bucket, so an empty or unrelated
database deletes nothing.
"""

from collections.abc import Iterator
from typing import Any, NamedTuple

from peewee import fn

from zmqchat.errors import StartError
from zmqchat.features.file_store.inventory import Amount, describe_wrong_bucket, measure
from zmqchat.features.file_store.mover import DAY_MS
from zmqchat.store.db import audit_log, believed_date, bulk
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import OPERATOR, Transactions
from zmqchat.store.jobs import restore_hold
from zmqchat.store.models.conversations import FileObjectTable
from zmqchat.store.objects import pointers, refill_state
from zmqchat.store.objects.bucket import Bucket
from zmqchat.store.objects.sealing import Pointer

SHARED_DAYS = 30  # for so long, an unknown object shows that another database uses the bucket


class PrunePlan(NamedTuple):
    """The unused objects that are old enough to be deleted, and the ``newer`` ones."""

    old: Amount
    newer: Amount
    used_until_ms: int  # no later copy of the database points to an old one


def make_plan(transactions: Transactions, bucket: Bucket, days: int) -> PrunePlan:
    database, table = transactions.database, FileObjectTable
    _refuse_doubtful_database(transactions, bucket.address)
    _refuse_shared_bucket(transactions, bucket)
    pointers.mark_unused(transactions)
    expiry_ms = believed_date.read_expiry_time_ms(transactions)
    limit_ms = max(pointers.CLAIMED, expiry_ms - days * DAY_MS)
    is_old = _is_unused_since(limit_ms)
    with database.connection_context():
        newest_ms = table.select(fn.MAX(table.unused_since)).where(is_old).scalar(database)
        return PrunePlan(
            old=measure(database, table, is_old),
            newer=measure(database, table, pointers.is_unused() & (table.unused_since > limit_ms)),
            used_until_ms=newest_ms or limit_ms,
        )


def prune(transactions: Transactions, bucket: Bucket, plan: PrunePlan) -> Iterator[int]:
    """Delete the plan's objects, and yield the size of each."""
    _refuse_doubtful_database(transactions, bucket.address)  # the prompt may have waited for long
    # A claim is final, so first check that deleting works. No file has this name.
    bucket.delete(Pointer.generate(0).name)
    entry = AuditEntry("files_prune", OPERATOR, detail=f"objects: {plan.old.count}")
    audit_log.record(transactions, entry)
    columns = (FileObjectTable.name, FileObjectTable.bytes)
    rows = bulk.scan(transactions.reader, columns, _is_unused_since(plan.used_until_ms))
    for _, name, size in rows:
        if pointers.claim_unused(transactions, name):
            bucket.delete(name)
            pointers.forget(transactions, name)
            yield size


def _is_unused_since(time_ms: int) -> Any:
    return (FileObjectTable.unused_since <= time_ms) & pointers.is_unused()


def _refuse_doubtful_database(transactions: Transactions, address: str) -> None:
    if refill_state.is_running(transactions):
        raise StartError("cannot prune while the bucket is being refilled")
    database = transactions.database
    with database.connection_context():
        if restore_hold.is_held(database):
            raise StartError(
                "cannot prune while a restore is unconfirmed: if this is a copy, the live database"
                " may still use these objects"
            )
        if problem := describe_wrong_bucket(database, address):
            raise StartError(f"cannot prune: {problem}")


def _refuse_shared_bucket(transactions: Transactions, bucket: Bucket) -> None:
    """A cloned database looks like the live one, but lacks the objects that were moved since."""
    since_ms = believed_date.read_expiry_time_ms(transactions) - SHARED_DAYS * DAY_MS
    for name, _ in bucket.list_objects(since_ms):
        record = FileObjectTable.select().where(FileObjectTable.name == name)
        if not record.exists(transactions.reader):  # a mover stores it before the object
            raise StartError(
                f"cannot prune: object {name} was written in the last {SHARED_DAYS} days, but not"
                " by this database; if this is a copy, prune from the live one; after a restore or"
                f" a change of bucket, wait {SHARED_DAYS} days"
            )
