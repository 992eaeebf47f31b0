"""One node's view of the cluster: frames, links and time in, effects out."""

import itertools
import random
from collections.abc import Iterable, Sequence

from zmqchat.cluster.engine import (
    LEAVING_HEARTBEATS,
    NOTIFY_AFTER_S,
    POST_PAUSE_GRACE_S,
    PUBLISH_AFTER_S,
    Effect,
    Engine,
    Publish,
)
from zmqchat.cluster.heartbeats import heartbeat_interval_s
from zmqchat.cluster.members import Health, MemberEvent, Transition
from zmqchat.cluster.online import (
    LINGER_S,
    LONG_LINGER_S,
    POST_OUTAGE_LINGER_S,
    OnlineChange,
    OnlineStatus,
)
from zmqchat.protocol.mesh_frames import (
    Control,
    Delta,
    Header,
    Heartbeat,
    NodeState,
    Probe,
    ProbeAck,
    SessionEntry,
    Suspicion,
    SyncRequest,
)

ONLINE, UNKNOWN = OnlineStatus.ONLINE, OnlineStatus.UNKNOWN
PEER = Header(7, 100, 0)
AGENT = SessionEntry(1, "super_admin", is_agent=True)


def make_engine(now: float = 0.0) -> Engine:
    """Node 1 in incarnation 50."""
    return Engine(1, 50, random.Random(1), now)


def entry(session: int, user: str) -> SessionEntry:
    """A customer's session."""
    return SessionEntry(session, user, is_agent=False)


def beat(
    number: int, *, version: int = 0, state: NodeState = NodeState.UP, log_hash: int = 0
) -> Heartbeat:
    """A beat with an interval of 0.5 s."""
    return Heartbeat(500, number, version, 0, state, 0, log_hash)


def published(effects: Iterable[Effect]) -> list[tuple[Control, int | None]]:
    """The frames to publish."""
    return [(one.control, one.to_node) for one in effects if isinstance(one, Publish)]


def run(one: Engine, until: float, *, peer_beats: bool = False) -> list[Effect]:
    """Tick at each requested wake-up; return all effects."""
    effects: list[Effect] = []
    number, at = 1000, one.next_wakeup
    while (now := one.next_wakeup) <= until:
        effects += one.on_tick(now)
        if peer_beats and now >= at:
            number, at = number + 1, now + 0.5
            version, log_hash = one.peer_logs.version(7)
            effects += one.on_frame(PEER, beat(number, version=version, log_hash=log_hash), now)
    return effects


def changes(effects: Sequence[Effect]) -> list[OnlineChange]:
    """The presence changes for agents."""
    return [effect for effect in effects if isinstance(effect, OnlineChange)]


def test_the_interval_grows_with_the_cluster() -> None:
    """Half a second up to 50 nodes, 4 s at 1000."""
    assert [heartbeat_interval_s(nodes) for nodes in (1, 50, 51, 250, 500, 1000, 5000)] == [
        0.5,
        0.5,
        1.0,
        1.0,
        2.0,
        4.0,
        4.0,
    ]


def test_first_beats_have_shorter_intervals() -> None:
    one = make_engine()
    times = []
    while one.next_wakeup < 3.0:
        now = one.next_wakeup
        if any(isinstance(control, Heartbeat) for control, _ in published(one.on_tick(now))):
            times.append(now)
    assert times[:3] == [0.0, 0.1, 0.5]
    pauses = [later - earlier for earlier, later in itertools.pairwise(times[2:])]
    assert all(0.45 <= pause <= 0.55 for pause in pauses)


def test_changes_are_batched_for_peers_and_then_agents() -> None:
    one = make_engine()
    run(one, 0.0)
    one.open(entry(1, "u1"), 0.0)
    one.open(entry(2, "u2"), 0.05)
    effects = run(one, NOTIFY_AFTER_S)
    deltas = [control for control, _ in published(effects) if isinstance(control, Delta)]
    assert [delta.opened for delta in deltas] == [[entry(1, "u1"), entry(2, "u2")]]
    assert changes(effects) == [OnlineChange(["u1", "u2"], [], [], 1, list_changed=True)]
    beats = [control for control, _ in published(run(one, 1.0)) if isinstance(control, Heartbeat)]
    assert (beats[-1].version, beats[-1].hash) == (2, deltas[0].hash)


def test_agents_are_logged_but_not_listed_as_customers() -> None:
    one = make_engine()
    one.open(AGENT, 0.0)
    assert changes(run(one, 1.0)) == []
    assert one.own_log.version == 1


def test_missed_log_version_is_requested_and_applied() -> None:
    one, origin = make_engine(), Engine(7, 100, random.Random(2), 0.0)
    origin.open(entry(1, "u1"), 0.0)
    run(origin, PUBLISH_AFTER_S)
    version, log_hash = origin.own_log.version, origin.own_log.hash
    one.on_frame(PEER, beat(1, version=version, log_hash=log_hash), 1.0)
    asked = [item for item in published(run(one, 1.25)) if isinstance(item[0], SyncRequest)]
    assert asked == [(SyncRequest(100, 0, 0), 7)]
    answer = [
        control
        for control, to in published(
            [*origin.on_frame(Header(1, 50, 0), asked[0][0], 1.3), *run(origin, 1.301)]
        )
        if to == 1 and isinstance(control, Delta)
    ]
    one.on_frame(PEER, answer[0], 1.31)
    assert one.online.users == {"u1": ONLINE}
    assert one.sync.requester.target(7) is None


def test_sync_request_for_an_older_incarnation_is_ignored() -> None:
    one = make_engine()
    one.open(entry(1, "u1"), 0.0)
    run(one, 1.0)
    one.on_frame(PEER, beat(1), 1.0)
    one.on_frame(PEER, SyncRequest(49, 0, 0), 1.0)
    assert [to for _, to in published(run(one, 1.4)) if to is not None] == []


def test_probe_is_acknowledged_to_its_sender() -> None:
    assert published(make_engine().on_frame(PEER, Probe(9), 0.0)) == [(ProbeAck(9), 7)]


def test_chat_probe_gets_a_chat_ack_and_a_beat() -> None:
    """Its sender is joining, and needs this node's state at once."""
    (ack, to), (news, also_to) = published(
        make_engine().on_frame(PEER, Probe(9, via_chat_link=True), 0.0)
    )
    assert (ack, to, also_to) == (ProbeAck(9, via_chat_link=True), 7, 7)
    assert isinstance(news, Heartbeat)


def test_node_reports_joining_until_it_is_up() -> None:
    """Two extra beats follow the change, since one may be lost."""
    one = Engine(1, 100, random.Random(1), 0.0, state=NodeState.JOINING)
    said = [
        one.on_tick(0.0),
        one.change_state(NodeState.UP, 0.05),
        one.on_tick(0.16),
        one.on_tick(0.27),
    ]
    frames = [frame for effects in said for frame, _ in published(effects)]
    states = [frame.state for frame in frames if isinstance(frame, Heartbeat)]
    assert states == [NodeState.JOINING, NodeState.UP, NodeState.UP, NodeState.UP]


def test_suspected_node_beats_at_once() -> None:
    """At most ten times per second."""
    one = make_engine()
    run(one, 2.0)
    beats = 0
    for step in range(100):
        now = 2.0 + step / 100
        one.on_frame(PEER, Suspicion(1, 50, 3), now)
        beats += sum(isinstance(control, Heartbeat) for control, _ in published(run(one, now)))
    assert 9 <= beats <= 11


def test_suspicion_of_an_older_incarnation_is_ignored() -> None:
    one = make_engine()
    run(one, 2.2)
    one.on_frame(PEER, beat(1), 2.2)
    one.on_frame(PEER, Suspicion(1, 49, 3), 2.2)
    assert published(run(one, 2.25)) == []
    one.on_frame(PEER, Suspicion(1, 50, 3), 2.25)
    assert len(published(run(one, 2.25))) == 1


def test_new_node_gets_a_direct_beat() -> None:
    one = make_engine()
    run(one, 10.0)
    answers = [
        item
        for item in published(one.on_frame(PEER, beat(1), 10.0))
        if isinstance(item[0], Heartbeat)
    ]
    assert [to for _, to in answers] == [7]


def test_users_of_a_dead_node_go_unknown_then_offline_and_recover() -> None:
    """Its log is retained, so one beat restores them."""
    one = make_engine()
    one.on_frame(PEER, beat(1), 0.0)
    one.on_frame(PEER, Delta(0, 1, [entry(1, "u1")], [], 0), 0.0)
    run(one, 2.9)
    assert one.online.users == {"u1": ONLINE}
    effects = run(one, 3.4)
    assert MemberEvent(Transition.SUSPECT, 7, Health.ALIVE) in effects
    assert [change.unknown for change in changes(effects)] == [["u1"]]
    effects = run(one, 9.9)
    assert MemberEvent(Transition.DOWN, 7, Health.SUSPECT) in effects
    assert one.online.users == {"u1": UNKNOWN}
    assert [change.closed for change in changes(run(one, 10.6))] == [["u1"]]
    assert MemberEvent(Transition.RECOVERED, 7, Health.DOWN) in one.on_frame(PEER, beat(99), 20.0)
    assert one.online.users == {"u1": ONLINE}


def test_users_of_a_third_node_notice_nothing_of_two_crashes_and_a_restart() -> None:
    one = make_engine()
    one.on_frame(PEER, beat(1), 0.0)
    one.on_frame(PEER, Delta(0, 1, [entry(1, "stays")], [], 0), 0.0)
    for start, incarnation in ((0.0, 100), (12.0, 200)):
        crashing = Header(8, incarnation, 0)
        one.on_frame(crashing, beat(1), start)
        one.on_frame(crashing, Delta(0, 1, [entry(1, "goes")], [], 0), start)
        assert one.online.users == {"stays": ONLINE, "goes": ONLINE}
        effects: list[Effect] = []
        for second in range(int(start) + 1, int(start) + 13):
            effects += run(one, second)
            effects += one.on_frame(PEER, Probe(1), second)
        found = changes(effects)
        assert [user for change in found for user in change.unknown + change.closed] == ["goes"] * 2
        assert [entry.user for entry in one.peer_logs.sessions(7)] == ["stays"]


def test_users_of_a_draining_node_linger_longer() -> None:
    one = make_engine()
    one.on_frame(PEER, beat(1, state=NodeState.DRAINING), 0.0)
    one.on_frame(PEER, Delta(0, 1, [entry(1, "u1")], [], 0), 0.0)
    one.on_frame(PEER, Delta(1, 2, [], [1], 0), 0.1)
    run(one, 0.1 + LONG_LINGER_S - 0.1, peer_beats=True)
    assert one.online.users == {"u1": ONLINE}
    run(one, 0.1 + LONG_LINGER_S + 0.1, peer_beats=True)
    assert one.online.users == {}


def test_draining_is_repeated_and_leaving_is_sent_last() -> None:
    """A beat may be lost. Pending deltas are published first."""
    one = make_engine()
    run(one, 2.0)
    for now, state in ((2.0, NodeState.DRAINING), (2.3, NodeState.UP), (2.6, NodeState.DRAINING)):
        frames = published([*one.change_state(state, now), *run(one, now + 0.3)])
        assert [frame.state for frame, _ in frames if isinstance(frame, Heartbeat)] == [state] * 3
    one.open(entry(1, "u1"), 2.9)
    farewell = [control for control, _ in published(one.leave(2.91))]
    assert isinstance(farewell[0], Delta)
    assert [control.state for control in farewell[1:] if isinstance(control, Heartbeat)] == [
        NodeState.LEAVING
    ] * LEAVING_HEARTBEATS


def test_no_user_goes_offline_without_links() -> None:
    """Remote and lingering users are unknown; local ones stay online."""
    one = make_engine()
    one.on_frame(PEER, beat(1), 0.0)
    one.on_frame(PEER, Delta(0, 1, [entry(1, "there")], [], 0), 0.0)
    one.open(entry(1, "here"), 0.0)
    one.open(entry(2, "moving"), 0.0)
    run(one, 1.0)
    one.on_forwarders(1.0, up=False)
    one.close(2, 1.0)
    run(one, 60.0)
    assert one.online.users == {
        "there": UNKNOWN,
        "here": ONLINE,
        "moving": UNKNOWN,
    }
    one.on_forwarders(60.0, up=True)
    one.on_frame(PEER, beat(120, version=1), 60.2)
    effects = run(one, 60.0 + POST_PAUSE_GRACE_S + LINGER_S + 0.3, peer_beats=True)
    assert one.online.users == {"there": ONLINE, "here": ONLINE}
    assert [user for change in changes(effects) for user in change.closed] == ["moving"]


def after_outage(until: float) -> Engine:
    """An engine with one local and two remote users, after an outage of all links."""
    one = make_engine()
    one.on_frame(PEER, beat(1), 0.0)
    opened = [entry(1, "stays"), entry(2, "goes")]
    one.on_frame(PEER, Delta(0, 1, opened, [], 0), 0.0)
    run(one, 1.0)
    one.on_forwarders(1.0, up=False)
    run(one, until)
    one.on_forwarders(until, up=True)
    return one


def test_departed_users_go_offline_soon_after_a_long_outage() -> None:
    """Once all logs are in sync, they cannot be on another node."""
    one = after_outage(40.0)
    one.on_frame(PEER, beat(80, version=2), 40.3)
    run(one, 41.5)
    assert one.online.users == {"stays": ONLINE, "goes": ONLINE}, "not in step yet"
    one.on_frame(PEER, Delta(1, 2, [], [2], 0), 41.5)
    version, log_hash = one.peer_logs.version(7)
    one.on_frame(PEER, beat(81, version=version, log_hash=log_hash), 41.5)
    effects = run(one, 41.5 + POST_OUTAGE_LINGER_S + NOTIFY_AFTER_S + 0.3)
    assert one.online.users == {"stays": ONLINE}
    assert [user for change in changes(effects) for user in change.closed] == ["goes"]


def test_users_linger_normally_again_after_a_long_outage() -> None:
    one = after_outage(40.0)
    run(one, 50.0, peer_beats=True)
    one.on_frame(PEER, Delta(1, 2, [], [2], 0), 50.0)
    run(one, 52.0)
    assert one.online.users == {"stays": ONLINE, "goes": ONLINE}


def test_users_linger_normally_after_a_short_outage() -> None:
    """A page may have been reloading."""
    one = after_outage(4.0)
    one.on_frame(PEER, beat(8, version=2), 4.3)
    one.on_frame(PEER, Delta(1, 2, [], [2], 0), 4.4)
    run(one, 4.4 + LINGER_S - 0.1, peer_beats=True)
    assert set(one.online.users) == {"stays", "goes"}


def test_process_pause_defers_failure_detection() -> None:
    one = make_engine()
    one.on_frame(PEER, beat(1), 0.0)
    one.on_frame(PEER, Delta(0, 1, [entry(1, "u1")], [], 0), 0.0)
    run(one, 1.0)
    late = one.next_wakeup + 60.0
    effects = [*one.on_tick(late), *run(one, late + 0.9)]
    assert [effect for effect in effects if isinstance(effect, MemberEvent)] == []
    one.on_frame(PEER, beat(120, version=1), late + 0.95)
    assert one.online.users == {"u1": ONLINE}
