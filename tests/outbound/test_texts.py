"""The server's text catalogues."""

import re

import pytest

from zmqchat.outbound.texts import CATALOGUES, DEFAULT_LANGUAGE, Translator


def placeholders(language):
    return {
        key: set(re.findall(r"{(\w+)", text))
        for key, text in CATALOGUES[language].items()
        if not key.endswith("_one")
    }


@pytest.mark.parametrize("language", sorted(CATALOGUES.keys() - {DEFAULT_LANGUAGE}))
def test_languages_have_the_same_keys_and_placeholders(language):
    assert placeholders(language) == placeholders(DEFAULT_LANGUAGE)


@pytest.mark.parametrize(
    ("tag", "language"), [("zh-Hans-CN", "zh"), ("ZH_tw", "zh"), ("tlh", "en"), (None, "en")]
)
def test_a_language_tag_selects_a_catalogue(tag, language):
    assert Translator(tag).language == language
