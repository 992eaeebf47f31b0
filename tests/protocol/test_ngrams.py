"""Search tokens and query parsing."""

import re

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol import ngrams
from zmqchat.protocol.ngrams import SearchQuery, tokenize
from zmqchat.protocol.search_text import fold


@pytest.mark.parametrize(
    ("text", "tokens"),
    [
        ("", ""),
        ("上海市", " 0_4e0a_6d77 0_6d77_5e02 0_5e02"),
        ("ab bc ab", " 0ab 0bc"),
        ("A-1", ""),
        ("ＡＢ", " 0ab"),
        ("12345678", " 0123456 0234567 0345678 045678 05678 0678 078"),
        ("ne\N{COMBINING ACUTE ACCENT}", " 0ne"),
        ("👍🏽", " 0__1f44d"),
        ("❤\N{VARIATION SELECTOR-16}", " 0_2764"),
        ("हि", " 0_0939_093f 0_093f"),
        ("..., !?", ""),
    ],
)
def test_a_token_starts_at_every_position(text: str, tokens: str) -> None:
    assert tokenize(text) == tokens


@given(st.text(), st.text())
def test_tokens_suit_both_databases(text: str, other: str) -> None:
    """InnoDB indexes words of 3 to 84 characters."""
    tokens = tokenize(text + other).split()
    assert all(re.fullmatch("[0-9a-z_]{3,84}", token) for token in tokens)
    assert len(tokens) <= len(fold(text + other))


@given(st.text(st.characters(codec="ascii")))
@example("".join(map(chr, range(128))))
def test_ascii_text_has_the_same_tokens_beside_other_scripts(text: str) -> None:
    assert tokenize(f"{text} 海") == tokenize(text) + tokenize("海")


def found_by_tokens(wanted: SearchQuery, text: str) -> bool:
    tokens = f"{tokenize(text)} "
    return all(f" {token}{'' if is_prefix else ' '}" in tokens for token, is_prefix in wanted.grams)


few = st.text(alphabet="ab上海A éE\N{COMBINING ACUTE ACCENT}😀.", max_size=12)


@given(st.text(alphabet="abя上海😀 ", max_size=24), st.integers(0, 12), st.integers(1, 24))
@example("a上海ababab", 0, 3)
def test_every_part_of_a_text_is_found_by_its_tokens(text: str, start: int, length: int) -> None:
    try:
        wanted = SearchQuery.parse(text[start : start + length])
    except Refused:
        return
    assert found_by_tokens(wanted, text)


@pytest.mark.parametrize(
    ("q", "text"),
    [("abc", "ab bc"), ("上海", "上 海"), ("4e0a", "上"), ("ا", "扰"), ("reorder", "reord order")],
)
def test_other_texts_lack_a_token(q: str, text: str) -> None:
    assert not found_by_tokens(SearchQuery.parse(q), text)


@given(few.filter(str.strip), few, few)
@example(".  A", "", "")
def test_substring_matches_its_text(part: str, before: str, after: str) -> None:
    try:
        wanted = SearchQuery.parse(part)
    except Refused:
        return
    assert wanted.matches(before + " " + part + " " + after)


@pytest.mark.parametrize(
    ("q", "words"),
    [
        ("", "expected letters"),
        (' "*-+() ', "expected letters"),
        ("a", "single letters"),
        ("a 7 Z", "single letters"),
        ("海" * 101, "101 characters; expected at most 100"),
    ],
)
def test_invalid_query_is_refused_with_reason(q: str, words: str) -> None:
    with pytest.raises(Refused, match=words) as refused:
        SearchQuery.parse(q)
    assert refused.value.code is ErrorCode.BAD_ARGUMENT


def test_only_selective_runs_use_the_index() -> None:
    wanted = SearchQuery.parse("a 海 to a TO")
    assert wanted.runs == ("a", "海", "to")
    assert wanted.grams == [("0_6d77", True), ("0to", True)]


def test_a_long_word_leaves_grams_for_the_others() -> None:
    grams = SearchQuery.parse("abcdefghijklmnopqrstuvwxyz 42").grams
    assert (len(grams), grams[:2]) == (ngrams.MAX_GRAMS, [("0abcdef", False), ("042", True)])


def test_code_cache_is_bounded(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ngrams, "_MAX_CACHED_CHARS", 50)
    for start in range(0x4E00, 0x4F00):
        assert tokenize(chr(start)) == f" 0_{start:x}"
    assert len(ngrams._ascii_codes) <= 50
