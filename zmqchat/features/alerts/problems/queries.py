"""Stores the incidents as key-value pairs: one each, and one per alerted recipient."""

import hashlib

from zmqchat.features.alerts.problems.rules import Incident, Incidents
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.declarations import TimeKey

MAX_NAME_CHARS = 200
_PREFIX = "incident:"
# A value is a recipient's time, or starts with a flag and two times.
STORED_TIME = TimeKey(_PREFIX, is_prefix=True, pattern=r"(\d+)(?: (\d+) (\d+))?")


def make_key(kind: str, item: str) -> str:
    """Identify a service or a recipient in a few characters."""
    return hashlib.sha256(f"{kind} {item}".encode()).hexdigest()[:16]


def read(database: Database) -> Incidents:
    incidents: Incidents = {}
    alerted: dict[str, dict[str, int]] = {}
    for row, value in key_values.with_prefix(database, _PREFIX).items():
        key, _, recipient = row.removeprefix(_PREFIX).partition(":")
        times = alerted.setdefault(key, {})
        if recipient:
            times[recipient] = int(value)
        else:
            active, changed_ms, ended_ms, name = value.split(" ", 3)
            incidents[key] = Incident(name, active == "1", int(changed_ms), int(ended_ms), times)
    return incidents


def replace(transactions: Transactions, incidents: Incidents) -> None:
    database, rows = transactions.database, {}
    for key, one in incidents.items():
        name = one.name[:MAX_NAME_CHARS]
        rows[_PREFIX + key] = f"{one.is_active:d} {one.changed_ms} {one.ended_ms} {name}"
        rows |= {f"{_PREFIX}{key}:{to}": str(at_ms) for to, at_ms in one.alerted_ms.items()}
    with transactions.serialized():
        stored = key_values.with_prefix(database, _PREFIX)
        for row in stored.keys() - rows.keys():
            key_values.delete(database, row)
        for row, value in rows.items() - stored.items():
            key_values.put(database, row, value)
