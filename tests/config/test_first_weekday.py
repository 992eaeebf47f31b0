"""The week begins after the shop's weekly days off."""

import re

import msgspec
import pytest

from tests.config.loading import GOOD
from tests.settings.admin import admin_node
from tests.support.accounts import ask
from zmqchat.config import Config
from zmqchat.config.site_hours import find_first_weekday

DAYS = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"]


def closed_on(days):
    return {day: "closed" if day in days else "22:00-06:00" for day in DAYS}


def first_day(hours, *sites):
    entries = [{"name": f"site{index}", "hours": one} for index, one in enumerate(sites)]
    config = msgspec.convert(
        GOOD | {"support": {"hours": hours}, "auth": {"sites": entries}}, Config
    )
    return DAYS[find_first_weekday(config)]


@pytest.mark.parametrize(
    ("days_off", "expected"),
    [
        ("sat sun", "mon"),
        ("fri sat", "sun"),
        ("fri", "sat"),
        ("sun mon", "tue"),
        ("tue fri sat", "sun"),
        ("mon tue wed thu fri sun", "sat"),
        ("tue fri", "mon"),
        ("", "mon"),
        (" ".join(DAYS), "mon"),
    ],
)
def test_the_week_begins_after_the_longest_break(days_off, expected):
    assert first_day(closed_on(days_off)) == expected


def test_a_day_is_off_if_no_site_opens():
    assert first_day({}) == "mon"
    assert first_day(closed_on("fri sat"), {}) == "sun"
    assert first_day(closed_on("sat sun"), closed_on("fri sat")) == "sun"
    assert first_day({}, closed_on("thu fri"), closed_on("fri sat")) == "sat"


async def test_the_inbox_and_the_statistics_get_the_day(tmp_path):
    async with admin_node(tmp_path) as admin:
        hours = {f"hours.{day}": value for day, value in closed_on("fri sat").items()}
        await admin.change("support/-", hours)
        for path in ("/desk", "/numbers"):
            page = (await ask(admin.url + path)).body.decode()
            assert re.findall(r'first-weekday" content="(\d)"', page) == ["6"]
