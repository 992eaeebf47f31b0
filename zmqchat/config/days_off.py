"""Days off: a date (2026-12-25), a yearly date (12-25), or a range of either (12-24..01-01)."""

import datetime
import re
import unicodedata
from collections.abc import Iterable

from zmqchat.protocol.signs import fold_signs

MAX_RANGE_DAYS = 366

_LEAP_YEAR = 2000  # used to compute with yearly dates
_RANGE_DASH = re.compile("[–—]")  # folding would make it the hyphen within a date
_SEPARATOR = re.compile(r"\.\.(?!\.)| - | to | until |(?<=-\d\d)/(?=\d{4}-)")
_DAY_PATTERNS = (
    re.compile(r"(?P<year>\d{4})[-./](?P<month>\d\d?)[-./](?P<day>\d\d?)"),
    re.compile(r"(?P<day>\d\d?)\. ?(?P<month>\d\d?)\. ?(?P<year>\d{4})?"),
    re.compile(r"(?:--|\*-)?(?P<month>\d\d)-(?P<day>\d\d)"),
)
_DAY = re.compile(r"(?:[0-9]{4}-)?[0-9]{2}-[0-9]{2}")


def normalize_days_off(text: str) -> str:
    """Return the standard spelling. Ambiguous dates such as 1/2/2026 are returned unchanged.

    >>> normalize_days_off("24.12.2026 – 2027/1/2"), normalize_days_off("1.5.")
    ('2026-12-24..2027-01-02', '05-01')
    """
    days = []
    # Existing configurations may have forms that only NFKC reads, such as ‥ for two dots.
    ends = _RANGE_DASH.split(unicodedata.normalize("NFKC", text))
    for part in (one for end in ends for one in _SEPARATOR.split(fold_signs(end))):
        match = next(filter(None, (day.fullmatch(part.strip()) for day in _DAY_PATTERNS)), None)
        if match is None:
            return text
        year = match.groupdict().get("year")
        days.append(f"{f'{year}-' if year else ''}{match['month']:0>2}-{match['day']:0>2}")
    return "..".join(days)


def is_yearly(day: str) -> bool:
    return day[2:3] == "-"


def list_days(entry: str) -> list[str]:
    """Return each day of an entry in standard spelling; the list is empty if it is invalid.

    >>> list_days("12-31..01-01"), list_days("2026-02-29")
    (['12-31', '01-01'], [])
    """
    start, separator, end = entry.partition("..")
    ends = (start, end if separator else start)
    yearly = is_yearly(start)
    if not all(_DAY.fullmatch(day) and is_yearly(day) == yearly for day in ends):
        return []
    try:
        first, last = (
            datetime.date.fromisoformat(f"{_LEAP_YEAR}-{day}" if yearly else day) for day in ends
        )
    except ValueError:
        return []
    if yearly and last < first:
        return [*list_days(f"{start}..12-31"), *list_days(f"01-01..{end}")]
    if (length := (last - first).days + 1) > MAX_RANGE_DAYS:
        return []
    days = (first + datetime.timedelta(days=offset) for offset in range(length))
    return [f"{day:%m-%d}" if yearly else day.isoformat() for day in days]


def expand_days_off(entries: Iterable[str]) -> list[str]:
    """Replace each valid range with its days, and remove duplicates."""
    return list(dict.fromkeys(day for entry in entries for day in list_days(entry) or [entry]))
