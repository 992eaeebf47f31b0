"""How texts are folded for a search."""

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from zmqchat.protocol.search_text import CHUNK, fold, fold_letters


@pytest.mark.parametrize(
    ("text", "folded"),
    [
        ("Zoë MÜLLER, Łódź", "zoe muller, lodz"),
        ("İstanbul ısı ISI", "istanbul isi isi"),
        ("ＡＢＣ １２", "abc 12"),
        ("ΟΔΟΣ οδός", "οδοσ οδοσ"),
        ("٠٤٤ ۴۵", "044 45"),
        ("أحمد، مُحَمَّد", "احمد، محمد"),
        ("が か\u3099 か", "が が か"),
        ("हिन्दी", "हिन्दी"),
        ("Donau\u00addampfschiff", "donaudampfschiff"),
        ("044 123 45 67", "0441234567"),
        ("(044) 123-45-67.", "(0441234567."),
        ("12 345, 3 x 4", "12 345, 3 x 4"),
    ],
)
def test_insignificant_differences_are_folded(text: str, folded: str) -> None:
    assert fold(text) == folded


@given(st.text())
@example("ǰ")
@example("İ")
def test_folding_is_idempotent(text: str) -> None:
    assert fold(fold(text)) == fold(text)


@given(st.lists(st.text(max_size=50), max_size=5))
def test_long_texts_are_folded_like_short_ones(words: list[str]) -> None:
    """They are folded in pieces, since a long run of combining marks would take minutes."""
    many = words * 50
    assert fold_letters(" ".join(many)) == " ".join(map(fold_letters, many))
    pieces = CHUNK.findall("".join(many) + 1000 * "\u0301\u0323")
    assert "".join(pieces) == "".join(many) + 1000 * "\u0301\u0323"
    assert max(map(len, pieces)) <= 100
