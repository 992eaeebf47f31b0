"""Deletes old data, by the purge rules of the core and of the features.

Rows are deleted in small transactions. After each one, the purge pauses for as long as it took, so
that nodes can write.
"""

import time
from collections.abc import Callable, Sequence
from typing import Any

from zmqchat.config import Retention
from zmqchat.features.privacy.core_data import PURGE_RULES
from zmqchat.store.db import audit_log, bulk
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import OPERATOR, ProgressCallback, Transactions, ignore_progress
from zmqchat.store.declarations import ExpiredRows, FeatureData, PurgeRule, in_order
from zmqchat.store.messages import files
from zmqchat.store.models import fetch_rows

BATCH_ROWS = 1000
UNATTACHED_UPLOADS = "unattached uploads"  # these are deleted regardless of the cutoff
DAY_MS = 24 * 3600 * 1000


def purge(
    transactions: Transactions,
    data: FeatureData,
    *,
    days: int,
    files_only: bool = False,
    dry_run: bool = False,
    pause: Callable[[float], None] = time.sleep,
    report: ProgressCallback = ignore_progress,
) -> dict[str, int]:
    """Delete data older than a number of days; return the number of rows by kind.

    With ``dry_run``, rows are only counted. ``pause`` is called between transactions.
    ``files_only`` selects the rules of ``retention.files_days``.
    """
    cutoff_ms = transactions.now_ms() - days * DAY_MS
    rules = list(in_order(PURGE_RULES, data.purge_rules).values())
    if files_only:
        periods = Retention(files_days=days)
        rules = [
            rule._replace(is_in_summary=True)
            for rule in rules
            if list(rule.days(periods)) != list(rule.days(Retention()))
        ]
    if dry_run:
        database, listed = transactions.database, (rule for rule in rules if rule.is_in_summary)
        rows = {rule.name: count_expired(database, rule, cutoff_ms) for rule in listed}
        return rows | {UNATTACHED_UPLOADS: files.count_unsent(transactions)}
    rows = {}
    for rule in rules:
        row_count = _delete(transactions, rule, cutoff_ms, pause, report)
        if rule.is_in_summary:
            rows[rule.name] = row_count
    files.delete_discarded(transactions)
    rows[UNATTACHED_UPLOADS] = files.delete_unsent(transactions, believes_clock=True)
    counts = ", ".join(f"{count} {kind}" for kind, count in rows.items() if count)
    detail = f"older than {days} days: {counts or 'nothing'}"
    audit_log.record(transactions, AuditEntry("purge", OPERATOR, detail=detail))
    return rows


def count_expired(database: Database, rule: PurgeRule, cutoff_ms: int) -> int:
    return int(rule.model.select().where(rule.older_than(cutoff_ms), rule.counted).count(database))


def _delete(
    transactions: Transactions,
    rule: PurgeRule,
    cutoff_ms: int,
    pause: Callable[[float], None],
    report: ProgressCallback,
) -> int:
    database, expired = transactions.database, rule.older_than(cutoff_ms)
    row_count, last_id = 0, -1
    while ids := next_batch(database, rule, (rule.model.id > last_id) & expired, BATCH_ROWS):
        with bulk.paced(pause), transactions.write() as now_ms:
            row_count += delete_batch(transactions, now_ms, rule, cutoff_ms, ids)
        report(f"deleted {row_count:,} {rule.name}")
        last_id = ids[-1]
    return row_count


def next_batch(database: Database, rule: PurgeRule, where: Any, limit: int) -> list[int]:
    """Return the first matching ids, limited to what one transaction may delete."""
    key = rule.model.id
    query = bulk.select_sizes(rule.model, rule.chars).where(where).order_by(key).limit(limit)
    return next(bulk.batches(fetch_rows(database, query), limit), [])


def delete_batch(
    transactions: Transactions, now_ms: int, rule: PurgeRule, cutoff_ms: int, ids: Sequence[int]
) -> int:
    """Delete expired rows inside a transaction; return how many."""
    # Check the condition again: the customer may have written or returned in the meantime.
    expired = rule.model.id.in_(ids) & rule.older_than(cutoff_ms)
    change = bulk.RowChange(rule.model, expired, rule.values)
    rows = ExpiredRows(transactions, now_ms, ids, change)
    if rule.counted is True:
        return rule.delete(rows)
    count = int(rule.model.select().where(expired, rule.counted).count(transactions.database))
    rule.delete(rows)
    return count
