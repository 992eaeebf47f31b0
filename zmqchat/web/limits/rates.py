"""Token buckets, by key and by session.

Only the most recent `MAX_KEYS` keys are tracked. An evicted key starts again with a full bucket, so
a separate global limit is needed. Once a session hits its limit, all its events are rejected for
one second, so that new events do not overtake the ones that the client has to resend.
"""

from collections import OrderedDict

MAX_KEYS = 10_000
PAUSE_S = 1.0  # a rate-limited session resumes when it has this many seconds' worth of tokens
MAX_DELAY_S = 2.0  # must stay below the web UI's 4 s request timeout
EVENT_BYTES_PER_TOKEN = 8 * 1024  # this many bytes of an event cost one extra token


class Bucket:
    """A token bucket that holds ``burst`` tokens and refills at ``rate_per_s``."""

    __slots__ = ("_burst", "_rate_per_s", "_tokens", "_updated_at")

    def __init__(self, rate_per_s: float, burst: float, now: float) -> None:
        self._rate_per_s = rate_per_s
        self._burst = burst
        self._tokens = burst
        self._updated_at = now

    def take(self, now: float) -> bool:
        self._tokens = min(self._burst, self._tokens + (now - self._updated_at) * self._rate_per_s)
        self._updated_at = now
        if self._tokens < 1.0:
            return False
        self._tokens -= 1.0
        return True

    def charge(self, cost: float) -> None:
        """Deduct extra tokens for a request that turned out to be expensive."""
        self._tokens = max(0.0, self._tokens - cost)

    def wait_s(self) -> float:
        """Return the retry delay: how long after the last `take` another one can succeed."""
        return max(0.0, (1.0 - self._tokens) / self._rate_per_s)

    def delay_s(self) -> float:
        """Return how long to delay the request that last called `take`.

        One second's worth of requests passes immediately; the rest are paced at the refill rate.
        """
        excess = self._burst - self._tokens - max(1.0, self._rate_per_s)
        return min(MAX_DELAY_S, max(0.0, excess / self._rate_per_s))


class Buckets:
    """A bucket for each key, such as an address."""

    def __init__(self, rate_per_s: float, burst: float) -> None:
        self._rate_per_s = rate_per_s
        self._burst = burst
        self._buckets: OrderedDict[str, Bucket] = OrderedDict()

    def __len__(self) -> int:
        return len(self._buckets)

    def take(self, key: str, now: float) -> bool:
        bucket = self._buckets.get(key)
        if bucket is None:
            bucket = self._buckets[key] = Bucket(self._rate_per_s, self._burst, now)
            if len(self._buckets) > MAX_KEYS:
                self._buckets.popitem(last=False)
        else:
            self._buckets.move_to_end(key)
        return bucket.take(now)

    def wait_s(self, key: str) -> float:
        bucket = self._buckets.get(key)
        return 0.0 if bucket is None else bucket.wait_s()

    def charge(self, key: str, cost: float) -> None:
        if (bucket := self._buckets.get(key)) is not None:
            bucket.charge(cost)

    def delay_s(self, key: str) -> float:
        bucket = self._buckets.get(key)
        return 0.0 if bucket is None else bucket.delay_s()


class Allowance:
    """A session's token bucket for events, refilled once per batch of received events."""

    __slots__ = (
        "_burst",
        "_rate_per_s",
        "_required",
        "_resume_threshold",
        "_tokens",
        "_updated_at",
        "rejected_count",
    )

    def __init__(self, rate_per_s: float, burst: float, now: float) -> None:
        self._rate_per_s = rate_per_s
        self._burst = burst
        self._tokens = burst
        self._required = 1.0  # tokens needed for the next event
        self._resume_threshold = max(1.0, min(burst, rate_per_s * PAUSE_S))
        self._updated_at = now
        self.rejected_count = 0  # events rejected since the bucket was last full

    def refill(self, now: float) -> None:
        """Add tokens for the time since the last call; call this before `take`."""
        tokens = self._tokens + (now - self._updated_at) * self._rate_per_s
        self._updated_at = now
        if tokens >= self._burst:
            tokens = self._burst
            self.rejected_count = 0
        if tokens >= self._required:
            self._required = 1.0
        self._tokens = tokens

    def take(self, size: int = 0) -> bool:
        """Return False for an event over the limit, and count it as rejected."""
        cost = min(1 + size // EVENT_BYTES_PER_TOKEN, self._burst)
        if self._tokens < self._required or self._tokens < cost:
            self._required = max(self._required, self._resume_threshold, cost)
            self.rejected_count += 1
            return False
        self._tokens -= cost
        return True

    @property
    def is_full(self) -> bool:
        return self._tokens >= self._burst


class Allowances:
    """Keeps a user's allowance between sessions, so that reconnecting does not reset it."""

    def __init__(self) -> None:
        self._by_user: OrderedDict[str, Allowance] = OrderedDict()

    def __len__(self) -> int:
        return len(self._by_user)

    def begin(self, user: str, rate_per_s: float, burst: float, now: float) -> Allowance:
        allowance = self._by_user.pop(user, None)
        if allowance is None:
            return Allowance(rate_per_s, burst, now)
        allowance.refill(now)
        return allowance

    def end(self, user: str, allowance: Allowance, now: float) -> None:
        allowance.refill(now)
        if allowance.is_full:
            return
        self._by_user[user] = allowance
        self._by_user.move_to_end(user)
        if len(self._by_user) > MAX_KEYS:
            self._by_user.popitem(last=False)


def per_second(rate: float, burst_s: float) -> Buckets:
    return Buckets(rate, max(1.0, rate * burst_s))


def per_minute(rate: float) -> Buckets:
    return Buckets(rate / 60, max(1.0, rate))
