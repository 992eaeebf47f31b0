"""The language files are complete and consistent, and language tags select the right one."""

import functools
import re
import tomllib

import pytest
from babel import Locale

from zmqchat.i18n.catalogues import choose_language, languages, list_language_files, read_catalogue


@functools.cache
def tables(language):
    content = tomllib.loads(list_language_files()[language].read_text(encoding="utf-8-sig"))
    return {name: table for name, table in content.items() if isinstance(table, dict)}


def forms(phrase):
    return {"other": phrase} if isinstance(phrase, str) else phrase


def placeholders(text):
    return set(re.findall(r"\{(\w+)\}", text))


def plural_categories(language):
    """Map each plural category to the counts that select it."""
    rule, categories = Locale.parse(language, sep="-").plural_form, {"other": []}
    for count in range(200):
        categories.setdefault(rule(count), []).append(count)
    return categories


@pytest.mark.parametrize("language", list_language_files())
def test_no_key_is_missing_or_unknown(language):
    names = list(tables("en"))
    assert list(tables(language)) in (names, names[: names.index("desk")])
    for name, phrases in tables(language).items():
        assert phrases.keys() ^ tables("en")[name].keys() == set()
        assert read_catalogue(language, name) == phrases
    assert languages()[language].direction == Locale.parse(language, sep="-").text_direction


@pytest.mark.parametrize("language", list_language_files())
def test_placeholders_and_plural_categories_match(language):
    categories = plural_categories(language)
    for name, phrases in tables(language).items():
        for key, phrase in phrases.items():
            english = tables("en")[name][key]
            expected = placeholders(forms(english)["other"])
            if isinstance(phrase, dict):
                assert isinstance(english, dict) or "count" in expected, key
                assert phrase.keys() == categories.keys(), key
            for category, text in forms(phrase).items():
                # A form such as "one" may spell out its number, unless it also stands for 21.
                is_exact = category != "other" and max(categories[category]) <= 2
                optional = {"count"} if is_exact else set()
                assert text, key
                assert placeholders(text) | optional == expected | optional, key


@pytest.mark.parametrize(
    ("tag", "language"), [("zh-Hans-CN", "zh"), ("ZH_sg", "zh"), ("tlh", "en"), (None, "en")]
)
def test_a_language_tag_selects_a_language(tag, language):
    assert choose_language([tag]) == language


def find_texts(language, pattern):
    return {
        key
        for phrases in tables(language).values()
        for key, phrase in phrases.items()
        if any(re.search(pattern, text, re.ASCII) for text in forms(phrase).values())
    }


@pytest.mark.parametrize("language", list_language_files())
def test_no_hint_ends_at_a_file_that_its_reader_cannot_open(language):
    assert find_texts(language, r"\w\.(md|py|toml)\b|README") == set()
    labels = {"look.site"}
    with_contact = find_texts("en", "Ask the person who installed the chat")
    assert find_texts(language, r"\.ya?ml\b") - labels <= with_contact


def test_the_settings_show_the_reminder_that_customers_get():
    for language in list_language_files():
        phrases = {key: text for table in tables(language).values() for key, text in table.items()}
        if "desk" in tables(language):
            assert phrases["closing.built_in"] == phrases["chat.reminder"]
