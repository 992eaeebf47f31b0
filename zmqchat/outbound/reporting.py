"""Reports the results of attempts in the health record and in the log."""

import dataclasses
import logging
import math
import time

from zmqchat.outbound.results import SendResult
from zmqchat.store.database import Store
from zmqchat.store.db import health
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.health import Attempt, ServiceId, clean_cause
from zmqchat.store.db.health_causes import (
    CodedCause,
)

log = logging.getLogger(__name__)

WARNING_INTERVAL_S = 300.0  # per receiver
MAX_RECEIVERS = 1000  # agents choose the hosts of push services


def is_failing(database: Database, store: Store, service: ServiceId) -> bool:
    """Whether the last attempt to use a service, with its current settings, has failed."""
    fingerprint = store.health.fingerprints.get(service, "")
    return fingerprint in health.list_failing_fingerprints(database, service)


@dataclasses.dataclass
class _Logged:
    """What the log last said about a receiver. The times are from `time.monotonic`."""

    cause: str | None = None  # None if it works
    warned_at: float = -math.inf
    recovered_at: float = -math.inf


class Reporter:
    """Logs when a receiver starts to fail, fails differently, or recovers.

    The last two are logged at most once per interval, so a receiver that fails only some attempts
    neither fills the log nor appears to work.
    """

    def __init__(self) -> None:
        self._logged: dict[str, _Logged] = {}  # least recently used first

    def report(self, attempt: Attempt, receiver: str, result: SendResult, code: str = "") -> None:
        """End an attempt; ``receiver`` is its name in the log, ``code`` that of a failure."""
        cause = CodedCause(result.summary, code)
        if result.ok:
            attempt.succeeded()
        elif result.unreachable:
            attempt.unreachable(cause)
        else:
            attempt.failed(cause)
        self._log(receiver, None if result.ok else clean_cause(result.summary))

    def _log(self, receiver: str, cause: str | None) -> None:
        logged, now = self._logged.pop(receiver, _Logged()), time.monotonic()
        self._logged[receiver] = logged
        if len(self._logged) > MAX_RECEIVERS:
            del self._logged[next(iter(self._logged))]
        if cause == logged.cause:
            return
        if cause is None:
            if now >= logged.recovered_at + WARNING_INTERVAL_S:
                logged.cause, logged.recovered_at = None, now
                log.info("%s is accepting deliveries again", receiver)
        elif logged.cause is None or now >= logged.warned_at + WARNING_INTERVAL_S:
            logged.cause, logged.warned_at = cause, now
            log.warning("%s: delivery failed: %s", receiver, cause)
