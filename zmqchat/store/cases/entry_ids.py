"""Inserts case entries under ids that reveal nothing about other conversations.

A *case entry* records an agent's action, a note or a rating in a conversation. Gaps in a shared
counter would show an agent that other teams are working on conversations. In a cluster with teams,
an id is therefore the current time followed by three random digits. Ids still increase within a
conversation, and fit in a JavaScript number.
"""

import contextlib
import secrets
from typing import Any

import peewee

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery, insert_row
from zmqchat.store.models import CaseEntryTable, TeamMemberTable

IDS_PER_MS = 1000
MAX_RETRIES = 5  # after a collision with another conversation's entry


class EntryInsertion:
    """Inserts one entry. The caller must hold the conversation's row lock.

    Create it before another statement, so that its query shares that round trip.
    """

    def __init__(self, database: Database, conversation_id: int) -> None:
        self._database = database
        self._rows = _select_teams_and_newest.defer(database, conversation_id)

    def run(self, values: dict[str, Any]) -> int:
        """Insert the entry, and return its id."""
        ((has_teams, newest_id),) = self._rows
        if not has_teams:
            return insert_row(self._database, CaseEntryTable, values)
        min_id = max(values["create_time"] * IDS_PER_MS, (newest_id or 0) + 1)
        for _ in range(MAX_RETRIES):
            # A duplicate key undoes only its statement, so no savepoint is needed.
            with contextlib.suppress(peewee.IntegrityError):
                return _insert_with_random_id(self._database, values, min_id)
        return _insert_with_random_id(self._database, values, min_id)


@PreparedQuery
def _select_teams_and_newest(conversation_id: int) -> Any:
    table = CaseEntryTable
    members = TeamMemberTable.select(TeamMemberTable.agent)
    newest = table.select(peewee.fn.MAX(table.id)).where(table.conversation == conversation_id)
    return peewee.Select(columns=[peewee.fn.EXISTS(members), newest])


def _insert_with_random_id(database: Database, values: dict[str, Any], min_id: int) -> int:
    entry_id = min_id + secrets.randbelow(IDS_PER_MS)
    insert_row(database, CaseEntryTable, values | {"id": entry_id})
    return entry_id
