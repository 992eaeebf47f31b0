"""Decides which page views may connect a closed widget, so that a surge cannot block new chats."""

from zmqchat.web.limits.rates import Bucket

# Always admitted: if so few views find the node slow, they are not the cause.
FLOOR_PER_S = 3
FLOOR_BURST = 30
MAX_WAIT_S = 0.25  # a new chat passes through the node's queues about twenty times
BEHIND_FOR_S = 0.5  # after a longer wait
HALF_LIFE_S = 1.0  # of the admitted share, while the node is behind
RECOVERY_S = 10.0  # the share rises from none to all in this time


class PageViewLimiter:
    """Admits a floor of page views, and a share of the others unless the node is behind.

    The share falls while the node is behind, so that the full surge does not return at once.
    """

    def __init__(self, now: float) -> None:
        self.counts = {"admitted": 0, "deferred": 0}
        self.is_above_floor = False  # whether the last view was; if not, waits do not matter
        self._floor = Bucket(FLOOR_PER_S, FLOOR_BURST, now)
        self._share = 1.0
        self._credit = 0.0
        self._behind_until = now
        self._updated_at = now

    def record_wait(self, since: float, now: float) -> None:
        """Record that work has been waiting in one of the node's queues."""
        if self.is_above_floor and now - since > MAX_WAIT_S:
            self._update_share(now)
            self._behind_until = now + BEHIND_FOR_S

    def admit(self, now: float) -> bool:
        self.is_above_floor = not self._floor.take(now)
        is_admitted = not self.is_above_floor or self._take_share(now)
        self.counts["admitted" if is_admitted else "deferred"] += 1
        return is_admitted

    def _take_share(self, now: float) -> bool:
        if now < self._behind_until:
            return False
        self._update_share(now)
        views, self._credit = divmod(self._credit + self._share, 1)
        return views > 0

    def _update_share(self, now: float) -> None:
        behind_s = max(0.0, min(now, self._behind_until) - self._updated_at)
        calm_s = now - self._updated_at - behind_s
        self._share = min(1.0, self._share * 0.5 ** (behind_s / HALF_LIFE_S) + calm_s / RECOVERY_S)
        self._updated_at = now
