"""Failure detection: every transition, with explicit times."""

from zmqchat.cluster.members import (
    CONFIRM_AFTER_S,
    FORGET_AFTER_S,
    ISOLATION_GRACE_S,
    JUST_LOST_S,
    PROBES,
    REFUSED_TIMEOUT_S,
    Health,
    Members,
    Transition,
)
from zmqchat.protocol.mesh_frames import Heartbeat, NodeState, RelayedHeartbeat, Suspicion

D = 5.0  # of a node that beats every half second


def beat(
    number: int,
    *,
    sessions: int = 0,
    state: NodeState = NodeState.UP,
    relays: tuple[RelayedHeartbeat, ...] = (),
) -> Heartbeat:
    """A beat with an interval of 0.5 s."""
    return Heartbeat(500, number, 0, sessions, state, 0, relays=list(relays))


def cluster(*nodes: int, now: float = 0.0) -> Members:
    """Members after a first beat of these nodes, each in incarnation 100."""
    members = Members()
    for node in nodes:
        members.on_heartbeat(node, 100, beat(1), now)
    events_of(members)
    return members


def events_of(members: Members) -> list[tuple[Transition, int]]:
    """Return and clear the events."""
    events, members.events = members.events, []
    return [(event.transition, event.node) for event in events]


def health(members: Members, node: int) -> Health | None:
    member = members.get(node)
    return member.health if member is not None else None


def keep_beating(members: Members, nodes: range, until: float) -> None:
    """Send beats of these nodes, and tick, every half second."""
    for step in range(int(until * 2) + 1):
        for node in nodes:
            members.on_heartbeat(node, 100, beat(2 + step), step / 2)
        members.on_tick(step / 2)


def test_node_appears_once() -> None:
    members = Members()
    assert members.on_heartbeat(7, 100, beat(1), 0.0)
    assert events_of(members) == [(Transition.APPEARED, 7)]
    assert members.on_heartbeat(7, 100, beat(2, sessions=3), 0.5)
    assert events_of(members) == []
    assert members.active[7].heartbeat.sessions == 3


def test_silent_node_is_suspect_then_down_then_forgotten() -> None:
    members = cluster(7, 8, 9)
    keep_beating(members, range(8, 10), 2.9)
    assert events_of(members) == []
    members.on_tick(3.0)
    assert events_of(members) == [(Transition.SUSPECT, 7)]
    assert members.suspicions == [Suspicion(7, 100, 1)]
    members.on_tick(D - 0.01)
    assert events_of(members) == []
    members.on_tick(D)
    assert (Transition.DOWN, 7) in events_of(members)
    assert 7 not in members.active
    assert health(members, 7) is Health.DOWN
    for now in (D + FORGET_AFTER_S - 0.1, D + FORGET_AFTER_S):
        members.on_tick(now)
    assert (Transition.FORGOTTEN, 7) in events_of(members)
    assert members.get(7) is None


def test_a_suspect_is_probed_three_times_half_a_second_apart() -> None:
    """And its answer, or any other frame of it, clears it."""
    members = cluster(7)
    for now in (3.0, 3.2, 3.5, 4.0, 4.5):
        members.on_tick(now)
    assert members.probes == [7] * PROBES
    events_of(members)
    assert members.on_frame(7, 100, 4.6)
    assert events_of(members) == [(Transition.RECOVERED, 7)]
    members.on_tick(7.5)
    assert health(members, 7) is Health.ALIVE


def test_down_node_recovers_only_with_a_newer_beat() -> None:
    members = cluster(7)
    members.on_tick(3.0)
    members.on_tick(D)
    events_of(members)
    members.on_heartbeat(7, 100, beat(1), 6.0)
    assert health(members, 7) is Health.DOWN
    members.on_heartbeat(7, 100, beat(2), 6.1)
    assert events_of(members) == [(Transition.RECOVERED, 7)]


def test_relayed_beat_keeps_a_node_alive_but_never_adds_one() -> None:
    """It counts from its original arrival, and only for the same incarnation."""
    members = cluster(7, 8)
    members.on_heartbeat(
        8, 100, beat(2, relays=((7, 100, 5, 500), (9, 100, 5, 0), (7, 99, 9, 0))), 2.5
    )
    assert members.get(9) is None
    members.on_tick(4.9)
    assert health(members, 7) is Health.ALIVE
    members.on_tick(5.01)
    assert health(members, 7) is Health.SUSPECT
    members.on_heartbeat(8, 100, beat(3, relays=((7, 100, 6, 3500),)), 6.0)
    assert health(members, 7) is Health.SUSPECT, "that was too long ago"
    members.on_heartbeat(8, 100, beat(4, relays=((7, 100, 7, 100),)), 6.1)
    assert health(members, 7) is Health.ALIVE


def test_beats_of_suspected_nodes_are_relayed_first() -> None:
    members = cluster(*range(1, 21))
    members.on_heartbeat(7, 100, beat(9), 1.0)
    members.on_suspicion(8, Suspicion(7, 100, 3), 1.1)
    chosen = members.choose_relays(1.2, lambda population, k: population[:k])
    assert (7, 100, 9, 199) in chosen
    assert len(chosen) == 8
    members.on_suspicion(8, Suspicion(20, 100, 1), 1.1)
    again = members.choose_relays(1.2, lambda population, k: population[:k])
    assert 20 not in [node for node, *_ in again], "we know no more than the doubter"


def test_new_incarnation_replaces_the_old_one_permanently() -> None:
    members = cluster(7)
    assert members.on_heartbeat(7, 200, beat(1), 1.0)
    assert events_of(members) == [(Transition.APPEARED, 7)]
    assert not members.on_heartbeat(7, 100, beat(10), 1.1)
    assert not members.on_frame(7, 100, 1.1)
    assert members.active[7].incarnation == 200


def test_node_that_left_returns_only_as_a_new_incarnation() -> None:
    members = cluster(7)
    members.on_heartbeat(7, 100, beat(2, state=NodeState.LEAVING), 1.0)
    assert events_of(members) == [(Transition.LEFT, 7)]
    assert not members.on_heartbeat(7, 100, beat(3), 1.1)
    assert not members.on_heartbeat(7, 100, beat(3, state=NodeState.LEAVING), 1.1)
    assert members.active == {}
    assert members.on_heartbeat(7, 101, beat(1), 2.0)


def test_forgotten_incarnation_returns_only_with_a_newer_beat() -> None:
    members = cluster(7)
    for now in (3.0, 5.0, 700.0):
        members.on_tick(now)
    assert (Transition.FORGOTTEN, 7) in events_of(members)
    assert not members.on_heartbeat(7, 100, beat(1), 701.0)
    assert not members.on_frame(7, 100, 701.0)
    assert members.on_heartbeat(7, 100, beat(1300), 702.0)


def test_late_beat_is_ignored() -> None:
    """Two forwarders may reorder beats."""
    members = Members()
    members.on_heartbeat(7, 100, beat(5, sessions=50), 0.0)
    members.on_heartbeat(7, 100, beat(4, sessions=40), 0.1)
    assert members.active[7].heartbeat.sessions == 50


def test_timeout_scales_with_the_reported_interval() -> None:
    members = Members()
    members.on_heartbeat(7, 100, Heartbeat(4000, 1, 0, 0, NodeState.UP, 0), 0.0)
    members.on_tick(3.0)
    members.on_tick(8.3)
    assert health(members, 7) is Health.ALIVE
    members.on_tick(8.4)
    assert health(members, 7) is Health.SUSPECT
    members.on_tick(13.9)
    assert health(members, 7) is Health.SUSPECT
    members.on_tick(14.0)
    assert health(members, 7) is Health.DOWN


def test_broken_link_with_enough_reporters_is_down_in_a_second() -> None:
    """With five nodes, all three others must report it."""
    members = cluster(1, 2, 3, 7)
    members.on_link(7, 1.0, up=False)
    assert events_of(members) == [(Transition.SUSPECT, 7)]
    assert len(members.suspicions) == 1
    for reporter in (1, 2):
        members.on_suspicion(reporter, Suspicion(7, 100, 1), 1.1)
        members.on_suspicion(reporter, Suspicion(7, 100, 1), 1.2)
    members.on_tick(2.5)
    assert health(members, 7) is Health.SUSPECT
    members.on_suspicion(3, Suspicion(7, 100, 1), 2.6)
    members.on_tick(2.6)
    assert health(members, 7) is Health.DOWN


def test_node_is_not_down_within_a_second_of_a_link_loss() -> None:
    members = cluster(1, 2, 3, 4, 7)
    for reporter in (1, 2, 3, 4):
        members.on_suspicion(reporter, Suspicion(7, 100, 1), 0.9)
    members.on_link(7, 1.0, up=False)
    members.on_tick(1.0 + CONFIRM_AFTER_S - 0.01)
    assert health(members, 7) is Health.SUSPECT
    members.on_tick(1.0 + CONFIRM_AFTER_S)
    assert health(members, 7) is Health.DOWN


def test_only_a_beat_sent_after_the_link_loss_clears_suspicion() -> None:
    members = cluster(1, 2, 7)
    members.on_link(7, 1.0, up=False)
    members.on_heartbeat(1, 100, beat(2, relays=((7, 100, 2, 300),)), 1.2)
    assert health(members, 7) is Health.SUSPECT
    members.on_heartbeat(2, 100, beat(2, relays=((7, 100, 3, 100),)), 1.4)
    assert health(members, 7) is Health.ALIVE


def test_reports_without_a_link_loss_do_not_shorten_the_timeout() -> None:
    members = cluster(1, 2, 3, 4, 7)
    for reporter in (1, 2, 3, 4):
        members.on_suspicion(reporter, Suspicion(7, 100, 1), 0.5)
    members.on_tick(2.9)
    assert health(members, 7) is Health.ALIVE


def test_survivors_confirm_two_simultaneous_failures() -> None:
    members = cluster(1, 2, 6, 7)
    for node in (6, 7):
        members.on_link(node, 1.0, up=False)
        members.on_suspicion(1, Suspicion(node, 100, 1), 1.0)
        members.on_suspicion(2, Suspicion(node, 100, 1), 1.0)
    members.on_tick(2.1)
    assert (health(members, 6), health(members, 7)) == (Health.DOWN, Health.DOWN)


def test_unconfirmed_loss_of_all_links_waits_for_the_timeout() -> None:
    """A failed switch is more likely."""
    members = cluster(1, 2, 3)
    for node in (1, 2, 3):
        members.on_link(node, 1.0, up=False)
    members.on_tick(4.9)
    assert {health(members, node) for node in (1, 2, 3)} == {Health.SUSPECT}


def test_only_peer_is_down_sooner_if_its_port_is_closed() -> None:
    members = cluster(7)
    members.on_link(7, 1.0, up=False)
    members.on_link(7, 1.3, up=False, refused=True)
    members.on_tick(1.0 + REFUSED_TIMEOUT_S - 0.01)
    assert health(members, 7) is Health.SUSPECT
    members.on_tick(1.0 + REFUSED_TIMEOUT_S)
    assert health(members, 7) is Health.DOWN
    silent = cluster(7)
    silent.on_link(7, 1.0, up=False)
    silent.on_tick(D - 0.1)
    assert health(silent, 7) is Health.SUSPECT
    silent.on_tick(D)
    assert health(silent, 7) is Health.DOWN


def test_restored_link_waits_for_a_beat() -> None:
    """It does not prove that the node is alive, but restores the full timeout."""
    members = cluster(7)
    members.on_link(7, 1.0, up=False, refused=True)
    members.on_link(7, 1.5, up=True)
    members.on_tick(4.0)
    assert health(members, 7) is Health.SUSPECT
    members.on_heartbeat(7, 100, beat(2), 4.1)
    assert health(members, 7) is Health.ALIVE


def test_link_stays_broken_while_a_third_node_reconnects_restarts_and_leaves() -> None:
    members = cluster(7, 8)
    members.on_link(7, 1.0, up=False, refused=True)
    members.on_link(8, 1.1, up=True)
    members.on_heartbeat(8, 200, beat(1), 1.2)
    members.on_heartbeat(8, 200, beat(2, state=NodeState.LEAVING), 1.3)
    members.on_tick(1.0 + REFUSED_TIMEOUT_S)
    assert health(members, 7) is Health.DOWN


def test_node_that_left_stays_away_after_a_third_node_has_left() -> None:
    members = cluster(7, 8, 9)
    for node in (7, 8):
        members.on_heartbeat(node, 100, beat(2, state=NodeState.LEAVING), 1.0)
    assert not members.on_heartbeat(7, 100, beat(3), 1.1)
    assert events_of(members) == [(Transition.LEFT, 7), (Transition.LEFT, 8)]
    assert list(members.active) == [9]


def test_process_pause_shifts_all_deadlines() -> None:
    members = cluster(7, 8)
    members.pause(60.0, 62.0, 61.0)
    members.on_tick(61.0)
    members.on_tick(61.9)
    assert events_of(members) == []
    members.on_tick(63.0)
    assert events_of(members) == [(Transition.SUSPECT, 7), (Transition.SUSPECT, 8)]


def test_no_node_is_marked_down_while_frozen() -> None:
    """All are suspect at once; their timeouts restart when a link is up."""
    members = cluster(7, 8)
    members.on_disconnected(1.0)
    assert events_of(members) == [(Transition.SUSPECT, 7), (Transition.SUSPECT, 8)]
    members.on_tick(30.0)
    assert events_of(members) == []
    members.on_reconnected(31.0)
    members.on_heartbeat(7, 100, beat(2), 31.2)
    assert events_of(members) == [(Transition.RECOVERED, 7)]
    members.on_heartbeat(7, 100, beat(3), 34.0)
    members.on_tick(31.0 + D - 0.1)
    assert health(members, 8) is Health.SUSPECT
    members.on_heartbeat(7, 100, beat(4), 35.0)
    members.on_tick(31.0 + D)
    assert events_of(members) == [(Transition.DOWN, 8)]


def test_isolated_node_defers_marking_others_down() -> None:
    """For up to ten seconds, with at least eight nodes and no confirmation."""
    members = cluster(*range(1, 9))
    for now in (3.0, D, D + 1.0, D + ISOLATION_GRACE_S - 0.1):
        members.on_tick(now)
    assert {health(members, node) for node in range(1, 9)} == {Health.SUSPECT}
    members.on_tick(D + ISOLATION_GRACE_S)
    assert {health(members, node) for node in range(1, 9)} == {Health.DOWN}


def test_second_isolation_is_deferred_like_the_first() -> None:
    nodes, members = range(1, 9), Members()
    for start in (0, 100):
        for node in nodes:
            members.on_heartbeat(node, 100, beat(1 + start), start)
        for elapsed_s in (3.0, D, D + ISOLATION_GRACE_S - 0.1):
            members.on_tick(start + elapsed_s)
        assert {health(members, node) for node in nodes} == {Health.SUSPECT}
        members.on_tick(start + D + ISOLATION_GRACE_S)
        assert {health(members, node) for node in nodes} == {Health.DOWN}


def test_confirmed_failures_are_not_deferred() -> None:
    members = cluster(*range(1, 9))
    keep_beating(members, range(5, 9), 3.0)
    for node in range(1, 5):
        members.on_suspicion(8, Suspicion(node, 100, 1), 3.1)
    keep_beating(members, range(5, 9), D + 0.5)
    assert {health(members, node) for node in range(1, 5)} == {Health.DOWN}


def test_small_cluster_never_assumes_isolation() -> None:
    """Otherwise one crash among three nodes would delay detection."""
    members = cluster(1, 2)
    members.on_tick(3.0)
    members.on_tick(D)
    assert {health(members, 1), health(members, 2)} == {Health.DOWN}


def test_only_a_heard_incarnation_that_is_suspected_is_lost() -> None:
    members = cluster(1)
    members.on_tick(2.9)
    assert not members.has_just_lost(1, 100, 2.9)
    members.on_tick(3.0)
    assert members.has_just_lost(1, 100, 3.0)
    assert not members.has_just_lost(1, 101, 3.0)
    assert not members.has_just_lost(2, 100, 3.0)
    members.on_heartbeat(1, 100, beat(2), 3.1)
    assert not members.has_just_lost(1, 100, 3.1)


def test_a_lasting_cut_of_the_mesh_is_no_verdict() -> None:
    members = cluster(1)
    members.on_link(1, 1.5, up=False)
    assert members.has_just_lost(1, 100, 1.5)
    assert not members.has_just_lost(1, 100, JUST_LOST_S)


def test_no_peer_is_lost_because_the_forwarder_is_down_or_has_just_returned() -> None:
    members = cluster(1)
    members.on_disconnected(1.0)
    assert not members.has_just_lost(1, 100, 9.0)
    members.on_reconnected(10.0)
    members.on_tick(11.0)
    assert not members.has_just_lost(1, 100, 11.0)
    assert members.has_just_lost(1, 100, 13.0)


def test_a_thawed_node_does_not_blame_its_peer() -> None:
    members = cluster(1)
    members.pause(9.0, 12.0, 10.0)
    members.on_link(1, 10.0, up=False)
    assert not members.has_just_lost(1, 100, 10.5)
