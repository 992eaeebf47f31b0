"""The machines of `zmqchat server join`, which must each run a node until they are removed.

They are stored apart from the nodes' rows. The node of a dead machine is unregistered like any
other, so that no feature gate or job waits for it, and another node may take over its row.
"""

import hashlib

from zmqchat.store.db import key_values, nodes
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions

_PREFIX = "machine:"


def expect(transactions: Transactions, name: str) -> None:
    """Add the machine whose node has this name."""
    key_values.set_default(transactions.database, _key(name), name)


def forget(transactions: Transactions, name: str) -> None:
    with transactions.write():
        key_values.delete(transactions.database, _key(name))


def list_expected(database: Database) -> list[str]:
    return sorted(key_values.with_prefix(database, _PREFIX).values())


def find_missing(database: Database) -> dict[str, int]:
    """Return the machines without a node, and when it was unregistered: in ms, or 0 if unknown."""
    missing = dict.fromkeys(list_expected(database), 0)
    for node in nodes.list_registered(database):
        if node.name not in missing:
            continue
        if node.http:
            del missing[node.name]
        elif unlisted := nodes.get_unlisted(database, node.number, node.incarnation):
            missing[node.name] = unlisted.stopped_at_ms
    return missing


def _key(name: str) -> str:
    # The longest name would not fit in the key column.
    return _PREFIX + hashlib.sha256(name.encode()).hexdigest()[:32]
