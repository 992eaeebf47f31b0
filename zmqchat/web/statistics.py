"""REST API for team statistics, as JSON or CSV."""

from __future__ import annotations

import csv
import datetime
import io
import re
import zoneinfo
from collections.abc import Iterator
from typing import Literal

from zmqchat.config.opening_hours import is_date, is_zone
from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import Role
from zmqchat.store import statistics
from zmqchat.store.read_log import ReadKind
from zmqchat.web.auth.rights import Right
from zmqchat.web.handler import ApiHandler
from zmqchat.web.operations import operation

MAX_DAYS = 3660
DEFAULT_DAYS = 7  # including today
_COLUMNS = ("by", "name", "conversations", "answers", "good", "bad", "median_s", "most_s")
# Strings that a spreadsheet would not treat as plain text:
_FORMULA = ("=", "+", "-", "@")
_NUMBER = re.compile(r"[\d\s.,:/%-]+(?:[eE][+-]?\d+)?")  # also matches dates and times


class NumbersHandler(ApiHandler):
    """Team statistics."""

    @operation(
        "/api/numbers",
        Right.LEAD,
        "Get team statistics",
        query={
            "from": datetime.date,
            "to": datetime.date,
            "zone": str,
            "team": str,
            "separator": Literal[",", ";"],
            "format": Literal["json", "csv"],
        },
        response=statistics.Numbers,
    )
    async def get(self) -> None:
        """The default period is the last seven days in UTC.

        `from` and `to` are days such as `2026-12-01` in the time zone `zone`, such as
        `Europe/Berlin`. `total` and each row of `agents`, `sites` and `days` is `{name,
        conversations, answers, good, bad}`. See [how they are counted](operating.md#statistics).

        `team` counts only the conversations that currently belong to that team. Leads can select
        only the teams that they lead, and get the total for those teams by default.

        `format=csv` returns a file. With `separator=;` it has semicolons and decimal commas, as
        spreadsheets in many countries expect. Names that a spreadsheet would read as a formula or a
        number begin with an apostrophe.
        """
        zone = self.get_query_argument("zone", "") or "UTC"
        if not is_zone(zone):
            raise Refused(
                ErrorCode.BAD_ARGUMENT, f"zone: expected a name like Asia/Shanghai: {zone[:40]!r}"
            )
        output_format = self.get_query_argument("format", "json")
        if output_format not in ("json", "csv"):
            raise Refused(
                ErrorCode.BAD_ARGUMENT, f"format: expected json or csv: {output_format[:20]!r}"
            )
        time_zone, now_ms = zoneinfo.ZoneInfo(zone), self.services.clock.now_ms()
        today = datetime.datetime.fromtimestamp(now_ms / 1000, time_zone).date()
        last = self._date("to", today)
        first = self._date("from", max(last, MIN_DATE) - datetime.timedelta(DEFAULT_DAYS - 1))
        if not 0 <= (last - first).days < MAX_DAYS:
            text = f"from {first} to {last}: expected 1 to {MAX_DAYS} days"
            raise Refused(ErrorCode.BAD_ARGUMENT, text)
        separator = self.get_query_argument("separator", "") or ","
        if separator not in (",", ";"):
            text = f"separator: expected a comma or a semicolon: {separator[:20]!r}"
            raise Refused(ErrorCode.BAD_ARGUMENT, text)
        days = statistics.days_between(first, last, time_zone)
        report = await self.services.store.read(statistics.read, days, now_ms, self._teams())
        if output_format == "json":
            await self.respond_large(report)
            return
        name = f"numbers-{first}-{last}.csv"
        await self.log_read(ReadKind.EXPORTED, detail=name)
        self.set_header("Content-Type", "text/csv; charset=utf-8")
        self.set_header("Content-Disposition", f'attachment; filename="{name}"')
        self.finish(_to_csv(report, separator))

    def _teams(self) -> frozenset[str] | None:
        """Return the teams to report on, or None for all conversations."""
        sees_all = self.caller.role is Role.ADMIN or self.caller.auditor
        team = self.get_query_argument("team", "")
        if not team:
            return None if sees_all else self.viewer.leads
        if team not in self.services.teams.by_id:
            raise Refused(ErrorCode.BAD_ARGUMENT, f"team: unknown team {team[:40]!r}")
        if not sees_all and team not in self.viewer.leads:
            raise Refused(ErrorCode.FORBIDDEN, f"requires a lead of team {team!r}")
        return frozenset({team})

    def _date(self, name: str, default: datetime.date) -> datetime.date:
        text = self.get_query_argument(name, "")
        if text == "":
            return default
        if (
            not is_date(text)
            or not MIN_DATE <= (date := datetime.date.fromisoformat(text)) <= MAX_DATE
        ):
            excerpt = text[:20]
            raise Refused(
                ErrorCode.BAD_ARGUMENT, f"{name}: expected a date like {default}: {excerpt!r}"
            )
        return date


# Dates outside this range cannot be converted to database timestamps.
MIN_DATE, MAX_DATE = datetime.date(1971, 1, 1), datetime.date(9000, 1, 1)


def _to_csv(report: statistics.Numbers, separator: str) -> bytes:
    """Return the report as CSV.

    A semicolon separator implies decimal commas, as spreadsheets expect.
    """
    text = io.StringIO()
    decimal = "," if separator == ";" else "."
    rows = [
        [str(cell).replace(".", decimal) if isinstance(cell, float) else cell for cell in row]
        for row in _rows(report)
    ]
    csv.writer(text, delimiter=separator).writerows([_COLUMNS, *rows])
    return text.getvalue().encode("utf-8-sig")  # the BOM makes spreadsheets detect UTF-8


def _rows(report: statistics.Numbers) -> Iterator[tuple[object, ...]]:
    tables = {
        "total": [report.total],
        "agent": report.agents,
        "site": report.sites,
        "day": report.days,
    }
    for by, figures in tables.items():
        waited = (report.median_ms, report.most_ms) if by == "total" else (None, None)
        seconds = ["" if ms is None else round(ms / 1000, 1) for ms in waited]
        for row in figures:
            name = report.display_names.get(row.name, row.name) if by == "agent" else row.name
            is_safe = by == "day" or not (name.startswith(_FORMULA) or _NUMBER.fullmatch(name))
            name = name if is_safe else f"'{name}"
            yield by, name, row.conversations, row.answers, row.good, row.bad, *seconds
