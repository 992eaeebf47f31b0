"""Splits typed or pasted lists of words and senders into their entries."""

import re
import unicodedata

_QUOTES = "\"'“”„‘’«»「」『』"
_BULLET = re.compile(r"^[ \t]*(?:•|[-–*] |\d{1,3}[.)] )", re.MULTILINE)
_HAN = "[\u3400-\u9fff]"
_WORD_SEPARATOR = re.compile(rf"[\r\n\t,;|、،؛]| (?:/|OR) |(?<={_HAN})[ /]+(?={_HAN})")
_SENDER_SEPARATOR = re.compile(r"[\s,;<>|、،؛]+")
# Outlook leaves a name such as Lee, Ann unquoted. An address or domain is no part of such a name.
_NAMED_ADDRESS = re.compile(
    r'(?:^|(?<=[,;>\n]))(?: *"[^"]*" *|(?:[^,;<>@.\n]*,)?(?:(?!\.[a-z])[^,;<>@\n])*)<([^<>]*)>'
)
_WEBSITE = re.compile(r"(?:https?://)?(?:www\.)?([^@/]+)(?:/[^@]*)?", re.IGNORECASE)
# 1,000 and 9,99 can be one number or two entries.
_NUMBER_WITH_COMMA = re.compile(r"(?<!\w)(?:\d{1,3}(?:,\d{3})+|\d+,\d\d?)(?!\d)")
# In Market.example <pay@market.example>, the first word can be a name or a domain.
_DOMAIN_AS_NAME = re.compile(r"(?<![^\s,;>])[^\s,;<>@|、،؛]+[ \t]*<[^<>]*>")


class AmbiguousEntryError(ValueError):
    """An entry has two meanings, and only its author knows the right one."""

    def __init__(self, entry: str, advice: str) -> None:
        super().__init__(advice)
        self.entry = entry


def split_words(text: str) -> list[str]:
    """Spaces join the words of a phrase, except in Chinese."""
    entries = _WORD_SEPARATOR.split(_clean(text))
    return [entry.strip(f" *{_QUOTES}").rstrip(".。") or entry for entry in entries]


def split_words_strictly(text: str) -> list[str]:
    """Like `split_words`, but refuse a comma that a person may have meant as part of a number."""
    if number := _NUMBER_WITH_COMMA.search(text):
        advice = "a number cannot contain a comma; between two entries, add a space after it"
        raise AmbiguousEntryError(number[0], advice)
    return split_words(text)


def split_senders(text: str) -> list[str]:
    without_names = _NAMED_ADDRESS.sub(r" \1 ", _clean(text))
    if named := _DOMAIN_AS_NAME.search(without_names):
        raise AmbiguousEntryError(named[0], "enter only the address, or only the domain")
    return [_to_sender(entry) for entry in _SENDER_SEPARATOR.split(without_names)]


def _to_sender(entry: str) -> str:
    sender = entry.strip(_QUOTES).removeprefix("mailto:").lstrip("*@.")
    website = _WEBSITE.fullmatch(sender)
    return website[1] if website else sender or entry


def _clean(text: str) -> str:
    return _BULLET.sub("", unicodedata.normalize("NFKC", text))
