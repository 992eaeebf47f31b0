"""Database reads for opening a feed: batched, retried, and limited by a timeout.

The head of a conversation is the seq of its last message.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable, Callable
from typing import TypeVar

from zmqchat.errors import StoreUnavailable
from zmqchat.log import RateLimitedLog
from zmqchat.store import access_checks, conversations
from zmqchat.store.database import Store
from zmqchat.store.dialects.base import Database
from zmqchat.store.records import Access, ConversationState
from zmqchat.tasks import is_cancelled, retrieve_exception

_reports = RateLimitedLog(logging.getLogger(__name__))

RETRY_READ_S = 1.0
OPEN_TIMEOUT_S = 5.0  # on timeout, the client is rejected and tries another node

_Result = TypeVar("_Result")
_Batch = tuple[dict[str, ConversationState], dict[str, Access]]


class HeadReader:
    """Reads the heads of conversations, and whether their customers may connect, in batches.

    Both are needed whenever a customer connects. The first request runs immediately, and requests
    that arrive meanwhile are combined, so a burst of connections needs only a few queries.
    """

    def __init__(self, store: Store) -> None:
        self._store = store
        self._requested: set[str] = set()  # conversations to include in the next read
        self._next: asyncio.Task[_Batch] | None = None
        self._reading: asyncio.Task[_Batch] | None = None

    async def read(self, conversation: str) -> tuple[ConversationState | None, Access]:
        """Return a conversation's state (None if it does not exist) and its customer's access.

        Raise `StoreUnavailable` if the database cannot be read.
        """
        self._requested.add(conversation)
        if self._next is None:
            self._next = asyncio.create_task(self._read_after(self._reading))
            self._next.add_done_callback(retrieve_exception)  # all callers may have been cancelled
        states, accesses = await asyncio.shield(self._next)
        return states.get(conversation), accesses[conversation]

    async def _read_after(self, earlier: asyncio.Task[_Batch] | None) -> _Batch:
        if earlier is not None and not earlier.done():
            await asyncio.wait([earlier])
        names, self._requested = self._requested, set()
        self._reading, self._next = self._next, None
        hashes = {self._store.name_hash(name): name for name in names}

        def read(database: Database) -> _Batch:
            states = conversations.states(database, names)
            by_name = {state.conversation: state for state in states}
            return by_name, access_checks.customer_access(database, hashes)

        return await self._store.read(read)

    async def stop(self) -> None:
        running = [task for task in (self._reading, self._next) if task is not None]
        for task in running:
            task.cancel()
        await asyncio.gather(*running, return_exceptions=True)


async def read_with_retry(read: Callable[[], Awaitable[_Result]]) -> _Result:
    """Call ``read``, and retry while the database is unavailable."""
    while True:
        try:
            return await read()
        except StoreUnavailable as error:
            _reports.warn("cannot read conversation state, will retry", "conversations", str(error))
            await asyncio.sleep(RETRY_READ_S)


async def with_open_timeout(reading: Awaitable[_Result]) -> _Result:
    """Await a read for a connecting client; raise `StoreUnavailable` on timeout or shutdown."""
    try:
        async with asyncio.timeout(OPEN_TIMEOUT_S):
            return await reading
    except TimeoutError:
        raise StoreUnavailable("timeout while reading the conversation") from None
    except asyncio.CancelledError:
        if is_cancelled():
            raise
        raise StoreUnavailable("this node is stopping") from None
