"""Versioned logs of the open sessions: this node's own log, and copies of the other nodes' logs.

- Opening or closing a session creates a new version. Deltas, heartbeats and snapshots describe the
  log as of the last `take_deltas`.
- The hash of a log is the XOR of its sessions' hashes, so logs of the same version can be compared.
- A node that is at most `MAX_RECENT_CHANGES` versions behind gets deltas; any other node gets a
  snapshot.
- A copy is changed only by frames from its owner: a delta that starts at the copy's version, or a
  snapshot whose chunks have all arrived.
"""

import hashlib
import itertools
from collections import deque
from collections.abc import Collection, Iterable, Sequence
from typing import NamedTuple

from zmqchat.protocol.mesh_frames import Delta, SessionEntry, Snapshot, SyncRequest

MAX_RECENT_CHANGES = 4096
ENTRIES_PER_FRAME = 1000  # typically 32 KiB, and well below the frame limit even with long names


class _Change(NamedTuple):
    session: int
    opened: SessionEntry | None  # None if the session was closed
    hash: int  # log hash after this change


def session_hash(entry: SessionEntry) -> int:
    text = b"%d/%d/%s" % (entry.session, entry.is_agent, entry.user.encode())
    return int.from_bytes(hashlib.blake2b(text, digest_size=8).digest(), "big")


class SessionLog:
    """The session log of this node."""

    def __init__(self) -> None:
        self.version = 0  # the last version published to peers
        self.hash = 0  # log hash at `version`
        self._open_sessions: dict[int, SessionEntry] = {}
        self._published_sessions: dict[int, SessionEntry] = {}  # sessions open at `version`
        self._pending: list[_Change] = []  # changes not yet published
        self._pending_hash = 0  # log hash including the pending changes
        self._recent: deque[_Change] = deque()  # the most recent published changes
        self._recent_start = 0, 0  # version and hash before the first change in `_recent`
        self._chunks: list[Snapshot] = []  # cached snapshot of `version`, built on demand

    def __len__(self) -> int:
        return len(self._open_sessions)

    def __contains__(self, session: int) -> bool:
        return session in self._open_sessions

    def open(self, entry: SessionEntry) -> None:
        """Add a session; its number must be new."""
        self._open_sessions[entry.session] = entry
        self._append(entry.session, entry, session_hash(entry))

    def close(self, session: int) -> SessionEntry:
        entry = self._open_sessions.pop(session)
        self._append(session, None, session_hash(entry))
        return entry

    def _append(self, session: int, opened: SessionEntry | None, changed_hash: int) -> None:
        self._pending_hash ^= changed_hash
        self._pending.append(_Change(session, opened, self._pending_hash))

    def take_deltas(self) -> list[Delta]:
        """Return the changes since the last call, in the order in which to publish them."""
        pending, self._pending = self._pending, []
        deltas = _make_deltas(self.version, pending)
        for change in pending:
            if change.opened is not None:
                self._published_sessions[change.session] = change.opened
            else:
                del self._published_sessions[change.session]
        self.version += len(pending)
        self.hash = self._pending_hash
        self._add_to_recent(pending)
        return deltas

    def _add_to_recent(self, changes: Sequence[_Change]) -> None:
        if not changes:
            return
        self._chunks = []
        self._recent.extend(changes)
        version, _ = self._recent_start
        while len(self._recent) > MAX_RECENT_CHANGES:
            version += 1
            self._recent_start = version, self._recent.popleft().hash

    def build_response(self, request: SyncRequest) -> Sequence[Delta | Snapshot]:
        """Return the frames that update a peer to the current version."""
        peer_state = request.have_version, request.have_hash
        if peer_state == (self.version, self.hash):
            return ()
        first, first_hash = self._recent_start
        position = request.have_version - first
        if 0 <= position <= len(self._recent):
            known_hash = self._recent[position - 1].hash if position else first_hash
            if known_hash == request.have_hash:
                missed = list(itertools.islice(self._recent, position, None))
                return _make_deltas(request.have_version, missed)
        return self.snapshot()

    def snapshot(self) -> Sequence[Snapshot]:
        if not self._chunks:
            published = list(self._published_sessions.values())
            starts = range(0, max(len(published), 1), ENTRIES_PER_FRAME)
            self._chunks = [
                Snapshot(
                    self.version,
                    index,
                    len(starts),
                    published[start : start + ENTRIES_PER_FRAME],
                    self.hash,
                )
                for index, start in enumerate(starts)
            ]
        return self._chunks


def _make_deltas(version: int, changes: Sequence[_Change]) -> list[Delta]:
    """Create deltas for the changes since ``version``. Each delta contains only net changes."""
    deltas = []
    for start in range(0, len(changes), ENTRIES_PER_FRAME):
        batch = changes[start : start + ENTRIES_PER_FRAME]
        opened: dict[int, SessionEntry] = {}
        closed: list[int] = []
        for change in batch:
            if change.opened is not None:
                opened[change.session] = change.opened
            elif opened.pop(change.session, None) is None:
                closed.append(change.session)
        first = version + start
        deltas.append(
            Delta(first, first + len(batch), list(opened.values()), closed, batch[-1].hash)
        )
    return deltas


class SessionChanges(NamedTuple):
    """The net change in one node's open sessions."""

    opened: list[SessionEntry]
    closed: list[SessionEntry]


NO_CHANGES = SessionChanges([], [])


class _Log:
    """A copy of the session log of one incarnation (one run of a node)."""

    __slots__ = (
        "agent_count",
        "chunks",
        "hash",
        "incarnation",
        "incoming_snapshot",
        "sessions",
        "version",
    )

    def __init__(self, incarnation: int) -> None:
        self.incarnation = incarnation
        self.version = 0
        self.hash = 0
        self.sessions: dict[int, SessionEntry] = {}
        self.agent_count = 0  # number of agent sessions
        self.incoming_snapshot = 0, 0  # version and hash of the snapshot being received
        self.chunks: dict[int, Snapshot] = {}


class PeerLogs:
    """Copies of the other nodes' logs; a copy is created with the first delta or snapshot."""

    def __init__(self) -> None:
        self._logs: dict[int, _Log] = {}

    def has_agents(self) -> bool:
        return any(log.agent_count for log in self._logs.values())

    def sessions(self, node: int) -> Collection[SessionEntry]:
        log = self._logs.get(node)
        return log.sessions.values() if log is not None else ()

    def version(self, node: int) -> tuple[int, int]:
        log = self._logs.get(node)
        return (log.version, log.hash) if log is not None else (0, 0)

    def is_up_to_date(self, node: int, incarnation: int, version: int, version_hash: int) -> bool:
        """Whether the copy is complete, given the version and hash reported by its owner."""
        log = self._logs.get(node)
        if log is None or log.incarnation != incarnation:
            return version == 0
        # A frame that arrives out of order carries an older version.
        return version < log.version or (version == log.version and version_hash == log.hash)

    def on_delta(self, node: int, incarnation: int, delta: Delta) -> SessionChanges:
        log = self._get_or_create_log(node, incarnation)
        if delta.from_version != log.version or delta.to_version <= delta.from_version:
            return NO_CHANGES
        closed = [log.sessions.pop(key) for key in delta.closed if key in log.sessions]
        opened = [entry for entry in delta.opened if entry.session not in log.sessions]
        log.sessions.update((entry.session, entry) for entry in opened)
        for entry in (*opened, *closed):
            log.hash ^= session_hash(entry)
        log.agent_count += _count_agents(opened) - _count_agents(closed)
        log.version = delta.to_version
        return SessionChanges(opened, closed)

    def on_snapshot(self, node: int, incarnation: int, snapshot: Snapshot) -> SessionChanges:
        """Store a snapshot chunk, and replace the log once all chunks have arrived."""
        log = self._get_or_create_log(node, incarnation)
        published = snapshot.version, snapshot.hash
        if snapshot.version < log.incoming_snapshot[0] or snapshot.chunk >= snapshot.chunks:
            return NO_CHANGES
        if self.is_up_to_date(node, incarnation, *published):
            return NO_CHANGES
        if published != log.incoming_snapshot:
            log.incoming_snapshot, log.chunks = published, {}
        log.chunks[snapshot.chunk] = snapshot
        if len(log.chunks) < snapshot.chunks:
            return NO_CHANGES
        old_sessions = log.sessions
        new_sessions = {
            entry.session: entry for chunk in log.chunks.values() for entry in chunk.sessions
        }
        log.sessions, log.version, log.chunks = new_sessions, snapshot.version, {}
        log.agent_count = _count_agents(new_sessions.values())
        # Recompute the hash, so that the next heartbeat reveals any mismatch with the owner.
        log.hash = 0
        for entry in new_sessions.values():
            log.hash ^= session_hash(entry)
        return SessionChanges(
            opened=[entry for key, entry in new_sessions.items() if old_sessions.get(key) != entry],
            closed=[entry for key, entry in old_sessions.items() if new_sessions.get(key) != entry],
        )

    def drop(self, node: int) -> list[SessionEntry]:
        log = self._logs.pop(node, None)
        return list(log.sessions.values()) if log is not None else []

    def _get_or_create_log(self, node: int, incarnation: int) -> _Log:
        """Find or create an incarnation's log. The caller must have dropped any older one."""
        log = self._logs.get(node)
        if log is None or log.incarnation != incarnation:
            log = self._logs[node] = _Log(incarnation)
        return log


def _count_agents(entries: Iterable[SessionEntry]) -> int:
    return sum(entry.is_agent for entry in entries)
