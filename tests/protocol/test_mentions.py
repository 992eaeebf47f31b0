"""Mentions of colleagues and teams in notes."""

import json
from pathlib import Path

import pytest

from zmqchat.protocol.mentions import has_mentions, parse_mentions

# tests/javascript/mention-text.test.mjs tests the picker and the guard with the same examples.
TABLE = json.loads((Path(__file__).parent / "typed_examples/mention.json").read_bytes())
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


@pytest.mark.parametrize("example", TABLE["examples"])
def test_the_server_agrees_with_the_picker_and_the_guard(example):
    mentions = parse_mentions(example["text"], TABLE["people"], TABLE["teams"].items())
    assert sorted(mentions.recipients) == example["notified"]
    assert has_mentions(example["text"]) == any(mentions)


def test_a_full_name_needs_no_space():
    people = {"taro": "山田　太郎", "hanako": "山田 花子"}
    assert parse_mentions("＠山田花子さん", people) == ({"hanako": ""}, [])


def test_an_unknown_name_is_reported_as_typed():
    assert [one.name for one in parse_mentions("＠Ｚｏｅ، ok", PEOPLE).unresolved] == ["Ｚｏｅ"]


def test_addresses_are_not_mentions():
    assert parse_mentions("li@anna.com, x-@ben.example, example.com/@anna, 2 @ 5", PEOPLE) == (
        {},
        [],
    )


def test_ambiguous_and_unknown_names_are_reported_once():
    recipients, unresolved = parse_mentions("@Li? @Benedict @Empty @Li", PEOPLE, TEAMS)
    assert recipients == {}
    assert [(one.name, *one.candidates) for one in unresolved] == [
        ("Li", "Li Wei", "Li Na"),
        ("Benedict",),
        ("Empty",),
    ]
