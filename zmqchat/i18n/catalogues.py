"""The available languages, their texts, and the rule that matches language tags.

``pages/ui/language-choice.js`` implements the same rule for the pages.
"""

import functools
import logging
from collections.abc import Collection, Iterable, Mapping
from pathlib import Path
from typing import Protocol

from zmqchat.errors import ConfigError
from zmqchat.folder_snapshot import FolderSnapshot
from zmqchat.i18n.language_files import (
    Language,
    Phrase,
    Report,
    normalize_tag,
    read_language,
    read_table,
)

log = logging.getLogger(__name__)

DEFAULT_LANGUAGE = "en"
LANGUAGES_DIR = Path(__file__).parent

CustomPhrases = Mapping[str, Mapping[str, Phrase]]  # overrides, by language tag and key

_MAX_SUBTAGS = 4


class _Cache(Protocol):
    def cache_clear(self) -> None: ...


_caches: list[_Cache] = []


def cleared_with_languages[CacheT: _Cache](cache: CacheT) -> CacheT:
    """Register a cached function whose results depend on the language files."""
    _caches.append(cache)
    return cache


def refresh_languages() -> FolderSnapshot:
    """Clear the registered caches if a language file has changed, and return the current files.

    The texts are retained while English is missing, as it is while pip replaces the package.
    """
    if _take_snapshot().is_outdated() and (LANGUAGES_DIR / f"{DEFAULT_LANGUAGE}.toml").is_file():
        for cache in _caches:
            cache.cache_clear()
    return _take_snapshot()


@cleared_with_languages
@functools.cache
def _take_snapshot() -> FolderSnapshot:
    return FolderSnapshot(LANGUAGES_DIR, (".toml",), recursive=False)


@cleared_with_languages
@functools.cache
def list_language_files() -> Mapping[str, Path]:
    """Return the language files by tag, including unusable ones."""
    return {normalize_tag(file.stem): file for file in _take_snapshot().files}


@cleared_with_languages
@functools.cache
def languages(catalogue: str = "common") -> Mapping[str, Language]:
    """Return the languages that have this catalogue, by tag."""
    usable = _usable_languages()
    return {tag: language for tag, language in usable.items() if catalogue in language.catalogues}


@cleared_with_languages
@functools.cache
def _usable_languages() -> Mapping[str, Language]:
    files = list_language_files()
    by_tag = {tag: read_language(file, _reporter(tag)) for tag, file in files.items()}
    return {tag: language for tag, language in by_tag.items() if language is not None}


@cleared_with_languages
@functools.cache
def read_catalogue(language: str, catalogue: str) -> Mapping[str, Phrase]:
    """Return a language's phrases by key; missing ones fall back to English."""
    english = None if language == DEFAULT_LANGUAGE else read_catalogue(DEFAULT_LANGUAGE, catalogue)
    phrases = read_table(list_language_files()[language], catalogue, english, _reporter(language))
    return {**(english or {}), **phrases}


@cleared_with_languages
@functools.cache
def find_problems() -> tuple[str, ...]:
    """Read all language files completely, and describe each mistake."""
    problems: list[str] = []
    for tag, file in list_language_files().items():
        language = read_language(file, problems.append)
        for name in sorted(language.catalogues) if language else ():
            english = None if tag == DEFAULT_LANGUAGE else read_catalogue(DEFAULT_LANGUAGE, name)
            read_table(file, name, english, problems.append)
    return tuple(problems)


def _reporter(language: str) -> Report:
    """Log the mistakes in a translation. Those in English are fatal, since it has no fallback."""

    def report(problem: str) -> None:
        if language == DEFAULT_LANGUAGE:
            raise ConfigError(problem)
        log.warning("invalid language file %s", problem)

    return report


# -- matching -----------------------------------------------------------------------------------


@cleared_with_languages
@functools.cache
def alias_groups() -> list[tuple[str, ...]]:
    """Return the groups of tags that select the same language file."""
    return [(tag, *language.aliases) for tag, language in languages().items() if language.aliases]


def matching_tags(tag: str) -> list[str]:
    """Return the tags that serve a reader of ``tag``, best first: RFC 4647 lookup with aliases.

    >>> matching_tags("de_AT"), matching_tags("no-NO")
    (['de-at', 'de'], ['no-no', 'no', 'nb', 'nn'])
    """
    subtags = normalize_tag(tag).split("-", _MAX_SUBTAGS)[:_MAX_SUBTAGS]
    prefixes = ["-".join(subtags[:length]) for length in range(len(subtags), 0, -1)]
    for index, prefix in enumerate(prefixes):
        if group := next((group for group in alias_groups() if prefix in group), None):
            return list(dict.fromkeys([*prefixes[: index + 1], *group, *prefixes[index:]]))
    return prefixes


def closest_tags(available: Iterable[str], tag: str) -> list[str]:
    """Return the available tags of the same language as ``tag``, best first.

    Other regions and scripts come last; among them, those without a language file of their own.

    >>> closest_tags(["zh-hk", "de", "zh-sg", "zh"], "zh-CN")
    ['zh', 'zh-sg', 'zh-hk']
    """
    matching = matching_tags(tag)
    ranks = {}
    primary_tags = {match.partition("-")[0] for match in matching}
    for candidate in available:
        if normalize_tag(candidate).partition("-")[0] not in primary_tags:
            continue
        own = matching_tags(candidate)
        ranks[candidate] = (
            matching.index(own[0]) if own[0] in matching else len(matching) + len(own)
        )
    return sorted(ranks, key=lambda candidate: (ranks[candidate], candidate))


def choose_text(texts: Mapping[str, str], tags: Iterable[str]) -> str:
    """Return the best translation for ``tags``, which are in order of preference, or ""."""
    matches = (match for tag in tags for match in closest_tags(texts, tag))
    return next(filter(None, (texts[match].strip() for match in matches)), "")


def choose_language(tags: Iterable[str | None], catalogue: str = "common") -> str:
    """Return the best language file for ``tags``, which are in order of preference.

    >>> choose_language(["tlh", "zh_Hans_CN", "en"])
    'zh'
    """
    matches = (find_language(tag or "", catalogue) for tag in tags)
    return next(filter(None, matches), DEFAULT_LANGUAGE)


def find_language(tag: str, catalogue: str = "common") -> str | None:
    return next(iter(closest_tags(languages(catalogue), tag)), None)


def custom_phrases_for(
    custom: CustomPhrases, language: str, tags: Collection[str | None]
) -> dict[str, Phrase]:
    """Return the overrides for a language file; ``tags`` decide among its regions."""
    own = [tag for tag in custom if find_language(tag) == language]
    if not own:
        return {}
    wanted = next((tag for tag in tags if tag and find_language(tag) == language), language)
    return {
        key: phrase
        for tag in reversed(closest_tags(own, wanted))
        for key, phrase in custom[tag].items()
    }
