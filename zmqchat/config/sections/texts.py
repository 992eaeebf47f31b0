"""The ``texts`` section of nodes.yaml, which overrides built-in texts."""

import difflib
import functools
from collections.abc import Iterator, Sequence
from typing import Annotated, Literal

import msgspec

from zmqchat.config.formats import IDENTIFIER
from zmqchat.i18n.catalogues import (
    DEFAULT_LANGUAGE,
    CustomPhrases,
    cleared_with_languages,
    find_language,
    languages,
    read_catalogue,
)
from zmqchat.i18n.language_files import PLACEHOLDER_OR_BRACE, Phrase, plural_forms


class CustomText(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Replaces one built-in text."""

    key: Annotated[
        str, IDENTIFIER, "A key of zmqchat/i18n/en.toml.", msgspec.Meta(examples=["composer.send"])
    ]
    text: Annotated[dict[str, str], "The new text. Other languages keep the built-in one."] = {}
    plural: Annotated[
        Literal["all", "zero", "one", "two", "few", "many", "other"],
        "The plural form to replace, in a text with {count}.",
    ] = "all"


def custom_phrases(texts: Sequence[CustomText]) -> CustomPhrases:
    custom: dict[str, dict[str, Phrase]] = {}
    for override in texts:
        if (catalogue := _catalogues_by_key().get(override.key)) is None:
            continue
        for tag, text in override.text.items():
            language = find_language(tag, catalogue) or DEFAULT_LANGUAGE
            # The team's pages have fewer languages: there, pt-br stands for pt.
            is_own_language = language == find_language(tag)
            if not is_own_language and language in override.text:
                continue
            phrases = custom.setdefault(tag if is_own_language else language, {})
            forms = plural_forms(
                phrases.get(override.key) or _built_in_phrase(language, override.key)
            )
            phrases[override.key] = (
                text if override.plural == "all" else forms | {override.plural: text}
            )
    return custom


def find_text_warnings(override: CustomText, path: str) -> Iterator[str]:
    """An unknown key is not an error, so that removing a built-in text does not stop a node."""
    if override.key not in _catalogues_by_key():
        similar = difflib.get_close_matches(override.key, _catalogues_by_key(), n=1)
        advice = f"did you mean {similar[0]}?" if similar else "see zmqchat/i18n/en.toml"
        yield f"{path}.key: there is no text {override.key}; {advice}"


def find_text_errors(override: CustomText, path: str) -> Iterator[str]:
    if (catalogue := _catalogues_by_key().get(override.key)) is None:
        return
    original = plural_forms(_built_in_phrase(DEFAULT_LANGUAGE, override.key))["other"]
    allowed = set(PLACEHOLDER_OR_BRACE.findall(original))
    if override.plural != "all" and "{count}" not in allowed:
        yield f"{path}.plural: {override.key} has no plural forms"
    for language, text in override.text.items():
        if find_language(language, catalogue) is None:
            yield f"{path}.text: expected one of {', '.join(languages(catalogue))}, got {language}"
        if unknown := set(PLACEHOLDER_OR_BRACE.findall(text)) - allowed:
            expected = f"only {', '.join(sorted(allowed))}" if allowed else "no placeholder"
            yield f"{path}.text.{language}: expected {expected}, got {', '.join(sorted(unknown))}"


def _built_in_phrase(language: str, key: str) -> Phrase:
    return read_catalogue(language, _catalogues_by_key()[key])[key]


@cleared_with_languages
@functools.cache
def _catalogues_by_key() -> dict[str, str]:
    # In reverse order, so that "common" takes precedence if a key is in several catalogues.
    names = sorted(languages()[DEFAULT_LANGUAGE].catalogues, reverse=True)
    return {key: name for name in names for key in read_catalogue(DEFAULT_LANGUAGE, name)}
