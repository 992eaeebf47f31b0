"""Time spans measured in opening hours."""

import datetime
import zoneinfo

import pytest

from zmqchat.config.open_time import OpenTime
from zmqchat.config.sections.support import Hours

ZONE = "Europe/Berlin"
OFFICE = Hours(time_zone=ZONE, closed=["12-24", "2026-12-25"], weekdays="9:00-17:00")
NIGHTS = Hours(time_zone=ZONE, wed="22:00-06:00", sat="22:00-06:00")


def local_ms(text: str) -> int:
    moment = datetime.datetime.fromisoformat(f"2026-{text}").replace(tzinfo=zoneinfo.ZoneInfo(ZONE))
    return int(moment.timestamp() * 1000)


@pytest.mark.parametrize(
    ("hours", "start", "end", "expected_hours"),
    [
        pytest.param(OFFICE, "12-14 10:00", "12-14 10:30", 0.5, id="open"),
        pytest.param(OFFICE, "12-14 18:00", "12-14 20:00", 0, id="closed"),
        pytest.param(OFFICE, "12-11 16:00", "12-14 09:30", 1.5, id="weekend"),
        pytest.param(OFFICE, "12-23 16:00", "12-28 10:00", 2, id="days off"),
        pytest.param(OFFICE, "01-05 00:00", "06-22 00:00", 24 * 40, id="24 weeks"),
        pytest.param(OFFICE, "12-14 10:30", "12-14 10:00", 0, id="clock went back"),
        pytest.param(NIGHTS, "12-16 12:00", "12-17 12:00", 8, id="night"),
        pytest.param(NIGHTS, "12-17 05:00", "12-17 12:00", 1, id="end of a night"),
        pytest.param(NIGHTS, "03-28 12:00", "03-29 12:00", 7, id="summer time starts"),
        pytest.param(NIGHTS, "10-24 12:00", "10-25 12:00", 9, id="summer time ends"),
        pytest.param(Hours(), "12-11 16:00", "12-14 16:00", 72, id="no hours"),
    ],
)
def test_only_open_time_counts(hours, start, end, expected_hours):
    assert OpenTime(hours).between(local_ms(start), local_ms(end)) == expected_hours * 3600_000
