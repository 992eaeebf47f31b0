"""The generated pages in docs/reference are up to date, and the examples are valid."""

import pytest

from scripts.reference import commands, limits, metrics
from scripts.reference.configuration import EXAMPLE, FILE, VALUES, text
from tests.config.loading import load_text
from zmqchat.config.formats import SHIFTS, ValueFormat
from zmqchat.config.opening_hours import parse_shifts


def test_file_is_up_to_date():
    """Run scripts/generate after changing the schema."""
    assert FILE.read_text() == text(), "run scripts/generate"


def test_limits_are_up_to_date():
    assert limits.FILE.read_text() == limits.text(), "run scripts/generate"


def test_commands_are_up_to_date():
    assert commands.FILE.read_text() == commands.text(), "run scripts/generate"


async def test_metrics_are_up_to_date():
    assert metrics.FILE.read_text() == await metrics.text(), "run scripts/generate"


def test_example_loads(tmp_path):
    assert [node.name for node in load_text(tmp_path, EXAMPLE).nodes] == ["n1", "n2"]


@pytest.mark.parametrize(
    ("value_format", "typed", "stored"),
    [(value_format, *pair) for value_format, (_, also) in VALUES.items() for pair in also.items()],
)
def test_documented_spellings_are_accepted(value_format: ValueFormat, typed: str, stored: str):
    assert value_format.is_valid(value_format.normalize(typed))
    if value_format is SHIFTS:
        assert parse_shifts(typed) == parse_shifts(stored)
    else:
        assert value_format.normalize(typed) == stored
