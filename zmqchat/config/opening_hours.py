"""Opening hours of the desk, in its time zone.

A shift belongs to the day on which it starts, and may end on the next day. When daylight saving
time starts or ends, a shift from 22:00 to 06:00 is an hour shorter or longer.
"""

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
_NOON = 12 * 60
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
    shifts = []
    for match in _match_shifts(text):
        shift = _make_shift(*match.groups()) if match is not None else None
        if shift is None:
            return None
        shifts.append(shift)
    return shifts


def _match_shifts(text: str) -> list[re.Match[str] | None]:
    # Existing configurations may have forms that only NFKC reads, such as ㏂.
    text = fold_signs(unicodedata.normalize("NFKC", text)).strip().lower()
    if text in ("", "closed"):
        return []
    return [_SHIFT.fullmatch(part.strip()) for part in re.split(r"[,;]|\band\b|&", text)]


def describe_ambiguity(text: str) -> str:
    """Name both readings of hours that may be meant on a twelve-hour clock, or return "".

    >>> describe_ambiguity("9:00-5:00")
    'write "9:00-17:00" for the afternoon, or "09:00-05:00" for the morning'
    """
    if parse_shifts(text) is None:  # 9-5 is invalid, but has the readings of 9:00-5:00
        text = ",".join(_add_minutes(match) if match else "?" for match in _match_shifts(text))
    readings = _read_twelve_hour_clock(text)
    if readings == (parse_shifts(text) or []):
        return ""
    afternoon, morning = _format_shifts(readings), normalize_hours(text)
    return f'write "{afternoon}" for the afternoon, or "{morning}" for the morning'


def _add_minutes(shift: re.Match[str]) -> str:
    start_h, start_min, start_am_pm, end_h, end_min, end_am_pm = shift.groups("")
    return f"{start_h}:{start_min:0>2}{start_am_pm}-{end_h}:{end_min:0>2}{end_am_pm}"


def _read_twelve_hour_clock(text: str) -> list[Shift]:
    """Read ``9:00-5:00`` and ``9:00-12:00, 1:00-5:00`` as a shop would mean them."""
    readings: list[Shift] = []
    for (start, end), match in zip(parse_shifts(text) or (), _match_shifts(text), strict=False):
        start_h, _, start_am_pm, end_h, _, end_am_pm = match.groups() if match else [""] * 6
        may_end_pm = not end_am_pm and int(end_h[0]) > 0 and int(end_h) < 12
        may_start_pm = not start_am_pm and len(start_h) == 1 and int(start_h) > 0
        first = readings[0] if readings else Shift(0, 0)
        follows_morning = start < first.start <= _NOON and first.end <= start + _NOON
        if may_end_pm and int(start_h) <= 12 and end > _DAY_MINUTES and end - _NOON > start:
            readings.append(Shift(start, end - _NOON))
        elif may_end_pm and may_start_pm and follows_morning and end < _NOON:
            readings.append(Shift(start + _NOON, end + _NOON))
        else:
            readings.append(Shift(start, end))
    return readings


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
    """Spell valid hours as they are stored: on the 24-hour clock, and without ambiguity."""
    shifts = parse_shifts(text)
    if shifts is None:
        return text
    return _format_shifts(shifts) or "closed"


def _format_shifts(shifts: Sequence[Shift]) -> str:
    texts = [f"{_format_time(start)}-{_format_time(end)}" for start, end in shifts]
    for index, reading in enumerate(_read_twelve_hour_clock(", ".join(texts))):
        if reading != shifts[index]:
            start, end = (_format_time(minutes).zfill(5) for minutes in shifts[index])
            if not end.startswith("0"):  # such as 11:00-10:00
                start, end = start + ("pm" if start.startswith("12") else "am"), f"{end}am"
            texts[index] = f"{start}-{end}"
    return ", ".join(texts)


def _format_time(minutes: int) -> str:
    hour, minute = divmod(minutes - _DAY_MINUTES if minutes > _DAY_MINUTES else minutes, 60)
    return f"{hour}:{minute:02}"
