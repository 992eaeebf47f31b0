"""Validation of names."""

import pytest

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.names import check_name


@pytest.mark.parametrize(
    "name",
    [
        "a",
        "u1",
        "张三",
        "Zoë",
        "a b",
        "v-0123456789abcdef",
        "x" * 64,
        "😀",
        "👩‍🚀",
        "דנה",
        "shop:42",
    ],
)
def test_valid_names(name: str) -> None:
    assert check_name(name) == name


@pytest.mark.parametrize(
    ("name", "words"),
    [
        ("", "0 characters"),
        ("x" * 65, "65 characters"),
        (" a", "space"),
        ("a ", "space"),
        ("a\u3000", "space"),
        ("a\nb", "control"),
        ("a\x00", "control"),
        ("a\u2028b", "control"),
        ("\ud800", "control"),
        ("zoe\u0301", "normal form C"),
        ("anna\u202e", "direction"),
        ("\u2066anna", "direction"),
        ("\u200b", "no visible characters"),
        ("\u3164\u2800", "no visible characters"),
        ("\u0301\u0302", "no visible characters"),
    ],
)
def test_invalid_name_error_states_the_rule(name: str, words: str) -> None:
    with pytest.raises(Refused, match=words) as refused:
        check_name(name)
    assert refused.value.code is ErrorCode.BAD_NAME
