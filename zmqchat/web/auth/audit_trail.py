"""Records sign-ins and rejected requests in the audit log. Rejections also go to the node's log.

Rate limits prevent a client from filling the disk. A rejection is recorded at most once per minute
for each action and address. Each action by an authenticated user is recorded at most
`ENTRIES_PER_MIN` times per minute.
"""

import logging
import time
from collections.abc import Callable

from tornado.httputil import HTTPServerRequest

from zmqchat.errors import StoreUnavailable
from zmqchat.log import RateLimitedLog
from zmqchat.store.database import Store
from zmqchat.store.db import audit_log
from zmqchat.store.db.records import AuditEntry
from zmqchat.tasks import Tasks
from zmqchat.web.limits.proxies import Proxies
from zmqchat.web.limits.rates import Buckets

log = logging.getLogger(__name__)

UNKNOWN_ACTOR = "?"  # placeholder for an unidentified actor
ENTRIES_PER_MIN = 20  # both the rate and the burst size, for each action and user


class AuditTrail:
    """Writes audit entries in the background."""

    def __init__(
        self,
        store: Store,
        proxies: Proxies,
        tasks: Tasks,
        now: Callable[[], float] = time.monotonic,
    ) -> None:
        self._store = store
        self._proxies = proxies
        self._tasks = tasks
        self._now = now
        self._throttled_log = RateLimitedLog(log)
        self._buckets = Buckets(ENTRIES_PER_MIN / 60, ENTRIES_PER_MIN)

    def record(self, action: str, actor: str, request: HTTPServerRequest) -> None:
        if self._buckets.take(f"{action} {actor}", self._now()):
            self._write_in_background(action, actor, request, None)

    def record_rejection(
        self, action: str, request: HTTPServerRequest, reason: str, *, user: str = UNKNOWN_ACTOR
    ) -> None:
        if self._throttled_log.warn(action, self._proxies.client_address(request), reason):
            self._write_in_background(action, user or UNKNOWN_ACTOR, request, reason)

    def _write_in_background(
        self, action: str, actor: str, request: HTTPServerRequest, detail: str | None
    ) -> None:
        address = self._proxies.client_address(request)
        self._tasks.spawn(self._write(AuditEntry(action, actor, address=address, detail=detail)))

    async def _write(self, entry: AuditEntry) -> None:
        try:
            await self._store.write(audit_log.record, entry)
        except StoreUnavailable as error:
            log.warning(
                "cannot write %s by %s to the audit log: %s",
                entry.action,
                entry.actor,
                error,
                extra={"audit_action": entry.action},
            )
