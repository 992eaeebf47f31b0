"""Renders the templates in ``pages/ui/templates/help-centre``."""

import datetime
import functools
import zoneinfo
from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from tornado.template import Loader

from zmqchat.config import Config
from zmqchat.config.site_hours import site_hours
from zmqchat.features.help_centre import addresses, indexing, theme
from zmqchat.features.help_centre.centres import HelpCentre
from zmqchat.features.replies.article_text import to_html, to_plain
from zmqchat.features.replies.records import Reply
from zmqchat.i18n.catalogues import languages
from zmqchat.i18n.translator import Translator
from zmqchat.web.assets.bundle import PAGES_DIR
from zmqchat.web.assets.static import version

if TYPE_CHECKING:
    from babel import Locale

_SHOWN_PER_SECTION = 5
_MAX_RELATED = 8
_EXCERPT_CHARS = 160

_templates = Loader(str(PAGES_DIR / "ui/templates/help-centre"))


class _HelpTranslator(Translator):
    _catalogue = "common"


class HelpLink(NamedTuple):
    """A link to an article. ``text`` is its source in ``language``."""

    title: str
    path: str
    language: str
    text: str

    @property
    def excerpt(self) -> str:
        plain = " ".join(to_plain(self.text[: 10 * _EXCERPT_CHARS]).split())
        if len(plain) <= _EXCERPT_CHARS:
            return plain
        space = plain.rfind(" ", _EXCERPT_CHARS // 2, _EXCERPT_CHARS)
        return plain[: space if space > 0 else _EXCERPT_CHARS] + "…"


class HelpView:
    """The pages of a help centre in one language."""

    def __init__(self, config: Config, centre: HelpCentre, language: str, origin: str) -> None:
        self.centre = centre
        self.site = site = centre.site
        self.language = language
        self.origin = origin
        self._zone = zoneinfo.ZoneInfo(site_hours(config, site.name).time_zone)
        self._version = version()  # before the texts, which this call may reload
        self.t = _HelpTranslator(language, site.language, custom=config.phrases)
        self.style = theme.site_style(site.look.colour, site.look.theme)
        self.home_path = addresses.home_path(site.name, language)

    def home(self) -> bytes:
        shown = _SHOWN_PER_SECTION if len(self.centre.by_section) > 1 else None
        versions = indexing.home_versions(self.centre)
        return self._render("home", self.t("help.title"), versions, shown=shown)

    def section(self, key: str) -> bytes:
        versions = indexing.section_versions(self.centre, key)
        return self._render("section", self.section_title(key), versions, key=key)

    def article(self, article: Reply) -> bytes:
        current, key = self.link(article), self.centre.section_key(article)
        links = self.section_links(key)
        start = max(0, min(links.index(current) - _MAX_RELATED // 2, len(links) - _MAX_RELATED))
        return self._render(
            "article",
            current.title,
            indexing.article_versions(self.centre, article),
            current=current,
            body=to_html(current.text),
            updated=self._format_date(article.updated.get(current.language)),
            key=key,
            related=links[start : start + _MAX_RELATED],
        )

    def results(self, query: str, found: Sequence[Reply]) -> bytes:
        links = [self.link(article) for article in found]
        return self._render("results", self.t("help.search"), {}, query, links=links)

    def not_found(self) -> bytes:
        return self._render("layout", self.t("not_found.title"), {})

    def link(self, article: Reply) -> HelpLink:
        """The path has the reader's language even if the article does not."""
        language = self.centre.best_language(article.texts, self.language)
        path = addresses.article_path(self.site.name, self.language, article)
        return HelpLink(article.title(language), path, language, article.texts[language])

    def section_links(self, key: str) -> list[HelpLink]:
        links = map(self.link, self.centre.by_section[key])
        return sorted(links, key=lambda one: (one.language != self.language, one.title.casefold()))

    def section_title(self, key: str) -> str:
        if section := self.centre.sections.get(key):
            return section.title(self.language, self.site.language)
        return self.t("help_centre.other")

    def section_path(self, key: str) -> str:
        return addresses.section_path(self.site.name, self.language, key)

    def _format_date(self, time: str | None) -> str:
        from babel.dates import format_date  # noqa: PLC0415 - slow to import

        if time is None:
            return ""
        tag = "en-gb" if self.t.language == "en" else self.t.language  # as in e-mails
        day = datetime.datetime.fromisoformat(time).astimezone(self._zone).date()
        return format_date(day, "long", _find_locale(tag) or "en_GB")

    def _render(
        self, name: str, title: str, versions: indexing.Versions, query: str = "", **values: object
    ) -> bytes:
        """A page without ``versions`` is not for search engines."""
        best = functools.partial(self.centre.best_language, versions)
        return _templates.load(f"{name}.html").generate(
            view=self,
            t=self.t,
            site=self.site,
            version=self._version,
            title=title,
            dark_media=theme.DARK_MEDIA[self.site.look.theme],
            canonical=versions[best(self.language)] if versions else "",
            alternates=indexing.alternates(versions, best()) if self.language in versions else {},
            choices=versions or indexing.home_versions(self.centre),
            language_name=_language_name,
            query=query,
            chat_path=addresses.chat_path(self.site.name, self.language, query),
            **values,
        )


def _language_name(tag: str) -> str:
    if known := languages().get(tag):
        return known.name
    locale = _find_locale(tag)
    return (locale.display_name if locale else None) or tag


@functools.lru_cache(maxsize=256)
def _find_locale(tag: str) -> Locale | None:
    from babel import Locale, UnknownLocaleError  # noqa: PLC0415 - slow to import

    try:
        return Locale.parse(tag, sep="-")
    except UnknownLocaleError, ValueError:
        return None
