"""The contents of each site's help centre."""

from collections.abc import Collection, Iterable, Sequence

from zmqchat.config import Config, Site
from zmqchat.features.help_centre.addresses import UNNAMED
from zmqchat.features.replies.library import Library
from zmqchat.features.replies.records import Reply, Section
from zmqchat.i18n.catalogues import DEFAULT_LANGUAGE, closest_tags
from zmqchat.web.auth.origins import NO_SITE

_WITHOUT_SITE = Site(NO_SITE)


class HelpCentre:
    """A snapshot of the articles that the customers of one site may read."""

    def __init__(self, site: Site, articles: Sequence[Reply], sections: Sequence[Section]) -> None:
        self.site = site
        self.articles = articles
        moved = {slug: article for article in articles for slug in article.former_slugs}
        self.by_slug = moved | {article.slug: article for article in articles}
        self.languages = languages_of(articles)
        self.sections = {section.key: section for section in sections}
        groups: dict[str, list[Reply]] = {key: [] for key in (*self.sections, UNNAMED)}
        for article in articles:
            groups[self.section_key(article)].append(article)
        self.by_section = {key: group for key, group in groups.items() if group}

    def section_key(self, article: Reply) -> str:
        return article.section if article.section in self.sections else UNNAMED

    def best_language(self, available: Collection[str], *wanted: str) -> str:
        """Return one of ``wanted``, else the site's language, else English, else the first."""
        if wanted and wanted[0] in available:
            return wanted[0]
        tags = (*wanted, self.site.language, DEFAULT_LANGUAGE)
        matches = (match for tag in tags for match in closest_tags(available, tag))
        return next(matches, next(iter(available)))


class HelpCentres:
    """Reuses each site's snapshot until the site, an article or a section changes."""

    def __init__(self, library: Library) -> None:
        self._library = library
        self._cache: dict[str, tuple[object, HelpCentre]] = {}

    async def read(self, site: Site) -> HelpCentre:
        source = site, await self._library.articles(site.name), await self._library.sections()
        cached = self._cache.get(site.name)
        centre = cached[1] if cached and cached[0] == source else HelpCentre(*source)
        self._cache[site.name] = source, centre
        return centre

    async def sites_with_articles(self, config: Config, slug: str = "") -> list[Site]:
        """Return the sites that show any article, or the one with this slug."""
        replies = await self._library.read()
        articles = [one for one in replies if one.public and slug in ("", *one.slugs)]
        names = {name for article in articles for name in article.sites or [NO_SITE]}
        sites = config.auth.sites or [_WITHOUT_SITE]
        return [site for site in sites if NO_SITE in names or site.name in names]


def site_of_chat(config: Config, name: str) -> Site:
    """Return a chat's site. A chat that names none belongs to the only one."""
    if not name and len(config.auth.sites) == 1:
        return config.auth.sites[0]
    return config.find_site(name) or _WITHOUT_SITE


def languages_of(articles: Iterable[Reply]) -> list[str]:
    return sorted({language for article in articles for language in article.texts})
