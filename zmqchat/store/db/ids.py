"""Message ids: a 42-bit timestamp (ms since 2020), a 10-bit node number and a 12-bit counter.

The timestamp and counter together form a strictly increasing *tick*, with 4,096 ticks per
millisecond. If a millisecond's ticks run out or the clock is set back, ticks are borrowed from the
following milliseconds. Node numbers are unique, so ids from different nodes never collide. An id is
an integer in the database and 16 hex digits everywhere else.

The time is the database's. After a larger set-back, ids fall with it; see `id_numbers`. Only a
message's ``seq`` gives its place in a conversation.

Two *incarnations* (runs) of a node may overlap for a few seconds until the older one stops. Each
therefore starts its counter at a different offset, and the writer replaces any ids that still
collide.

Imported messages have node number 0. Those from before 2020 share the ids of its first 18 days,
which no node has used.
"""

from zmqchat.protocol.mesh_frames import MAX_NODE

EPOCH_MS = 1_577_836_800_000  # 2020-01-01 UTC, in milliseconds since 1970
MAX_LEAD_MS = 10_000  # ids that are no further ahead of the clock wait for it

_FIRST_NODE_MS = EPOCH_MS + 19 * 86_400_000  # lower ids belong to imported messages
_NODE_BITS = 10
_COUNTER_BITS = 12
_COUNTER_MASK = (1 << _COUNTER_BITS) - 1
_OFFSET_SLOTS = 8


class MessageIds:
    """Generates a node's message ids in ascending order, all greater than ``highest_id``.

    ``highest_id`` is the highest id stored when the node started. This keeps ids unique even if the
    clock has been set back a little since the previous run.
    """

    def __init__(self, node: int, highest_id: int = 0, incarnation: int = 0) -> None:
        if not 1 <= node <= MAX_NODE:
            raise ValueError(f"node number {node}; expected 1 to {MAX_NODE}")
        self._node = node << _COUNTER_BITS
        slot = 1 + incarnation % (_OFFSET_SLOTS - 1) if incarnation else 0
        self._offset = slot * (1 << _COUNTER_BITS) // _OFFSET_SLOTS
        self._next_tick = ((highest_id >> _NODE_BITS + _COUNTER_BITS) + 1) << _COUNTER_BITS

    def is_ahead(self, now_ms: int) -> bool:
        """Whether the next id is too far in the future. Ids cannot follow a clock before 2020."""
        next_ms = EPOCH_MS + (self._next_tick >> _COUNTER_BITS)
        return now_ms >= _FIRST_NODE_MS and next_ms > now_ms + MAX_LEAD_MS

    def take(self, now_ms: int, count: int) -> list[int]:
        """Generate ``count`` ids for a time in milliseconds since 1970, lowest first."""
        first = max((now_ms - EPOCH_MS << _COUNTER_BITS) + self._offset, self._next_tick)
        self._next_tick = first + count
        node = self._node
        return [
            (tick & ~_COUNTER_MASK) << _NODE_BITS | node | tick & _COUNTER_MASK
            for tick in range(first, first + count)
        ]


def lowest_id(unix_ms: int) -> int:
    """Return the lowest possible id for a message created at ``unix_ms`` or later."""
    return max(0, unix_ms - EPOCH_MS) << _NODE_BITS + _COUNTER_BITS


def imported_id(unix_ms: int, number: int) -> int:
    """Return an id that no node generates, for a message of any time since 1970.

    Ids rise with the time, then with ``number``. Numbers from 4,096 on borrow later milliseconds.
    """
    tick = (max(1, unix_ms) << _COUNTER_BITS) + number
    return max(tick, lowest_id(tick >> _COUNTER_BITS) | tick & _COUNTER_MASK)


def time_of_id(message_id: int) -> int:
    """Return the time in an id, in milliseconds since 1970.

    >>> [time_of_id(imported_id(unix_ms, 7)) for unix_ms in (1000, 1_800_000_000_000)]
    [1000, 1800000000000]
    """
    return min(message_id >> _COUNTER_BITS, EPOCH_MS + (message_id >> _NODE_BITS + _COUNTER_BITS))


def format_id(message_id: int) -> str:
    """Format an id as clients see it: 16 lower-case hex digits.

    >>> format_id(1 << 22)
    '0000000000400000'
    """
    return message_id.to_bytes(8, "big").hex()
