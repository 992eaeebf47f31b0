"""Detects lost chat frames by their numbers; see `recovery`.

An *origin* is a node that sends frames. It numbers them 1, 2, 3 …, and reports the latest number in
its heartbeats.
"""

import dataclasses
import math
from collections.abc import Callable

# Frames may be overtaken by heartbeats, or by other frames when there are two forwarders. A frame
# counts as missed only if it does not arrive within this time.
WINDOW_S = 0.1


@dataclasses.dataclass(slots=True)
class _Origin:
    """The frames received from one node."""

    incarnation: int  # identifies the node's current run
    highest: int  # the highest known frame number
    expected: int  # the next number; all lower ones have arrived or were reported as missed
    out_of_order: set[int] = dataclasses.field(default_factory=set)  # received ahead of `expected`
    deadline: float = math.inf  # when the gap below `highest` counts as missed


class FrameTracker:
    """Tracks the chat frames of other nodes, to find missed ones."""

    def __init__(self, on_certain_loss: Callable[[], None]) -> None:
        self.next_due = math.inf  # when to call `check_for_missed` again
        self._on_certain_loss = on_certain_loss
        self._new_node_recheck_at = math.inf
        self._origins: dict[int, _Origin] = {}

    def on_frame(self, node: int, incarnation: int, origin_seq: int, now: float) -> None:
        origin = self._origins.get(node)
        if origin is None or origin.incarnation != incarnation:
            self._add_origin(node, incarnation, origin_seq, now)
            if origin_seq > 1:
                self._on_certain_loss()
        elif origin_seq == origin.expected:
            origin.expected += 1
            if origin.deadline != math.inf:
                self._close_gap(origin)
        elif origin_seq > origin.expected:
            origin.out_of_order.add(origin_seq)
            self._open_gap(origin, origin_seq, now)

    def on_heartbeat(self, node: int, incarnation: int, origin_seq: int, now: float) -> None:
        """Record the number of a node's latest frame, as reported in its heartbeat."""
        origin = self._origins.get(node)
        if origin is None or origin.incarnation != incarnation:
            self._add_origin(node, incarnation, origin_seq, now)
            if origin_seq > 0:
                self._on_certain_loss()
        elif origin_seq >= origin.expected and origin_seq > origin.highest:
            self._open_gap(origin, origin_seq, now)

    def on_leaving(self, node: int, origin_seq: int) -> None:
        """No later heartbeat will reveal a gap."""
        origin = self._origins.get(node)
        if origin is not None and origin_seq >= origin.expected:
            self._on_certain_loss()

    def forget(self, node: int) -> None:
        origin = self._origins.pop(node, None)
        if origin is not None and origin.deadline != math.inf:
            self._on_certain_loss()

    def check_for_missed(self, now: float) -> bool:
        """Return whether any frames may have been missed. Each gap is reported once."""
        if now < self.next_due:
            return False
        any_missed = now >= self._new_node_recheck_at
        if any_missed:
            self._new_node_recheck_at = math.inf
        self.next_due = self._new_node_recheck_at
        for origin in self._origins.values():
            if origin.deadline <= now:
                any_missed = True
                self._on_certain_loss()
                origin.expected = origin.highest + 1
                origin.out_of_order.clear()
                origin.deadline = math.inf
            self.next_due = min(self.next_due, origin.deadline)
        return any_missed

    def _add_origin(self, node: int, incarnation: int, origin_seq: int, now: float) -> None:
        existing = self._origins.get(node)
        if existing is not None and existing.incarnation > incarnation:
            return
        self._origins[node] = _Origin(incarnation, highest=origin_seq, expected=origin_seq + 1)
        # The peer may have published frames before this node was connected.
        self._new_node_recheck_at = min(self._new_node_recheck_at, now + WINDOW_S)
        self.next_due = min(self.next_due, self._new_node_recheck_at)

    def _open_gap(self, origin: _Origin, origin_seq: int, now: float) -> None:
        origin.highest = max(origin.highest, origin_seq)
        if origin.deadline == math.inf:
            origin.deadline = now + WINDOW_S
            self.next_due = min(self.next_due, origin.deadline)

    def _close_gap(self, origin: _Origin) -> None:
        while origin.expected in origin.out_of_order:
            origin.out_of_order.discard(origin.expected)
            origin.expected += 1
        if origin.expected > origin.highest:
            origin.deadline = math.inf
