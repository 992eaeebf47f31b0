"""Fingerprints of the cluster secret: those of each node, and the one that the data depends on.

A node's fingerprints are those of the secret that it signs with, and of any other that it accepts.
"""

from collections.abc import Sequence

from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import NodeRecord
from zmqchat.store.db.transactions import Transactions

CHANGE_REPORTED_MS = 24 * 3600 * 1000
_IN_USE_KEY = "secret_fingerprint"
_LOST_KEY = "lost_secret"  # "FINGERPRINT TIME_MS" of a secret that was replaced without a rotation


def is_compatible(own: Sequence[str], theirs: Sequence[str]) -> bool:
    """Whether two nodes are known to accept each other's tokens, given their fingerprints."""
    return bool(theirs) and own[0] in theirs and theirs[0] in own


def put_for_node(database: Database, node: NodeRecord, fingerprints: Sequence[str]) -> None:
    key_values.put(database, _node_key(node), " ".join([str(node.incarnation), *fingerprints]))


def get_for_node(database: Database, node: NodeRecord) -> list[str]:
    """Return a node's fingerprints; none if this incarnation has stored none."""
    incarnation, *fingerprints = (key_values.get(database, _node_key(node)) or "0").split()
    return fingerprints if int(incarnation) == node.incarnation else []


def _node_key(node: NodeRecord) -> str:
    return f"secret_fingerprints_{node.number}"


def adopt(transactions: Transactions, fingerprints: Sequence[str]) -> bool:
    """Record that the first secret is now in use; return False if the cluster's secret is lost.

    It is lost if it is none of these, since its tokens and encrypted values are then unusable.
    """
    database = transactions.database
    with transactions.serialized() as now_ms:
        expected = get_expected(database, now_ms)
        is_known = expected is None or expected in fingerprints
        if is_known:
            key_values.delete(database, _LOST_KEY)
        elif _read_lost(database, now_ms) is None:
            key_values.put(database, _LOST_KEY, f"{expected} {now_ms}")
        key_values.put(database, _IN_USE_KEY, fingerprints[0])
    return is_known


def get_expected(database: Database, now_ms: int) -> str | None:
    """Return the fingerprint that the data depends on; after a wrong secret, the one before it."""
    lost = _read_lost(database, now_ms)
    return lost[0] if lost else key_values.get(database, _IN_USE_KEY)


def changed_at(database: Database, now_ms: int) -> int | None:
    """Return when the cluster's secret was lost, if that was within `CHANGE_REPORTED_MS`."""
    lost = _read_lost(database, now_ms)
    return None if lost is None else lost[1]


def _read_lost(database: Database, now_ms: int) -> tuple[str, int] | None:
    fingerprint, _, at_ms = (key_values.get(database, _LOST_KEY) or "").partition(" ")
    return (fingerprint, int(at_ms)) if at_ms and now_ms < int(at_ms) + CHANGE_REPORTED_MS else None
