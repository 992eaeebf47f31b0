"""Opening hours: time zones, night shifts, daylight saving time and holidays."""

import datetime
import json
from pathlib import Path

import pytest

from zmqchat.config.opening_hours import (
    describe_ambiguity,
    normalize_hours,
    open_periods,
    parse_shifts,
)
from zmqchat.config.sections.support import Hours

OFFICE = ["9:00-17:00"] * 5 + ["", ""]
NIGHT = ["21:00-02:00"] * 7


def at(text: str) -> datetime.datetime:
    """Parse a time in UTC."""
    return datetime.datetime.fromisoformat(text).replace(tzinfo=datetime.UTC)


@pytest.mark.parametrize(
    ("week", "zone", "closed", "now", "start", "end"),
    [
        # A Monday in winter and in summer: Berlin is one, then two hours ahead.
        (OFFICE, "Europe/Berlin", [], "2026-12-14 07:00", "2026-12-14 08:00", "2026-12-14 16:00"),
        (OFFICE, "Europe/Berlin", [], "2026-07-13 06:00", "2026-07-13 07:00", "2026-07-13 15:00"),
        (OFFICE, "Asia/Shanghai", [], "2026-12-14 00:30", "2026-12-14 01:00", "2026-12-14 09:00"),
        # Now, and after the last minute of a Friday.
        (OFFICE, "Europe/Berlin", [], "2026-12-18 15:59", "2026-12-18 08:00", "2026-12-18 16:00"),
        (OFFICE, "Europe/Berlin", [], "2026-12-18 16:00", "2026-12-21 08:00", "2026-12-21 16:00"),
        # The previous day's shift continues after midnight.
        (NIGHT, "Europe/Berlin", [], "2026-12-14 00:30", "2026-12-13 20:00", "2026-12-14 01:00"),
        # Clocks go from 2:00 to 3:00, and back from 3:00 to 2:00.
        (
            ["22:00-06:00"] * 7, "Europe/Berlin", [], "2026-03-28 23:00",
            "2026-03-28 21:00", "2026-03-29 04:00",
        ),
        (
            ["22:00-06:00"] * 7, "Europe/Berlin", [], "2026-10-24 23:00",
            "2026-10-24 20:00", "2026-10-25 05:00",
        ),
        # Holidays: closed until the 28th, a Monday.
        (
            OFFICE, "Europe/Berlin", ["2026-12-24", "2026-12-25"], "2026-12-23 17:00",
            "2026-12-28 08:00", "2026-12-28 16:00",
        ),
        # Adjacent shifts are merged.
        (
            ["8:00-12:00, 12:00-16:00"] * 7, "UTC", [], "2026-12-14 07:00",
            "2026-12-14 08:00", "2026-12-14 16:00",
        ),
    ],
)  # fmt: skip
def test_current_or_next_opening_is_first(
    week: list[str], zone: str, closed: list[str], now: str, start: str, end: str
) -> None:
    first = open_periods(week, zone, closed, at(now))[0]
    assert first == tuple(int(at(moment).timestamp() * 1000) for moment in (start, end))


def test_always_open_and_never_open() -> None:
    always = open_periods(["0:00-24:00"] * 7, "UTC", [], at("2026-12-14 07:00"))
    assert len(always) == 1
    assert open_periods([""] * 7, "UTC", [], at("2026-12-14 07:00")) == []


@pytest.mark.parametrize(
    "text",
    ["9-5", "13pm-5pm", "9:00", "9:00-25:00", "9:00-9:00", "9:60-10:00", "9:00-24:30", "24-7"],
)
def test_invalid_shift_is_rejected(text: str) -> None:
    assert parse_shifts(text) is None


@pytest.mark.parametrize(
    ("text", "meaning"),
    [
        ("9-17", "9:00-17:00"),
        ("9am-5.30pm", "9:00-17:30"),
        ("9-5pm", "9:00-17:00"),
        ("1-5 p.m.", "13:00-17:00"),
        ("12pm-12am", "12:00-24:00"),
        ("9.30 – 17.30", "9:30-17:30"),
        ("9h-12h30; 14h-18h", "9:00-12:30, 14:00-18:00"),
        ("9 to 12 and 13 to 17", "9:00-12:00, 13:00-17:00"),
        ("9㏂-5㏘", "9:00-17:00"),
        ("Closed", "closed"),
    ],
)
def test_alternative_shift_spellings(text: str, meaning: str) -> None:
    assert parse_shifts(text) == parse_shifts(meaning) is not None


def test_the_digits_and_signs_of_any_keyboard_are_read() -> None:
    file = Path(__file__).parents[1] / "protocol/typed_examples/hours.json"
    examples = json.loads(file.read_text(encoding="utf-8"))
    assert {typed: normalize_hours(typed) for typed in examples} == examples


def test_weekdays_is_default_for_monday_to_friday() -> None:
    hours = Hours(weekdays="9:00-17:00", wed="closed", fri="9:00–12:00")
    office = "9:00-17:00"
    assert hours.week == [office, office, "closed", office, "9:00–12:00", "", ""]
    assert parse_shifts(hours.wed) == []
    assert parse_shifts(hours.fri) == parse_shifts("9:00-12:00")


@pytest.mark.parametrize(
    ("text", "afternoon", "morning"),
    [
        ("9:00-5:00", "9:00-17:00", "09:00-05:00"),
        ("09.30 to 5.30", "9:30-17:30", "09:30-05:30"),
        ("11:00-10:00", "11:00-22:00", "11:00am-10:00am"),
        ("12:30-11:00", "12:30-23:00", "12:30pm-11:00am"),
        ("9-12, 1-5", "9:00-12:00, 13:00-17:00", "9:00-12:00, 01:00-05:00"),
        ("9:00-1:00, 2:00-6:00", "9:00-13:00, 14:00-18:00", "09:00-01:00, 02:00-06:00"),
    ],
)
def test_hours_without_pm_have_two_readings(text, afternoon, morning):
    assert describe_ambiguity(text).split('"')[1::2] == [afternoon, morning]
    assert parse_shifts(text) == parse_shifts(morning)
    assert describe_ambiguity(afternoon) == describe_ambiguity(morning) == ""


@pytest.mark.parametrize(
    "text",
    ["22:00-6:00", "17:00-6:00", "09:00-05:00", "9am-5am", "9:00pm-5:00", "9:00-0:30", "2:00-6:00",
     "14:00-18:00, 8:00-11:00", "closed", "22-6", "9-5, x", "9:00-5:00, x"],
)  # fmt: skip
def test_other_hours_are_not_ambiguous(text):
    assert describe_ambiguity(text) == ""
    assert describe_ambiguity(normalize_hours(text)) == ""


@pytest.mark.parametrize("text", ["9-5", "9am to 5", "9:00-5"])
def test_hours_without_minutes_stay_invalid_but_name_both_readings(text):
    assert parse_shifts(text) is None
    assert describe_ambiguity(text).split('"')[1::2] == ["9:00-17:00", "09:00-05:00"]
