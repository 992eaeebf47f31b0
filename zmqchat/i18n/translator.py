"""Translates the texts that the server generates, such as e-mails and alerts."""

import datetime
import functools
from collections.abc import Mapping
from typing import TYPE_CHECKING

from zmqchat.i18n.catalogues import (
    CustomPhrases,
    choose_language,
    cleared_with_languages,
    custom_phrases_for,
    languages,
    read_catalogue,
)
from zmqchat.i18n.language_files import Phrase

if TYPE_CHECKING:
    from babel import Locale


class Translator:
    """Returns unescaped texts for customers, in the first supported language among ``tags``.

    >>> t = Translator("tlh", "en-NZ")
    >>> t.language, t("answer_mail.subject", name="Tent Shop")
    ('en', 'Your question to Tent Shop')
    """

    _catalogue = "mail"

    def __init__(self, *tags: str | None, custom: CustomPhrases | None = None) -> None:
        self.language = choose_language(tags, self._catalogue)
        self.direction = languages()[self.language].direction
        self._built_in = {
            **read_catalogue(self.language, "common"),
            **read_catalogue(self.language, "mail"),
            **read_catalogue(self.language, self._catalogue),
        }
        self._phrases = self._built_in | custom_phrases_for(custom or {}, self.language, tags)

    def __call__(self, key: str, /, **values: object) -> str:
        """Return the text for ``key``, with its placeholders filled in from ``values``.

        ``count`` selects the plural form. If it is 1 and the key ``{key}_one`` exists, that text is
        used instead.
        """
        try:
            return self._format(self._phrases, key, values)
        except KeyError:  # a replacement for a page's text with the same key has other placeholders
            return self._format(self._built_in, key, values)

    def is_replaced(self, key: str) -> bool:
        """Whether the configuration has its own text for ``key``."""
        return self._phrases[key] != self._built_in[key]

    def _format(self, phrases: Mapping[str, Phrase], key: str, values: Mapping[str, object]) -> str:
        phrase, count = phrases[key], values.get("count")
        if count == 1:
            phrase = phrases.get(f"{key}_one", phrase)
        if not isinstance(phrase, str):
            category = _locale(self.language).plural_form(count) if isinstance(count, int) else ""
            phrase = phrase.get(category, phrase["other"])
        return phrase.format_map(values)

    def format_time(self, moment: datetime.datetime) -> str:
        """Format a date and time with the weekday and time zone, but without the year."""
        from babel.dates import format_skeleton  # noqa: PLC0415 - slow to import

        locale = _locale(self.language)
        day = format_skeleton("MMMEd", moment, locale=locale)
        clock = self.format_clock(moment)
        return str(locale.datetime_formats["medium"]).replace("'", "").format(clock, day)

    def format_clock(self, moment: datetime.datetime) -> str:
        """Format a time of day with its time zone."""
        from babel.dates import format_time  # noqa: PLC0415 - slow to import

        return f"{format_time(moment, 'short', locale=_locale(self.language))} {moment:%Z}"

    def format_day(self, day: datetime.date, today: datetime.date) -> str:
        """Return the weekday of one of the next six days, and otherwise the date."""
        from babel.dates import format_date  # noqa: PLC0415 - slow to import

        is_soon = day - today < datetime.timedelta(weeks=1)
        return format_date(day, "EEEE" if is_soon else "long", _locale(self.language))

    def format_duration(self, duration_ms: int) -> str:
        """Format a duration in whole minutes, hours or days, such as ``90 mins`` or ``2 hrs``."""
        from babel.units import format_unit  # noqa: PLC0415 - slow to import

        minutes = max(1, duration_ms // 60_000)
        unit, size = next(
            ((unit, size) for unit, size in (("day", 1440), ("hour", 60)) if minutes >= 2 * size),
            ("minute", 1),
        )
        locale = _locale(self.language)
        return format_unit(minutes // size, f"duration-{unit}", "short", locale=locale)

    def format_weekday(self, weekday: int) -> str:
        """Return the name of a weekday, with 0 for Monday."""
        return str(_locale(self.language).days["format"]["wide"][weekday])


class ChatTranslator(Translator):
    """Returns the chat's texts, for customers on other channels."""

    _catalogue = "common"


class StaffTranslator(Translator):
    """Returns texts for staff. These texts are translated into fewer languages."""

    _catalogue = "server"


@cleared_with_languages
@functools.cache
def _locale(language: str) -> Locale:
    from babel import Locale, UnknownLocaleError  # noqa: PLC0415 - slow to import

    # Use British dates: English is also the fallback language, and the US date order would confuse
    # most readers in other countries.
    try:
        return Locale.parse("en-GB" if language == "en" else languages()[language].locale, sep="-")
    except UnknownLocaleError, ValueError:  # an added language without locale data
        return _locale("en")
