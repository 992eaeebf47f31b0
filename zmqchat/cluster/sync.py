"""Synchronizes session logs: requests missing parts from other nodes, and answers their requests.

A session log lists the open sessions of one node, its *owner*; see `session_log`.

- Requests are delayed briefly, since the missing frames may still arrive, and only a few are in
  flight at a time. An unanswered request is retried after 1, 2, 4 and 8 s; the backoff is also
  capped at two of the owner's heartbeat intervals.
- Responses are rate-limited and built just before they are sent. At most one request is queued per
  peer.
"""

import math
from collections import deque
from collections.abc import Callable, Iterator, Sequence

from zmqchat.cluster.deadlines import Deadlines
from zmqchat.cluster.members import Health, Members
from zmqchat.cluster.session_log import NO_CHANGES, PeerLogs, SessionChanges, SessionLog
from zmqchat.protocol.mesh_frames import Delta, Header, Snapshot, SyncRequest

WAIT_S = (0.05, 0.25)  # range of the random delay before the first request
MAX_IN_FLIGHT = 8
REQUEST_TIMEOUT_S = 1.0
MAX_RETRY_S = 8.0

RATE_BYTES_S = 1024 * 1024
BURST_BYTES = 256 * 1024
FRAME_BYTES = 64  # approximate size of a frame without sessions
ENTRY_BYTES = 12  # approximate size of a session entry, excluding the user name

SyncResponse = Delta | Snapshot


class _Gap:
    """The missing part of one node's log, and the state of the request for it."""

    __slots__ = ("backoff_s", "is_in_flight", "request_at", "target", "timeout_at")

    def __init__(self, target: tuple[int, int], request_at: float) -> None:
        self.target = target  # the owner's version and hash
        self.request_at = request_at  # no request before this time
        self.is_in_flight = False
        self.timeout_at = 0.0  # when a request in flight is considered lost
        self.backoff_s = REQUEST_TIMEOUT_S


class SyncRequester:
    """Schedules requests for missing log entries. ``uniform`` works like `random.uniform`."""

    def __init__(self, uniform: Callable[[float, float], float]) -> None:
        self._random_delay = uniform
        self._gaps: dict[int, _Gap] = {}
        self._deadlines: Deadlines[int] = Deadlines()
        self._waiting: deque[int] = deque()  # nodes waiting for a free request slot
        self._in_flight = 0

    @property
    def next_due(self) -> float:
        """When to call `due`."""
        return self._deadlines.next_due

    def target(self, node: int) -> tuple[int, int] | None:
        """The owner's newest version and hash, or None if the local copy is complete."""
        gap = self._gaps.get(node)
        return gap.target if gap is not None else None

    def open(self, node: int, target: tuple[int, int], now: float) -> None:
        """Request the missing entries up to ``target``, replacing any older target."""
        gap = self._gaps.get(node)
        if gap is None:
            request_at = now + self._random_delay(*WAIT_S)
            self._gaps[node] = _Gap(target, request_at)
            self._deadlines.add(node, request_at)
        elif target[0] >= gap.target[0]:
            gap.target = target

    def close(self, node: int, now: float) -> None:
        gap = self._gaps.pop(node, None)
        self._deadlines.discard(node)
        if gap is not None and gap.is_in_flight:
            self._free_slot(now)

    def extend_timeout(self, node: int, now: float) -> None:
        """Extend the timeout after part of the response has arrived."""
        gap = self._gaps.get(node)
        if gap is not None and gap.is_in_flight:
            gap.timeout_at = now + REQUEST_TIMEOUT_S
            gap.request_at = max(gap.request_at, gap.timeout_at)

    def on_progress(self, node: int, now: float) -> None:
        """Schedule a follow-up request after an incomplete response."""
        gap = self._gaps.get(node)
        if gap is not None:
            gap.backoff_s = REQUEST_TIMEOUT_S
            gap.request_at = gap.timeout_at = now + self._random_delay(*WAIT_S)
            self._deadlines.add(node, gap.request_at)

    def due(self, now: float, max_backoff_s: Callable[[int], float]) -> list[int]:
        """Return the nodes to query now. ``max_backoff_s`` gives a node's maximum retry delay."""
        due_nodes: list[int] = []
        for node in self._deadlines.due(now):
            gap = self._gaps[node]
            if gap.is_in_flight and now < gap.timeout_at:
                self._deadlines.add(node, gap.timeout_at)
                continue
            if gap.is_in_flight:
                gap.is_in_flight = False
                if self._free_slot(now):  # the slot went to a node that has waited longer
                    gap.request_at = max(gap.request_at, now + WAIT_S[0])
            if now < gap.request_at:
                self._deadlines.add(node, gap.request_at)
            elif self._in_flight >= MAX_IN_FLIGHT:
                self._waiting.append(node)
            else:
                self._start_request(node, gap, now, max_backoff_s(node))
                due_nodes.append(node)
        return due_nodes

    def _start_request(self, node: int, gap: _Gap, now: float, max_backoff_s: float) -> None:
        self._in_flight += 1
        gap.is_in_flight = True
        gap.timeout_at = now + REQUEST_TIMEOUT_S
        gap.request_at = now + gap.backoff_s
        gap.backoff_s = min(2 * gap.backoff_s, MAX_RETRY_S, max(REQUEST_TIMEOUT_S, max_backoff_s))
        self._deadlines.add(node, gap.timeout_at)

    def _free_slot(self, now: float) -> bool:
        """Pass a slot to the node that has waited longest; return False if none is waiting."""
        self._in_flight -= 1
        while self._waiting:
            node = self._waiting.popleft()
            if node in self._gaps:
                self._deadlines.add(node, now)
                return True
        return False


class SyncResponder:
    """Serves requests in order of arrival, at a limited rate."""

    def __init__(self, build_response: Callable[[SyncRequest], Sequence[SyncResponse]]) -> None:
        self._build_response = build_response
        self._requests: dict[int, SyncRequest] = {}
        # Unsent frames of the current response.
        self._frames: deque[tuple[int, SyncResponse]] = deque()
        self._budget_bytes = float(BURST_BYTES)  # token bucket: bytes that may be sent now
        self._refilled_at = -math.inf
        self.next_due = math.inf  # when to call `due`

    def on_request(self, node: int, request: SyncRequest, now: float) -> None:
        if self._frames and self._frames[0][0] == node:
            return
        self._requests.setdefault(node, request)
        self.next_due = min(self.next_due, now)

    def due(self, now: float) -> list[tuple[int, SyncResponse]]:
        """Return the frames that may be sent now, each with its target node."""
        if now < self.next_due:
            return []
        refilled_bytes = self._budget_bytes + (now - self._refilled_at) * RATE_BYTES_S
        self._budget_bytes, self._refilled_at = min(refilled_bytes, BURST_BYTES), now
        ready: list[tuple[int, SyncResponse]] = []
        while self._budget_bytes > 0 and self._has_frame():
            node, frame = self._frames.popleft()
            self._budget_bytes -= _estimate_size(frame)
            ready.append((node, frame))
        pending = self._frames or self._requests
        self.next_due = (
            now + max(0.0, -self._budget_bytes / RATE_BYTES_S) + 0.001 if pending else math.inf
        )
        return ready

    def _has_frame(self) -> bool:
        while not self._frames and self._requests:
            node = next(iter(self._requests))
            frames = self._build_response(self._requests.pop(node))
            self._frames.extend((node, frame) for frame in frames)
        return bool(self._frames)


def _estimate_size(frame: SyncResponse) -> int:
    entries = frame.opened if isinstance(frame, Delta) else frame.sessions
    # This estimate assumes one byte per character.
    return FRAME_BYTES + sum(ENTRY_BYTES + len(entry.user) for entry in entries)


class LogSync:
    """Keeps ``peer_logs`` up to date, and answers other nodes' requests for ``own_log``."""

    def __init__(
        self,
        incarnation: int,
        own_log: SessionLog,
        peer_logs: PeerLogs,
        members: Members,
        uniform: Callable[[float, float], float],
    ) -> None:
        self.requester = SyncRequester(uniform)
        self._responder = SyncResponder(own_log.build_response)
        self._incarnation = incarnation
        self._logs = peer_logs
        self._members = members

    @property
    def next_due(self) -> float:
        """When to call `due`."""
        return min(self.requester.next_due, self._responder.next_due)

    def is_in_sync(self, node: int) -> bool:
        """Whether the copy of a node's session log is complete."""
        member = self._members.get(node)
        if member is None:
            return True
        heartbeat = member.heartbeat
        return self._logs.is_up_to_date(node, member.incarnation, heartbeat.version, heartbeat.hash)

    def is_all_in_sync(self) -> bool:
        return all(
            member.health is Health.ALIVE and self.is_in_sync(node)
            for node, member in self._members.active.items()
        )

    def request_if_behind(self, header: Header, reported: tuple[int, int], now: float) -> None:
        """Request missing entries if the copy is behind the ``reported`` version and hash."""
        node = header.node
        if self._members.get(node) is None:
            return
        if not self._logs.is_up_to_date(node, header.incarnation, *reported):
            self.requester.open(node, reported, now)
        target = self.requester.target(node)
        if target is not None and self._logs.is_up_to_date(node, header.incarnation, *target):
            self.requester.close(node, now)

    def on_log(self, header: Header, frame: SyncResponse, now: float) -> SessionChanges:
        node, incarnation = header.node, header.incarnation
        previous_version = self._logs.version(node)
        if isinstance(frame, Delta):
            changes = self._logs.on_delta(node, incarnation, frame)
            reported = frame.to_version, frame.hash
        elif self.requester.target(node) is None:
            return NO_CHANGES  # not requested
        else:
            self.requester.extend_timeout(node, now)
            changes = self._logs.on_snapshot(node, incarnation, frame)
            reported = frame.version, frame.hash
        self.request_if_behind(header, reported, now)
        if self._logs.version(node) != previous_version:
            self.requester.on_progress(node, now)
        return changes

    def on_request(self, header: Header, request: SyncRequest, now: float) -> None:
        if request.incarnation == self._incarnation:
            self._responder.on_request(header.node, request, now)

    def due(self, now: float) -> Iterator[tuple[SyncRequest | SyncResponse, int]]:
        """Yield the frames to send now, each with its target node."""
        for node in self.requester.due(now, self._max_backoff_s):
            member = self._members.get(node)
            if member is not None:
                yield SyncRequest(member.incarnation, *self._logs.version(node)), node
        for node, frame in self._responder.due(now):
            yield frame, node

    def _max_backoff_s(self, node: int) -> float:
        member = self._members.get(node)
        return 2 * member.heartbeat.interval_ms / 1000 if member is not None else 0.0
