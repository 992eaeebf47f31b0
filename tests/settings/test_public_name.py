"""An agent's public name shows no more than her first name."""

import json
from pathlib import Path

from zmqchat.settings.public_profiles import first_name

EXAMPLES = Path(__file__).parents[1] / "protocol/typed_examples/first_name.json"


def test_the_public_name_is_one_word_or_a_compound():
    expected = json.loads(EXAMPLES.read_text("utf-8"))["public"]
    assert {name: first_name(name) for name in expected} == expected
