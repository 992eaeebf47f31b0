"""Spares every node from reading hundreds of unchanged accounts with each poll of the settings."""

from typing import Any

from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts.bots import read_answering_end
from zmqchat.store.accounts.teams import StaffMember, read_staff
from zmqchat.store.db.clock import Pause
from zmqchat.store.db.dialects.base import Clock, Database
from zmqchat.store.db.erased_names import erased_since
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.records import LOOK_BACK_MS
from zmqchat.store.models import UserTable

MIN_ACCOUNTS = 50  # reading fewer is cheaper than looking for changes
MAX_AGE_MS = 30_000  # finds changes that were committed long after their timestamp


class StaffCache:
    """The result of `read_staff`. Calls must not run concurrently."""

    def __init__(self) -> None:
        self._staff: dict[str, StaffMember] = {}
        self._reload = Pause()
        self._polled_ms = 0

    def read(self, database: Database, clock: Clock, *, is_stale: bool) -> dict[str, StaffMember]:
        if len(self._staff) < MIN_ACCOUNTS:
            self._reload.end()
            self._staff = self._read(database)
            return self._staff
        now_ms = clock(database.cursor())
        if is_stale or not self._reload.is_active(now_ms) or self._has_changed(database):
            self._staff = self._read(database)
            self._reload.start(now_ms, MAX_AGE_MS)
        self._polled_ms = now_ms
        return self._staff

    def _read(self, database: Database) -> dict[str, StaffMember]:
        """A bot's tokens are read only when its account has changed."""
        staff = read_staff(database)
        for name, member in staff.items():
            if member.role is Role.BOT and member.active:
                known = self._staff.get(name)
                if known is not None and known.changed_at_ms == member.changed_at_ms:
                    end_ms = known.answers_until_ms
                else:
                    end_ms = read_answering_end(database, name)
                staff[name] = member._replace(answers_until_ms=end_ms)
        return staff

    def _has_changed(self, database: Database) -> bool:
        since_ms = self._polled_ms - LOOK_BACK_MS
        changed = _select_changed(database, since_ms, len(self._staff))
        return (
            len(changed) == len(self._staff)  # there may be more
            or any(role != Role.CUSTOMER or name in self._staff for name, role in changed)
            or bool(erased_since(database, since_ms))
        )


@PreparedQuery
def _select_changed(since_ms: int, limit: int) -> Any:
    user = UserTable
    return user.select(user.name, user.role).where(user.changed_at >= since_ms).limit(limit)
