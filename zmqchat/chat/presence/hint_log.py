"""Remembers the hints of the last minutes, and whether any may have been lost.

All times are milliseconds by the database's clock, so that they compare between nodes.
"""

import collections
import math
from collections.abc import Iterable
from typing import NamedTuple

KEPT_MS = 300_000
MAX_HINTS = 10_000
# A peer's heartbeats reveal its lost frames. Without one for this long, there may be some.
MAX_SILENCE_MS = 3000


class Hint(NamedTuple):
    """An encoded event, and when it reached this node."""

    conversation: str
    key: int
    event: bytes
    time_ms: int

    def may_be_missed(self, since_ms: int) -> bool:
        """Also true for an earlier one, whose loss the desk's node could not yet have noticed."""
        return self.time_ms >= since_ms - MAX_SILENCE_MS


class HintLog:
    """Holds the newest hint per conversation and event key."""

    def __init__(self, now_ms: int) -> None:
        self._hints = collections.OrderedDict[tuple[str, int], Hint]()
        self._lost_ms = now_ms  # hints up to this time may never have arrived
        self._dropped_ms = 0  # hints up to this time arrived, but are no longer held
        self._heard_ms: dict[int, float] = {}  # by peer; infinite once its process has ended
        self._incarnations: dict[int, int] = {}

    def add(self, hint: Hint) -> None:
        self._hints.pop((hint.conversation, hint.key), None)
        self._hints[hint.conversation, hint.key] = hint
        self.expire(hint.time_ms)

    def expire(self, now_ms: int) -> None:
        while self._hints:
            oldest = next(iter(self._hints.values()))
            if len(self._hints) <= MAX_HINTS and oldest.time_ms >= now_ms - KEPT_MS:
                return
            self._dropped_ms = oldest.time_ms
            self._hints.popitem(last=False)

    def list_since(self, since_ms: int) -> list[Hint]:
        return [one for one in self._hints.values() if one.may_be_missed(since_ms)]

    def has_received_all(self, since_ms: int, now_ms: int, running: Iterable[int]) -> bool:
        """``running`` are the peers that the database lists as running."""
        peers = {*running, *self._heard_ms}
        return since_ms > self._lost_ms and not any(self._is_silent(one, now_ms) for one in peers)

    def holds_all(self, since_ms: int, now_ms: int, running: Iterable[int]) -> bool:
        """Whether the result of `list_since` is complete."""
        start_ms = since_ms - MAX_SILENCE_MS
        return start_ms > self._dropped_ms and self.has_received_all(start_ms, now_ms, running)

    def on_loss(self, now_ms: int) -> None:
        self._lost_ms = max(self._lost_ms, now_ms)

    def on_set_back(self, now_ms: int) -> None:
        """Start again, since the logged times no longer compare with new ones."""
        self._hints.clear()
        self._lost_ms, self._dropped_ms = now_ms, 0
        self._heard_ms = {node: ms for node, ms in self._heard_ms.items() if ms == math.inf}

    def on_heartbeat(self, node: int, incarnation: int, now_ms: int) -> None:
        if self._incarnations.get(node, incarnation) != incarnation:
            self.on_ended(node, now_ms)
        self._incarnations[node] = incarnation
        self._heard_ms[node] = now_ms

    def on_ended(self, node: int, now_ms: int) -> None:
        """A peer's process has ended, so no heartbeat will account for its last silence."""
        if node in self._heard_ms and self._is_silent(node, now_ms):
            self.on_loss(now_ms)
        self._heard_ms[node] = math.inf

    def forget(self, node: int, now_ms: int) -> None:
        """Stop waiting for an unreachable peer once the database no longer lists it."""
        if self._is_silent(node, now_ms):
            self.on_loss(now_ms)
            self._heard_ms.pop(node, None)

    def _is_silent(self, node: int, now_ms: int) -> bool:
        return self._heard_ms.get(node, -math.inf) < now_ms - MAX_SILENCE_MS
