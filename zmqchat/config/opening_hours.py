"""Opening hours of the desk, in its time zone.

A shift belongs to the day on which it starts, and may end on the next day. When daylight saving
time starts or ends, a shift from 22:00 to 06:00 is an hour shorter or longer.
"""

from __future__ import annotations

import datetime
import functools
import re
import unicodedata
import zoneinfo
from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from zmqchat.config.days_off import expand_days_off
from zmqchat.protocol.signs import fold_signs

_DAY_MINUTES = 24 * 60
LOOKAHEAD_DAYS = 15  # periods are listed for this long, and then up to the next open day
MAX_LOOKAHEAD_DAYS = 500

# 9:00-17:00, 9.30 – 17.30, 9am-5pm, 9 to 17
_TIME = r"(\d{1,2})(?:[:.h]([0-5]\d)|h)?\s*([ap])?\.?(?:m\.?)?"
_SHIFT = re.compile(rf"{_TIME}\s*(?:-|to|until)\s*{_TIME}")


class Shift(NamedTuple):
    """Start and end in minutes since midnight; ``end`` may be on the next day."""

    start: int
    end: int


def parse_shifts(text: str) -> list[Shift] | None:
    """Parse shifts such as ``9:00-12:30, 13:30-17:00`` or ``closed``; return None if invalid."""
    # Existing configurations may have forms that only NFKC reads, such as ㏂.
    text = fold_signs(unicodedata.normalize("NFKC", text)).strip().lower()
    if text in ("", "closed"):
        return []
    shifts = []
    for part in re.split(r"[,;]|\band\b|&", text):
        match = _SHIFT.fullmatch(part.strip())
        shift = _make_shift(*match.groups()) if match is not None else None
        if shift is None:
            return None
        shifts.append(shift)
    return shifts


def _make_shift(
    start_h: str,
    start_min: str | None,
    start_am_pm: str | None,
    end_h: str,
    end_min: str | None,
    end_am_pm: str | None,
) -> Shift | None:
    """Build a shift, or return None if its times are invalid or ambiguous."""
    end = _to_minutes(end_h, end_min, end_am_pm)
    start = _to_minutes(start_h, start_min, start_am_pm)
    if end_am_pm and not start_am_pm:  # 1-5pm starts in the afternoon, but 9-5pm does not
        inferred_start = _to_minutes(start_h, start_min, end_am_pm)
        start = (
            inferred_start
            if inferred_start is not None and end is not None and inferred_start < end
            else start
        )
    if start is None or end is None or start in (end, _DAY_MINUTES):
        return None
    if end < start and not ((start_min and end_min) or end_am_pm):
        return None  # ambiguous: 9-5 could end at 05:00 or at 17:00
    return Shift(start, end if end > start else end + _DAY_MINUTES)


def _to_minutes(hour: str, minute: str | None, am_pm: str | None) -> int | None:
    hours, minutes = int(hour), int(minute or 0)
    if am_pm is not None:
        if not 1 <= hours <= 12:
            return None
        hours = hours % 12 + (12 if am_pm == "p" else 0)
    return 60 * hours + minutes if 60 * hours + minutes <= _DAY_MINUTES else None


def is_zone(text: str) -> bool:
    try:
        zoneinfo.ZoneInfo(text)
    except zoneinfo.ZoneInfoNotFoundError, ValueError, OSError:
        return False
    return True


def normalize_zone(text: str) -> str:
    """Return a time zone's official name, given e.g. ``europe/berlin`` or ``America/New York``."""
    name = text.strip().replace(" ", "_").lower()
    return _zones_by_lower_case().get(name, text)


@functools.cache
def _zones_by_lower_case() -> dict[str, str]:
    return {zone.lower(): zone for zone in zoneinfo.available_timezones()}


def is_date(text: str) -> bool:
    try:
        return datetime.date.fromisoformat(text).isoformat() == text
    except ValueError:
        return False


def open_periods(
    week: Sequence[str], time_zone: str, days_off: Collection[str], now: datetime.datetime
) -> list[tuple[int, int]]:
    """Return the current and future open periods as (start, end), in ms since 1970.

    ``week`` lists each day's shifts, Monday first. No shift starts on one of the ``days_off``.
    """
    if not any(week):
        return []
    zone = zoneinfo.ZoneInfo(time_zone)
    today = now.astimezone(zone).date()
    periods: list[tuple[int, int]] = []
    for start, end in _iter_shifts(week, zone, days_off, today - datetime.timedelta(days=1)):
        if end <= now.timestamp() * 1000:
            continue
        if periods and start <= periods[-1][1]:  # no break in between
            periods[-1] = (periods[-1][0], max(end, periods[-1][1]))
        else:
            periods.append((start, end))
    return periods


def _iter_shifts(
    week: Sequence[str],
    zone: zoneinfo.ZoneInfo,
    days_off: Collection[str],
    first_day: datetime.date,
) -> Iterator[tuple[int, int]]:
    closed = set(expand_days_off(days_off))
    shifts = [sorted(parse_shifts(hours) or ()) for hours in week]
    for offset in range(MAX_LOOKAHEAD_DAYS):
        day = first_day + datetime.timedelta(days=offset)
        if day.isoformat() in closed or f"{day:%m-%d}" in closed:
            continue
        for shift in shifts[day.weekday()]:
            yield _to_unix_ms(day, shift.start, zone), _to_unix_ms(day, shift.end, zone)
        if offset >= LOOKAHEAD_DAYS and shifts[day.weekday()]:
            return


def _to_unix_ms(day: datetime.date, minutes: int, zone: zoneinfo.ZoneInfo) -> int:
    """Convert local wall-clock time, in minutes after midnight, to ms since 1970."""
    local_time = datetime.datetime.combine(day, datetime.time()) + datetime.timedelta(
        minutes=minutes
    )
    return int(local_time.replace(tzinfo=zone).timestamp() * 1000)


def normalize_hours(text: str) -> str:
    shifts = parse_shifts(text)
    if shifts is None:
        return text
    return (
        ", ".join(f"{_format_time(start)}-{_format_time(end)}" for start, end in shifts) or "closed"
    )


def _format_time(minutes: int) -> str:
    hour, minute = divmod(minutes - _DAY_MINUTES if minutes > _DAY_MINUTES else minutes, 60)
    return f"{hour}:{minute:02}"
