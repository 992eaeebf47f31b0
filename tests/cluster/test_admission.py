"""Only the nodes of this database are accepted."""

import pytest

from zmqchat.cluster.admission import (
    FORGET_AFTER_S,
    MAX_ORIGINS,
    REPORT_AFTER_S,
    Admission,
    Reaction,
    Stranger,
)
from zmqchat.protocol.mesh_frames import Header, Heartbeat, NodeState, Probe, ProbeAck

OWN = 500
BEAT = Heartbeat(500, 1, 0, 0, NodeState.UP, 0)
PEER = Header(2, 100, 0)


def start(**rows):
    """Node 1 has read the table, in which node 2 was registered before it."""
    admission = Admission(1, OWN)
    read(admission, **rows)
    return admission


def read(admission, at=0.0, own=OWN, peer=100, third=None):
    rows = {1: own, 2: peer, 3: third}
    admission.on_table({node: one for node, one in rows.items() if one}, at)


def hear(admission, header, until_s, start_s=0.0):
    """Drop a heartbeat every 0.1 s, and return the reactions."""
    times = (tenth / 10 for tenth in range(int(start_s * 10), int(until_s * 10) + 1))
    return [admission.on_dropped(header, BEAT, now) for now in times]


def test_unreadable_frames_cause_one_report_and_nothing_else():
    admission = start()
    assert admission.admits(PEER, ProbeAck(OWN))
    times = (1.0, 2.0, 1 + REPORT_AFTER_S, 2 + REPORT_AFTER_S)
    reactions = [admission.on_unreadable(PEER, now) for now in times]
    assert reactions == [Reaction.NONE, Reaction.NONE, Reaction.WARN, Reaction.NONE]
    assert admission.list_strangers(times[-1]) == [Stranger(2, 100, True, is_unreadable=True)]
    assert admission.admits(PEER, BEAT)  # a forged header does not exclude the peer


def test_an_earlier_row_counts_only_after_an_answer_to_our_probe():
    admission = start()
    assert not admission.admits(PEER, BEAT)
    assert not admission.admits(PEER, Probe(PEER.incarnation))
    assert not admission.admits(PEER, ProbeAck(OWN - 1)), "an answer to our original"
    assert not admission.admits(Header(2, 101, 0), ProbeAck(OWN))
    assert admission.admits(PEER, ProbeAck(OWN))
    assert admission.admits(PEER, BEAT)


def test_a_later_row_counts_at_once_and_replaces_the_earlier_incarnation():
    admission = start()
    admission.admits(PEER, ProbeAck(OWN))
    read(admission, peer=600, third=601)
    assert admission.accepted == {2: 600, 3: 601}
    assert not admission.admits(PEER, ProbeAck(OWN))


def test_a_peer_stays_accepted_if_the_table_goes_back():
    admission = start()
    read(admission, peer=600)
    read(admission, peer=100)
    assert not admission.admits(PEER, ProbeAck(OWN))
    assert admission.accepted == {2: 600}


@pytest.mark.parametrize("own", [None, OWN - 1, OWN + 1])
def test_the_rows_of_a_database_that_replaced_ours_prove_nothing(own):
    admission = start()
    read(admission, own=own, peer=600, third=601)
    assert admission.accepted == {}


@pytest.mark.parametrize(("incarnation", "is_answered"), [(99, False), (100, True), (101, False)])
def test_only_the_registered_incarnation_gets_an_answer_and_a_probe(incarnation, is_answered):
    reaction = start().on_dropped(Header(2, incarnation, 0), Probe(incarnation), 1.0)
    assert (Reaction.ANSWER in reaction, Reaction.PROBE in reaction) == (is_answered, is_answered)


def test_an_unproven_peer_is_probed_until_it_answers():
    admission = start()
    probes = [one for one in hear(admission, PEER, 60) if Reaction.PROBE in one]
    assert 150 <= len(probes) <= 301
    assert admission.list_strangers(60) == [Stranger(2, 100, is_registered=True)]
    assert admission.admits(PEER, ProbeAck(OWN))
    assert admission.list_strangers(60) == []


@pytest.mark.parametrize("header", [Header(1, 7, 0), Header(2, 7, 0), Header(9, 7, 0)])
def test_a_stranger_causes_one_read_is_counted_and_is_reported_once(header):
    admission = start()
    assert admission.on_dropped(header, None, 1.0) == Reaction.READ_TABLE
    read(admission, at=1.0)
    assert set(hear(admission, header, REPORT_AFTER_S, 1.1)) == {Reaction.COUNT}
    assert admission.list_strangers(REPORT_AFTER_S) == []
    later = hear(admission, header, 30, REPORT_AFTER_S)
    assert [one for one in later if one != Reaction.COUNT] == [Reaction.COUNT | Reaction.WARN]
    assert admission.list_strangers(30) == [Stranger(header.node, 7, is_registered=False)]
    assert admission.list_strangers(30 + FORGET_AFTER_S) == []


def test_a_starting_peer_is_neither_counted_nor_reported_while_the_table_is_unreadable():
    admission, starting = start(), Header(3, 601, 0)
    reactions = hear(admission, starting, 30, 1)
    assert set(reactions) == {Reaction.NONE, Reaction.READ_TABLE}
    read(admission, at=0.5)  # it began before the peer registered
    assert admission.on_dropped(starting, BEAT, 30.1) == Reaction.NONE
    assert admission.list_strangers(30.1) == []
    read(admission, at=31, third=601)
    assert admission.admits(starting, BEAT)


def test_many_strangers_cause_one_read_per_second_and_bounded_memory():
    admission = start()
    reactions = [
        admission.on_dropped(Header(9, step, 0), None, 1 + step / 1000) for step in range(4500)
    ]
    assert reactions.count(Reaction.READ_TABLE) == 5
    assert [step for _, step in admission._origins] == list(range(4500))[-MAX_ORIGINS:]


def test_peers_that_start_together_do_not_wait_for_each_others_read():
    admission = start()
    assert admission.on_dropped(Header(2, 600, 0), BEAT, 1.0) == Reaction.READ_TABLE
    read(admission, at=1.0, peer=600)
    assert admission.on_dropped(Header(3, 601, 0), BEAT, 1.1) == Reaction.READ_TABLE


def test_a_stranger_that_returns_is_reported_again():
    admission, stranger = start(), Header(9, 7, 0)
    for start_s in (0, 100):
        admission.on_dropped(stranger, BEAT, start_s)
        read(admission, at=start_s)
        reactions = hear(admission, stranger, start_s + REPORT_AFTER_S, start_s)
        assert [one for one in reactions if Reaction.WARN in one] == reactions[-1:]


def test_a_stranger_stays_one_when_a_third_node_is_accepted():
    admission = start()
    hear(admission, PEER, REPORT_AFTER_S)
    read(admission, at=REPORT_AFTER_S, third=601)
    assert admission.accepted == {3: 601}
    assert admission.list_strangers(REPORT_AFTER_S) == [Stranger(2, 100, is_registered=True)]
