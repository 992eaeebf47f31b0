"""Database reads for opening a feed: batched and retried.

A feed starts at its conversation's head.
"""

import asyncio
import logging
from collections.abc import Awaitable, Callable

from zmqchat.errors import NodeStopping, StoreUnavailable
from zmqchat.log import RateLimitedLog
from zmqchat.store.accounts import access_checks
from zmqchat.store.database import Store
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import Access, ConversationState
from zmqchat.store.messages import conversations
from zmqchat.tasks import Batcher

_throttled_log = RateLimitedLog(logging.getLogger(__name__))

RETRY_READ_S = 1.0

_Batch = tuple[dict[str, ConversationState], dict[str, Access]]


class HeadReader:
    """Reads conversation heads and customers' access status in batches.

    Both are needed whenever a customer connects. The first request runs immediately, and requests
    that arrive meanwhile are combined, so a burst of connections needs only a few queries.
    """

    def __init__(self, store: Store) -> None:
        self._store = store
        self._batcher = Batcher(self._read_batch)

    async def read(self, conversation: str) -> tuple[ConversationState | None, Access]:
        """Return a conversation's state (None if it does not exist) and its customer's access.

        Raise `StoreUnavailable` if the database cannot be read.
        """
        states, accesses = await self._batcher.submit(conversation)
        return states.get(conversation), accesses[conversation]

    async def _read_batch(self, names: set[str]) -> _Batch:
        hashes = {self._store.name_hash(name): name for name in names}

        def read(database: Database) -> _Batch:
            states = conversations.get_states(database, names)
            by_name = {state.conversation: state for state in states}
            return by_name, access_checks.read_user_access(database, hashes)

        return await self._store.read(read)

    async def stop(self) -> None:
        await self._batcher.stop()


async def read_with_retry[Result](read: Callable[[], Awaitable[Result]]) -> Result:
    """Call ``read``, and retry while the database is unavailable."""
    while True:
        try:
            return await read()
        except NodeStopping:
            raise
        except StoreUnavailable as error:
            _throttled_log.warn(
                "cannot read conversation state, will retry", "conversations", str(error)
            )
            await asyncio.sleep(RETRY_READ_S)
