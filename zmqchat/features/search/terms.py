"""Cleans a typed or pasted query, and splits it into words, quoted phrases and phone numbers."""

import re
from collections.abc import Collection, Iterator
from typing import NamedTuple

from zmqchat.features.search.query import ADDRESS, CONTROL, MAX_TEXT_CHARS, QUOTES
from zmqchat.protocol.ngrams import MAX_CHARS, SHORT_TERM, SearchQuery, split_runs
from zmqchat.protocol.search_text import MIN_PHONE_DIGITS, UNSPACED, fold_letters, separate_scripts

MAX_PHONE_DIGITS = 12  # without the prefix
MAX_PASTED_TERMS = 6  # in a query of more than `MAX_CHARS`; each can cost a search
APOSTROPHES = "'\u2018\u2019"  # phones type curly ones

_SUBJECT_PREFIXES = re.compile(
    r"^(?:\s*(?:re|fwd?|aw|wg|tr|rv|res|enc|r|i|antw|doorst|sv|vs|vb|odp|pd|ynt|ilt"
    r"|回复|答复|转发|回覆|轉寄|返信|転送) ?:)+(?=.*(?:\w\w|[^\W\0-\x7f]))",
    re.IGNORECASE,
)
_PHRASE_OR_WORD = re.compile(f"[{QUOTES}]([^{QUOTES}]*)[{QUOTES}]|[^\\s{QUOTES}]+")
_PHRASE = re.compile(f"[{QUOTES}]([^{QUOTES}]*)[{QUOTES}]")
_APOSTROPHE = f"[{APOSTROPHES}]"
_DATE = r"\d\d[./-]\d\d[./-]\d{4}\b"
_PHONE = re.compile(rf"(?<!\S)(?:tel:)?(?!{_DATE})\(?([+0][0-9 ()./\u2010-\u2015-]+[0-9])(?!\w)")
# Country codes have three digits, except for these of one or two (ITU-T E.164).
_COUNTRY = "[17]|2[07]|3[0-469]|4[013-9]|5[1-8]|6[0-6]|8[1246]|9[0-58]|[2-9].."
_PHONE_PREFIX = re.compile(rf"^(?:\+|00)(?:{_COUNTRY})0?|^0(?!0)")
_WORD_CHAR = rf"[^\W_{UNSPACED}]"  # of the scripts that end words with spaces
# The signs that stand for a space: those beside an unspaced script, and commas outside of numbers.
_WORD_GAP = re.compile(
    rf"(?<=[{UNSPACED}])[#:./()!?-]+|[:./()!?-](?=[{UNSPACED}])|[、。;]|(?<!\d),|,(?!\d)"
)


class SearchTerm(NamedTuple):
    """A part of a query that must be in one place: a text, the subject, or the name."""

    text: str  # folded
    query: SearchQuery
    is_exact: bool = False

    @property
    def needle(self) -> str:
        """The longest string that every match contains."""
        is_literal = self.query.literal or not self.query.runs
        return max(self.text.split() if is_literal else self.query.runs, key=len)


def parse_query(text: str, *, splits_words: bool = False) -> tuple[str, list[SearchTerm]]:
    """Return the first unquoted address or domain, and the terms. Raise `Refused` if invalid.

    With ``splits_words``, ``王小明20777`` is two terms, unless the query is a long, pasted text.

    >>> address, terms = parse_query('Fwd: Zoë "Order B-17" @ACME.example +44 7700 900123')
    >>> address, [term.text for term in terms]
    ('@acme.example', ['zoe', 'order b-17', '7700900123'])
    """
    address, text = _take_address(CONTROL.sub(" ", text))
    if not text.strip():
        return address, []
    typed = " ".join(text.split())
    SearchQuery.parse(typed, MAX_TEXT_CHARS)  # refuses what is too broad
    text = drop_subject_prefixes(fold_letters(text))
    terms: list[SearchTerm] = []
    for index, part in enumerate(_PHRASE.split(text)):
        if index % 2:
            terms += _parse_phrase(part)
        elif splits_words and len(typed) <= MAX_CHARS:
            terms += _parse_words(separate_scripts(_WORD_GAP.sub(" ", part)))
        else:
            terms += _parse_words(part)
    if not any(term.is_exact or term.query.grams for term in terms):  # such as "5 €"
        return address, [SearchTerm(text.strip(), SearchQuery.parse(text, MAX_TEXT_CHARS))]
    terms = list(dict.fromkeys(terms))
    return address, _limit_terms(terms) if len(typed) > MAX_CHARS else terms


def drop_subject_prefixes(text: str) -> str:
    return _SUBJECT_PREFIXES.sub("", text).strip()


def make_address_term(address: str) -> SearchTerm:
    """Search for an address as text. A domain also matches its subdomains."""
    text = fold_letters(address).removeprefix("@")
    return _make_term(text, re.escape(text))


def join_terms(terms: Collection[SearchTerm]) -> SearchQuery:
    """Build the query for a text that has all of the terms."""
    runs = dict.fromkeys(run for term in terms for run in term.query.runs)
    return SearchQuery(tuple(runs), tuple(one for term in terms for one in term.query.literal))


def _limit_terms(terms: list[SearchTerm]) -> list[SearchTerm]:
    """Keep the numbers and longest words of a pasted text apart, and join the rest to one term."""
    if len(terms) <= MAX_PASTED_TERMS:
        return terms
    ranked = sorted(terms, key=lambda term: (not re.search(r"\d{3}", term.text), -len(term.text)))
    kept, rest = ranked[: MAX_PASTED_TERMS - 1], ranked[MAX_PASTED_TERMS - 1 :]
    return [*kept, SearchTerm(" ".join(term.text for term in rest), join_terms(rest))]


def _take_address(text: str) -> tuple[str, str]:
    for part in _PHRASE_OR_WORD.finditer(text):
        if found := ADDRESS.fullmatch(part[0].removeprefix("mailto:")):
            return found[1].lower(), text[: part.start()] + text[part.end() :]
    return "", text


def _parse_phrase(phrase: str) -> Iterator[SearchTerm]:
    if text := " ".join(re.sub(_APOSTROPHE, "'", phrase).split()):
        start = f"(?<!{_WORD_CHAR})" if re.match(_WORD_CHAR, text[0]) else ""
        end = f"(?!{_WORD_CHAR})" if re.match(_WORD_CHAR, text[-1]) else ""
        pattern = r"\s+".join(map(re.escape, text.split())).replace("'", _APOSTROPHE)
        yield _make_term(text, start + pattern + end)._replace(is_exact=True)


def _parse_words(text: str) -> Iterator[SearchTerm]:
    for word in _PHONE.sub(_drop_phone_prefix, text).split():
        if SHORT_TERM.fullmatch(word):
            yield _make_term(word, re.escape(word))
        elif runs := split_runs(separate_scripts(word)):
            yield SearchTerm(word, SearchQuery(tuple(runs)))


def _drop_phone_prefix(number: re.Match[str]) -> str:
    """Keep the digits that the national and the international form share."""
    digits, count = _PHONE_PREFIX.subn("", re.sub("[^+0-9]", "", number[1]))
    return digits if count and MIN_PHONE_DIGITS <= len(digits) <= MAX_PHONE_DIGITS else number[0]


def _make_term(text: str, pattern: str) -> SearchTerm:
    return SearchTerm(text, SearchQuery(tuple(split_runs(text)), (re.compile(pattern),)))
