"""Matches customers' questions with articles, within rate limits."""

from collections.abc import Awaitable, Callable, Sequence

from tornado.httputil import HTTPServerRequest

from zmqchat.errors import ErrorCode, Limited
from zmqchat.features.help_centre.search import SEARCH_COST
from zmqchat.features.replies.records import Reply
from zmqchat.features.self_service.clauses import list_clauses
from zmqchat.features.suggestions.suggester import Suggester
from zmqchat.web.limits.rates import Bucket, per_minute
from zmqchat.web.rest.services import Services

REQUESTS_PER_MIN = 12  # of one customer
MATCHES_PER_S = 10  # on a node
MAX_CLAUSE_BYTES = 160  # a longer one is likely to be several without punctuation
_BURST_S = 3


class ArticleMatcher:
    """Runs in the model's background queue, so that agents' suggestions come first."""

    def __init__(self, services: Services) -> None:
        # Each gets a customer and the start of her wait, and says whether no article fits it.
        self.decliners: list[Callable[[str, int], Awaitable[bool]]] = []
        self._limiter = services.limiter
        self._suggester = services.component(Suggester)
        self._by_customer = per_minute(REQUESTS_PER_MIN)
        self._total = Bucket(MATCHES_PER_S, MATCHES_PER_S * _BURST_S, self._limiter.now())

    def check_rate(self, request: HTTPServerRequest, customer: str) -> None:
        self._limiter.requests.charge(request, SEARCH_COST)
        if not self._by_customer.take(customer, self._limiter.now()):
            text = f"more than {REQUESTS_PER_MIN} article requests per minute from one customer"
            raise Limited(ErrorCode.RATE_LIMITED, text, self._by_customer.wait_s(customer))

    async def is_declined(self, customer: str, since: int) -> bool:
        return any([await declines(customer, since) for declines in self.decliners])

    async def find(
        self, texts: Sequence[str], articles: Sequence[Reply], *, near: bool = False
    ) -> list[Reply]:
        if not self._total.take(self._limiter.now()):
            text = f"more than {MATCHES_PER_S} article requests per second on this node"
            raise Limited(ErrorCode.RATE_LIMITED, text, self._total.wait_s())
        return await self._suggester.rank(texts, articles, background=True, near_matches=near)

    async def fits_all(self, article: Reply, texts: Sequence[str], among: Sequence[Reply]) -> bool:
        """Whether each message asks one thing, which the article fits.

        A near match is enough for a single message. A second clause is never matched, because a
        similar request, such as a cancellation beside a return, would often pass.
        """
        messages = [clauses for clauses in map(list_clauses, texts) if clauses]
        for clause, *others in messages:
            if others or len(clause.encode()) > MAX_CLAUSE_BYTES:
                return False
            if article not in await self.find([clause], among, near=len(messages) == 1):
                return False
        return bool(messages)
