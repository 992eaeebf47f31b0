"""Announcements to all connected users; nodes poll for new ones."""

from collections.abc import Collection
from typing import Any

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import Announcement, Recipients, iso_time
from zmqchat.protocol.names import is_blank
from zmqchat.store.db import audit_log
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import OPERATOR, Transactions
from zmqchat.store.models import AnnouncementTable, fetch_rows

MAX_BYTES = 2000
# Nodes remember this many recent ids, not just the highest, since ids may commit out of order.
TRACKED_IDS = 50


def add(
    transactions: Transactions, text: str, to: Recipients, *, by: str | None = None
) -> Announcement:
    """Store an announcement, and record its author in the audit log."""
    if is_blank(text):
        raise Refused(ErrorCode.EMPTY_MESSAGE)
    if (size := len(text.encode(errors="replace"))) > MAX_BYTES:
        raise Refused(ErrorCode.MESSAGE_TOO_LARGE, f"{size} bytes; the limit is {MAX_BYTES}")
    text = transactions.mask(text)
    with transactions.write() as now_ms:
        values = {"msg": text, "audience": to, "create_time": now_ms}
        row_id = AnnouncementTable.insert(values).execute(transactions.database)
        entry = AuditEntry("announced", by or OPERATOR, detail=f"to {to}: {text}")
        audit_log.add(transactions, now_ms, entry)
    return Announcement(row_id, text, iso_time(now_ms))


def recent_ids(database: Database) -> list[int]:
    """Return the ids of the last `TRACKED_IDS` announcements, newest first."""
    query = (
        AnnouncementTable.select(AnnouncementTable.id)
        .order_by(AnnouncementTable.id.desc())
        .limit(TRACKED_IDS)
    )
    return [row_id for (row_id,) in fetch_rows(database, query)]


def list_unseen(
    database: Database, seen_ids: Collection[int]
) -> list[tuple[Announcement, Recipients]]:
    """Return the recent announcements that are not in ``seen_ids``, each with its audience."""
    after_id = min(seen_ids) if len(seen_ids) >= TRACKED_IDS else 0
    rows = _select_unseen(database, after_id, [0, *seen_ids])  # NOT IN needs at least one value
    return [
        (Announcement(row_id, msg, iso_time(create_time)), Recipients(audience))
        for row_id, msg, create_time, audience in rows
    ]


@PreparedQuery
def _select_unseen(after_id: int, seen_ids: list[int]) -> Any:
    table = AnnouncementTable
    query = table.select(table.id, table.msg, table.create_time, table.audience)
    return query.where(table.id > after_id, table.id.not_in(seen_ids)).order_by(table.id)
