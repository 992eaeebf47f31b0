"""Converts conversations from before there were cases, and case entries without ``seq``."""

from typing import Any

from zmqchat.store.migrations import id_ranges, read_now_ms, run_sql

_WEEK_MS = 7 * 24 * 3600 * 1000
_QUEUE = """
UPDATE conversation SET waiting_since = updated_at, is_done = 0
WHERE id = ? AND waiting_since IS NULL AND last_seq = ? AND case_version = ?"""
_UNQUEUED = """
SELECT c.id, c.last_seq, c.case_version
FROM conversation c JOIN message m ON m.conversation_id = c.id AND m.seq = c.last_seq
WHERE c.id BETWEEN ? AND ? AND c.waiting_since IS NULL AND c.updated_at > ?
AND m.author = c.customer AND m.create_time > c.case_version"""
_FILL_SEQS = """
UPDATE case_entry SET seq = COALESCE((
    SELECT seq FROM message
    WHERE conversation_id = case_entry.conversation_id AND create_time <= case_entry.create_time
    ORDER BY seq DESC LIMIT 1
), 0)
WHERE id BETWEEN ? AND ? AND seq IS NULL"""


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    _queue_customers(db)
    for ids in id_ranges(db, "case_entry"):
        run_sql(db, _FILL_SEQS, *ids)


def _queue_customers(db: Any) -> None:
    """Queue those who wrote last, in the past week, before there were cases.

    In a database with the mark, a node has already done this at its start.
    """
    if run_sql(db, "SELECT 1 FROM setting WHERE `key` = 'waits_marked'"):
        return
    since_ms = read_now_ms(db) - _WEEK_MS
    for ids in id_ranges(db, "conversation"):
        for row in run_sql(db, _UNQUEUED, *ids, since_ms):
            run_sql(db, _QUEUE, *row)
    run_sql(db, "REPLACE INTO setting (`key`, value) VALUES ('waits_marked', '1')")
