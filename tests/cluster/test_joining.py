"""Joining: when a starting node may accept sessions."""

import itertools

import pytest

from zmqchat.cluster.joining import MAX_DELAY_S, TIMEOUT_S, JoinState
from zmqchat.protocol.mesh_frames import Control, Header, Heartbeat, NodeState, Probe, ProbeAck

INCARNATION = 100  # also the number of the joining node's probes
BEAT = Heartbeat(500, 1, 0, 0, NodeState.UP, 0)
CONTROL_ACK = ProbeAck(INCARNATION)
CHAT_ACK = ProbeAck(INCARNATION, via_chat_link=True)
ALL: tuple[Control, ...] = (BEAT, CONTROL_ACK, CHAT_ACK)


def joining(*expected: int) -> JoinState:
    """A join that starts at time 0 and expects these nodes."""
    one = JoinState(INCARNATION, 0.0)
    one.expect(expected)
    return one


def receive(one: JoinState, node: int, *controls: Control, incarnation: int = 1) -> list[bool]:
    """Pass in frames of a node; return whether each was required."""
    return [one.on_control(Header(node, incarnation, 0), control) for control in controls]


def test_single_node_does_not_wait() -> None:
    one = joining()
    assert one.is_done(0.0)
    assert one.due_probes(0.0) == []


def test_join_needs_a_beat_and_both_acks_from_every_node() -> None:
    """Frames received before a node was expected count, too."""
    one = joining(7)
    assert receive(one, 7, *ALL) == [True, True, True]
    assert one.is_done(0.1)
    receive(one, 9, *ALL)
    one.expect([7, 8, 9])
    assert one.missing() == [8]
    receive(one, 8, *ALL)
    assert one.is_done(0.2)


def test_join_waits_for_complete_session_logs() -> None:
    one = joining(7)
    receive(one, 7, *ALL)
    one.expect([7], out_of_sync=[7, 8])
    assert one.missing() == [7]
    assert not one.is_done(TIMEOUT_S - 0.01)
    assert one.is_done(TIMEOUT_S)
    one.expect([7], out_of_sync=[8])
    assert one.is_done(0.1)


@pytest.mark.parametrize("lacking", range(3))
def test_each_of_the_three_replies_is_required(lacking: int) -> None:
    one = joining(7)
    receive(one, 7, *(sign for number, sign in enumerate(ALL) if number != lacking))
    assert one.missing() == [7]
    assert not one.is_done(TIMEOUT_S - 0.01)


def test_join_times_out_and_reports_missing_nodes() -> None:
    one = joining(7, 8)
    receive(one, 8, *ALL)
    assert one.is_done(TIMEOUT_S)
    assert one.missing() == [7]


def test_the_chat_probe_is_repeated_until_a_heartbeat_has_counted() -> None:
    one = joining(7)
    receive(one, 7, CONTROL_ACK, CHAT_ACK)
    assert one.due_probes(0.0) == [(Probe(INCARNATION, via_chat_link=True), 7)]


def test_unanswered_probes_are_retried_with_backoff() -> None:
    one = joining(7, 8)
    control, chat = Probe(INCARNATION), Probe(INCARNATION, via_chat_link=True)
    assert one.due_probes(0.0) == [(control, 7), (chat, 7), (control, 8), (chat, 8)]
    assert one.due_probes(0.01) == []
    receive(one, 7, CONTROL_ACK)
    receive(one, 8, CONTROL_ACK, CHAT_ACK, Heartbeat(500, 1, 0, 0, NodeState.UP, 0))
    rounds = []
    while not one.is_done(one.next_due):
        now = one.next_due
        rounds.append(now)
        assert one.due_probes(now) == [(chat, 7)]
    assert rounds[:4] == pytest.approx([0.02, 0.06, 0.14, 0.3])
    assert max(later - now for now, later in itertools.pairwise(rounds)) == (
        pytest.approx(MAX_DELAY_S)
    )
    assert one.next_due == TIMEOUT_S


def test_acks_with_another_probe_number_are_ignored() -> None:
    one = joining(7)
    assert receive(
        one, 7, BEAT, ProbeAck(INCARNATION - 1), ProbeAck(3, via_chat_link=True), Probe(INCARNATION)
    ) == [
        True,
        False,
        False,
        False,
    ]
    assert one.missing() == [7]


def test_only_a_restarted_node_must_answer_again() -> None:
    one = joining(7, 8)
    receive(one, 8, *ALL, incarnation=1)
    receive(one, 7, *ALL, incarnation=1)
    receive(one, 7, BEAT, incarnation=2)
    assert one.missing() == [7]
    assert receive(one, 7, CONTROL_ACK, CHAT_ACK, incarnation=1) == [True, True]
    assert one.missing() == [7]
    receive(one, 7, CONTROL_ACK, CHAT_ACK, incarnation=2)
    assert one.missing() == []
