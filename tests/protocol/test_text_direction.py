"""The order of words and numbers in texts of mixed directions."""

import json
from pathlib import Path

import pytest

from zmqchat.protocol.text_direction import directed_html, directed_text


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("Call <me>: +972 3 555 1234", "Call &lt;me&gt;: +972 3 555 1234"),
        ("התקשרו: +972 3 555 1234.", "התקשרו: [+972 3 555 1234]."),
        ("اتصل (04) 444-6789 الآن", "اتصل [(04) 444-6789] الآن"),
        ("(اتصل) (04 444 6789)", "(اتصل) ([04 444 6789])"),
        ("Call דוד 050 123 4567 now", "Call דוד [050 123 4567] now"),
        ("החשבון שלי IL62 0108 0000", "החשבון שלי IL62 0108 0000"),
        ("בין 10-20 ימים, 12345678", "בין 10-20 ימים, 12345678"),
        ("Hi\niPhone הגיע אתמול", "Hi\n\u200fiPhone הגיע אתמול"),
    ],
)
def test_html_keeps_numbers_in_groups_left_to_right(text, expected):
    assert directed_html(text) == expected.replace("[", '<bdo dir="ltr">').replace("]", "</bdo>")


def test_a_text_has_the_direction_of_most_of_its_words():
    table = json.loads((Path(__file__).parent / "typed_examples/direction.json").read_bytes())
    texts = table["right_to_left"] + table["left_to_right"]
    marked = [text for text in texts if directed_text(text).startswith("\u200f")]
    assert marked == table["right_to_left"]


def test_plain_text_gets_invisible_marks_only_if_directions_mix():
    assert directed_text("+971 4 <5>") == "+971 4 <5>"
    assert directed_text("اتصل +971 4") == "اتصل \u2066+\u200e971 \u200e4\u2069"
