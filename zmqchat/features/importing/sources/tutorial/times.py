"""Reads ``create_time``, whose column type the tutorial leaves open."""

import re
from datetime import datetime, tzinfo

from zmqchat.features.importing.format.records import to_ms

_FIRST_MS = 946_684_800_000  # 2000; earlier times come from a clock that was never set
_NUMBER = re.compile(r"\d{9,13}(?:\.\d{1,9})?")
# What toLocaleString() returns in Chinese and Japanese browsers, and dates without leading zeros.
_LOCAL = re.compile(r"(\d{4})[-/](\d\d?)[-/](\d\d?) ([上下]午)? ?(\d\d?):(\d\d?)(?::(\d\d?))?")
# The same in American browsers. Leading zeros, "pm" or 24 hours suggest that the day comes first.
_AMERICAN = re.compile(r"([1-9]\d?)/([1-9]\d?)/(\d{4}), (\d\d?):(\d\d):(\d\d)\s([AP]M)")


def read_time_ms(text: str, zone: tzinfo, now_ms: int) -> int | None:
    """Return a possible time, or None. ``zone`` applies if the text has none."""
    if _NUMBER.fullmatch(text):
        number = float(text)
        at_ms = round(number if number >= _FIRST_MS else number * 1000)
    else:
        try:
            time = _parse(text)
        except ValueError:
            return None
        at_ms = to_ms(time if time.tzinfo else time.replace(tzinfo=zone))
    return at_ms if _FIRST_MS <= at_ms <= now_ms else None


def _parse(text: str) -> datetime:
    if match := _AMERICAN.fullmatch(text):
        month, day, year, hour, minute, second = map(int, match.groups()[:6])
        hour = hour % 12 + (12 if match[7] == "PM" else 0)
        return datetime(year, month, day, hour, minute, second)
    try:
        return datetime.fromisoformat(text)
    except ValueError:
        if (match := _LOCAL.fullmatch(text)) is None:
            raise
    year, month, day, hour, minute, second = (int(match[n] or 0) for n in (1, 2, 3, 5, 6, 7))
    if half := match[4]:
        hour = hour % 12 + (12 if half == "下午" else 0)
    return datetime(year, month, day, hour, minute, second)
