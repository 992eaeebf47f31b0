"""Searches articles by words, and by meaning where the model runs."""

import asyncio
import contextlib
from collections.abc import Sequence

from tornado.httputil import HTTPServerRequest

from zmqchat.errors import InvalidField
from zmqchat.features.replies import words
from zmqchat.features.replies.records import Reply
from zmqchat.features.suggestions.model.embedder import Embedder
from zmqchat.features.suggestions.question_text import keywords
from zmqchat.features.suggestions.suggester import Suggester
from zmqchat.timeouts import scaled
from zmqchat.web.limits.rates import Bucket
from zmqchat.web.rest.services import Services

MAX_QUERY_CHARS = 500
MAX_RESULTS = 20
SEARCH_COST = 4  # further requests that a search counts as
MODEL_SEARCHES_PER_S = 10  # on a node; further searches use only words
MODEL_TIMEOUT_S = scaled(2.0)
_MIN_SCORE = 0.15
_TITLE_SCORE = 0.8  # the title or an example question has nearly all the words


class ArticleSearch:
    """Visitors' searches, which must not delay agents' suggestions or sign-ins."""

    def __init__(self, services: Services) -> None:
        self._limiter = services.limiter
        self._embedder = services.component(Embedder)
        self._suggester = services.component(Suggester)
        self._model_rate = Bucket(MODEL_SEARCHES_PER_S, MODEL_SEARCHES_PER_S, self._limiter.now())
        self._one_thread = asyncio.Lock()

    async def find(
        self, request: HTTPServerRequest, articles: Sequence[Reply], query: str
    ) -> list[Reply]:
        """Return matches in titles, then matches by meaning, then other matches by words."""
        if len(query) > MAX_QUERY_CHARS:
            detail = f"expected at most {MAX_QUERY_CHARS} characters, got {len(query)}"
            raise InvalidField("q", detail)
        self._limiter.requests.charge(request, SEARCH_COST)
        async with self._one_thread:
            scored = await asyncio.to_thread(_by_words, articles, query)
        found = [article for article, score in scored if score >= _TITLE_SCORE]
        found += await self._by_meaning(articles, query)
        found += [article for article, score in scored if score >= _MIN_SCORE]
        return list({article.key: article for article in found}.values())[:MAX_RESULTS]

    async def _by_meaning(self, articles: Sequence[Reply], query: str) -> list[Reply]:
        if self._embedder.is_ready and self._model_rate.take(self._limiter.now()):
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(MODEL_TIMEOUT_S):
                    return await self._suggester.rank(
                        [query], articles, background=True, near_matches=True
                    )
        return []


def _by_words(articles: Sequence[Reply], query: str) -> list[tuple[Reply, float]]:
    reduced = keywords(query)
    return words.rank(articles, reduced if words.split(reduced) else query)
