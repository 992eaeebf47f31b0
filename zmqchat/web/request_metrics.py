"""Measures HTTP requests, and logs slow ones.

Both name only the route's pattern, because paths and queries contain customers' names and tokens.
"""

import logging

from prometheus_client import CollectorRegistry, Histogram
from tornado.web import RequestHandler

from zmqchat.log import RateLimitedLog
from zmqchat.timeouts import scaled
from zmqchat.web.assets.html_pages import NotFoundHandler
from zmqchat.web.routes import Routes
from zmqchat.web.server.http import seconds_since_received

log = logging.getLogger(__name__)

SLOW_REQUEST_S = scaled(2.0)
_BUCKETS_S = (0.01, 0.05, 0.25, 1, 2.5, 10)  # few, since each route has a series per bucket


class RequestMetrics:
    """The histogram of a node's requests. Clients cannot make up values for its labels."""

    def __init__(self, routes: Routes, registry: CollectorRegistry) -> None:
        self._patterns: dict[type, str] = {route.handler: route.path for route in routes}
        self._patterns[NotFoundHandler] = "unmatched"
        self._throttled_log = RateLimitedLog(log)
        self._histogram = Histogram(
            "zmqchat_http_request_seconds",
            "Time from the end of an HTTP request to the end of its response",
            ["route", "status"],
            buckets=_BUCKETS_S,
            registry=registry,
        )

    def observe(self, handler: RequestHandler) -> None:
        route = self._find_pattern(handler)
        status = handler.get_status()
        seconds = seconds_since_received(handler)
        self._histogram.labels(route, f"{status // 100}xx").observe(seconds)
        if seconds >= SLOW_REQUEST_S:
            self._throttled_log.warn("slow request", route, f"{seconds:.1f} s, status {status}")

    def _find_pattern(self, handler: RequestHandler) -> str:
        if pattern := self._patterns.get(type(handler)):
            return pattern
        # The routes of pages, their files and the WebSocket all begin with a fixed segment.
        first, slash, _ = handler.request.path[1:].partition("/")
        return f"/{first}/*" if slash else f"/{first}"
