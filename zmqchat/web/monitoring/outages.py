"""Logs lost forwarder connections and a wrong system clock."""

import logging
import time
from collections.abc import Mapping

from zmqchat.store.db.clock import MAX_CLOCK_SKEW_MS, describe_skew

log = logging.getLogger(__name__)

LOST_AFTER_S = 5.0  # long enough to ignore a forwarder restart
JUMP_THRESHOLD_S = 2.0
JUMP_REPORT_WINDOW_S = 600.0


class ForwarderMonitor:
    """Logs once when a forwarder is lost, and once when it is connected again."""

    def __init__(self) -> None:
        self._lost_at: dict[str, float] = {}
        self._reported: set[str] = set()

    def check(self, forwarders: Mapping[str, bool], now: float) -> None:
        """Update the state of each forwarder; ``now`` is the monotonic time."""
        for name, is_up in forwarders.items():
            if is_up:
                lost_at = self._lost_at.pop(name, now)
                if name in self._reported:
                    self._reported.remove(name)
                    log.info("connected to forwarder %s again, after %.0f s", name, now - lost_at)
                continue
            is_lost = now - self._lost_at.setdefault(name, now) >= LOST_AFTER_S
            if is_lost and name not in self._reported:
                self._reported.add(name)
                log.warning("no connection to forwarder %s%s", name, _describe_impact(forwarders))


def _describe_impact(forwarders: Mapping[str, bool]) -> str:
    if any(forwarders.values()):
        return "; messages between nodes use the other forwarders"
    return ", and no other is connected: messages to users on other nodes are delayed"


class SkewMonitor:
    """Logs once when the system clock departs from the database's, and once when it is back."""

    def __init__(self) -> None:
        self._is_skewed = False

    def check(self, behind_ms: int) -> None:
        was_skewed, self._is_skewed = self._is_skewed, abs(behind_ms) > MAX_CLOCK_SKEW_MS
        if self._is_skewed and not was_skewed:
            log.warning("the system clock is %s: check NTP", describe_skew(behind_ms))
        elif was_skewed and not self._is_skewed:
            log.info("the system clock is back in sync with the database clock")


class ClockJumpDetector:
    """Detects jumps of the system clock by comparing it with the monotonic clock."""

    def __init__(self) -> None:
        self._offset_s = time.time() - time.monotonic()
        self._last_jump_s = 0.0
        self._last_jump_at = 0.0

    def check(self, wall_s: float, now: float) -> bool:
        """Return whether the clock has jumped since the last call, and log it if so."""
        jump_s, self._offset_s = wall_s - now - self._offset_s, wall_s - now
        if abs(jump_s) < JUMP_THRESHOLD_S:
            return False
        self._last_jump_s, self._last_jump_at = jump_s, now
        log.warning(
            "the system clock jumped by %+.0f s: check NTP; while it is wrong, nodes may reject"
            " site tokens as expired or not yet valid",
            jump_s,
        )
        return True

    def describe_last_jump(self, now: float) -> str:
        """Describe the most recent jump; return "" if there was none in the last ten minutes."""
        if not self._last_jump_s or now - self._last_jump_at > JUMP_REPORT_WINDOW_S:
            return ""
        age_min = (now - self._last_jump_at) / 60
        return f"it jumped by {self._last_jump_s:+.0f} s, {age_min:.0f} min ago"
