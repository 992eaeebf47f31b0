"""When a node that starts may take sessions."""

from __future__ import annotations

import itertools

import pytest

from zmqchat.cluster.joining import MAX_PAUSE_S, TIMEOUT_S, JoinState
from zmqchat.protocol.mesh_frames import Beat, Control, Header, Probe, ProbeAck, State

INCARNATION = 100  # number of the probes of the node that joins
BEAT = Beat(500, 1, 0, 0, State.UP, 0)
CONTROL_ACK = ProbeAck(INCARNATION)
CHAT_ACK = ProbeAck(INCARNATION, with_chat=True)
ALL: tuple[Control, ...] = (BEAT, CONTROL_ACK, CHAT_ACK)


def joining(*expected: int) -> JoinState:
    """One that begins at 0 and waits for some."""
    one = JoinState(INCARNATION, 0.0)
    one.expect(expected)
    return one


def receive(one: JoinState, node: int, *controls: Control, incarnation: int = 1) -> list[bool]:
    """Hand it frames of a node; whether each was wanted."""
    return [one.on_control(Header(node, incarnation, 0), control) for control in controls]


def test_who_is_alone_need_not_wait() -> None:
    """It is over at once, and nobody is probed."""
    one = joining()
    assert one.is_done(0.0)
    assert one.probes(0.0) == []


def test_it_is_over_when_all_have_beaten_and_answered_both_ways() -> None:
    """Every node, every sign; what came before a node was expected counts."""
    one = joining(7)
    assert receive(one, 7, *ALL) == [True, True, True]
    assert one.is_done(0.1)
    receive(one, 9, *ALL)
    one.expect([7, 8, 9])
    assert one.missing() == [8]
    receive(one, 8, *ALL)
    assert one.is_done(0.2)


def test_who_is_online_elsewhere_is_to_be_known() -> None:
    """A node of whose sessions something is missing is waited for, as long as for any other."""
    one = joining(7)
    receive(one, 7, *ALL)
    one.expect([7], out_of_sync=[7, 8])
    assert one.missing() == [7]
    assert not one.is_done(TIMEOUT_S - 0.01)
    assert one.is_done(TIMEOUT_S)
    one.expect([7], out_of_sync=[8])
    assert one.is_done(0.1)


@pytest.mark.parametrize("lacking", range(3))
def test_one_sign_of_three_is_missing(lacking: int) -> None:
    """A beat, an answer among control frames and one among chat: none stands for another."""
    one = joining(7)
    receive(one, 7, *(sign for number, sign in enumerate(ALL) if number != lacking))
    assert one.missing() == [7]
    assert not one.is_done(TIMEOUT_S - 0.01)


def test_nobody_is_waited_for_longer_than_three_seconds() -> None:
    """Then it is over, and says who did not answer."""
    one = joining(7, 8)
    receive(one, 8, *ALL)
    assert one.is_done(TIMEOUT_S)
    assert one.missing() == [7]


def test_probes_are_repeated_ever_more_slowly_to_those_who_did_not_answer() -> None:
    """The first follow each other fast; each way that was answered is left alone."""
    one = joining(7, 8)
    control, chat = Probe(INCARNATION), Probe(INCARNATION, with_chat=True)
    assert one.probes(0.0) == [(control, 7), (chat, 7), (control, 8), (chat, 8)]
    assert one.probes(0.01) == []
    receive(one, 7, CONTROL_ACK)
    receive(one, 8, CONTROL_ACK, CHAT_ACK)
    rounds = []
    while not one.is_done(one.next):
        now = one.next
        rounds.append(now)
        assert one.probes(now) == [(chat, 7)]
    assert rounds[:4] == pytest.approx([0.02, 0.06, 0.14, 0.3])
    assert max(later - now for now, later in itertools.pairwise(rounds)) == (
        pytest.approx(MAX_PAUSE_S)
    )
    assert one.next == TIMEOUT_S


def test_answers_to_others_and_to_an_earlier_life_do_not_count() -> None:
    """Only the number of this life does."""
    one = joining(7)
    assert receive(
        one, 7, BEAT, ProbeAck(INCARNATION - 1), ProbeAck(3, with_chat=True), Probe(INCARNATION)
    ) == [
        True,
        False,
        False,
        False,
    ]
    assert one.missing() == [7]


def test_a_node_that_starts_again_has_to_answer_again() -> None:
    """What its earlier life said proves nothing of the links to the new one."""
    one = joining(7)
    receive(one, 7, *ALL, incarnation=1)
    receive(one, 7, BEAT, incarnation=2)
    assert one.missing() == [7]
    assert receive(one, 7, CONTROL_ACK, CHAT_ACK, incarnation=1) == [True, True]
    assert one.missing() == [7]
    receive(one, 7, CONTROL_ACK, CHAT_ACK, incarnation=2)
    assert one.missing() == []
