"""Delivers the queued alerts of one medium: push, e-mail or group chats.

Alerts are ordered per target, so a slow device does not delay the others. Nodes compete for the
medium's lease only while a delivery is due, so an idle cluster writes nothing.
"""

import functools
import logging
import time
from collections.abc import Awaitable, Callable, Collection
from typing import Protocol

from zmqchat.errors import StoreUnavailable
from zmqchat.features.alerts import content, queue
from zmqchat.features.alerts.content import Alert, AlertContext
from zmqchat.features.alerts.queue import MAX_AGE_MS, QueuedAlert
from zmqchat.outbound.event_sender import EventSender
from zmqchat.outbound.reporting import WARNING_INTERVAL_S
from zmqchat.outbound.results import ObsoleteError, SendResult, UndeliverableError
from zmqchat.outbound.sender import Sender, SenderContext
from zmqchat.store.notifications.notifications import RECEIVER, Medium
from zmqchat.store.outbound import event_queue

log = logging.getLogger(__name__)

# Returns an alert with the names and texts as they are now, or raises `ObsoleteError`.
Reload = Callable[[], Awaitable[Alert]]


class AlertTransport(Protocol):
    """Renders and sends alerts for one `Medium`."""

    async def send(self, alert: Alert, target: str, reload: Reload) -> SendResult | None:
        """Send what ``reload`` returns once connected; return None if the target is gone.

        A failed delivery is retried until the alert expires, unless `UndeliverableError` is raised.
        """


class AlertSender(Sender[str, QueuedAlert]):
    """Sends the alerts of one medium.

    ``companion`` returns the sender that uses the same server, if any. Only the node that holds its
    lease sends the alerts, so that the limit on connections holds for the cluster.
    """

    idle_interval_s = 10.0  # a fallback, since the node that queues an alert wakes its senders
    min_interval_s = 0.1

    def __init__(
        self,
        context: SenderContext,
        medium: Medium,
        transport: AlertTransport,
        alert_context: Callable[[], AlertContext],
        companion: Callable[[], EventSender | None] = lambda: None,
    ) -> None:
        self._medium = medium
        super().__init__(context, RECEIVER, f"alerts_{medium}", f"send {self.label}")
        self._transport = transport
        self._alert_context = alert_context
        self._companion = companion
        self._expired = 0  # since the last warning
        self._next_warning_at = 0.0  # time.monotonic()

    @property
    def label(self) -> str:
        return "group chat alerts" if self._medium is Medium.GROUP_CHAT else self.metric_label

    @property
    def metric_label(self) -> str:
        return f"{self._medium} alerts"

    async def _find_due(self, busy: Collection[str], limit: int) -> dict[str, QueuedAlert]:
        companion = self._companion()
        if companion is not None and self._has_recovered(companion.transport.gate):
            await self._store.write(queue.retry_now, self._medium)
        self._warn_of_expired()
        alerts = await self._store.poll(queue.read, self._medium)
        due = [queued for queued in alerts if queued.due_at_ms <= self._now_ms()]
        # Keep the lease between retries, so that one node reports the queue and its failures.
        may_send = (
            bool(due or (alerts and self._lease.is_held))
            and (companion is None or companion.holds_lease)
            and await self._lease.acquire_or_renew()
        )
        self.waiting = len(alerts) if may_send else 0
        self._is_idle = not (alerts or self._lease.is_held)
        oldest: dict[str, QueuedAlert] = {}
        for queued in due if may_send else ():
            # An e-mail to an agent has no target, and is independent of all others.
            key = queued.target or f"#{queued.row}"
            if key not in busy and len(oldest) < limit:
                oldest.setdefault(key, queued)
        return oldest

    def _warn_of_expired(self) -> None:
        if self._expired and time.monotonic() >= self._next_warning_at:
            minutes = MAX_AGE_MS // 60_000
            log.warning("%s: gave up %d after %d minutes", self.label, self._expired, minutes)
            self._expired, self._next_warning_at = 0, time.monotonic() + WARNING_INTERVAL_S

    async def _deliver(self, queued: QueuedAlert, /) -> None:
        result = await self._try_to_send(queued)
        if result is not None:
            self.sent += result.ok
            self.failed += not result.ok
        if result is None or result.ok:
            await self._store.write(queue.delete, queued)
        else:
            await self._store.write(queue.postpone, queued, (result.retry_after_s or 0) * 1000)

    async def _try_to_send(self, queued: QueuedAlert) -> SendResult | None:
        try:
            alert = await self._load(queued)
            return None if alert is None else await self._send(alert, queued)
        except StoreUnavailable, ObsoleteError:
            raise
        except Exception as error:  # a bug: back off as after any other failure
            if self._is_expired(queued):
                return None
            log.exception("%s: unexpected error", self.label)
            return SendResult(ok=False, status=None, response=type(error).__name__)

    async def _send(self, alert: Alert, queued: QueuedAlert) -> SendResult | None:
        if self._is_expired(queued):
            self._expired += 1
            cause = f"not delivered within {MAX_AGE_MS // 60_000} minutes"
        else:
            try:
                reload = functools.partial(self._reload, queued)
                return await self._transport.send(alert, queued.target, reload)
            except UndeliverableError as error:
                cause = str(error)
                log.warning("%s: rejected, giving up: %s", self.label, cause)
        self.failed += 1
        if self._medium is Medium.MAIL:
            await self._store.write(event_queue.audit_dropped_mail, alert.agent, f"alert: {cause}")
        return None

    def _is_expired(self, queued: QueuedAlert) -> bool:
        return self._now_ms() >= queued.at_ms + MAX_AGE_MS

    async def _load(self, queued: QueuedAlert) -> Alert | None:
        return await self._store.read(content.load, queued.notification, self._alert_context())

    async def _reload(self, queued: QueuedAlert) -> Alert:
        alert = await self._load(queued)
        if alert is None or self._is_expired(queued) or not self._lease.is_held:
            raise ObsoleteError
        return alert
