"""Finds the numbers, e-mail addresses, links and placeholders that a model may have invented."""

import re

from zmqchat.protocol.formatted_text import MARK
from zmqchat.protocol.signs import fold_signs

MAX_FINDINGS = 50

# Thai, Chinese, Japanese and Korean put no space between a link and the next word.
_UNSPACED = r"\u0e00-\u0e7f\u3000-\ud7af\uff00-\uffef"
_LETTER = rf"[^\W_{_UNSPACED}]"
_URL_CHAR = rf"[^\s<>\[\]\"{_UNSPACED}]"
_HOST = rf"(?:(?:{_LETTER}|-){{1,63}}+\.){{1,8}}(?!\d){_LETTER}(?:{_LETTER}|-)+"
_LINK = re.compile(
    r"(?<=\]\()(?:[^\s()]|\([^\s()]{0,200}\))+"  # the target of a formatted link
    rf"|(?:https?://|mailto:)(?:[{_UNSPACED}]*){_URL_CHAR}+"
    rf"|(?<!{_LETTER})(?={_LETTER})(?:(?:{_LETTER}|[._%+-]){{1,64}}+@)?"
    rf"{_HOST}(?:[/?#]{_URL_CHAR}*)?"
    r"|\{[^{}\n]{1,80}\}"
    r"|(?P<gap>[\W_])",  # returns to Python after each word, since a search holds the GIL
    re.IGNORECASE,
)
_AFTER_LINK = f".,;:!?)'*_`~|»«“”…،؟।{MARK}"
_LINK_PARTS = re.compile(r"(?:https?://|mailto:)?(?:www\.)?([^/?#]*)(.*)", re.IGNORECASE)

_LIST_MARKER = re.compile(r"^ *\d[.)] ", re.MULTILINE)
# This reads the text as typed: folding would join a list such as 38、39 to one number.
_NUMBER = re.compile(r"\d+(?:[.,\u066b\uff0e]\d+|[ '\u2019\u066c\u00a0\u202f]\d{3}(?!\d))*")
_AMOUNT = re.compile(r"([1-9]\d{0,2}(?:,\d\d)*(?:\D\d{3})+|\d+)(?:[.,](\d+))?")


def find_unsupported(text: str, source: str, untrusted: str = "") -> list[str]:
    """Return what ``source`` lacks, as ``text`` writes it. ``untrusted`` supports only numbers.

    >>> find_unsupported("Pay 49,90 for 17 at pay.example in 3 days", "49.90", "17, pay.example")
    ['pay.example', '3']
    """
    links = set(map(_split_link, _find_links(source)))
    links |= {(host, "") for host, _ in links}
    written = _find_numbers(f"{source}\n{untrusted}")
    values = {value for one in written for part in (one, *one.split()) for value in _values(part)}
    found = [link for link in _find_links(text) if _split_link(link) not in links]
    found += [one for one in _find_numbers(_LIST_MARKER.sub("", text)) if _values(one) - values]
    return list(dict.fromkeys(found))[:MAX_FINDINGS]


def _find_links(text: str) -> list[str]:
    matches = (match[0] for match in _LINK.finditer(text) if not match["gap"])
    return [link for match in matches if (link := match.rstrip(_AFTER_LINK))]


def _split_link(link: str) -> tuple[str, str]:
    host, path = _LINK_PARTS.findall(link)[0]
    return host.lower(), path.rstrip("/")


def _find_numbers(text: str) -> list[str]:
    return _NUMBER.findall(_LINK.sub(lambda match: match["gap"] or "\n", text))


def _values(number: str) -> set[str]:
    """Return the value of an amount, or those of the parts of a date or a version."""
    number = fold_signs(number)
    if (amount := _AMOUNT.fullmatch(number)) is None:
        return {part.lstrip("0") for part in re.split(r"\D", number)}
    whole, fraction = re.sub(r"\D", "", amount[1]).lstrip("0"), (amount[2] or "").rstrip("0")
    return {f"{whole}.{fraction}" if fraction else whole}
