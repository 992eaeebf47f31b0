"""Replay protection for single-use WebSocket tickets."""

from __future__ import annotations

import collections


class Nonces:
    """Nonces of used tickets, each stored until its ticket expires."""

    def __init__(self) -> None:
        self._used: set[str] = set()
        self._expiries: collections.deque[tuple[int, str]] = collections.deque()

    def __len__(self) -> int:
        return len(self._used)

    def use(self, nonce: str, expires_at_ms: int, now_ms: int) -> bool:
        """Mark a nonce as used. Return False if it was already used."""
        # The queue is ordered by time of use, which is nearly the order of expiry. A nonce that is
        # out of order is merely stored a little longer.
        while self._expiries and self._expiries[0][0] <= now_ms:
            self._used.discard(self._expiries.popleft()[1])
        if nonce in self._used:
            return False
        self._used.add(nonce)
        self._expiries.append((expires_at_ms, nonce))
        return True
