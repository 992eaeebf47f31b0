"""Finds the language files, matches language tags to them, and reads their texts.

A file is named after its lower-case language tag. Each of its tables is a *catalogue*: the texts
that are needed together. Parsing all files takes about a second, so tables are parsed on demand.
"""

from __future__ import annotations

import functools
import re
import tomllib
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Literal, NamedTuple

DEFAULT_LANGUAGE = "en"
LANGUAGE_FILES = {file.stem: file for file in sorted(Path(__file__).parent.glob("*.toml"))}

Phrase = str | Mapping[str, str]  # a text, or one text per plural category
CustomPhrases = Mapping[str, Mapping[str, Phrase]]  # overrides, by language and key

_TABLE_HEADER = re.compile(r"^\[(\w+)\].*", re.MULTILINE)
_MAX_SUBTAGS = 3  # language, script and region


class Language(NamedTuple):
    """The metadata of a language file."""

    name: str  # in the language itself
    locale: str  # for the `lang` attribute, such as pt-BR
    direction: Literal["ltr", "rtl"]
    aliases: tuple[str, ...]  # other tags that select this language
    catalogues: frozenset[str]


@functools.cache
def languages(catalogue: str = "common") -> Mapping[str, Language]:
    """Return the languages that have this catalogue, by tag."""
    by_tag = {tag: _read_metadata(tag) for tag in LANGUAGE_FILES}
    return {tag: language for tag, language in by_tag.items() if catalogue in language.catalogues}


@functools.cache
def read_catalogue(language: str, catalogue: str) -> Mapping[str, Phrase]:
    """Return a language's phrases by key; missing ones fall back to English."""
    fallback = {} if language == DEFAULT_LANGUAGE else read_catalogue(DEFAULT_LANGUAGE, catalogue)
    return {**fallback, **tomllib.loads(_split_tables(language).get(catalogue, ""))}


def choose_language(tags: Iterable[str | None], catalogue: str = "common") -> str:
    """Return the best match for ``tags``, which are in order of preference (RFC 4647 lookup).

    >>> choose_language(["tlh", "zh_Hans_CN", "en"])
    'zh'
    """
    matches = (find_language(tag or "", catalogue) for tag in tags)
    return next(filter(None, matches), DEFAULT_LANGUAGE)


def find_language(tag: str, catalogue: str = "common") -> str | None:
    language_by_tag = known_tags(catalogue)
    subtags = re.split("[-_]", tag.strip().lower())[:_MAX_SUBTAGS]
    prefixes = ("-".join(subtags[:length]) for length in range(len(subtags), 0, -1))
    return next((language_by_tag[prefix] for prefix in prefixes if prefix in language_by_tag), None)


@functools.cache
def known_tags(catalogue: str = "common") -> Mapping[str, str]:
    """Map each tag and alias to its language. A tag takes precedence over an alias."""
    available = languages(catalogue)
    aliases = {alias: tag for tag, language in available.items() for alias in language.aliases}
    return aliases | {tag: tag for tag in available}


@functools.cache
def _read_metadata(language: str) -> Language:
    tables = _split_tables(language)
    header = tomllib.loads(tables.pop(""))
    aliases = tuple(header.get("aliases", ()))
    locale = header.get("locale") or re.sub("-..$", lambda region: region[0].upper(), language)
    direction = header.get("direction", "ltr")
    return Language(header["name"], locale, direction, aliases, frozenset(tables))


def _split_tables(language: str) -> dict[str, str]:
    """Return each table's TOML source by name; the file's header has the name ""."""
    parts = ["", *_TABLE_HEADER.split(LANGUAGE_FILES[language].read_text(encoding="utf-8-sig"))]
    return dict(zip(parts[::2], parts[1::2], strict=True))
