"""Tracks the accounts that can no longer answer, so that polling for their cases is cheap.

`abandoned.list_abandoned` reads all staff and the whole queue. It runs only while such an account
has an open case.
"""

from typing import Any

from peewee import fn

from zmqchat.protocol.client_events import Role
from zmqchat.store.cases import abandoned
from zmqchat.store.db.clock import Pause
from zmqchat.store.db.dialects.base import Clock, Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.records import LOOK_BACK_MS
from zmqchat.store.models import ConversationTable, UserTable

RELOAD_INTERVAL_MS = 600_000  # finds changes that were committed long after their timestamp

_IS_CUSTOMER = UserTable.role == str(Role.CUSTOMER)
_IS_FORMER = _IS_CUSTOMER | UserTable.disabled_at.is_null(False)  # this includes auditors


class FormerAgents:
    """One node's view of the disabled and demoted agents."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._names: frozenset[str] = frozenset()
        self._reload = Pause()
        self._polled_ms = 0

    def needs_check(self, database: Database, now_ms: int) -> bool:
        """Whether `have_abandoned_cases` could find anything new."""
        return (
            not self._reload.is_active(now_ms)
            or bool(_select_changed(database, self._polled_ms - LOOK_BACK_MS))
            or self._have_open_cases(database)
        )

    def have_abandoned_cases(self, database: Database) -> bool:
        self._update(database)
        return self._have_open_cases(database) and bool(abandoned.list_abandoned(database))

    def _have_open_cases(self, database: Database) -> bool:
        return any(_select_open(database, list(names)) for names in batched(self._names))

    def _update(self, database: Database) -> None:
        now_ms = self._clock(database.cursor())
        if self._reload.is_active(now_ms):
            changed = dict(_select_changed(database, self._polled_ms - LOOK_BACK_MS))
            names = self._names.union(changed)
            self._names = frozenset(name for name in names if changed.get(name, True))
        else:
            self._names = _read_former(database)
            self._reload.start(now_ms, RELOAD_INTERVAL_MS)
        self._polled_ms = now_ms


def _read_former(database: Database) -> frozenset[str]:
    """This takes one index lookup per assignee, whereas DISTINCT would scan the index on SQLite."""
    assignees, assignee = [], ""
    while (assignee := _select_next_assignee(database, assignee)[0][0]) is not None:
        assignees.append(assignee)
    rows = _select_disabled(database)
    for names in batched(assignees):
        rows += _select_former(database, list(names))
    return frozenset(name for (name,) in rows)


@PreparedQuery
def _select_next_assignee(after: str) -> Any:
    column = ConversationTable.assignee
    return ConversationTable.select(fn.MIN(column)).where(column > after)


_select_disabled = PreparedQuery(abandoned.select_disabled_staff)


@PreparedQuery
def _select_former(names: list[str]) -> Any:
    return UserTable.select(UserTable.name).where(UserTable.name.in_(names), _IS_FORMER)


@PreparedQuery
def _select_changed(since_ms: int) -> Any:
    table, user = ConversationTable, UserTable
    # With EXISTS, MariaDB might read the assignees of all conversations first.
    case = table.select(table.id).where(table.assignee == user.name).limit(1)
    was_staff = ~_IS_CUSTOMER | (fn.COALESCE(case, 0) > 0)
    return user.select(user.name, _IS_FORMER).where(user.changed_at >= since_ms, was_staff)


@PreparedQuery
def _select_open(names: list[str]) -> Any:
    table = ConversationTable
    return table.select(table.id).where(table.assignee.in_(names), table.is_done == 0).limit(1)
