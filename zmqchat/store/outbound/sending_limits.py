"""Decides whether a mail provider has room for a notice. All nodes share these records.

Notices wait while personal mail awaits a retry. After a daily limit, they use at most half of
what the provider had accepted in the day before it, in any 24 hours.

That applies only to a daily limit: one that says so, or that lets nothing through for `TRIAL_MS`.
A limit per minute or per hour only delays notices.
"""

from typing import Any, NamedTuple

from peewee import fn

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery, insert_row
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.declarations import TimeColumn
from zmqchat.store.models.sending_limits import AcceptedMailTable, SendingLimitTable
from zmqchat.store.outbound.event_queue import MAX_BACKOFF_MS, MAX_NOTICE_AGE_MS

DAY_MS = 24 * 3600 * 1000
TRIAL_MS = 2 * 3600 * 1000
# A limit that allowed fewer e-mails says nothing about the quota: other programs have used it up.
MIN_DAILY_MAILS = 20
LIMIT_LIFETIME_MS = MAX_NOTICE_AGE_MS
RETRY_WAIT_MS = MAX_BACKOFF_MS + 120_000  # by then, refused mail has had its next attempt
FOLLOW_UP_MS = 5000  # after personal mail is accepted, the rest of it is retried in this time

STORED_TIMES = (
    TimeColumn(AcceptedMailTable.at),
    TimeColumn(SendingLimitTable.reached_at),
    TimeColumn(SendingLimitTable.notices_due_at, RETRY_WAIT_MS),
)


class _Limit(NamedTuple):
    """A row of `SendingLimitTable`, with 0 for null."""

    reached_at: int = 0
    accepted: int = 0
    notices_due_at: int = 0
    is_daily: int = 0

    def applies(self, now_ms: int) -> bool:
        is_recent = now_ms < self.reached_at + LIMIT_LIFETIME_MS
        return bool(self.is_daily) and self.accepted >= MIN_DAILY_MAILS and is_recent


def has_room_for_notice(database: Database, provider: str, now_ms: int) -> bool:
    limit = _read(database, provider)
    if now_ms < limit.notices_due_at:
        return False
    if not limit.applies(now_ms):
        return True
    notices = _count(database, provider, now_ms - DAY_MS, only_notices=True)
    return notices < limit.accepted // 2


def has_accepted_after(database: Database, provider: str, at_ms: int) -> bool:
    """Whether the provider has accepted an e-mail whose submission began after this time."""
    return _count(database, provider, at_ms) > 0


def record_accepted(
    transactions: Transactions, provider: str, started_ms: int, *, is_notice: bool
) -> None:
    database = transactions.database
    with transactions.write() as now_ms:
        _delete_expired.defer(database, now_ms - DAY_MS)
        values = {"provider": provider, "at": started_ms, "is_notice": is_notice}
        insert_row(database, AcceptedMailTable, values)
        if not is_notice and _read(database, provider).notices_due_at > now_ms + FOLLOW_UP_MS:
            _update(database, provider, notices_due_at=now_ms + FOLLOW_UP_MS)


def record_refused(
    transactions: Transactions,
    provider: str,
    *,
    holds_notices: bool,
    is_limit: bool,
    names_day: bool,
) -> None:
    """Record a refusal. It ``holds_notices`` if it concerns personal mail that is retried."""
    database = transactions.database
    with transactions.write() as now_ms:
        SendingLimitTable.insert(provider=provider).on_conflict_ignore().execute(database)
        if holds_notices:
            _update(database, provider, notices_due_at=now_ms + RETRY_WAIT_MS)
        if not is_limit or (limit := _read(database, provider)).applies(now_ms):
            return
        is_on_trial = limit.reached_at and not limit.is_daily
        if is_on_trial and not has_accepted_after(database, provider, limit.reached_at):
            if names_day or now_ms >= limit.reached_at + TRIAL_MS:
                _update(database, provider, is_daily=True)
        else:
            accepted = _count(database, provider, now_ms - DAY_MS)
            _update(database, provider, reached_at=now_ms, accepted=accepted, is_daily=names_day)


def _read(database: Database, provider: str) -> _Limit:
    rows = _select_limit(database, provider)
    return _Limit(*(value or 0 for value in rows[0])) if rows else _Limit()


@PreparedQuery
def _select_limit(provider: str) -> Any:
    table = SendingLimitTable
    query = table.select(table.reached_at, table.accepted, table.notices_due_at, table.is_daily)
    return query.where(table.provider == provider)


def _update(database: Database, provider: str, **values: int | None) -> None:
    table = SendingLimitTable
    table.update(values).where(table.provider == provider).execute(database)


def _count(database: Database, provider: str, since_ms: int, *, only_notices: bool = False) -> int:
    ((mails, notices),) = _select_counts(database, provider, since_ms)
    return int((notices or 0) if only_notices else mails)


@PreparedQuery
def _select_counts(provider: str, since_ms: int) -> Any:
    table = AcceptedMailTable
    query = table.select(fn.COUNT(table.id), fn.SUM(table.is_notice))
    return query.where(table.provider == provider, table.at > since_ms)


@PreparedQuery
def _delete_expired(before_ms: int) -> Any:
    return AcceptedMailTable.delete().where(AcceptedMailTable.at <= before_ms)
