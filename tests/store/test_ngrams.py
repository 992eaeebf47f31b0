"""Search tokens and query parsing."""

from __future__ import annotations

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.search_text import fold
from zmqchat.store import ngrams
from zmqchat.store.ngrams import SearchQuery, encode_bigrams, encode_char, tokenize


@pytest.mark.parametrize(
    ("text", "tokens"),
    [
        ("", ""),
        ("上海", "u4e0au6d77 u6d77"),
        ("ab bc", "u61u62 u62 u62u63 u63"),
        ("A-1", "u61 u31"),
        ("ＡＢ", "u61u62 u62"),
        ("e\N{COMBINING ACUTE ACCENT}", "u65"),
        ("👍🏽", "u1f44d"),
        ("❤\N{VARIATION SELECTOR-16}", "u2764"),
        ("हि", "u939u93f u93f"),
        ("..., !?", ""),
    ],
)
def test_tokens_are_bigrams_plus_last_character(text: str, tokens: str) -> None:
    assert tokenize(text) == tokens


@given(st.text(), st.text())
def test_tokens_are_ascii_and_at_most_one_per_character(text: str, other: str) -> None:
    tokens = tokenize(text + other).split(" ")
    assert all(token == "" or (token.isascii() and token.isalnum()) for token in tokens)
    assert len(tokens) <= max(1, len(fold(text + other)))


def found_by_tokens(wanted: SearchQuery, text: str) -> bool:
    """Search like a positional index."""
    tokens = f" {tokenize(text)} "
    for run in wanted.runs:
        if len(run) > 1:
            found = f" {' '.join(encode_bigrams(run))} " in tokens
        else:
            found = f" {encode_char(run)} " in tokens or f" {encode_char(run)}u" in tokens
        if not found:
            return False
    return True


few = st.text(alphabet="ab上海A éE\N{COMBINING ACUTE ACCENT}😀.", max_size=12)


@given(few, few)
@example("abc", "ab bc")
@example("上海", "上 海")
def test_token_match_equals_substring_match(q: str, text: str) -> None:
    try:
        wanted = SearchQuery.read(q)
    except Refused:
        return
    assert found_by_tokens(wanted, text) == wanted.matches(text)


@given(few.filter(str.strip), few, few)
def test_substring_matches_its_text(part: str, before: str, after: str) -> None:
    try:
        wanted = SearchQuery.read(part)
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
        SearchQuery.read(q)
    assert refused.value.code is ErrorCode.BAD_ARGUMENT


def test_only_selective_runs_use_the_index() -> None:
    wanted = SearchQuery.read("a 海 to a TO")
    assert (wanted.runs, wanted.selective_runs) == (("a", "海", "to"), ["海", "to"])


def test_code_cache_is_bounded(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ngrams, "_MAX_CACHED_CHARS", 50)
    for start in range(0x4E00, 0x4F00):
        assert tokenize(chr(start)) == f"u{start:x}"
    assert len(ngrams._codes) <= 50
