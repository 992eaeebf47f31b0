"""Recognises messages that only say thanks or goodbye; see docs/closing.md.

A missed question is far worse than a needless "Thanks!" in the queue. So the whole message must
consist of known phrases: any other word, digit, emoji or question mark makes it a real message.
"""

from __future__ import annotations

import functools
import re
import tomllib
import unicodedata
from pathlib import Path

MAX_THANKS_CHARS = 120

_UNSPACED = r"\u3040-\u30ff\u3400-\u9fff"  # kana and Han: each character is a token
_IGNORED = r"\s.,!¡:;)~^'\u2019\u2013\u2014\u060c、。〜\U0001f3fb-\U0001f3ff-"  # with skin tones
_TOKEN = re.compile(rf"[^\W{_UNSPACED}]+|[^{_IGNORED}]")

Phrase = tuple[str, ...]


def is_thanks(text: str, agent: str = "") -> bool:
    """Whether a message needs no answer. It may address ``agent``, a display name.

    >>> is_thanks("Great, thanks Anna!", "Anna Berg"), is_thanks("Thanks, and the invoice")
    (True, False)
    """
    if len(text) > MAX_THANKS_CHARS:
        return False
    phrases, names = _load_phrases(), _tokenize(agent)
    tokens, is_closing = _tokenize(text), False
    while tokens:
        longest = next((n for n in range(len(tokens), 0, -1) if tokens[:n] in phrases), 0)
        if longest:
            is_closing |= phrases[tokens[:longest]]
        elif not (tokens[0] in names and tokens[0].isalpha()):
            return False
        tokens = tokens[longest or 1 :]
    return is_closing


def _tokenize(text: str) -> Phrase:
    decomposed = unicodedata.normalize("NFKD", text.casefold())
    return tuple(_TOKEN.findall("".join(c for c in decomposed if unicodedata.category(c) != "Mn")))


@functools.cache
def _load_phrases() -> dict[Phrase, bool]:
    """Map every known phrase to whether it ends a conversation."""
    file = Path(__file__).with_name("thanks_phrases.toml")
    languages = tomllib.loads(file.read_text(encoding="utf-8")).values()
    return {
        _tokenize(phrase): kind == "closing"
        for kind in ("neutral", "closing")
        for lists in languages
        for phrase in lists[kind].split(",")
    }
