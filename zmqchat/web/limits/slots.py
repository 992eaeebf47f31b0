"""Counters for limits on concurrent use, such as connections per address."""

import collections


class SlotCounter:
    """Counts slots in use per key. A key is removed when its last slot is released."""

    def __init__(self) -> None:
        self._taken: collections.Counter[str] = collections.Counter()

    def __len__(self) -> int:
        return len(self._taken)

    def count(self, key: str) -> int:
        return self._taken[key]

    def take(self, key: str, maximum: int) -> bool:
        """Take a slot; return False if the key already holds ``maximum`` slots."""
        if self._taken[key] >= maximum:
            return False
        self._taken[key] += 1
        return True

    def release(self, key: str) -> None:
        self._taken[key] -= 1
        if not self._taken[key]:
            del self._taken[key]


class Slot:
    """Slots from one or more counters that are released together; releasing twice is harmless."""

    __slots__ = ("_taken",)

    def __init__(self) -> None:
        self._taken: list[tuple[SlotCounter, str]] = []

    def take(self, counter: SlotCounter, key: str, maximum: int) -> bool:
        """Take a slot from a counter; return False if the key already holds ``maximum`` slots."""
        if not counter.take(key, maximum):
            return False
        self._taken.append((counter, key))
        return True

    def release(self) -> None:
        taken, self._taken = self._taken, []
        for counter, key in taken:
            counter.release(key)
