"""Matches a customer's page and language to the rules of a team; see docs/owners/teams.md."""

import re
from collections.abc import Iterable
from typing import NamedTuple
from urllib.parse import parse_qsl, unquote

from zmqchat.i18n.catalogues import find_language, matching_tags
from zmqchat.i18n.language_files import normalize_tag

_REGION = re.compile(r"-([a-z]{2}|[0-9]{3})\b")
_SCRIPT_ONLY = re.compile(r"[a-z]{2,3}-[a-z]{4}")
_DOMAIN = re.compile(r"(https?://)(www\.)?((?:[\w-]+\.)+[a-z][\w-]*(?::\d+)?)")


def www_alias(origin: str) -> str:
    """Add or remove the "www." of a domain name.

    >>> [www_alias(f"http://{host}") for host in ("a.example", "www.a.example:81", "10.0.0.1")]
    ['http://www.a.example', 'http://a.example:81', 'http://10.0.0.1']
    """
    if (match := _DOMAIN.fullmatch(origin)) is None:
        return origin
    scheme, www, domain = match.groups()
    return f"{scheme}{'' if www else 'www.'}{domain}"


class Page(NamedTuple):
    """The decoded parts of a page's URL, or of a rule."""

    origin: str  # "" if the rule is a path
    path: str
    query: frozenset[tuple[str, str]]
    fragment: str


class PageMatch(NamedTuple):
    """How well a rule matches; a greater value is better."""

    length: int
    has_exact_host: bool


def split_page(text: str) -> Page:
    """Split a URL or path; never raises, unlike `urlsplit`.

    >>> split_page("https://Shop.example#/caf%C3%A9")
    Page(origin='https://shop.example', path='/', query=frozenset(), fragment='/café')
    """
    rest, _, fragment = text.partition("#")
    path, _, query = rest.partition("?")
    origin = ""
    if not path.startswith("/"):
        scheme, _, rest = path.partition("://")
        host, _, rest = rest.partition("/")
        origin, path = f"{scheme}://{host}".lower(), f"/{rest}"
    arguments = frozenset(parse_qsl(query, keep_blank_values=True))
    return Page(origin, unquote(path), arguments, unquote(fragment))


def match_page(rules: Iterable[str], address: str) -> PageMatch | None:
    """Return the best match. Path and fragment are prefixes; query arguments must be equal."""
    page = split_page(address)
    matches = (
        PageMatch(
            len(rule.path + rule.fragment + "".join(map("=".join, rule.query))),
            rule.origin in ("", page.origin),
        )
        for rule in map(split_page, rules)
        if rule.origin in ("", page.origin, www_alias(page.origin))
        and page.path.startswith(rule.path)
        and page.fragment.startswith(rule.fragment)
        and page.query >= rule.query
    )
    return max(matches, default=None) if address else None


def with_browser_region(language: str, browser_language: str) -> str:
    """Return the browser's language if it is a regional form of a tag such as zh-Hant.

    The chat itself does this for tags without a script.
    """
    tag = normalize_tag(language)
    is_same = _SCRIPT_ONLY.fullmatch(tag) and tag in matching_tags(browser_language)
    return browser_language if is_same else language


def match_language(rules: Iterable[str], language: str) -> int | None:
    """Return the rank of the best match; a greater value is better.

    A rule with a region is for that region, and for chats that are shown in its language file:
    zh-TW covers zh-HK, but not the reverse. A language without a region has that of its file.
    """
    shown = find_language(language) or ""
    regions = set(_REGION.findall(normalize_tag(language)))
    if _SCRIPT_ONLY.fullmatch(normalize_tag(language)):
        regions.update(_REGION.findall(shown))
    matching = [tag for tag in matching_tags(language) if regions.issuperset(_REGION.findall(tag))]
    if shown and shown not in matching:
        matching.insert(-1, shown)  # it is closer only than the bare language
    ranks = (
        len(matching) - matching.index(rule)
        for rule in map(normalize_tag, rules)
        if rule in matching
    )
    return max(ranks, default=None)


def page_parts(rules: Iterable[str]) -> dict[str, object]:
    """Return the query arguments and fragments in these rules. Browsers send no others."""
    pages = [split_page(rule) for rule in rules]
    return {
        "query": sorted({argument for page in pages for argument in page.query}),
        "fragments": sorted({page.fragment for page in pages if page.fragment}),
    }
