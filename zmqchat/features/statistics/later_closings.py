"""Finds who closed a case after its wait had ended with a snooze, for many waits at once.

As in `topic_labels`, a subquery would read through the conversation's history for each wait.
"""

import bisect
import collections
from collections.abc import Collection
from typing import Any, NamedTuple

from peewee import fn

from zmqchat.protocol.cases import CaseAction
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.models import CaseEntryTable, UserTable


class Closing(NamedTuple):
    """A case entry that marks a case as done."""

    at: int
    id: int
    author: str
    by_bot: bool


class LaterClosings:
    """The closings of some conversations after ``first_ms``."""

    def __init__(self, database: Database, conversations: Collection[int], first_ms: int) -> None:
        self._closings: dict[int, list[Closing]] = collections.defaultdict(list)
        for batch in batched(conversations):
            for conversation, *columns in _select(database, list(batch), first_ms):
                self._closings[conversation].append(Closing(*columns))
        for closings in self._closings.values():
            closings.sort()

    def first_after(self, conversation: int, ms: int) -> Closing | None:
        closings = self._closings.get(conversation, [])
        index = bisect.bisect_right(closings, ms, key=lambda one: one.at)
        return closings[index] if index < len(closings) else None


@PreparedQuery
def _select(conversations: list[int], first_ms: int) -> Any:
    entry = CaseEntryTable
    bots = UserTable.select(UserTable.id).where(UserTable.name == entry.author, UserTable.is_bot)
    columns = entry.conversation, entry.create_time, entry.id, entry.author, fn.EXISTS(bots)
    return entry.select(*columns).where(
        entry.conversation.in_(conversations),
        # COALESCE and "+ 0" avoid the large indexes of these columns.
        fn.COALESCE(entry.kind, "") == str(CaseAction.DONE),
        entry.create_time + 0 > first_ms,
    )
