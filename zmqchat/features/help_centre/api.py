"""The public REST operations with which the chat lists, finds and shows articles."""

from typing import Annotated, override

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.help_centre.addresses import article_path
from zmqchat.features.help_centre.centres import HelpCentre, HelpCentres, site_of_chat
from zmqchat.features.help_centre.search import MAX_QUERY_CHARS, ArticleSearch
from zmqchat.features.replies.article_text import Block, to_blocks
from zmqchat.features.replies.records import Reply
from zmqchat.web.assets.localization import Localizer
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import bounded_int, operation

MAX_LISTED = 1000
_MAX_LANGUAGES = 4  # of a reader's preferences
_QUERY = {"site": str, "lang": str, "browser": str}


class ListedArticle(msgspec.Struct):
    """An article in one language. ``url`` is its path in the help centre."""

    slug: str
    title: str
    language: str
    url: str


class PublicArticle(ListedArticle):
    """An article with its text."""

    blocks: list[Block]


def list_article(centre: HelpCentre, article: Reply, *wanted: str) -> ListedArticle:
    language = centre.best_language(article.texts, *wanted)
    path = article_path(centre.site.name, language, article)
    return ListedArticle(article.slug, article.title(language), language, path)


class _PublicArticlesHandler(ApiHandler):
    async def _read(self) -> tuple[HelpCentre, list[str]]:
        """Return the site's help centre, and the reader's languages."""
        config = self.services.config
        site = site_of_chat(config, self.get_query_argument("site", ""))
        localizer = Localizer.for_request(self, config, site)
        wanted = [*dict.fromkeys((*localizer.requested, *localizer.browser))][:_MAX_LANGUAGES]
        return await self.services.component(HelpCentres).read(site), wanted


class ArticlesHandler(_PublicArticlesHandler):
    """The articles of a site."""

    @override
    @operation(
        "/api/articles",
        Right.ANYBODY,
        "List or search a site's articles",
        query={
            **_QUERY,
            "q": Annotated[str, msgspec.Meta(max_length=MAX_QUERY_CHARS)],
            "limit": bounded_int(MAX_LISTED),
        },
        response=list[ListedArticle],
        for_sites=True,
    )
    async def get(self) -> None:
        """Returns the best matches for `q`, or else all articles in the order of their sections.

        `site` defaults to the only site. An unknown site has the articles that are for all sites.
        """
        limit = self.limit_argument(MAX_LISTED)
        centre, wanted = await self._read()
        if query := self.get_query_argument("q", ""):
            search = self.services.component(ArticleSearch)
            found = await search.find(self.request, centre.articles, query)
        else:
            found = [article for group in centre.by_section.values() for article in group]
        await self.respond_large([list_article(centre, one, *wanted) for one in found[:limit]])


class ArticleHandler(_PublicArticlesHandler):
    """One article of a site."""

    @override
    @operation(
        "/api/articles/{slug}",
        Right.ANYBODY,
        "Read an article",
        query=_QUERY,
        response=PublicArticle,
        for_sites=True,
    )
    async def get(self, slug: str) -> None:
        """If the article does not have the language `lang`, `language` names the one returned."""
        centre, wanted = await self._read()
        if (article := centre.by_slug.get(slug)) is None:
            raise Refused(ErrorCode.NOT_FOUND, "this site has no such article")
        listed = list_article(centre, article, *wanted)
        blocks = to_blocks(article.texts[listed.language])
        await self.respond_large(PublicArticle(**msgspec.structs.asdict(listed), blocks=blocks))
