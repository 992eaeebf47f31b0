"""A node's limiters: one each for connections, events, requests, sign-ins and page views."""

from collections.abc import Callable

from zmqchat.config import Limits
from zmqchat.web.limits.connections import ConnectionLimiter
from zmqchat.web.limits.context import LimitContext
from zmqchat.web.limits.events import EventLimiter
from zmqchat.web.limits.page_views import PageViewLimiter
from zmqchat.web.limits.proxies import Proxies
from zmqchat.web.limits.requests import RequestLimiter
from zmqchat.web.limits.sign_ins import SignInLimiter


class Limiter:
    """The limits of one node; ``now`` is the event loop's clock, in seconds.

    ``max_connections`` is the number of connections that the system allows.
    """

    def __init__(
        self, limits: Limits, proxies: Proxies, now: Callable[[], float], max_connections: int
    ) -> None:
        context = LimitContext(limits, proxies, now)
        self.proxies = proxies
        self.limits = limits
        self.now = now
        self.rejection_counts = context.rejection_counts  # by limit
        self.sockets = ConnectionLimiter(context, max_connections)
        self.events = EventLimiter(context)
        self.requests = RequestLimiter(context)
        # Questions about a silent socket must not use up what the reconnect needs.
        self.questions = RequestLimiter(context)
        self.sign_ins = SignInLimiter(context)
        self.page_views = PageViewLimiter(now())

    @property
    def connections(self) -> int:
        """The number of open client connections."""
        return self.sockets.count
