"""Mentions of colleagues and teams in notes."""

import pytest

from zmqchat.protocol.mentions import parse_mentions

PEOPLE = {
    "wang": "小王",
    "prince": "小王子",
    "u1": "Anna",
    "u2": "Ben Müller",
    "wei": "Li Wei",
    "na": "Li Na",
}
TEAMS = [("Sales", ["u1", "u2"]), ("Sales EU", ["na"]), ("Empty", [])]


@pytest.mark.parametrize(
    ("note", "users"),
    [
        ("请@小王看一下", "wang"),
        ("@小王子 你好", "prince"),
        ("小王", ""),
        ("ask @Anna, please", "u1"),
        ("＠ÁNNA", "u1"),
        ("@Annaさん", "u1"),
        ("@annabel and @anna", "u1"),
        ("@annabel or @Anna-Lena", ""),
        ("(@ben's tent)", "u2"),
        ("@Li Wei and\n@Li Na", "na wei"),
        ("@prince", "prince"),
        ("@sales eu?", "na"),
    ],
)
def test_names_are_matched_completely(note, users):
    assert sorted(parse_mentions(note, PEOPLE, TEAMS).recipients) == users.split()


@pytest.mark.parametrize("note", ["@Anna @Sales", "@Sales @Anna"])
def test_a_name_takes_precedence_over_a_team(note):
    assert parse_mentions(note, PEOPLE, TEAMS).recipients == {"u1": "", "u2": "Sales"}


def test_addresses_are_not_mentions():
    assert parse_mentions("li@anna.com, x.@ben, example.com/@anna, 2 @ 5", PEOPLE) == ({}, [])


def test_ambiguous_and_unknown_names_are_reported_once():
    recipients, unresolved = parse_mentions("@Li? @Benedict @Empty @Li", PEOPLE, TEAMS)
    assert recipients == {}
    assert [(one.name, *one.candidates) for one in unresolved] == [
        ("Li", "Li Wei", "Li Na"),
        ("Benedict",),
        ("Empty",),
    ]
