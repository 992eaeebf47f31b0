"""Spaces the requests of one account; no I/O and no clock."""

from zmqchat.features.messengers.interface.parts import Pace

MIN_HOLD_S = 0.1
MAX_HOLD_S = 3600.0
HEAD_START_S = 2.0  # of answers over notices, once the account is free again
MAX_CUSTOMERS = 10_000  # beyond that, the one who was answered longest ago is dropped


class Pacer:
    """A leaky bucket for the account, and one for each customer. Times are in seconds."""

    def __init__(self, pace: Pace) -> None:
        self._pace = pace
        self._burst_s = pace.customer_interval_s * (pace.customer_burst - 1)
        self._account_free_at = 0.0
        self._notices_free_at = 0.0
        self._free_at: dict[str, float] = {}  # by customer

    def take(self, customer: str, now: float, *, is_notice: bool = False) -> float:
        """Count a request and return 0, or return how long it must wait before it asks again."""
        free_at = self._free_at.get(customer, now - self._burst_s)
        if not is_notice and self._account_free_at > now:
            self._notices_free_at = self._account_free_at + HEAD_START_S
        notices_free_at = self._notices_free_at if is_notice else 0
        if (wait_s := max(free_at, self._account_free_at, notices_free_at) - now) > 0:
            return wait_s
        self._account_free_at = now + self._pace.account_interval_s
        if interval_s := self._pace.customer_interval_s:
            self._set(customer, max(free_at, now - self._burst_s) + interval_s)
        return 0

    def hold(self, customer: str | None, now: float, wait_s: float) -> float:
        """Delay a customer, or all, as the service has asked. Return the delay."""
        wait_s = min(max(MIN_HOLD_S, wait_s), MAX_HOLD_S)
        if customer is None:
            self._account_free_at = max(self._account_free_at, now + wait_s)
            self._notices_free_at = self._account_free_at + HEAD_START_S
        else:
            self._set(customer, now + wait_s)
        return wait_s

    def _set(self, customer: str, free_at: float) -> None:
        self._free_at.pop(customer, None)
        self._free_at[customer] = free_at
        if len(self._free_at) > MAX_CUSTOMERS:
            del self._free_at[next(iter(self._free_at))]
