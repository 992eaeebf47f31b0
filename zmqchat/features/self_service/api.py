"""REST API with which a customer's chat offers articles, and reports that one has helped."""

from typing import override

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.help_centre.api import ListedArticle, list_article
from zmqchat.features.help_centre.centres import HelpCentre, HelpCentres, site_of_chat
from zmqchat.features.replies.records import Reply
from zmqchat.features.self_service import queries
from zmqchat.features.self_service.matcher import ArticleMatcher
from zmqchat.protocol.client_events import Seq, iso_time
from zmqchat.protocol.names import get_customer_site
from zmqchat.store.cases import cases
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import Only, operation

_MAX_ARGUMENT_CHARS = 64


class ArticleSetup(msgspec.Struct, rename="camel"):
    """How the customer's site uses articles."""

    site: str  # for `/api/articles`
    has_articles: bool
    makes_offers: bool
    questions: dict[str, str]  # question to tap -> its article's slug


class ArticleOffer(msgspec.Struct, rename="camel"):
    """The articles that fit the customer's messages up to ``seq``."""

    articles: list[ListedArticle] = []
    seq: int = 0
    waiting_since: str | None = None


class HelpfulArticle(msgspec.Struct, forbid_unknown_fields=True):
    """The article that helped, and the ``seq`` of its offer."""

    slug: str
    seq: Seq


class HelpOutcome(msgspec.Struct, rename="camel"):
    """Whether the customer is still waiting for a person."""

    needs_answer: bool


class _CustomerArticlesHandler(ApiHandler):
    async def _read(self, user: str) -> tuple[str, HelpCentre]:
        """Return the calling customer and the articles of their site."""
        customer, services = await self.checked_conversation(user), self.services
        if services.access.sign_ins is not None and self.caller.user != customer:
            raise Refused(ErrorCode.FORBIDDEN, "only the customer can do this")
        site = site_of_chat(services.config, self._site_name(customer))
        return customer, await services.component(HelpCentres).read(site)

    def _site_name(self, customer: str) -> str:
        return get_customer_site(customer) or self._argument("site")

    def _argument(self, name: str) -> str:
        return self.get_query_argument(name, "")[:_MAX_ARGUMENT_CHARS]


class ArticleSetupHandler(_CustomerArticlesHandler):
    """What the chat loads when it opens."""

    @override
    @operation(
        "/api/customers/{user}/articles",
        Right.SIGNED_IN,
        "Get how the customer's site uses articles",
        only=Only.OWNER,
        query={"site": str},
        response=ArticleSetup,
        for_sites=True,
    )
    async def get(self, user: str) -> None:
        """`site` applies only to a customer who belongs to none."""
        customer, centre = await self._read(user)
        links = (entry.split(" ", 1) for entry in centre.site.question_articles)
        self.respond(
            ArticleSetup(
                site=self._site_name(customer),
                has_articles=bool(centre.articles),
                makes_offers=_makes_offers(centre),
                questions={text: slug for slug, text in links if slug in centre.by_slug},
            )
        )


class ArticleOfferHandler(_CustomerArticlesHandler):
    """The offer below an unanswered question."""

    @override
    @operation(
        "/api/customers/{user}/articles/offer",
        Right.SIGNED_IN,
        "Get up to three articles for the customer's open question",
        only=Only.OWNER,
        query={"site": str, "lang": str},
        response=ArticleOffer,
        for_sites=True,
    )
    async def post(self, user: str) -> None:
        """Agents see the titles in the case's history. The customer continues to wait.

        There are none while a bot has taken the question.
        """
        customer, centre = await self._read(user)
        store, matcher = self.services.store, self.services.component(ArticleMatcher)
        matcher.check_rate(self.request, customer)
        asked = None
        if _makes_offers(centre):
            now_ms = self.services.clock.now_ms()
            asked = await store.read(queries.read_unless_with_bot, customer, now_ms)
        if asked is not None and await matcher.is_declined(customer, asked.since):
            asked = None
        if asked is None or not (found := await matcher.find(asked.texts, centre.articles)):
            self.respond(ArticleOffer())
            return
        titles = [_title_for_agents(centre, article) for article in found]
        if update := await store.write(queries.record_offer, customer, asked, titles):
            self.services.chat.cases.publish(customer, *update)
        listed = [list_article(centre, article, self._argument("lang")) for article in found]
        self.respond(ArticleOffer(listed, asked.last_seq, iso_time(asked.since)))


class ArticleHelpedHandler(_CustomerArticlesHandler):
    """The answer "Yes" below an offered article."""

    @override
    @operation(
        "/api/customers/{user}/articles/helped",
        Right.SIGNED_IN,
        "Report that an article has answered the customer's question",
        only=Only.OWNER,
        query={"site": str},
        request=HelpfulArticle,
        response=HelpOutcome,
        for_sites=True,
    )
    async def post(self, user: str) -> None:
        """The wait ends only if the article fits every open question, and nothing else is owed."""
        customer, centre = await self._read(user)
        store, matcher = self.services.store, self.services.component(ArticleMatcher)
        body = self.parse_body(HelpfulArticle)
        matcher.check_rate(self.request, customer)
        if (article := centre.by_slug.get(body.slug)) is None:
            raise Refused(ErrorCode.NOT_FOUND, "this site has no such article")
        asked = await store.read(queries.read_questions, customer)
        is_covered = (
            asked is not None
            and asked.last_seq == body.seq
            and await matcher.fits_all(article, asked.texts, centre.articles)
        )
        title, covered = _title_for_agents(centre, article), asked if is_covered else None
        if update := await store.write(queries.record_help, customer, title, covered):
            self.services.chat.cases.publish(customer, *update)
        self.respond(HelpOutcome(await store.read(cases.needs_answer, customer)))


def _makes_offers(centre: HelpCentre) -> bool:
    return centre.site.offer_articles and bool(centre.articles)


def _title_for_agents(centre: HelpCentre, article: Reply) -> str:
    return list_article(centre, article).title
