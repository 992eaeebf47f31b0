"""A priority queue of keys, ordered by deadline.

Deadlines cannot be postponed. Instead, the caller checks each key when it is due, and adds it again
if its deadline has moved.
"""

import heapq
import math
from collections.abc import Hashable, Iterator


class Deadlines[K: Hashable]:
    """Yields each key once; if a key is added repeatedly, its earliest deadline applies."""

    def __init__(self) -> None:
        self._heap: list[tuple[float, K]] = []
        self._deadline_by_key: dict[K, float] = {}

    @property
    def next_due(self) -> float:
        """The next deadline; infinity if there is none."""
        return self._heap[0][0] if self._heap else math.inf

    def add(self, key: K, deadline: float) -> None:
        if deadline < self._deadline_by_key.get(key, math.inf):
            self._deadline_by_key[key] = deadline
            heapq.heappush(self._heap, (deadline, key))

    def discard(self, key: K) -> None:
        self._deadline_by_key.pop(key, None)

    def due(self, now: float) -> Iterator[K]:
        """Remove and yield the due keys, earliest first. Keys may be re-added while iterating."""
        heap = self._heap
        while heap and heap[0][0] <= now:
            deadline, key = heapq.heappop(heap)
            if self._deadline_by_key.get(key) == deadline:
                del self._deadline_by_key[key]
                yield key
