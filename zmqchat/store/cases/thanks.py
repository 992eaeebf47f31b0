"""Recognises questions, and messages that only say thanks or goodbye; see docs/owners/closing.md.

A missed question is far worse than an extra "Thanks!" in the queue, so the whole message must
consist of known phrases: any other word, digit, emoji or question mark makes it a real message.
"""

import functools
import re
import tomllib
import unicodedata
from pathlib import Path

from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.protocol.signs import fold_signs

MAX_THANKS_CHARS = 120
MAX_NAME_TOKENS = 6
_MAX_MAIL_CHARS = 500  # the subject, the greeting and the thanks, without much of a signature
# Ends the client id of an e-mail in which only a thank-you is new. Its text does not show that,
# since it takes the sender's earlier mails to recognise a signature.
THANKS_SUFFIX = ":thanks"

_KANA_AND_HAN = r"\u3040-\u30ff\u3400-\u9fff"  # written without spaces: one token per character
# Spaces, punctuation and the skin tone modifiers of emoji.
_IGNORED = r"\s.,!¡:;)~^'\u2019\u2013\u2014\u060c、。〜\U0001f3fb-\U0001f3ff-"
_TOKEN = re.compile(rf"[^\W{_KANA_AND_HAN}]+|[^{_IGNORED}]")
_ARABIC_LETTER = r"[\u0621-\u0652]"  # or a vowel mark
_URL_QUERY = re.compile(r"\?[A-Za-z0-9_.%-]{1,40}=")  # its mark asks nothing

Phrase = tuple[str, ...]


def is_thanks(text: str, names: str = "") -> bool:
    """Whether a message needs no answer. It may contain ``names``: the agent's and the writer's.

    >>> is_thanks("Great, thanks Anna!", "Anna Berg"), is_thanks("Thanks, and the invoice")
    (True, False)
    """
    unknown = _unknown_words(text)
    return unknown is not None and unknown <= set(_tokenize(names))


def is_grateful(text: str) -> bool:
    """Whether a message that needs no answer says thanks, and does not merely leave or decline.

    >>> is_grateful("Thanks, bye"), is_grateful("Bye"), is_grateful("No, thanks")
    (True, False, False)
    """
    words = f" {' '.join(_tokenize(text[:_MAX_MAIL_CHARS]))} "
    has_thanks, declines = (
        any(phrase in words for phrase in _list_spaced(kind)) for kind in ("closing", "declining")
    )
    return has_thanks and not declines


def is_thanks_mail(client_id: str | None) -> bool:
    text = client_id or ""
    return text.endswith(THANKS_SUFFIX) and text.startswith(f"{EMAIL_CHANNEL}:")


def is_question(text: str) -> bool:
    """Whether a text has a question mark or a question word. `pages/ui/question.js` is the same."""
    return _question_pattern().search(_URL_QUERY.sub("", fold_signs(text))) is not None


def ends_with_question(text: str) -> bool:
    """Whether the question mark or word is last, unlike in a heading such as "How to order"."""
    return _question_pattern(r"\Z").search(fold_signs(text)) is not None


def may_be_thanks(text: str) -> bool:
    """Whether `is_thanks` could be true for some names. Most texts fail on the first word."""
    return _unknown_words(text) is not None


def _unknown_words(text: str) -> set[str] | None:
    """Return the unknown words, which may be a name, or None if this is not a thank-you."""
    first = _TOKEN.search(text) if len(text) <= MAX_THANKS_CHARS else None
    if first is None or not _starts_phrase(first[0]):
        return None
    phrases, tokens = _load_phrases(), _tokenize(text)
    if _closing_tokens().isdisjoint(tokens):
        return None
    unknown: set[str] = set()
    is_closing = False
    while tokens:
        length = next((n for n in range(len(tokens), 0, -1) if tokens[:n] in phrases), 0)
        if length:
            is_closing |= phrases[tokens[:length]]
        elif tokens[0].isalpha() and len(unknown) < MAX_NAME_TOKENS:
            unknown.add(tokens[0])
        else:
            return None
        tokens = tokens[length or 1 :]
    return unknown if is_closing else None


def _starts_phrase(word: str) -> bool:
    token = (word.lower(),) if word.isascii() else _tokenize(word)[:1]
    return token in _first_tokens()


@functools.cache
def _first_tokens() -> set[Phrase]:
    return {phrase[:1] for phrase in _load_phrases()}


@functools.cache
def _closing_tokens() -> set[str]:
    """Return the longest token of each closing phrase, to reject other texts quickly."""
    phrases = _load_phrases()
    return {max(reversed(phrase), key=len) for phrase in phrases if phrases[phrase]}


def _tokenize(text: str) -> Phrase:
    if text.isascii():
        return tuple(_TOKEN.findall(text.lower()))
    decomposed = unicodedata.normalize("NFKD", text.casefold())
    return tuple(_TOKEN.findall("".join(c for c in decomposed if unicodedata.category(c) != "Mn")))


@functools.cache
def _load_phrases() -> dict[Phrase, bool]:
    """Map every known phrase to whether it ends a conversation."""
    return {
        _tokenize(phrase): kind != "neutral"
        for kind in ("neutral", "closing", "parting", "declining")
        for phrase in list_phrases(kind)
    }


@functools.cache
def _list_spaced(kind: str) -> list[str]:
    return [f" {' '.join(_tokenize(phrase))} " for phrase in list_phrases(kind)]


@functools.cache
def _question_pattern(end: str = "") -> re.Pattern[str]:
    """An Arabic word must be complete, and a Japanese ending before ら means "because"."""
    words = "|".join(map(re.escape, list_phrases("asking")))
    return re.compile(rf"(?:\?|(?<!{_ARABIC_LETTER})(?:{words})(?!{_ARABIC_LETTER}|ら)){end}")


def list_phrases(kind: str) -> list[str]:
    """Return all languages' phrases of one kind from ``thanks_phrases.toml``."""
    file = Path(__file__).with_name("thanks_phrases.toml")
    languages = tomllib.loads(file.read_text(encoding="utf-8")).values()
    return [one.strip() for lists in languages if kind in lists for one in lists[kind].split(",")]
