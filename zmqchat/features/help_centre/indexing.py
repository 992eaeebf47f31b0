"""The sitemap and the language alternates, for search engines."""

import functools
import html
import itertools
import re
from collections.abc import Iterator, Mapping

from zmqchat.features.help_centre.addresses import article_path, home_path, section_path
from zmqchat.features.help_centre.centres import HelpCentre, languages_of
from zmqchat.features.replies.records import Reply

MAX_SITEMAP_URLS = 50_000  # the protocol's limit
_HREFLANG = re.compile(r"[a-z]{2}(?:-[a-z]{4})?(?:-[a-z]{2})?(?=-|$)")
_TWO_LETTER_CODES = {"fil": "tl"}

Versions = Mapping[str, str]  # the paths of one page, by language


def home_versions(centre: HelpCentre) -> Versions:
    return {tag: home_path(centre.site.name, tag) for tag in centre.languages}


def section_versions(centre: HelpCentre, key: str) -> Versions:
    tags = languages_of(centre.by_section[key])
    return {tag: section_path(centre.site.name, tag, key) for tag in tags}


def article_versions(centre: HelpCentre, article: Reply) -> Versions:
    return {tag: article_path(centre.site.name, tag, article) for tag in article.texts}


def alternates(versions: Versions, default: str) -> dict[str, str]:
    """Return the paths by ``hreflang``. Google accepts only two-letter languages and regions.

    >>> alternates({"es-419": "/a", "haw": "/b", "pt-br": "/c"}, "pt-br")
    {'es': '/a', 'pt-br': '/c', 'x-default': '/c'}
    """
    paths: dict[str, str] = {}
    for tag in sorted(versions):
        if code := _HREFLANG.match(_TWO_LETTER_CODES.get(tag, tag)):
            paths.setdefault(code[0], versions[tag])
    return paths | {"x-default": versions[default]} if len(versions) > 1 else {}


@functools.lru_cache(maxsize=4)
def sitemap(centre: HelpCentre, origin: str) -> bytes:
    """List the canonical URLs. The pages name their alternates, which would multiply its size."""
    entries = "".join(
        f"<url><loc>{html.escape(origin + path)}</loc>"
        + (f"<lastmod>{updated[:10]}</lastmod>" if updated else "")
        + "</url>\n"
        for path, updated in itertools.islice(_list_pages(centre), MAX_SITEMAP_URLS)
    )
    return (
        '<?xml version="1.0" encoding="UTF-8"?>\n'
        f'<urlset xmlns="http://www.sitemaps.org/schemas/sitemap/0.9">\n{entries}</urlset>\n'
    ).encode()


def _list_pages(centre: HelpCentre) -> Iterator[tuple[str, str | None]]:
    for article in centre.articles:
        for language, path in article_versions(centre, article).items():
            yield path, article.updated.get(language)
    sections = centre.by_section if len(centre.by_section) > 1 else {}
    for versions in (home_versions(centre), *(section_versions(centre, key) for key in sections)):
        yield from ((path, None) for path in versions.values())
