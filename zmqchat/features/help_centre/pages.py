"""Serves the pages under ``/help``, the sitemaps and ``/robots.txt``."""

import asyncio
import base64
import gzip
import hashlib
from collections.abc import Callable, Collection
from typing import NoReturn, override

from tornado.web import Finish

from zmqchat.errors import ErrorCode
from zmqchat.features.help_centre import addresses, indexing
from zmqchat.features.help_centre.centres import HelpCentre, HelpCentres
from zmqchat.features.help_centre.search import MAX_QUERY_CHARS, ArticleSearch
from zmqchat.features.help_centre.view import HelpView
from zmqchat.web.assets.html_pages import respond_not_found
from zmqchat.web.assets.localization import Localizer
from zmqchat.web.auth.origins import origin_from_url
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.server.compression import Compression


class HelpRenderer:
    """Renders one page at a time in a thread, so that crawlers cannot fill the thread pool."""

    def __init__(self) -> None:
        self._lock = asyncio.Lock()

    async def run(self, render: Callable[[], bytes], *, compress: bool) -> bytes:
        def work() -> bytes:
            body = render()
            return gzip.compress(body, Compression.GZIP_LEVEL, mtime=0) if compress else body

        async with self._lock:
            return await asyncio.to_thread(work)


class _HelpHandler(ApiHandler):
    """These pages read the database, so they have the rate limit of REST requests."""

    @property
    def _centres(self) -> HelpCentres:
        return self.services.component(HelpCentres)

    @property
    def _origin(self) -> str:
        """The public address. The Host header counts only if it names a configured origin."""
        services = self.services
        requested = (f"{scheme}://{self.request.host}".lower() for scheme in ("https", "http"))
        known = filter(services.access.origins.allows, requested)
        return origin_from_url(
            services.config.mail.url or next(known, services.cluster.peers.own.url)
        )

    async def _find_centre(self, name: str, slug: str = "") -> HelpCentre:
        """Return a site's help centre; without a name, the first one that has the article."""
        config = self.services.config
        if name == addresses.UNNAMED:
            sites = await self._centres.sites_with_articles(config, slug)
            sites = sites or await self._centres.sites_with_articles(config)
            site = sites[0] if sites else None
        else:
            site = config.find_site(name)
        if site is not None and (centre := await self._centres.read(site)).articles:
            return centre
        return await self._not_found()

    async def _not_found(self) -> NoReturn:
        await respond_not_found(self)
        raise Finish

    def _reader_language(self, centre: HelpCentre, available: Collection[str]) -> str:
        localizer = Localizer.for_request(self, self.services.config, centre.site)
        return centre.best_language(available, *localizer.requested, *localizer.browser)

    async def _open(self, site: str, language: str, slug: str = "") -> HelpView:
        """Return the view, or redirect to the closest site and language that exist."""
        centre = await self._find_centre(site, slug)
        best = centre.best_language(centre.languages, language)
        view = HelpView(self.services.config, centre, best, self._origin)
        if view.home_path != addresses.home_path(site, language):
            path = "/".join([view.home_path, *self.request.path.split("/")[4:]])
            self.redirect(f"{path}?{self.request.query}".removesuffix("?"))
            raise Finish
        return view

    async def _send_page(self, view: HelpView, render: Callable[[], bytes]) -> None:
        self.set_header("Content-Security-Policy", _policy(view))
        await self._send("text/html", render)

    async def _send_missing(self, view: HelpView) -> None:
        self.set_status(404)
        await self._send_page(view, view.not_found)

    async def _send(self, content_type: str, render: Callable[[], bytes]) -> None:
        # `Compression` would cache every page, and evict the static files.
        compress = "gzip" in self.request.headers.get("Accept-Encoding", "")
        body = await self.services.component(HelpRenderer).run(render, compress=compress)
        if compress:
            self.set_header("Content-Encoding", "gzip")
        self.services.limiter.requests.charge_response(self.request, len(body))
        self.set_header("Content-Type", f"{content_type}; charset=utf-8")
        self.set_header("Cache-Control", "no-cache, no-transform")
        self.finish(body)

    def refuse(self, code: ErrorCode, text: str, data: object = None) -> None:
        """Show readers a sentence instead of JSON."""
        if "text/html" not in self.request.headers.get("Accept", ""):
            super().refuse(code, text, data)
            return
        self.set_status(code.status)
        self.set_header("Content-Type", "text/plain; charset=utf-8")
        self.finish(text)


def _policy(view: HelpView) -> str:
    digest = base64.b64encode(hashlib.sha256(view.style.encode()).digest()).decode()
    logo = view.site.look.logo or ""
    logo_origin = f" {origin_from_url(logo)}" if "://" in logo else ""
    return (
        f"default-src 'none'; style-src 'self' 'sha256-{digest}'; "
        f"img-src 'self' data:{logo_origin}; base-uri 'none'; form-action 'self'; "
        "frame-ancestors 'none'"
    )


class HelpEntryHandler(_HelpHandler):
    """``/help?site=&lang=&article=`` and ``/help/SITE``: redirect to the reader's language."""

    @override
    async def get(self, site: str | None) -> None:
        slug = self.get_query_argument("article", "")
        site = site or self.get_query_argument("site", "") or addresses.UNNAMED
        centre = await self._find_centre(site, slug)
        if not slug:
            versions = indexing.home_versions(centre)
        elif article := centre.by_slug.get(slug):
            versions = indexing.article_versions(centre, article)
        else:
            await self._not_found()
        self.redirect(versions[self._reader_language(centre, versions)])


class HelpHomeHandler(_HelpHandler):
    """The sections, or the results for ``q``."""

    @override
    async def get(self, site: str, language: str) -> None:
        view = await self._open(site, language)
        if query := self.get_query_argument("q", ""):
            search = self.services.component(ArticleSearch)
            found = await search.find(self.request, view.centre.articles, query[:MAX_QUERY_CHARS])
            await self._send_page(view, lambda: view.results(query, found))
        else:
            await self._send_page(view, view.home)


class HelpSectionHandler(_HelpHandler):
    """All titles of a section."""

    @override
    async def get(self, site: str, language: str, key: str) -> None:
        view = await self._open(site, language)
        if key in view.centre.by_section:
            await self._send_page(view, lambda: view.section(key))
        else:
            await self._send_missing(view)


class HelpArticleHandler(_HelpHandler):
    """An article, in another language if it lacks this one."""

    @override
    async def get(self, site: str, language: str, slug: str) -> None:
        view = await self._open(site, language, slug)
        if (article := view.centre.by_slug.get(slug)) is None:
            await self._send_missing(view)
        elif article.slug != slug:
            self.redirect(view.link(article).path)  # not permanent: the slug can be changed back
        else:
            await self._send_page(view, lambda: view.article(article))


class SitemapHandler(_HelpHandler):
    """The sitemap of one site."""

    @override
    async def get(self, site: str) -> None:
        centre, origin = await self._find_centre(site), self._origin
        if (path := addresses.sitemap_path(centre.site.name)) != addresses.sitemap_path(site):
            self.redirect(path)  # a sitemap covers only the paths below its own folder
        else:
            await self._send("application/xml", lambda: indexing.sitemap(centre, origin))


class RobotsHandler(_HelpHandler):
    """Names the sitemaps, and restricts nothing."""

    @override
    async def get(self) -> None:
        if not (sites := await self._centres.sites_with_articles(self.services.config)):
            await self._not_found()
        origin = self._origin
        lines = (f"Sitemap: {origin}{addresses.sitemap_path(site.name)}\n" for site in sites)
        self.set_header("Content-Type", "text/plain; charset=utf-8")
        self.finish("User-agent: *\nDisallow:\n\n" + "".join(lines))


_HOME = r"/help/([^/]+)/([A-Za-z]{2,3}(?:-[A-Za-z0-9]+)*)"
PAGES = {
    r"/help(?:/([^/]+))?/?": HelpEntryHandler,
    r"/help/([^/]+)/sitemap\.xml": SitemapHandler,
    rf"{_HOME}/?": HelpHomeHandler,
    rf"{_HOME}/sections/([^/]+)/?": HelpSectionHandler,
    rf"{_HOME}/([^/]+)/?": HelpArticleHandler,
    r"/robots\.txt": RobotsHandler,
}
