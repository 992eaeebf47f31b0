"""Recognises the texts of the two buttons below a bot's answer, which customers can also type."""

import functools

from zmqchat.i18n.catalogues import cleared_with_languages, list_language_files
from zmqchat.i18n.language_files import read_phrase
from zmqchat.protocol.buttons import MAX_LABEL_CHARS

_PUNCTUATION = " \t\r\n\xa0\u202f.!。！\"'“”„«»「」"


def is_person_label(text: str) -> bool:
    """Whether a text is "Talk to a person", in any language.

    >>> is_person_label("talk to a person!"), is_person_label("Can I talk to a person?")
    (True, False)
    """
    return _is_label("buttons.person", text)


def is_solved_label(text: str) -> bool:
    """Whether a text is "That solved it", in any language."""
    return _is_label("buttons.solved", text)


def _is_label(key: str, text: str) -> bool:
    return len(text) <= MAX_LABEL_CHARS and _fold(text) in _list_labels(key)


def _fold(text: str) -> str:
    return text.strip(_PUNCTUATION).casefold()


@cleared_with_languages
@functools.cache
def _list_labels(key: str) -> frozenset[str]:
    """The first call may hold the write lock or the event loop, so it parses no catalogue."""
    phrases = (read_phrase(file, key) for file in list_language_files().values())
    return frozenset(map(_fold, filter(None, phrases)))
