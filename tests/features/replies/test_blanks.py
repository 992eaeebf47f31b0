"""Blanks and placeholders. `tests/javascript/blanks.test.mjs` tests the same examples."""

import json
from pathlib import Path

import pytest

from zmqchat.features.replies import article_text

EXAMPLES = Path(__file__).parents[2] / "protocol/typed_examples/blank.json"


@pytest.mark.parametrize("example", json.loads(EXAMPLES.read_bytes()))
def test_blanks_and_placeholders_are_found_as_typed(example):
    text = example["text"]
    blanks, placeholders = example.get("blanks", []), example.get("placeholders", [])
    assert article_text.split_at_blanks(text)[1::2] == blanks
    assert article_text.split_at_placeholders(text)[1::2] == placeholders
    expected = text
    for part in blanks + placeholders:
        expected = expected.replace(part, "_")
    assert article_text.replace_variable_parts(text, "_") == expected
