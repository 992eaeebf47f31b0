"""Deadlines, compared with a count of open quarter-hours on the local clock."""

import datetime
import random
import zoneinfo

import pytest

from zmqchat.config import Auth, Config
from zmqchat.config.open_time import HORIZON_MS
from zmqchat.config.sections.desk import AnswerTargets, DeskConfig
from zmqchat.config.sections.sites import Site
from zmqchat.config.sections.support import Hours, Support
from zmqchat.config.targets import DeadlineRules

STEP, DAY = 15 * 60_000, 86_400_000
CHAT, MAIL, WHATSAPP = (f"v-{kind}{'0' * 16}" for kind in ("", "email-", "whatsapp-"))
OFFICE = Hours("UTC", "9:00-17:00")
# Each zone with a day on which its clocks change, or the year does.
PLACES = (
    ("Europe/Berlin", "03-29"),
    ("Europe/Berlin", "10-25"),
    ("America/New_York", "11-01"),
    ("Australia/Lord_Howe", "10-04"),
    ("Asia/Kathmandu", "12-31"),
)
SHIFTS = {
    "closed": [],
    "9:00-17:00": [(9, 17)],
    "8:30-12:00, 13:00-18:15": [(8.5, 12), (13, 18.25)],
    "22:00-06:00": [(22, 30)],
    "0:00-24:00": [(0, 24)],
}


def ms(text):
    return int(datetime.datetime.fromisoformat(f"2026-{text}Z").timestamp() * 1000)


def make_rules(hours, targets=(), sites=()):
    desk, auth = DeskConfig(targets=AnswerTargets(*targets)), Auth(sites=list(sites))
    return DeadlineRules(Config(nodes=[], support=Support(hours=hours), desk=desk, auth=auth))


def is_open(hours, at_ms):
    local = datetime.datetime.fromtimestamp(at_ms // 1000, zoneinfo.ZoneInfo(hours.time_zone))
    for days_ago in (0, 1):
        day = local.date() - datetime.timedelta(days=days_ago)
        hour = 24 * days_ago + local.hour + local.minute / 60
        shifts = [] if day.isoformat() in hours.closed else SHIFTS[hours.week[day.weekday()]]
        if any(start <= hour < end for start, end in shifts):
            return True
    return False


def count_until(hours, at_ms, left_ms):
    while left_ms:
        step = STEP - at_ms % STEP
        if is_open(hours, at_ms):
            step = min(step, left_ms)
            left_ms -= step
        at_ms += step
    return at_ms


@pytest.mark.parametrize(("zone", "day"), PLACES)
@pytest.mark.long
def test_deadlines_equal_a_naive_count(zone, day):
    rng, date = random.Random(zone + day), datetime.date.fromisoformat(f"2026-{day}")
    starts = [ms(f"{day}T00:00") + rng.randrange(-4 * DAY, DAY) for _ in range(10)]
    starts += [start - start % (4 * STEP) for start in starts[:4]]
    for _ in range(8):  # the hours and targets change while the same customers wait
        holidays = [str(date + datetime.timedelta(days=n)) for n in rng.sample(range(-4, 6), 2)]
        hours = Hours(zone, "", "9:00-17:00", *rng.choices(list(SHIFTS), k=6), holidays)
        chat_s, messenger_s, email_s = targets = rng.sample((120, 1800, 28_800, 72_000), 3)
        rules = make_rules(hours, targets)
        for since in starts:
            for_chat = chat_s if is_open(hours, since) else email_s
            for name, target_s in ((CHAT, for_chat), (WHATSAPP, messenger_s), (MAIL, email_s)):
                expected = count_until(hours, since, target_s * 1000)
                assert rules.deadline(name, since, team=None) == expected, (hours, name, since)


def test_a_site_has_its_own_hours():
    rules = make_rules(OFFICE, sites=[Site(name="late", hours=Hours("UTC", sat="18:00-22:00"))])
    assert rules.deadline("late:7", ms("10-24T19:00"), team=None) == ms("10-24T19:02")
    assert rules.deadline("other:7", ms("10-24T19:00"), team=None) == ms("10-26T17:00")


def test_shops_that_are_always_or_never_open():
    assert make_rules(Hours()).deadline(CHAT, DAY, team=None) == DAY + 120_000
    assert make_rules(Hours(weekdays="closed")).deadline(CHAT, DAY, team=None) == DAY + HORIZON_MS


@pytest.mark.parametrize(
    ("window_end", "deadline"),
    [
        ("10-25T10:00", "10-25T10:00"),
        ("10-26T10:00", "10-26T09:30"),
        ("10-23T10:00", "10-26T09:30"),
    ],
)
def test_a_window_shortens_only_a_wait_that_it_ends_in(window_end, deadline):
    assert make_rules(OFFICE).deadline(
        WHATSAPP, ms("10-24T10:00"), ms(window_end), team=None
    ) == ms(deadline)


@pytest.mark.parametrize(
    ("hours", "window_end", "closing"),
    [
        (OFFICE, "10-23T15:00", "10-23T14:00"),
        (OFFICE, "10-24T15:00", "10-23T09:00"),
        (OFFICE, "10-26T09:00", "10-23T09:00"),
        (Hours(), "10-24T15:00", "10-24T14:00"),
        (Hours(wed="22:00-06:00"), "10-22T12:00", "10-21T22:00"),
    ],
)
def test_when_a_window_is_closing(hours, window_end, closing):
    assert make_rules(hours).closing_at(WHATSAPP, ms(window_end)) == ms(closing)
