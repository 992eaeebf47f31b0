"""State and helpers that all limiters share.

Rejections are counted per limit. Configurable limits are named after their key in the ``limits``
section of the configuration. Each rejected address is logged at most once per minute.
"""

import collections
import logging
from collections.abc import Callable

from tornado.httputil import HTTPServerRequest

from zmqchat.config import AgentLimits, CustomerLimits, Limits
from zmqchat.errors import ErrorCode, Limited
from zmqchat.log import RateLimitedLog
from zmqchat.web.limits.proxies import Proxies, limit_key
from zmqchat.web.limits.rates import MAX_KEYS, Buckets

log = logging.getLogger(__name__)

ALL_ADDRESSES = "all addresses"  # the key of limits on the whole node
RECENT_S = 10.0

# "customer" and "agent" are subsections rather than limits, and idle timeouts are routine.
_NOT_COUNTED = {"customer", "agent", "idle_timeout_s"}
LIMIT_NAMES = (
    *(limit for limit in Limits.__struct_fields__ if limit not in _NOT_COUNTED),
    "messages_per_s",  # agents and customers share one counter
    "connections_per_user",
    "scheduled_messages",
    "connections",  # the limits from here on are not configurable
    "slow_per_address",
    "sign_in",
    "header_bytes",
    "body_bytes",
)


class LimitContext:
    """The configured limits, the clock and the rejection counters."""

    def __init__(self, limits: Limits, proxies: Proxies, now: Callable[[], float]) -> None:
        self.limits = limits
        self.now = now
        self.rejection_counts = collections.Counter(dict.fromkeys(LIMIT_NAMES, 0))  # by limit
        self.proxies = proxies
        self._throttled_log = RateLimitedLog(log)
        self._limited_at: collections.OrderedDict[str | None, float] = collections.OrderedDict()

    def role_limits(self, *, agent: bool) -> AgentLimits | CustomerLimits:
        return self.limits.agent if agent else self.limits.customer

    def address_key(self, request: HTTPServerRequest) -> str | None:
        """Return the rate-limit key for a request's client address.

        Return None if a trusted proxy did not forward the address. Otherwise, all of that proxy's
        clients would share one limit.
        """
        address = self.proxies.client_address(request)
        return None if self.proxies.trusts(address) else limit_key(address)

    def take_for_address(
        self, request: HTTPServerRequest, buckets: Buckets, limit: str, text: str
    ) -> None:
        if (key := self.address_key(request)) is not None:
            text = f"{text} from one address"
            try:
                self.take(key, buckets, limit, text)
            except Limited:
                self._throttled_log.warn(text, key)
                self.mark_limited(key)
                raise

    def take(self, key: str, buckets: Buckets, limit: str, text: str) -> None:
        if not buckets.take(key, self.now()):
            self.rejection_counts[limit] += 1
            raise Limited(ErrorCode.RATE_LIMITED, text, buckets.wait_s(key))

    def record_rejection(self, limit: str, text: str, address: str) -> None:
        self.rejection_counts[limit] += 1
        self._throttled_log.warn(text, address)
        self.mark_limited(address)

    def mark_limited(self, key: str | None) -> None:
        self._limited_at[key] = self.now()
        self._limited_at.move_to_end(key)
        if len(self._limited_at) > MAX_KEYS:
            self._limited_at.popitem(last=False)

    def was_limited(self, key: str | None) -> bool:
        """Whether an address has reached a limit within `RECENT_S`."""
        return key in self._limited_at and self.now() - self._limited_at[key] < RECENT_S
