"""The texts that the server sends to people; each language is a file in the i18n folder."""

from __future__ import annotations

import tomllib
from pathlib import Path

DEFAULT_LANGUAGE = "en"

CATALOGUES: dict[str, dict[str, str]] = {
    file.stem: {
        f"{section}.{key}": text
        for section, texts in tomllib.loads(file.read_text(encoding="utf-8")).items()
        for key, text in texts.items()
    }
    for file in Path(__file__).with_name("i18n").glob("*.toml")
}


class Translator:
    """Returns texts, unescaped, in the language that best matches a language tag.

    >>> t = Translator("fr-CA")
    >>> t.language, t("test_mail.subject", name="Tent Shop")
    ('en', 'Tent Shop: test e-mail')
    """

    def __init__(self, language_tag: str | None) -> None:
        language = (language_tag or "").lower().replace("_", "-").partition("-")[0]
        self.language = language if language in CATALOGUES else DEFAULT_LANGUAGE

    def __call__(self, key: str, /, **values: object) -> str:
        """Fill in a text. If ``count`` is 1, prefer the key with the suffix ``_one``."""
        catalogue = CATALOGUES[self.language]
        singular = catalogue.get(f"{key}_one") if values.get("count") == 1 else None
        return (singular or catalogue[key]).format_map(values)
