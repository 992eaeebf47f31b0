"""Ranges and yearly dates among the days off."""

import datetime

import pytest

from zmqchat.config import load
from zmqchat.config.cards import CardId
from zmqchat.config.formats import DAYS_OFF
from zmqchat.config.opening_hours import open_periods
from zmqchat.settings.parsing import parse_changes

NEW_YEAR = ["2026-12-31", "2027-01-01", "2027-01-02"]


@pytest.mark.parametrize(
    ("typed", "days"),
    [
        ("2026-12-31..2027-01-02", NEW_YEAR),
        ("2026-12-31 - 2027-01-02", NEW_YEAR),
        ("2026-12-31/2027-01-02", NEW_YEAR),
        ("31.12.2026–2.1.2027", NEW_YEAR),
        ("2026-12-31—2027-01-02", NEW_YEAR),
        ("２０２６／１２／３１‥２０２７／１／２", NEW_YEAR),
        ("٢٠٢٦/١٢/٣١ – ٢٠٢٧/١/٢", NEW_YEAR),
        ("٢٥٫١٢٫", ["12-25"]),
        ("12-25", ["12-25"]),
        ("--12-25", ["12-25"]),
        ("25.12.", ["12-25"]),
        ("31.12...1.1.", ["12-31", "01-01"]),
        ("02-28 to 03-01", ["02-28", "02-29", "03-01"]),
    ],
)
def test_single_days_are_stored(typed, days):
    changes = {"hours.closed": [typed, days[0]]}
    assert parse_changes(CardId("support"), changes) == {"hours.closed": days}


@pytest.mark.parametrize(
    "text",
    ["25-12", "1/2", "1.2", "02-30", "2026-02-29", "2027-01-02..2026-12-31", "2026-12-24..",
     "2026-12-24..01-02", "2026-01-01..2027-01-02", "01-01..01-02..01-03", "20261225"],
)  # fmt: skip
def test_ambiguous_or_impossible_entry_is_invalid(text):
    assert not DAYS_OFF.is_valid(DAYS_OFF.normalize(text))


@pytest.mark.parametrize(
    ("closed", "today", "next_opening"),
    [
        ("2027-07-01..2027-07-21", "2027-07-01", "2027-07-22"),
        ("2027-07-01..2027-07-21", "2027-06-30", "2027-07-22"),
        ("2027-01-01..2027-12-31", "2026-12-31", "2028-01-01"),
        ("11-01..03-31", "2031-11-01", "2032-04-01"),
    ],
)
def test_next_opening_is_found_after_a_long_holiday(tmp_path, closed, today, next_opening):
    file = tmp_path / "nodes.yaml"
    file.write_text(
        f"nodes: [{{name: n1, http: '127.0.0.1:0'}}]\nsupport: {{hours: {{closed: [{closed}]}}}}"
    )
    days_off = load(file, {}).support.hours.closed
    evening = datetime.datetime.fromisoformat(f"{today}T18:00Z")
    start_ms, _ = open_periods(["9:00-17:00"] * 7, "UTC", days_off, evening)[0]
    assert start_ms == datetime.datetime.fromisoformat(f"{next_opening}T09:00Z").timestamp() * 1000
