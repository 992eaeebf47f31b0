"""A node's search: it runs one query at a time, and keeps the index up to date."""

from collections.abc import Callable

import peewee

from zmqchat.chat.poll_position import PollPosition
from zmqchat.errors import ErrorCode, QueryTimeout, Refused, StartError, StoreUnavailable
from zmqchat.features.search import index_merger, notes
from zmqchat.features.search.conversations import ConversationSearch
from zmqchat.features.search.indexer import Indexer
from zmqchat.features.search.messages import MessageSearch
from zmqchat.features.search.query import ConversationQuery
from zmqchat.features.search.records import FoundNote, MatchPage, SearchPage
from zmqchat.features.search.scope import Scope
from zmqchat.store.database import Store
from zmqchat.store.db.dialects import sqlite_index_merge
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.visibility import UNRESTRICTED, Viewer
from zmqchat.tasks import PeriodicTask

INDEX_RETRY_S = 5.0  # after an error


class Search:
    """Searches and indexes one store, until that is closed."""

    def __init__(self, store: Store) -> None:
        self.indexer = Indexer(store.transactions, store.search_statements, store.time)
        self.index_task = PeriodicTask(
            "index messages", self._index_if_needed, lambda: self._pause_s, min_s=0
        )
        self.merge_task = PeriodicTask(
            "merge the search index",
            self._merge,
            lambda: self._merge_pause_s,
            min_s=0,
            is_needed=lambda: isinstance(store.transactions.database, peewee.SqliteDatabase),
        )
        self._store = store
        self._position = PollPosition(store, look_back_ms=0)  # the indexers look back themselves
        self._pause_s = 0.0
        self._merge_pause_s = index_merger.POLL_INTERVAL_S
        store.on_close(self.indexer.close)

    async def messages(
        self, q: str, before: str | None, limit: int, viewer: Viewer = UNRESTRICTED
    ) -> SearchPage:
        statements = self._store.search_statements
        scope = Scope.visible_to(viewer)
        return await self._run(
            lambda database: MessageSearch(database, statements, scope).page(q, before, limit)
        )

    async def conversations(self, query: ConversationQuery, viewer: Viewer) -> MatchPage:
        statements = self._store.search_statements
        return await self._run(
            lambda database: ConversationSearch(database, statements, query).page(viewer)
        )

    async def notes(
        self, q: str, limit: int, viewer: Viewer = UNRESTRICTED
    ) -> tuple[list[FoundNote], bool]:
        return await self._run(lambda database: notes.find(database, q, limit, viewer))

    async def _run[Result](self, search: Callable[[Database], Result]) -> Result:
        try:
            return await self._store.searches.read(search)
        except QueryTimeout:
            raise Refused(ErrorCode.TOO_COMMON) from None

    async def _index_if_needed(self) -> None:
        self._pause_s = INDEX_RETRY_S  # stays in effect if the next line raises
        if self.indexer.is_resting and not await self._store.poll(self.indexer.has_work):
            self._pause_s = self.indexer.skip()
        else:
            await self.index_batch()

    async def index_batch(self) -> float:
        """Index a batch; return the seconds to wait before the next call.

        Any number of nodes may do this at any time.
        """
        self._pause_s = INDEX_RETRY_S  # stays in effect if the next lines raise
        window = await self._position.begin()
        self._pause_s = await self._store.read(lambda _: self.indexer.run(window.since_ms))
        self._position.finish(window)
        return self._pause_s

    async def _merge(self) -> None:
        self._merge_pause_s = index_merger.POLL_INTERVAL_S  # stays in effect after an error
        if not await self._store.read(sqlite_index_merge.is_pending):
            return
        try:
            self._merge_pause_s = await self._store.read(lambda _: self.indexer.merge())
        except StoreUnavailable as error:
            # The database has just answered, so no report of an outage covers this.
            if cause := error.__cause__:
                self._store.health.job_ended(self.merge_task.name, StartError(str(cause)))
            raise
