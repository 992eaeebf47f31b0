"""Lets message ids return from the future, without ever repeating one.

A node that simply went back would pass the same milliseconds twice. A search for collisions would
miss the ids of erased messages. So it goes back with a spare *id number*, which replaces its node
number in the ids. Spare numbers are given out in turn from the highest down, whereas nodes are
numbered from the lowest up, also by earlier releases.
"""

from zmqchat.protocol.mesh_frames import MAX_NODE
from zmqchat.store.db import key_values, nodes
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.ids import MessageIds
from zmqchat.store.db.records import NodeRecord
from zmqchat.store.db.transactions import Transactions

_LAST_KEY = "last_id_number"  # the spare that was given out last
# Followed by a node's number. It keeps its spare across restarts: the future ids may be erased.
_SPARE_PREFIX = "id_number_"


def start_ids(transactions: Transactions, node: NodeRecord, highest_id: int) -> MessageIds:
    """Return the ids for a starting node; ``highest_id`` is the highest one that is stored."""
    with transactions.database.connection_context():
        spares = _read_spares(transactions.database)
    number = spares.pop(node.number, node.number)
    spare = take_spare(transactions, node) if number in spares.values() else None
    return spare or MessageIds(number, highest_id, node.incarnation)


def take_spare(transactions: Transactions, node: NodeRecord) -> MessageIds | None:
    """Return ids that start at the present, or None if nodes have all the numbers."""
    database = transactions.database
    with transactions.serialized():
        taken = {one.number for one in nodes.list_registered(database)}
        taken.update(_read_spares(database).values())
        last = int(key_values.get(database, _LAST_KEY) or MAX_NODE + 1)
        in_turn = (*range(last - 1, 0, -1), *range(MAX_NODE, last - 1, -1))
        number = next((one for one in in_turn if one not in taken), None)
        if number is None:
            return None
        for key in (_LAST_KEY, f"{_SPARE_PREFIX}{node.number}"):
            key_values.put(database, key, str(number))
    return MessageIds(number, incarnation=node.incarnation)


def _read_spares(database: Database) -> dict[int, int]:
    stored = key_values.with_prefix(database, _SPARE_PREFIX)
    return {int(key.removeprefix(_SPARE_PREFIX)): int(value) for key, value in stored.items()}
