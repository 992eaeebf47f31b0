"""The names in an export can be unpacked on every system."""

import pytest

from zmqchat.features.export.archive import member_path


@pytest.mark.parametrize(
    ("name", "extension"),
    [
        ("Photo.JPG", ".JPG"),
        ("CON.tar.gz", ".gz"),
        ("main.c++", ".c++"),
        ("NUL", ""),
        ("Offer no. 12: final?", ""),
        ("notes.", ""),
        ("notes.txt ", ""),
        ("a.txt:stream", ""),
        ("a.b\\c", ""),
        ("a." + "x" * 250, ""),
        ("a." + "订" * 16, ""),
    ],
)
def test_only_a_portable_extension_is_kept(name, extension):
    assert member_path("0a" * 16, name) == f"files/{'0a' * 16}{extension}"
