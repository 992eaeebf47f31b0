"""Posts events to a webhook, in order within each conversation."""

import secrets
import time
from collections import deque
from collections.abc import Awaitable, Callable, Mapping
from http import HTTPStatus
from urllib.parse import urlsplit

import msgspec

from zmqchat.config import Webhook
from zmqchat.config.sections.desk import AnswerTargets
from zmqchat.outbound.event_sender import Backlog, Outcome
from zmqchat.outbound.gate import Gate, Priority
from zmqchat.outbound.http import CheckedHttpClient, Payload
from zmqchat.outbound.reporting import Reporter
from zmqchat.outbound.results import NotSent, ObsoleteError, SendResult, Verdict
from zmqchat.outbound.sender import MAX_CONCURRENT
from zmqchat.protocol.cases import Case, Rating, Status
from zmqchat.protocol.client_events import Message, iso_time
from zmqchat.protocol.delivery import EMAIL_CHANNEL, DeliveryReport, DeliveryState
from zmqchat.protocol.webhooks import (
    ConversationLabel,
    Event,
    EventKind,
    RatingDetails,
    encode_event,
    signature_headers,
)
from zmqchat.store.db.events import Receiver
from zmqchat.store.db.health import HealthRecorder, ServiceKind
from zmqchat.store.outbound import deliveries
from zmqchat.store.outbound.deliveries import MAX_DELIVERIES, MAX_RESPONSE_CHARS, WebhookDelivery

_TEST = "test"  # the kind of a sample event in the delivery log


class _SubjectDeletedError(ObsoleteError):
    """An event is still queued, but its message or rating has been deleted."""


def make_receiver(webhook_id: str, webhook: Webhook) -> Receiver:
    is_in_config_file = bool(webhook.secret_file)
    name = (
        deliveries.yaml_receiver_name(webhook.url)
        if is_in_config_file
        else deliveries.stored_receiver_name(webhook_id)
    )
    kinds = frozenset(map(EventKind, webhook.events))
    return Receiver(name, kinds, teams=frozenset(webhook.teams))


class WebhookClient:
    """An `EventTransport` that posts signed events to one webhook; call `update` first."""

    reads_ahead = False

    def __init__(
        self,
        receiver: str,
        webhook: Webhook,
        health: HealthRecorder,
        clients: Mapping[bool, CheckedHttpClient],
        now_ms: Callable[[], int],
    ) -> None:
        self.gate = Gate(MAX_CONCURRENT)
        self._receiver = receiver
        self._health = health
        self._clients = clients  # by whether they allow internal addresses
        self._now_ms = now_ms
        self._reporter = Reporter()
        self._attempts: deque[WebhookDelivery] = deque(maxlen=MAX_DELIVERIES)
        self._configure(webhook, None)

    def _configure(self, webhook: Webhook, secret: bytes | None) -> None:
        self.label = f"webhook {urlsplit(webhook.url).netloc}"  # the path may contain a secret
        self.paused = webhook.paused or secret is None
        self._webhook = webhook
        self._secret = secret
        self._client = self._clients[webhook.internal]

    def update(self, webhook: Webhook, secret: bytes | None) -> bool:
        """Use these settings for subsequent requests; return whether they have changed.

        ``secret`` is None if it cannot be decrypted. The events then stay in the queue.
        """
        if (webhook, secret) == (self._webhook, self._secret):
            return False
        self._configure(webhook, secret)
        return True

    async def send(self, backlog: Backlog) -> Outcome:
        """Post the first event."""
        first = backlog.events[0]

        async def reload() -> Event:
            (current,) = await backlog.reload(1)
            if current.event is None:
                raise _SubjectDeletedError
            return current.event

        async with self.gate.enter(Priority.RETRY if first.tries else Priority.NORMAL):
            backlog.check()
            try:
                result = await self._post(first.kind, reload)
            except _SubjectDeletedError:
                return Outcome(Verdict.SKIPPED)
            if result.unreachable or result.status == HTTPStatus.TOO_MANY_REQUESTS:
                self.gate.receiver_failed()
            elif not result.ok:
                self.gate.item_failed(first.row)
        return Outcome(Verdict.SENT if result.ok else Verdict.FAILED)

    async def send_test(self, desk_account: str) -> SendResult:
        """Post a sample of the first kind of event that the webhook subscribes to."""
        if self._secret is None:
            return SendResult.not_sent(NotSent.INCOMPLETE, "cannot decrypt the webhook's secret")
        kind = EventKind(next(iter(self._webhook.events), EventKind.MESSAGE))
        event = sample_event(kind, desk_account, self._now_ms())

        async def reload() -> Event:
            return event

        return await self._post(_TEST, reload)

    def take_attempts(self) -> list[WebhookDelivery]:
        """Return and clear the attempts recorded since the previous call."""
        attempts = list(self._attempts)
        self._attempts.clear()
        return attempts

    async def _post(self, kind: str, reload: Callable[[], Awaitable[Event]]) -> SendResult:
        secret = self._secret
        if secret is None:
            raise ObsoleteError

        async def build() -> Payload:
            event = await reload()
            body = encode_event(event)
            signature = signature_headers(secret, event.id, int(time.time()), body)
            return Payload(body, {"Content-Type": "application/json", **signature})

        sent_at_ms, started = self._now_ms(), time.monotonic()
        attempt = self._health.begin(ServiceKind.WEBHOOK, self._receiver)
        # Keep the response body only for tests: for a real event it may quote customer data.
        max_response_bytes = MAX_RESPONSE_CHARS if kind == _TEST else 0
        result = await self._client.send(self._webhook.url, build, max_response_bytes)
        self._reporter.report(attempt, self.label, result.without_body())
        if result.ok:
            self.gate.recover()
        duration_ms = round((time.monotonic() - started) * 1000)
        response = result.response[:MAX_RESPONSE_CHARS]
        self._attempts.append(
            WebhookDelivery(sent_at_ms, kind, result.ok, result.status, response, duration_ms)
        )
        return result

    def close(self) -> None:
        """Accept no more events; requests in progress continue."""
        self.paused = True


def sample_event(kind: EventKind, desk_account: str, now_ms: int) -> Event:
    """Return an event with all fields of its kind, about a customer who does not exist."""
    customer, now = "v-0000000000000000", iso_time(now_ms)
    message = case = rating = delivery = labels = None
    if kind in (EventKind.MESSAGE, EventKind.EDITED):
        message = Message(
            "0" * 16, 1, customer, customer, desk_account, None, "Test", now, None, "text"
        )
        if kind is EventKind.EDITED:
            message = msgspec.structs.replace(message, version=1, edit_time=now)
    elif kind is EventKind.RATED:
        rating = RatingDetails(Rating.GOOD, "Test", None)
    elif kind is EventKind.DELIVERY:
        delivery = DeliveryReport(customer, 1, EMAIL_CHANNEL, DeliveryState.SENT, None, 1, now)
    elif kind is EventKind.DONE:
        case = Case(Status.DONE, None, None, version=2, entries=1)
    elif kind is EventKind.CASE:
        labels = [ConversationLabel(0, "Test", current=True)]
        case = Case(Status.OPEN, None, None, version=2, entries=0, labels=(0,))
    else:
        deadline = iso_time(now_ms + AnswerTargets().chat_s * 1000)
        case = Case(Status.OPEN, now, None, version=1, entries=0, deadline=deadline)
    event_id = f"test-{secrets.token_hex(8)}"
    email = "test@example.com" if kind is EventKind.CUSTOMER else None
    return Event(
        event_id,
        kind,
        now,
        customer,
        "Test",
        message,
        case,
        rating,
        test=True,
        delivery=delivery,
        email=email,
        labels=labels,
    )
