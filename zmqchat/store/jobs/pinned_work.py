"""Records which node holds the state of work that spans several requests."""

from zmqchat.store.db import key_values, nodes
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import NodeRecord
from zmqchat.store.db.transactions import Transactions


def find_holder(database: Database, work: str) -> NodeRecord | None:
    """Return the node that ``work`` is pinned to, unless it has stopped or restarted since."""
    value = key_values.get(database, _key(work))
    running = (node for node in nodes.list_registered(database) if node.http)
    return next((node for node in running if _value(node) == value), None)


def pin(
    transactions: Transactions, work: str, node: NodeRecord, replacing: NodeRecord | None
) -> NodeRecord:
    """Pin ``work`` to ``node``, unless another node was faster. Return the holder."""
    with transactions.serialized():
        holder = find_holder(transactions.database, work)
        if holder is not None and holder != replacing:
            return holder
        key_values.put(transactions.database, _key(work), _value(node))
        return node


def _key(work: str) -> str:
    return f"pinned_{work}"


def _value(node: NodeRecord) -> str:
    return f"{node.number} {node.incarnation}"
