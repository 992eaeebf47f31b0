"""When problems are announced, minute by minute."""

import pytest

from tests.store.stores import opened
from zmqchat.features.alerts.problems import queries, rules

DAY = 1440


def simulate(**problems):
    """Each problem has the minutes in which it exists. Return the messages, by minute."""
    incidents, sent = {}, {}
    for minute in range(4 * DAY):
        now_ms = 1_800_000_000_000 + minute * 60_000
        current = {name: name for name, minutes in problems.items() if minute in minutes}
        incidents = rules.observe(incidents, current, {"ann"}, now_ms)
        if due := rules.find_due(incidents, "ann", now_ms):
            rules.mark_sent(incidents, "ann", due, now_ms)
            sent[minute] = " ".join([*sorted(due.lasting), *(f"-{key}" for key in due.over)])
    assert incidents == {}
    return sent


@pytest.mark.parametrize(
    ("minutes", "expected"),
    [
        (range(5), {}),
        (range(2000), {5: "disk", 5 + DAY: "disk", 2015: "-disk"}),
        ({one for one in range(200) if one % 20 < 10}, {5: "disk", 205: "-disk"}),
        ({one for one in range(DAY) if one % 60 < 30}, {5: "disk", 45: "-disk"}),
        ({*range(10), *range(100, 200)}, {5: "disk", 25: "-disk", 160: "disk", 215: "-disk"}),
    ],
    ids=["brief", "lasting", "flapping", "flapping slowly", "relapse"],
)
def test_one_problem(minutes, expected):
    assert simulate(disk=minutes) == expected


def test_problems_share_one_reminder():
    sent = simulate(a=range(2000), b=range(100, 2100))
    assert sent == {5: "a", 105: "a b", 105 + DAY: "a b", 2015: "b -a", 2115: "-b"}


async def test_incidents_are_stored(db):
    key, to = queries.make_key("mail", "x" * 255), queries.make_key("push", "phone")
    first = rules.Incident("店 ü🙂" * 50, is_active=True, changed_ms=2**41, alerted_ms={to: 5})
    second = first._replace(is_active=False, ended_ms=2**41, alerted_ms={})
    async with opened(db) as store:
        for incidents in ({key: first}, {key: second}, {}):
            await store.write(queries.replace, incidents)
            assert await store.read(queries.read) == incidents
