"""Makes the requests of one account at its pace, and interprets their errors."""

import asyncio
import logging
import math
import time
from collections.abc import Awaitable, Callable

from zmqchat.features.messengers.accounts import causes
from zmqchat.features.messengers.interface.errors import (
    MessengerError,
    RejectedError,
    TooFastError,
    UnconfirmedError,
)
from zmqchat.features.messengers.interface.messenger import Messenger
from zmqchat.features.messengers.sending.pacing import Pacer
from zmqchat.outbound.channels.channel import HandoverResult
from zmqchat.outbound.gate import Gate, Priority
from zmqchat.outbound.reporting import Reporter
from zmqchat.outbound.results import SendResult
from zmqchat.outbound.sender import MAX_CONCURRENT
from zmqchat.protocol.delivery import DeliveryState, FailureReason
from zmqchat.store.db.health import Attempt, HealthRecorder, ServiceKind, clean_cause

log = logging.getLogger(__name__)

MAX_SLEEP_S = 1.0  # for a longer wait, the conversation gives its place to another one

RETRY = HandoverResult(DeliveryState.QUEUED, FailureReason.UNAVAILABLE)
CONTINUE = HandoverResult(DeliveryState.QUEUED, wait_ms=0)

_WORKS = SendResult(ok=True, status=None, response="")


class MessengerCalls:
    """The pace, the circuit breaker and the health of an account's sending."""

    def __init__(self, messenger: Messenger, health: HealthRecorder) -> None:
        self.gate = Gate(MAX_CONCURRENT)
        self._context = messenger.context
        self._label = f"messenger {messenger.context.config.id} (sending)"
        self._health = health
        self._pacer = Pacer(messenger.pace)
        self._reporter = Reporter()
        self._has_failed = False  # since the last success

    async def in_turn(
        self,
        customer: str,
        work: Callable[[], Awaitable[HandoverResult]],
        priority: Priority = Priority.NORMAL,
    ) -> HandoverResult:
        """Run ``work`` when the customer can get a message, or ask for a later attempt."""
        if not self._context.config.enabled:
            return HandoverResult(DeliveryState.QUEUED, FailureReason.CHANNEL_OFF)
        if self._context.problem:  # its capabilities may be wrong too
            return RETRY
        # Only wait for a pause to end. As the only probe, a slow customer would delay all others.
        async with self.gate.enter(priority):
            pass
        is_notice = priority is Priority.NOTICE
        while wait_s := self._pacer.take(customer, time.monotonic(), is_notice=is_notice):
            if wait_s > MAX_SLEEP_S:
                return _after(wait_s)
            await asyncio.sleep(wait_s)
        return await work()

    async def call(
        self, customer: str, request: Awaitable[str | None], *, is_upload: bool = False
    ) -> tuple[HandoverResult, str]:
        """Return the result of a request, and the id in its response."""
        attempt = self._health.begin(ServiceKind.MESSENGER_OUT, self._context.config.id)
        try:
            outside_id = await request
        except MessengerError as error:
            return self._interpret(customer, attempt, error), ""
        if not is_upload:  # which does not show that messages are accepted
            self._succeeded(attempt)
        return HandoverResult(DeliveryState.SENT), outside_id or ""

    def _interpret(self, customer: str, attempt: Attempt, error: MessengerError) -> HandoverResult:
        if isinstance(error, TooFastError):
            held = None if error.for_all else customer
            return _after(self._pacer.hold(held, time.monotonic(), error.wait_s))
        if isinstance(error, RejectedError):
            text = clean_cause(self._context.redact(str(error)))
            log.warning("%s: rejected for %s, giving up: %s", self._label, customer, text)
            self._succeeded(attempt)
            return HandoverResult(DeliveryState.FAILED, error.reason)
        # No retry may follow an unconfirmed request, so a probe must be able to end its failure.
        is_unknown = isinstance(error, UnconfirmedError)
        cause = causes.to_cause(causes.describe(self._context, error))
        failure = SendResult(ok=False, status=None, response=cause.text, unreachable=is_unknown)
        if is_unknown and not self._has_failed:  # one lost response is not an outage
            log.warning(
                "%s: unconfirmed for %s: %s", self._label, customer, clean_cause(cause.text)
            )
        else:
            self._reporter.report(attempt, self._label, failure, cause.code)
        self._has_failed = True
        self.gate.item_failed(customer)
        return HandoverResult(DeliveryState.UNKNOWN) if is_unknown else RETRY

    def _succeeded(self, attempt: Attempt) -> None:
        self._reporter.report(attempt, self._label, _WORKS)
        self._has_failed = False
        self.gate.recover()


def retry_unknown(result: HandoverResult) -> HandoverResult:
    """Interpret the result of a request that can be repeated."""
    return RETRY if result.state is DeliveryState.UNKNOWN else result


def _after(wait_s: float) -> HandoverResult:
    return HandoverResult(DeliveryState.QUEUED, wait_ms=math.ceil(wait_s * 1000))
