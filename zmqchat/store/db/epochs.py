"""The *epoch* identifies a history of the database. Memory of another epoch is invalid.

A new database and a restore get a random epoch. A database that went back in time keeps that as its
*origin*, and gets the epoch ``ORIGIN-TIME``, with the time of the discovery.
"""

from zmqchat.protocol.client_events import iso_time
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database

LOSS_REPORTED_MS = 24 * 3600_000
LOSS = "recent messages, erasures and revocations may have been undone"
_DISMISSED = "dismissed_epoch"


def read(database: Database) -> str:
    """Return the epoch, or "" if no node has used the database."""
    return key_values.get(database, key_values.DATABASE_EPOCH) or ""


def origin(epoch: str) -> str:
    return epoch.partition("-")[0]


def _renewed_at_ms(epoch: str) -> int:
    return int(epoch.partition("-")[2] or "0", 16)


def is_same_or_earlier(epoch: str, other: str) -> bool:
    return origin(epoch) == origin(other) and _renewed_at_ms(epoch) <= _renewed_at_ms(other)


def renew(database: Database, epoch: str, now_ms: int) -> bool:
    """End an epoch inside a transaction; return False if another node has done so."""
    at_ms = max(now_ms, _renewed_at_ms(epoch) + 1)
    return key_values.swap(database, key_values.DATABASE_EPOCH, epoch, f"{origin(epoch)}-{at_ms:x}")


def describe_loss(database: Database, now_ms: int) -> str:
    """Return the warning about a recent renewal, or "" if there is none or it was dismissed."""
    epoch = read(database)
    at_ms = _renewed_at_ms(epoch)
    is_recent = at_ms > 0 and now_ms < at_ms + LOSS_REPORTED_MS
    if not is_recent or key_values.get(database, _DISMISSED) == epoch:
        return ""
    return (
        f"went back in time before {iso_time(at_ms)}: {LOSS}; check them, then run"
        " zmqchat db dismiss-loss"
    )


def dismiss_loss(database: Database, now_ms: int) -> bool:
    """End that warning inside a transaction; return False if there was none."""
    if not describe_loss(database, now_ms):
        return False
    key_values.put(database, _DISMISSED, read(database))
    return True
