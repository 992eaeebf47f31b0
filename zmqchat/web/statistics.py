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
from zmqchat.store import statistics
from zmqchat.web.auth.rights import Right
from zmqchat.web.handler import ApiHandler
from zmqchat.web.operations import operation

MAX_DAYS = 3660
SPAN_DAYS = 7  # by default, today among them
_COLUMNS = ("by", "name", "conversations", "answers", "good", "bad", "median_s", "most_s")
# Texts that a spreadsheet would interpret:
_FORMULA = ("=", "+", "-", "@")
_NUMBER = re.compile(r"[\d\s.,:/%-]+(?:[eE][+-]?\d+)?")  # or a date, or a time


class NumbersHandler(ApiHandler):
    """Team statistics."""

    @operation(
        "/api/numbers",
        Right.ADMIN,
        "Get team statistics",
        query={
            "from": datetime.date,
            "to": datetime.date,
            "zone": str,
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

        `format=csv` returns a file. With `separator=;` it has semicolons and decimal commas, as
        spreadsheets in many countries expect. Names that a spreadsheet would read as a formula or a
        number begin with an apostrophe.
        """
        zone = self.get_query_argument("zone", "") or "UTC"
        if not is_zone(zone):
            raise Refused(
                ErrorCode.BAD_ARGUMENT, f"zone: expected a name like Asia/Shanghai: {zone[:40]!r}"
            )
        wanted = self.get_query_argument("format", "json")
        if wanted not in ("json", "csv"):
            raise Refused(ErrorCode.BAD_ARGUMENT, f"format: expected json or csv: {wanted[:20]!r}")
        time_zone, now_ms = zoneinfo.ZoneInfo(zone), self.services.clock.now_ms()
        today = datetime.datetime.fromtimestamp(now_ms / 1000, time_zone).date()
        last = self._date("to", today)
        first = self._date("from", max(last, FIRST) - datetime.timedelta(SPAN_DAYS - 1))
        if not 0 <= (last - first).days < MAX_DAYS:
            text = f"from {first} to {last}: expected 1 to {MAX_DAYS} days"
            raise Refused(ErrorCode.BAD_ARGUMENT, text)
        separator = self.get_query_argument("separator", "") or ","
        if separator not in (",", ";"):
            text = f"separator: expected a comma or a semicolon: {separator[:20]!r}"
            raise Refused(ErrorCode.BAD_ARGUMENT, text)
        days = statistics.days_between(first, last, time_zone)
        found = await self.services.store.read(statistics.read, days, now_ms)
        if wanted == "json":
            await self.answer_rows(found)
            return
        self.set_header("Content-Type", "text/csv; charset=utf-8")
        name = f"numbers-{first}-{last}.csv"
        self.set_header("Content-Disposition", f'attachment; filename="{name}"')
        self.finish(_table(found, separator))

    def _date(self, name: str, default: datetime.date) -> datetime.date:
        text = self.get_query_argument(name, "")
        if text == "":
            return default
        if not is_date(text) or not FIRST <= (date := datetime.date.fromisoformat(text)) <= LAST:
            shown = text[:20]
            raise Refused(
                ErrorCode.BAD_ARGUMENT, f"{name}: expected a date like {default}: {shown!r}"
            )
        return date


# Dates outside this range cannot be converted to timestamps of the database.
FIRST, LAST = datetime.date(1971, 1, 1), datetime.date(9000, 1, 1)


def _table(found: statistics.Numbers, separator: str) -> bytes:
    """Return the CSV file; spreadsheets that expect semicolons also expect decimal commas."""
    text = io.StringIO()
    decimal = "," if separator == ";" else "."
    rows = [
        [str(cell).replace(".", decimal) if isinstance(cell, float) else cell for cell in row]
        for row in _rows(found)
    ]
    csv.writer(text, delimiter=separator).writerows([_COLUMNS, *rows])
    return text.getvalue().encode("utf-8-sig")  # the BOM makes spreadsheets read it as UTF-8


def _rows(found: statistics.Numbers) -> Iterator[tuple[object, ...]]:
    tables = {
        "total": [found.total],
        "agent": found.agents,
        "site": found.sites,
        "day": found.days,
    }
    for by, figures in tables.items():
        waited = (found.median_ms, found.most_ms) if by == "total" else (None, None)
        seconds = ["" if ms is None else round(ms / 1000, 1) for ms in waited]
        for one in figures:
            name = found.display_names.get(one.name, one.name) if by == "agent" else one.name
            is_safe = by == "day" or not (name.startswith(_FORMULA) or _NUMBER.fullmatch(name))
            name = name if is_safe else f"'{name}"
            yield by, name, one.conversations, one.answers, one.good, one.bad, *seconds
