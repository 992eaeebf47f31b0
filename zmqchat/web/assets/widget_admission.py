"""Measures a node's queues for the `PageViewLimiter`, while page views are frequent."""

import contextlib
import logging

from zmqchat.errors import StoreUnavailable
from zmqchat.log import RateLimitedLog
from zmqchat.store.db.read_order import Urgency, reading_as
from zmqchat.web.rest.services import Services

PROBE_INTERVAL_S = 0.1


class WidgetAdmission:
    """Sends a probe through the queues of a new chat: the event loop, reads and writes.

    The probe writes nothing. The HTTP server reports the queue of unaccepted connections, which
    can stay empty behind a proxy.
    """

    def __init__(self, services: Services) -> None:
        self._services = services
        self._views = services.limiter.page_views
        self._limiter = services.limiter
        self._log = RateLimitedLog(logging.getLogger(__name__))
        self._is_probing = False
        self._probed_at = self._limiter.now() - PROBE_INTERVAL_S

    def admit(self) -> bool:
        """Return whether this page view may connect its closed widget."""
        now = self._limiter.now()
        if self._is_probing:
            self._views.record_wait(self._probed_at, now)
        elif self._views.is_above_floor and now >= self._probed_at + PROBE_INTERVAL_S:
            self._is_probing = True
            self._probed_at = now
            self._services.tasks.spawn(self._probe())
        is_admitted = self._views.admit(now)
        if not is_admitted:
            self._log.warn("node is overloaded, closed widgets will connect later", "page views")
        return is_admitted

    async def _probe(self) -> None:
        try:
            with contextlib.suppress(StoreUnavailable), reading_as(Urgency.ACTION):
                await self._services.store.time_ms()  # a query, since success counts as a response
                await self._services.store.write(lambda _: None)
        finally:
            self._is_probing = False
        self._views.record_wait(self._probed_at, self._limiter.now())
