"""Discards forgotten drafts, and deletes the rows of letters that ended long ago."""

from typing import Any

from peewee import fn

from zmqchat.config import Retention
from zmqchat.features.email.letters import rows
from zmqchat.features.email.letters.versions import LetterState
from zmqchat.store.db import believed_date
from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.jobs import restore_hold
from zmqchat.store.models import ScheduledMessageTable, fetch_rows
from zmqchat.store.models.letters import LetterTable
from zmqchat.tasks import PeriodicTask
from zmqchat.web.rest.services import Services

DRAFT_DAYS = 30  # since the last change
ENDED_DAYS = 90  # for this long, a browser that was offline cannot revive a letter
DAY_MS = 24 * 3600 * 1000
EXPIRY_INTERVAL_S = 600.0
EMPTIED = {"content": None, "conversation": None, "agent": ""}


def get_lifetime_ms(periods: Retention) -> int:
    """Return how long an unchanged draft stays, until it expires or retention erases it."""
    return min(DRAFT_DAYS, periods.conversations_days or DRAFT_DAYS) * DAY_MS


def make_task(services: Services) -> PeriodicTask:
    return PeriodicTask(
        "delete old e-mail drafts", lambda: services.store.write(expire), lambda: EXPIRY_INTERVAL_S
    )


def expire(transactions: Transactions) -> None:
    if restore_hold.is_held(transactions.reader):
        return
    _end_lost_holds(transactions)
    table = LetterTable
    now_ms = transactions.now_ms()
    believed_ms = believed_date.read_expiry_time_ms(transactions)
    is_draft = (table.state == str(LetterState.DRAFT)) & ~is_scheduled()
    is_old = table.updated_at < believed_ms - DRAFT_DAYS * DAY_MS
    discarded = {"state": str(LetterState.DISCARDED), "updated_at": now_ms, **EMPTIED}
    RowChange(table, is_draft & is_old, discarded).apply_gradually(transactions)
    is_obsolete = table.content.is_null() & (table.updated_at < believed_ms - ENDED_DAYS * DAY_MS)
    RowChange(table, is_obsolete).apply_gradually(transactions)


def is_scheduled() -> Any:
    """Match the letters that have a scheduled message, and so stay however old they are."""
    table = ScheduledMessageTable
    is_same = (table.author == LetterTable.author) & (table.client_id == LetterTable.client_id)
    return fn.EXISTS(table.select(table.id).where(is_same))


def _end_lost_holds(transactions: Transactions) -> None:
    """Store the state of letters whose hold has expired, or was ended without their record."""
    database = transactions.database
    query = LetterTable.select(LetterTable.author, LetterTable.client_id)
    query = query.where(LetterTable.state == str(LetterState.HELD), ~is_scheduled())
    for author, client_id in fetch_rows(transactions.reader, query):
        with transactions.serialized() as now_ms:
            row = rows.lock(database, now_ms, author, client_id)
            same = query.where(LetterTable.author == author, LetterTable.client_id == client_id)
            if row is None or not same.exists(database):
                continue  # its author has changed it meanwhile
            end = rows.mark_sent if row.state is LetterState.SENT else rows.end_hold
            end(database, now_ms, author, client_id)
