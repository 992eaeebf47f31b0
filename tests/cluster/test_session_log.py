"""Session logs: the owner's log, and the copies of its peers."""

import random

from hypothesis import given
from hypothesis import strategies as st

from zmqchat.cluster.session_log import (
    ENTRIES_PER_FRAME,
    MAX_RECENT_CHANGES,
    NO_CHANGES,
    PeerLogs,
    SessionChanges,
    SessionLog,
)
from zmqchat.protocol.mesh_frames import Delta, SessionEntry, Snapshot, SyncRequest


def entry(session: int, user: str, *, agent: bool = False) -> SessionEntry:
    return SessionEntry(session, user, agent)


def users(peer_logs: PeerLogs) -> list[str]:
    """The users of node 7 in a peer's copy."""
    return sorted(one.user for one in peer_logs.sessions(7))


def apply(peer: PeerLogs, frame: Delta | Snapshot) -> SessionChanges:
    """Apply a frame of node 7, incarnation 100."""
    if isinstance(frame, Delta):
        return peer.on_delta(7, 100, frame)
    return peer.on_snapshot(7, 100, frame)


def request(peer: PeerLogs) -> SyncRequest:
    """A peer's sync request to node 7."""
    return SyncRequest(100, *peer.version(7))


def knows(peer: PeerLogs, origin: SessionLog) -> bool:
    """Whether a peer's copy is up to date."""
    return peer.is_up_to_date(7, 100, origin.version, origin.hash)


def test_a_delta_is_applied_once() -> None:
    """The second copy, as two forwarders bring it, changes nothing."""
    origin, peer = SessionLog(), PeerLogs()
    origin.open(entry(1, "u1"))
    (delta,) = origin.take_deltas()
    assert apply(peer, delta) == SessionChanges([entry(1, "u1")], [])
    assert apply(peer, delta) == NO_CHANGES
    assert knows(peer, origin)
    assert peer.version(7) == (1, origin.hash)


def test_has_agents_follows_deltas_snapshots_and_drops() -> None:
    origin, peer = SessionLog(), PeerLogs()
    origin.open(entry(1, "u1"))
    for delta in origin.take_deltas():
        apply(peer, delta)
    assert not peer.has_agents()
    origin.open(entry(2, "anna", agent=True))
    origin.open(entry(3, "bob", agent=True))
    origin.take_deltas()
    for chunk in origin.snapshot():
        apply(peer, chunk)
    assert peer.has_agents()
    origin.close(2)
    for delta in origin.take_deltas():
        apply(peer, delta)
    assert peer.has_agents()
    peer.drop(7)
    assert not peer.has_agents()


def test_delta_after_a_gap_is_not_applied() -> None:
    """The owner answers with exactly the missing changes."""
    origin, peer = SessionLog(), PeerLogs()
    for number in range(3):
        origin.open(entry(number, f"u{number}"))
        lost = origin.take_deltas()
    assert apply(peer, lost[-1]) == NO_CHANGES
    assert not knows(peer, origin)
    apply(peer, Delta(0, 1, [entry(0, "u0")], []))
    (answer,) = origin.build_response(request(peer))
    assert isinstance(answer, Delta)
    assert (answer.from_version, answer.to_version) == (1, 3)
    assert apply(peer, answer).opened == [entry(1, "u1"), entry(2, "u2")]
    assert knows(peer, origin)
    assert origin.build_response(request(peer)) == ()


def test_delta_contains_only_net_changes() -> None:
    """The version still counts every change."""
    origin, peer = SessionLog(), PeerLogs()
    origin.open(entry(1, "u1"))
    origin.close(1)
    (delta,) = origin.take_deltas()
    assert (delta.to_version, delta.opened, delta.closed) == (2, [], [])
    origin.open(entry(2, "u2"))
    origin.take_deltas()
    origin.close(2)
    origin.take_deltas()
    (answer,) = origin.build_response(request(peer))
    assert isinstance(answer, Delta)
    assert (answer.opened, answer.closed) == ([], [])
    assert apply(peer, answer) == NO_CHANGES
    assert knows(peer, origin)
    assert peer.version(7) == (4, 0)


def test_gap_larger_than_the_ring_gets_a_snapshot() -> None:
    origin, peer = SessionLog(), PeerLogs()
    origin.open(entry(1, "stays"))
    origin.open(entry(2, "goes"))
    for delta in origin.take_deltas():
        apply(peer, delta)
    origin.close(2)
    for number in range(MAX_RECENT_CHANGES // 2):
        origin.open(entry(1000 + number, "short"))
        origin.close(1000 + number)
    origin.open(entry(3, "comes"))
    origin.take_deltas()  # lost
    (chunk,) = origin.build_response(request(peer))
    assert isinstance(chunk, Snapshot)
    assert apply(peer, chunk) == SessionChanges([entry(3, "comes")], [entry(2, "goes")])
    assert apply(peer, chunk) == NO_CHANGES
    assert users(peer) == ["comes", "stays"]


def test_ring_serves_exactly_its_changes_after_each_turn(monkeypatch) -> None:
    size = 4
    monkeypatch.setattr("zmqchat.cluster.session_log.MAX_RECENT_CHANGES", size)
    origin, requests = SessionLog(), []
    for number in range(3 * size + 1):
        requests.append(SyncRequest(100, origin.version, origin.hash))
        origin.open(entry(number, f"u{number}"))
        origin.take_deltas()
        for version, asked in enumerate(requests):
            (answer,) = origin.build_response(asked)
            if origin.version - version > size:
                assert isinstance(answer, Snapshot)
                assert len(answer.sessions) == origin.version
            else:
                assert isinstance(answer, Delta)
                assert [one.session for one in answer.opened] == [*range(version, number + 1)]


def test_second_snapshot_takes_no_chunk_of_an_incomplete_first_one() -> None:
    peer = PeerLogs()
    apply(peer, Snapshot(5, 0, 2, [entry(1, "old")]))
    assert apply(peer, Snapshot(6, 1, 2, [entry(3, "u3")])) == NO_CHANGES
    apply(peer, Snapshot(6, 0, 2, [entry(2, "u2")]))
    assert users(peer) == ["u2", "u3"]


def test_hash_mismatch_is_repaired_by_a_snapshot() -> None:
    origin, peer = SessionLog(), PeerLogs()
    origin.open(entry(1, "u1"))
    (delta,) = origin.take_deltas()
    apply(peer, Delta(0, 1, [entry(1, "somebody else")], [], delta.hash))
    assert not knows(peer, origin)
    (chunk,) = origin.build_response(request(peer))
    assert isinstance(chunk, Snapshot)
    apply(peer, chunk)
    assert users(peer) == ["u1"]
    assert knows(peer, origin)


def test_snapshot_is_applied_once_all_chunks_arrive_in_any_order() -> None:
    origin, peer = SessionLog(), PeerLogs()
    for number in range(2 * ENTRIES_PER_FRAME + 1):
        origin.open(entry(number, f"u{number}"))
    deltas = origin.take_deltas()
    assert [len(delta.opened) for delta in deltas] == [1000, 1000, 1]
    chunks = list(origin.snapshot())
    assert len(chunks) == 3
    random.Random(1).shuffle(chunks)
    assert apply(peer, chunks[0]) == NO_CHANGES
    assert apply(peer, chunks[1]) == NO_CHANGES
    assert len(apply(peer, chunks[2]).opened) == 2001
    assert knows(peer, origin)


def test_chunk_past_the_end_is_ignored() -> None:
    peer = PeerLogs()
    assert apply(peer, Snapshot(5, 1, 1, [entry(1, "u1")])) == NO_CHANGES
    assert users(peer) == []


def test_snapshot_contains_only_published_sessions() -> None:
    origin, peer = SessionLog(), PeerLogs()
    origin.open(entry(1, "u1"))
    origin.take_deltas()
    origin.open(entry(2, "u2"))
    origin.close(1)
    for chunk in origin.snapshot():
        apply(peer, chunk)
    assert users(peer) == ["u1"]
    assert knows(peer, origin)
    for delta in origin.take_deltas():
        apply(peer, delta)
    assert users(peer) == ["u2"]


def test_new_incarnation_starts_with_an_empty_log() -> None:
    origin, peer = SessionLog(), PeerLogs()
    origin.open(entry(1, "u1"))
    for delta in origin.take_deltas():
        apply(peer, delta)
    assert peer.drop(7) == [entry(1, "u1")]
    assert peer.drop(7) == []
    assert peer.is_up_to_date(7, 200, 0, 0)
    assert not peer.is_up_to_date(7, 200, 1, 99)
    assert peer.on_delta(7, 200, Delta(0, 1, [entry(1, "u2")], [])).opened == [entry(1, "u2")]


steps = st.lists(
    st.tuples(
        st.integers(0, 5),
        st.sampled_from(["toggle", "toggle", "toggle", "publish", "lose", "late", "ask", "whole"]),
    ),
    max_size=80,
)


@given(steps, st.randoms(use_true_random=False))
def test_copy_always_matches_the_owner_at_its_version(
    script: list[tuple[int, str]], rng: random.Random
) -> None:
    """Despite loss, duplicates and reordering; the reference stores every version in full."""
    origin, peer = SessionLog(), PeerLogs()
    reference: list[dict[int, SessionEntry]] = [{}]
    open_sessions: dict[int, int] = {}
    late: list[Delta | Snapshot] = []
    shown: dict[int, SessionEntry] = {}

    def give(frame: Delta | Snapshot) -> None:
        version = peer.version(7)[0]
        diff = apply(peer, frame)
        for one in diff.closed:
            assert shown.pop(one.session) == one
        for one in diff.opened:
            assert shown.setdefault(one.session, one) is one
        assert peer.version(7)[0] >= version
        assert shown == reference[peer.version(7)[0]]
        assert list(peer.sessions(7)) == [] or set(shown) == {
            one.session for one in peer.sessions(7)
        }

    for user, step in script:
        if step == "toggle":
            log = dict(reference[-1])
            if user in open_sessions:
                session = open_sessions.pop(user)
                origin.close(session)
                del log[session]
            else:
                session = open_sessions[user] = len(reference)
                log[session] = entry(session, f"u{user}")
                origin.open(log[session])
            reference.append(log)
        elif step == "lose":
            late += origin.take_deltas()
        elif step == "publish":
            for delta in origin.take_deltas() * 2:
                give(delta)
        elif step == "late":
            late += [*origin.snapshot(), *origin.build_response(request(peer))]
            rng.shuffle(late)
            for frame in late[:5]:
                give(frame)
        else:
            asked = request(peer) if step == "ask" else SyncRequest(100, 0, 1)
            for frame in origin.build_response(asked):
                give(frame)
    origin.take_deltas()
    for frame in origin.build_response(request(peer)):
        give(frame)
    assert knows(peer, origin)
    assert shown == reference[-1]
