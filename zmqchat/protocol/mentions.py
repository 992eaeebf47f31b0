"""Finds @mentions in a note: account names, display names, first names and team names.

`pages/desk/writing/mention-text.js` is the counterpart for the picker and the guard.
"""

import re
from collections.abc import Collection, Iterable, Mapping
from typing import NamedTuple

import msgspec

from zmqchat.protocol.search_text import UNSPACED, drop_optional_spaces, fold_letters
from zmqchat.protocol.signs import fold_signs

_WORD = re.compile(r"[^\s@,.;:!?]+")
_LETTER = rf"[^\W_{UNSPACED}]"  # the other letters may directly follow a name
_NAME_CONTINUATION = re.compile(rf"[-_]?{_LETTER}")
_LATIN = "A-Za-zÀ-ÖØ-öø-ɏḀ-ỿ"
# An @ after these belongs to an address, an account or a price, unless a name in another script
# follows without a dot. The dot is read as typed, because 。 ends a sentence.
_ATTACHED = re.compile(f"(?<=[0-9_{_LATIN}])@")
_LATIN_START = re.compile(f"[{_LATIN}]")
# \w lacks accents, and the vowel signs of South and Southeast Asian scripts.
_MARKS = r"\u0300-\u036f\u0900-\u0963\u0981-\u0ece\u102b-\u103e\u17b6-\u17d3"
_UNDOTTED_NAME = re.compile(rf"(?![\w{_MARKS}-]+(?:\.[^\W_]|[．٫]{_LETTER}))[^\W\d_]")
# An @ is part of a URL after a slash, and of an e-mail address between a word and a domain.
_AT = re.compile(
    r"(?<!/)@"
    rf"(?!(?:(?<={_LETTER}@)|(?<={_LETTER}[+-]@))(?:{_LETTER}|-)+\.(?!\d){_LETTER})"
)
_MAX_NAME_CHARS = 200
MAX_MENTIONS = 50  # per note; limits the parsing time


class UnresolvedMention(msgspec.Struct, frozen=True):
    """A mention that matches no colleague, or a first name that several colleagues share."""

    name: str
    candidates: tuple[str, ...]  # display names


class MentionReport(msgspec.Struct, rename="camel"):
    """Which of the colleagues mentioned in a note were notified."""

    notified: list[str]  # accounts
    no_access: list[str]  # accounts that may not see the note
    unresolved: list[UnresolvedMention]


class Mentions(NamedTuple):
    """The mentions in a note."""

    recipients: dict[str, str]  # account -> the mentioned team's name; "" if mentioned by name
    unresolved: list[UnresolvedMention]


class _Target(NamedTuple):
    name: str  # normalized with `fold_letters`
    users: Collection[str]
    team: str = ""


def has_mentions(note: str) -> bool:
    return bool(_find_candidates(note))


def find_mention_starts(text: str) -> list[int]:
    """Return the index after each @ that starts a mention."""
    folded = fold_signs(text)
    return [
        at.end()
        for at in _AT.finditer(folded)
        if not _ATTACHED.match(folded, at.start())
        or (_UNDOTTED_NAME.match(text, at.end()) and not _LATIN_START.match(folded, at.end()))
    ]


def fold_name(text: str) -> str:
    """Fold letters and signs: a Chinese keyboard writes the dot of ``anna.roy`` as 。."""
    return fold_signs(fold_letters(text))


def list_full_names(user: str, display_name: str) -> set[str]:
    """Return the folded names that mention exactly this person. 山田 太郎 needs no space."""
    name = fold_letters(display_name)
    return {fold_letters(user), name, drop_optional_spaces(name)}


def parse_mentions(
    note: str, display_names: Mapping[str, str], teams: Iterable[tuple[str, Collection[str]]] = ()
) -> Mentions:
    """Resolve the mentions in a note.

    ``display_names`` is keyed by account, and ``teams`` contains (name, members) pairs.
    """
    full_names = [_Target(fold_letters(name), users, name) for name, users in teams if users]
    first_names = []
    for user, name in display_names.items():
        full_names += [_Target(one, [user]) for one in list_full_names(user, name)]
        first_names += [_Target(word, [user]) for word in fold_letters(name).split()[:1]]
    result = Mentions({}, [])
    for word, text in _find_candidates(note)[:MAX_MENTIONS]:
        exact = _longest_matches(text, full_names)
        matches = exact or _longest_matches(text, first_names)
        if exact or len(matches) == 1:
            for _, users, team in matches:
                named_directly = {user for user in users if result.recipients.get(user) == ""}
                result.recipients.update(dict.fromkeys(set(users) - named_directly, team))
        else:
            names = tuple(display_names[user] for target in matches for user in target.users)
            result.unresolved.append(UnresolvedMention(word, names))
    return result._replace(unresolved=list(dict.fromkeys(result.unresolved)))


def _find_candidates(note: str) -> list[tuple[str, str]]:
    """Return the word and the text after each @ that starts a mention."""
    folded = fold_signs(note)
    return [
        (note[start : word.end()], note[start : start + _MAX_NAME_CHARS])
        for start in find_mention_starts(note)
        if (word := _WORD.match(folded, start))
    ]


def _longest_matches(text: str, targets: Iterable[_Target]) -> list[_Target]:
    folded = fold_letters(text)
    plain = fold_signs(folded)  # only for the name: a dash after it is no hyphen
    matches = [
        target
        for target in targets
        if plain.startswith(fold_signs(target.name))
        and not _NAME_CONTINUATION.match(folded, len(target.name))
    ]
    longest = max([1, *(len(target.name) for target in matches)])
    return [target for target in matches if len(target.name) == longest]
