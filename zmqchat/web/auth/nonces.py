"""Replay protection for single-use WebSocket tickets."""

import collections
import itertools

from zmqchat.store.accounts import nonces
from zmqchat.store.database import Store
from zmqchat.tasks import Batcher

COMMITS_PER_PURGE = 32  # of the expired rows


class Nonces:
    """Nonces of used tickets for this node, each held in memory until its ticket expires."""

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


class SharedNonces:
    """Nonces of used tickets for any node, stored in the database.

    Nonces that arrive during a commit share the next one, so mass reconnects need few commits.
    """

    def __init__(self, store: Store) -> None:
        self._store = store
        self._batcher = Batcher(self._consume)
        self._commit_numbers = itertools.count()

    async def _consume(self, batch: set[tuple[str, int]]) -> set[str]:
        purge = next(self._commit_numbers) % COMMITS_PER_PURGE == 0
        return await self._store.write(nonces.consume_tickets, dict(batch), purge=purge)

    async def use(self, nonce: str, expires_at_ms: int) -> bool:
        """Mark a nonce as used. Return False if it was already used, or has expired."""
        unused = await self._batcher.submit((nonce, expires_at_ms))
        is_first_use = nonce in unused
        unused.discard(nonce)  # another caller in this batch may have the same nonce
        return is_first_use
