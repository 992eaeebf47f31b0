"""Token buckets, by key and by session.

Only the last `MAX_KEYS` keys are stored; an evicted key starts again with a full bucket, so
another limit for all keys in total is needed. After a refusal a session is refused for one second,
so that new events do not overtake those that the client must send again.
"""

from __future__ import annotations

from collections import OrderedDict

MAX_KEYS = 10_000
PAUSE_S = 1.0  # a refused session must regain the events of this time
MAX_DELAY_S = 2.0  # pages time out after four
EVENT_BYTES = 8 * 1024  # a longer event counts as several, since it costs as much


class Bucket:
    """Allows ``burst`` at once, and ``rate_per_s`` in the long run."""

    __slots__ = ("_burst", "_left", "_rate_per_s", "_updated_at")

    def __init__(self, rate_per_s: float, burst: float, now: float) -> None:
        self._rate_per_s = rate_per_s
        self._burst = burst
        self._left = burst
        self._updated_at = now

    def take(self, now: float) -> bool:
        self._left = min(self._burst, self._left + (now - self._updated_at) * self._rate_per_s)
        self._updated_at = now
        if self._left < 1.0:
            return False
        self._left -= 1.0
        return True

    def charge(self, cost: float) -> None:
        """Charge more for what was taken last."""
        self._left = max(0.0, self._left - cost)

    def wait_s(self) -> float:
        """Return the time from the last `take` until the next one can succeed."""
        return max(0.0, (1.0 - self._left) / self._rate_per_s)

    def delay_s(self) -> float:
        """Return the delay for the last `take`: none for the first second's worth, then by rate."""
        ahead = self._burst - self._left - max(1.0, self._rate_per_s)
        return min(MAX_DELAY_S, max(0.0, ahead / self._rate_per_s))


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
    """The event bucket of a session; refilled once for all events that arrive together."""

    __slots__ = (
        "_burst",
        "_left",
        "_rate_per_s",
        "_required",
        "_resumes_at",
        "_updated_at",
        "refused",
    )

    def __init__(self, rate_per_s: float, burst: float, now: float) -> None:
        self._rate_per_s = rate_per_s
        self._burst = burst
        self._left = burst
        self._required = 1.0  # tokens needed for the next event
        self._resumes_at = max(1.0, min(burst, rate_per_s * PAUSE_S))
        self._updated_at = now
        self.refused = 0  # since the bucket was last full

    def refill(self, now: float) -> None:
        """Add tokens for the time since the last call; call this before `take`."""
        left = self._left + (now - self._updated_at) * self._rate_per_s
        self._updated_at = now
        if left >= self._burst:
            left = self._burst
            self.refused = 0
        if left >= self._required:
            self._required = 1.0
        self._left = left

    def take(self, size: int = 0) -> bool:
        """Return False for an event over the limit, and count it as refused."""
        cost = min(1 + size // EVENT_BYTES, self._burst)
        if self._left < self._required or self._left < cost:
            self._required = max(self._required, self._resumes_at, cost)
            self.refused += 1
            return False
        self._left -= cost
        return True

    @property
    def is_full(self) -> bool:
        return self._left >= self._burst


class Allowances:
    """Remaining allowances of ended sessions, by user: reconnecting gives no new burst."""

    def __init__(self) -> None:
        self._left: OrderedDict[str, Allowance] = OrderedDict()

    def __len__(self) -> int:
        return len(self._left)

    def begin(self, user: str, rate_per_s: float, burst: float, now: float) -> Allowance:
        left = self._left.pop(user, None)
        if left is None:
            return Allowance(rate_per_s, burst, now)
        left.refill(now)
        return left

    def end(self, user: str, allowance: Allowance, now: float) -> None:
        allowance.refill(now)
        if allowance.is_full:
            return
        self._left[user] = allowance
        self._left.move_to_end(user)
        if len(self._left) > MAX_KEYS:
            self._left.popitem(last=False)


def per_second(rate: float, burst_s: float) -> Buckets:
    return Buckets(rate, max(1.0, rate * burst_s))


def per_minute(rate: float) -> Buckets:
    return Buckets(rate / 60, max(1.0, rate))
