"""Compares subjects, to which mail programs, gateways and help desks add prefixes and tags."""

import re
import unicodedata
from collections.abc import Collection, Iterable

from zmqchat.features.email.reading.automatic import REPLY_SUBJECT
from zmqchat.features.email.text.vocabulary import FORWARD_PREFIX

_TAG = re.compile(
    r"\[[^\[\]]{1,60}\]|【[^【】]{1,30}】|\*{2,5}[\w ]{1,30}\*{2,5}"
    r"|(?i:\(?\bext(?:ern(?:al|e)?)?(?: e?-?mail)?[:)])"
)
_PREFIX = re.compile(r"\s*(?:[^\W\d]|[ .-]){1,25}(?:\(\d+\)|\^\d+)?\s*[:：]")
_MIN_SHORTENED_CHARS = 50
# "Invoice (was: Broken pole)" names the earlier subject in order to leave it.
_FORMER = re.compile(r"\b(?:was|war|était|era|było|было|eski|كان|旧|旧件名|原|原主题) ?:.*")
_HAN = "\u3400-\u9fff"
_UNSPACED = f"\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u3040-\u30ff{_HAN}"
_TOKEN = re.compile(rf"[^ {_UNSPACED}]+|\S")  # a word, or a character of a script without spaces
_NUMBER_SEPARATOR = re.compile(r"(?<=\d)[./-](?=\d)")  # order 17-2 is not order 17
_MAX_HAN_PER_WORD = 4


def is_reply(subject: str) -> bool:
    return REPLY_SUBJECT.match(_TAG.sub("", subject)) is not None


def strip_prefixes(subject: str) -> str:
    while prefix := REPLY_SUBJECT.match(subject):
        subject = subject[prefix.end() :]
    return subject.strip()


def is_changed(subject: str, known: Iterable[str]) -> bool:
    """Whether a reply's subject is a new one. If an earlier one is unknown, ``Re:`` decides."""
    earlier = {_to_key(_strip_marks(one)) for one in known} or {""}
    if "" in earlier and is_reply(subject):
        return False
    rest = _TAG.sub("", subject)
    while (key := _to_key(rest)) and key not in earlier:
        if len(key) >= _MIN_SHORTENED_CHARS and any(one.startswith(key) for one in earlier):
            return False
        if (prefix := REPLY_SUBJECT.match(rest) or _PREFIX.match(rest)) is None:
            return True
        rest = rest[prefix.end() :]
    return False


def is_new_matter(subject: str, known: Collection[str]) -> bool:
    """Whether a reply with references has replaced the subject, instead of adding words to it."""
    if not is_changed(subject, known):
        return False
    # A help desk puts its number before the prefix.
    has_prefix = any(REPLY_SUBJECT.match(subject, at.start()) for at in re.finditer(r"\b", subject))
    tokens = _join_tokens(_list_words(subject))
    for earlier in set(known):
        words = _list_words(earlier)
        if words and _join_tokens(words) in tokens and (has_prefix or _are_several(words)):
            return False
    return True


def replies_to(subject: str, earlier: str) -> bool:
    """Whether the subject alone shows a reply. A tag with a number may name another order."""
    if _list_digits(subject) != _list_digits(earlier):
        return False
    key, other = (_to_key(_strip_marks(one)) for one in (subject, earlier))
    return is_reply(subject) and bool(key) and key == other


def _strip_marks(subject: str) -> str:
    rest = _TAG.sub("", subject)
    while prefix := REPLY_SUBJECT.match(rest) or FORWARD_PREFIX.match(rest):
        rest = rest[prefix.end() :]
    return rest


def _list_words(subject: str) -> list[str]:
    text = unicodedata.normalize("NFKC", _strip_marks(subject)).casefold()
    text = _FORMER.sub("", text)
    text = _NUMBER_SEPARATOR.sub("", text)
    # Marks count as letters: they are the vowels of Hindi and Thai.
    return "".join(one if unicodedata.category(one)[0] in "LMN" else " " for one in text).split()


def _join_tokens(words: list[str]) -> str:
    """Put spaces around each token, so that only whole ones match as a substring."""
    tokens = _TOKEN.findall(" ".join(words))
    return f" {' '.join(tokens)} "


def _are_several(words: list[str]) -> bool:
    return len(words) > 1 or len(re.findall(f"[{_HAN}]", words[0])) > _MAX_HAN_PER_WORD


def _list_digits(subject: str) -> list[str]:
    return re.findall(r"\d+", re.sub(r"\[\d+\]\s*:", "", subject))


def _to_key(subject: str) -> str:
    return re.sub(r"\W+", "", subject.casefold())
