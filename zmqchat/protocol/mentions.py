"""Finds @mentions in a note: account names, display names, first names and team names."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping
from typing import NamedTuple

import msgspec

from zmqchat.protocol.search_text import fold_letters

_MENTION = re.compile(r"[@＠](?P<word>[^\s@＠,.;:!?，。！？；：、]+)")
# This pattern excludes Thai, Japanese and Chinese letters. Those languages have no spaces between
# words, so their letters may directly follow a name.
_LETTER = r"[^\W_\u0e00-\u0e7f\u3040-\u30ff\u3400-\u9fff]"
_NAME_CONTINUATION = re.compile(rf"[-_]?{_LETTER}")
# An @ that follows such a character is part of an e-mail address or a URL.
_ADDRESS_CHARACTER = re.compile(rf"{_LETTER}|[_.+/-]")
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
    return _MENTION.search(note) is not None


def parse_mentions(
    note: str, display_names: Mapping[str, str], teams: Iterable[tuple[str, Collection[str]]] = ()
) -> Mentions:
    """Resolve the mentions in a note.

    ``display_names`` is keyed by account, and ``teams`` contains (name, members) pairs.
    """
    full_names = [_Target(fold_letters(name), users, name) for name, users in teams if users]
    first_names = []
    for user, name in display_names.items():
        full_names += [_Target(fold_letters(user), [user]), _Target(fold_letters(name), [user])]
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
    return [
        (match["word"], note[match.start("word") :][:_MAX_NAME_CHARS])
        for match in _MENTION.finditer(note)
        if match.start() == 0 or not _ADDRESS_CHARACTER.match(note, match.start() - 1)
    ]


def _longest_matches(text: str, targets: Iterable[_Target]) -> list[_Target]:
    folded = fold_letters(text)
    matches = [
        target
        for target in targets
        if folded.startswith(target.name) and not _NAME_CONTINUATION.match(folded, len(target.name))
    ]
    longest = max([1, *(len(target.name) for target in matches)])
    return [target for target in matches if len(target.name) == longest]
