"""Replay protection for single-use WebSocket tickets."""

from __future__ import annotations

import asyncio
import collections

from zmqchat.store.accounts import nonces
from zmqchat.store.database import Store
from zmqchat.tasks import retrieve_exception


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
        self._queued: dict[str, int] = {}
        self._commit: asyncio.Task[set[str]] | None = None

    async def use(self, nonce: str, expires_at_ms: int) -> bool:
        """Mark a nonce as used. Return False if it was already used, or has expired."""
        if nonce in self._queued:
            return False
        if self._commit is None or not self._queued:
            self._commit = asyncio.create_task(self._commit_after(self._commit))
            self._commit.add_done_callback(retrieve_exception)
        self._queued[nonce] = expires_at_ms
        return nonce in await asyncio.shield(self._commit)

    async def _commit_after(self, previous: asyncio.Task[set[str]] | None) -> set[str]:
        if previous is not None:
            await asyncio.wait([previous])
        batch, self._queued = self._queued, {}
        return await self._store.write(nonces.consume_tickets, batch)
