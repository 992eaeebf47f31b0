"""Chooses the language for a page or for the widget's launcher button."""

import zlib
from collections.abc import Mapping, Sequence
from typing import NamedTuple

import msgspec
from tornado.web import RequestHandler

from zmqchat.config import Config, Site
from zmqchat.i18n.catalogues import (
    DEFAULT_LANGUAGE,
    CustomPhrases,
    alias_groups,
    choose_language,
    custom_phrases_for,
    find_language,
    languages,
    read_catalogue,
)
from zmqchat.i18n.language_files import Phrase

_MAX_TAGS = 20  # per header or query argument


class PageLanguage(NamedTuple):
    """The language variables for the ``base.html`` template."""

    tag: str
    locale: str
    direction: str
    phrases: Mapping[str, Phrase]
    settings: str  # JSON for ``ui/language-choice.js``


class Localizer(NamedTuple):
    """Chooses a language for a request. The first three fields are in order of precedence."""

    requested: Sequence[str]  # chosen by the user, widget tag, host page or site's settings
    browser: Sequence[str]
    fallback: str
    custom: CustomPhrases  # translations that the configuration overrides

    @classmethod
    def for_request(cls, handler: RequestHandler, config: Config, site: Site | None) -> Localizer:
        requested = _parse_tags(handler.get_query_argument("lang", ""))
        if site is not None and site.chat_language:
            requested.append(site.chat_language)
        # The widget repeats the header in the query, since some CDNs remove it.
        header = handler.request.headers.get("Accept-Language", "")
        browser = _parse_tags(handler.get_query_argument("browser", header))
        return cls(requested, browser, site.language if site else DEFAULT_LANGUAGE, config.phrases)

    def page(self, catalogues: Sequence[str]) -> PageLanguage:
        """Choose the language to preload.

        If the user saved another language, the browser loads it afterwards.
        """
        names = ["common", *catalogues]
        offered, tag = languages(names[-1]), self._choose_language(names[-1])
        customized = dict.fromkeys(map(find_language, self.custom))
        settings = {
            "offered": {
                code: (info.name, info.locale, info.direction) for code, info in offered.items()
            },
            "aliases": alias_groups(),
            "requested": self.requested,
            "fallback": choose_language([self.fallback], names[-1]),
            "custom": {code: self._custom_phrases(code, names) for code in customized if code},
        }
        language, phrases = offered[tag], self._phrases(tag, "common")
        encoded = msgspec.json.encode(settings).decode()
        return PageLanguage(tag, language.locale, language.direction, phrases, encoded)

    def launcher_texts(self, known_checksum: str = "") -> str:
        """Return the JSON for ``widget/view.js``; it is empty if the widget has these texts."""
        tag = self._choose_language("common")
        language, phrases = languages()[tag], self._phrases(tag, "widget")
        texts = {key.removeprefix("widget."): text for key, text in phrases.items()}
        texts |= {"lang": language.locale, "dir": language.direction}
        checksum = f"{zlib.crc32(msgspec.json.encode(texts)):x}"
        changed = {} if checksum == known_checksum else texts | {"checksum": checksum}
        return msgspec.json.encode(changed).decode()

    def _choose_language(self, catalogue: str) -> str:
        return choose_language([*self.requested, *self.browser, self.fallback], catalogue)

    def _phrases(self, tag: str, catalogue: str) -> dict[str, Phrase]:
        return {**read_catalogue(tag, catalogue), **self._custom_phrases(tag, [catalogue])}

    def _custom_phrases(self, tag: str, catalogues: Sequence[str]) -> dict[str, Phrase]:
        # As on the pages, the browser supplies the region of a language that has none.
        tags = [*(entry for entry in self.requested if "-" in entry), *self.browser]
        return {
            key: phrase
            for key, phrase in custom_phrases_for(self.custom, tag, tags).items()
            if any(key in read_catalogue(DEFAULT_LANGUAGE, name) for name in catalogues)
        }


def _parse_tags(text: str) -> list[str]:
    """Split a list such as Accept-Language, which browsers send in order of preference.

    >>> _parse_tags(",pt_BR, zh-CN;q=0.9")
    ['pt-BR', 'zh-CN']
    """
    entries = text.replace("_", "-").split(",", _MAX_TAGS)[:_MAX_TAGS]
    return [tag for entry in entries if (tag := entry.partition(";")[0].strip())]
