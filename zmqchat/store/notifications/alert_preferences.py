"""Each agent's personal alert settings: a pause, daily quiet hours, e-mails and language."""

import datetime
import re
from collections.abc import Iterator
from typing import Any

import msgspec

from zmqchat.config.opening_hours import is_zone, open_periods
from zmqchat.errors import ErrorCode, InvalidField, Refused
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import AlertPreferenceTable, UserTable

_TIME = re.compile(r"([01][0-9]|2[0-3]):[0-5][0-9]")


class QuietHours(msgspec.Struct, frozen=True, rename="camel"):
    """A daily period without alerts, such as 22:00 to 07:00."""

    start: str
    end: str
    time_zone: str

    def check(self) -> None:
        """Raise `Refused` unless the period is valid."""
        if not (_TIME.fullmatch(self.start) and _TIME.fullmatch(self.end)):
            raise InvalidField("quietHours", "expected times such as 07:30")
        if self.start == self.end:
            raise Refused(
                ErrorCode.BAD_ARGUMENT, "quietHours: start and end must differ", reason="same_times"
            )
        if not is_zone(self.time_zone):
            raise InvalidField("timeZone", "expected a name such as Europe/Berlin")

    def next_allowed_ms(self, at_ms: int) -> int:
        """Return the earliest time at or after ``at_ms`` that is outside the quiet hours."""
        moment = datetime.datetime.fromtimestamp(at_ms // 1000, datetime.UTC)
        week = [f"{self.start}-{self.end}"] * 7
        start_ms, end_ms = open_periods(week, self.time_zone, (), moment)[0]
        return end_ms if start_ms <= at_ms else at_ms


class AlertPreferences(msgspec.Struct, frozen=True, rename="camel"):
    """An agent's personal alert settings."""

    paused_until: int | None = None  # milliseconds since 1970
    quiet_hours: QuietHours | None = None
    email: bool = True
    language: str = ""  # the language in which the agent last opened the desk; "" if unknown

    def pause_end(self, now_ms: int) -> int | None:
        """Return when alerts resume, or None if neither a pause nor quiet hours apply now."""
        end_ms = max(now_ms, self.paused_until or 0)
        if self.quiet_hours is not None:
            end_ms = self.quiet_hours.next_allowed_ms(end_ms)
        return end_ms if end_ms > now_ms else None


def read_all(database: Database) -> dict[str, AlertPreferences]:
    """Return the stored preferences by account. Accounts that are not listed use the defaults."""
    return _from_rows(_select_all(database))


def _select() -> Any:
    table = AlertPreferenceTable
    return table.select(
        UserTable.name, table.paused_until, table.quiet_hours, table.email, table.language
    ).join(UserTable)


_select_all = PreparedQuery(_select)


@PreparedQuery
def _select_own(user: str) -> Any:
    return _select().where(UserTable.name == user)


def _from_rows(rows: list[tuple[Any, ...]]) -> dict[str, AlertPreferences]:
    return {
        user: AlertPreferences(
            paused_until,
            quiet and msgspec.json.decode(quiet, type=QuietHours),
            bool(email),
            language,
        )
        for user, paused_until, quiet, email, language in rows
    }


def get(database: Database, user: str) -> AlertPreferences:
    return _from_rows(_select_own(database, user)).get(user, AlertPreferences())


@PreparedQuery
def _select_pauses(now_ms: int) -> Any:
    table = AlertPreferenceTable
    query = table.select(UserTable.name, table.paused_until).join(UserTable)
    return query.where(table.paused_until > now_ms)


def read_pause_ends(database: Database, now_ms: int) -> dict[str, int]:
    """Return the ends of the current pauses by account, without regard to quiet hours."""
    return dict(_select_pauses(database, now_ms))


def update(transactions: Transactions, /, user: str, **changes: Any) -> AlertPreferences:
    """Change the given fields of `AlertPreferences`; raise `Refused` for an unknown account."""
    database, table = transactions.database, AlertPreferenceTable
    if changes.get("quiet_hours") is not None:
        changes["quiet_hours"] = msgspec.json.encode(changes["quiet_hours"]).decode()
    with transactions.write():
        user_id = UserTable.select(UserTable.id).where(UserTable.name == user).scalar(database)
        if user_id is None:
            raise Refused(ErrorCode.NOT_FOUND, f"there is no account {user!r}")
        if changes:
            if not table.select().where(table.owner == user_id).exists(database):
                table.insert(owner=user_id).on_conflict_ignore().execute(database)
            table.update(**changes).where(table.owner == user_id).execute(database)
        return get(database, user)


def export_for_person(database: Database, name: str) -> Iterator[dict[str, Any]]:
    if (preferences := read_all(database).get(name)) is not None:
        yield msgspec.to_builtins(preferences)
