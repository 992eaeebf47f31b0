"""The schedule of this node's heartbeats."""

import math
import random

JITTER = 0.1  # random fraction of the interval, so that nodes do not send in lockstep
INITIAL_INTERVAL_S = 0.1  # interval between the first two heartbeats
RAMP_UP_FACTOR = 4  # the interval grows by this factor until it reaches its regular value
EXTRA_HEARTBEATS = 2  # additional heartbeats after a state change, in case one is lost
EXTRA_INTERVAL_S = 0.1  # interval between the additional heartbeats


def heartbeat_interval_s(nodes: int) -> float:
    """Return the seconds between two heartbeats in a cluster of this size."""
    if nodes <= 50:
        return 0.5
    return 1.0 if nodes <= 250 else min(4.0, nodes / 250)


class HeartbeatSchedule:
    """Decides when the next heartbeat is due.

    The first heartbeats are sent at short intervals, so that other nodes notice this one soon.
    Simulations skip that phase by setting ``initial_cluster_size``.
    """

    def __init__(self, rng: random.Random, now: float, initial_cluster_size: int) -> None:
        self.number = 0  # sequence number of the last heartbeat
        self.interval_s = heartbeat_interval_s(1)
        self.next_due = now + (
            rng.uniform(0, heartbeat_interval_s(initial_cluster_size))
            if initial_cluster_size
            else 0
        )
        self._rng = rng
        self._sent_at = -math.inf
        self._ramp_up_interval_s = math.inf if initial_cluster_size else INITIAL_INTERVAL_S
        self._extra_heartbeats = 0

    def schedule_next(self, now: float) -> None:
        """Set `next_due` after a heartbeat was sent to all nodes."""
        self._sent_at = now
        delay_s = self.interval_s * self._rng.uniform(1 - JITTER, 1 + JITTER)
        if self._extra_heartbeats:
            self._extra_heartbeats -= 1
            delay_s = EXTRA_INTERVAL_S
        if self._ramp_up_interval_s < delay_s:
            delay_s = self._ramp_up_interval_s
            self._ramp_up_interval_s *= RAMP_UP_FACTOR
        self.next_due = now + delay_s

    def on_state_change(self, now: float) -> None:
        self._extra_heartbeats = EXTRA_HEARTBEATS
        self.next_due = now

    def on_suspected(self, now: float) -> None:
        """Send a heartbeat now to refute a suspicion, at most once per `EXTRA_INTERVAL_S`."""
        self.next_due = min(self.next_due, max(now, self._sent_at + EXTRA_INTERVAL_S))

    def on_reconnected(self, now: float) -> None:
        self.next_due = min(self.next_due, now + self._rng.uniform(0, EXTRA_INTERVAL_S))
