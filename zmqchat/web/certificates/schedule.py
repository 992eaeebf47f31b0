"""Decides when to order a certificate. Times are milliseconds since 1970."""

import msgspec

from zmqchat import backoff

# Let's Encrypt allows five failed validations per hour. This leaves one for the operator.
RETRY_MINUTES = (1, 4, 16, 60, 60, 120, 240)
MAX_RETRY_AFTER_MS = 7 * 86_400_000  # the longest period of its rate limits


class IssuedCertificate(msgspec.Struct, frozen=True):
    """A stored certificate, and the ACME directory of its authority."""

    directory: str
    starts_at: int
    expires_at: int

    @property
    def renews_at(self) -> int:
        return self.expires_at - (self.expires_at - self.starts_at) // 3


class OrderResult(msgspec.Struct, frozen=True):
    """The end of an order. ``error`` is empty after a success."""

    error: str = ""
    retry_after_ms: int = 0  # the delay that the authority has asked for


class OrderHistory(msgspec.Struct, frozen=True):
    """The recent orders with the same ``settings``."""

    settings: str = ""
    attempts: int = 0  # since the last success
    retry_at: int = 0
    ended_at: int = 0
    error: str = ""

    def started(self, now_ms: int) -> OrderHistory:
        """Count an order in advance, so that a node that keeps crashing backs off too."""
        retry_at = now_ms + backoff.stepped(self.attempts, RETRY_MINUTES) * 60_000
        return msgspec.structs.replace(self, attempts=self.attempts + 1, retry_at=retry_at)

    def ended(self, result: OrderResult, now_ms: int) -> OrderHistory:
        if not result.error:
            return OrderHistory(self.settings, ended_at=now_ms)
        retry_at = max(self.retry_at, now_ms + min(result.retry_after_ms, MAX_RETRY_AFTER_MS))
        return msgspec.structs.replace(self, retry_at=retry_at, ended_at=now_ms, error=result.error)


def next_order_at(
    issued: IssuedCertificate | None, history: OrderHistory, directory: str, now_ms: int
) -> int:
    """Return the time of the next order, or ``now_ms`` if it is due."""
    if history.retry_at > now_ms + MAX_RETRY_AFTER_MS:  # the clock has been set back
        return now_ms
    if issued is None or issued.directory != directory or history.error:
        return max(now_ms, history.retry_at)
    return max(now_ms, history.retry_at, issued.renews_at)
