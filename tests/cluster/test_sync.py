"""Log synchronization: request scheduling, and rate-limited answers."""

from zmqchat.cluster.sync import (
    BURST_BYTES,
    MAX_IN_FLIGHT,
    RATE_BYTES_S,
    SyncRequester,
    SyncResponder,
)
from zmqchat.protocol.mesh_frames import SessionEntry, Snapshot, SyncRequest

TARGET = (5, 99)


def requester() -> SyncRequester:
    """A requester that always uses the minimum delay, 50 ms."""
    return SyncRequester(lambda low, _high: low)


def ask(one: SyncRequester, now: float, max_s: float = 8.0) -> list[int]:
    """The nodes to ask at this time."""
    return one.due(now, lambda _node: max_s)


def test_first_request_is_delayed() -> None:
    """The missing frames may still be in transit."""
    one = requester()
    one.open(7, TARGET, 1.0)
    assert one.next_due == 1.05
    assert ask(one, 1.04) == []
    assert ask(one, 1.05) == [7]
    assert ask(one, 1.5) == []


def test_retries_back_off_up_to_eight_seconds() -> None:
    one = requester()
    one.open(7, TARGET, 0.0)
    asked = [now / 10 for now in range(400) if ask(one, now / 10)]
    assert asked == [0.1, 1.1, 3.1, 7.1, 15.1, 23.1, 31.1, 39.1]


def test_backoff_is_capped_at_two_beats_of_the_owner() -> None:
    one = requester()
    one.open(7, TARGET, 0.0)
    asked = [now / 10 for now in range(60) if ask(one, now / 10, max_s=2.0)]
    assert asked == [0.1, 1.1, 3.1, 5.1]


def test_at_most_eight_requests_are_in_flight() -> None:
    one = requester()
    for node in range(10):
        one.open(node, TARGET, 0.0)
    assert ask(one, 0.1) == list(range(MAX_IN_FLIGHT))
    one.close(3, 0.2)
    assert ask(one, 0.2) == [8]
    assert 9 in ask(one, 1.1)


def test_each_slot_is_passed_on_twice_and_only_by_its_holder() -> None:
    one, nodes = requester(), range(3 * MAX_IN_FLIGHT)
    for node in (*nodes, 99):
        one.open(node, TARGET, 0.0)
    asked = ask(one, 0.1)
    one.close(99, 0.1)  # it was still waiting
    assert ask(one, 0.1) == []
    for node in nodes[:-MAX_IN_FLIGHT]:
        one.close(node, 0.2)
        asked += ask(one, 0.2)
        assert asked == list(nodes[: node + MAX_IN_FLIGHT + 1])


def test_answers_of_one_node_do_not_move_the_retry_for_another() -> None:
    one = requester()
    for node in (7, 8):
        one.open(node, TARGET, 0.0)
    assert ask(one, 0.1) == [7, 8]
    one.on_progress(7, 0.2)
    assert ask(one, 0.3) == [7]
    one.extend_timeout(7, 1.0)
    assert ask(one, 1.1) == [8]


def test_each_chunk_extends_the_timeout() -> None:
    one = requester()
    one.open(7, TARGET, 0.0)
    assert ask(one, 0.1) == [7]
    one.extend_timeout(7, 1.0)
    assert ask(one, 1.5) == []
    assert ask(one, 2.0) == [7]


def test_incomplete_answer_is_soon_followed_by_a_request() -> None:
    one = requester()
    one.open(7, TARGET, 0.0)
    assert ask(one, 0.1) == [7]
    one.open(7, (9, 1), 0.2)
    assert one.target(7) == (9, 1)
    one.on_progress(7, 0.2)
    assert ask(one, 0.26) == [7]


def test_closed_gap_is_not_requested() -> None:
    one = requester()
    one.open(7, TARGET, 0.0)
    one.close(7, 0.01)
    assert one.target(7) is None
    assert ask(one, 60.0) == []


QUESTION = SyncRequest(1, 0)
LARGE = Snapshot(
    1, 0, 1, [SessionEntry(number, "u" * 52, is_agent=False) for number in range(1024)]
)
CHUNKS = 16  # about 1 MiB


def test_small_answer_is_sent_at_once() -> None:
    small = Snapshot(1, 0, 1, [])
    answers = SyncResponder(lambda _request: [small])
    answers.on_request(7, QUESTION, 1.0)
    assert answers.next_due == 1.0
    assert answers.due(1.0) == [(7, small)]
    assert answers.due(99.0) == []


def test_each_large_answer_is_rate_limited() -> None:
    answers = SyncResponder(lambda _request: [LARGE] * CHUNKS)
    size = CHUNKS * 1024 * 64
    expected = (size - BURST_BYTES) / RATE_BYTES_S
    for start in (0.0, 60.0):
        answers.on_request(7, QUESTION, start)
        sent, now = 0, start
        while (next_at := answers.next_due) < start + 60.0:
            now = next_at
            sent += len(answers.due(now))
        assert sent == CHUNKS
        assert 0.8 * expected < now - start < 1.2 * expected


def test_request_during_the_answer_to_another_node_is_served_next() -> None:
    answers = SyncResponder(lambda _request: [LARGE] * CHUNKS)
    answers.on_request(7, QUESTION, 0.0)
    sent = answers.due(0.0)
    answers.on_request(8, QUESTION, 0.0)
    sent += [one for step in range(1, 40) for one in answers.due(step / 10)]
    assert [node for node, _ in sent] == [7] * CHUNKS + [8] * CHUNKS


def test_repeated_request_is_answered_once() -> None:
    asked = []

    def answer(request: SyncRequest) -> list[Snapshot]:
        asked.append(request)
        return [LARGE] * CHUNKS

    answers = SyncResponder(answer)
    for now in (0.0, 0.0, 0.01):
        answers.on_request(7, QUESTION, now)
        answers.on_request(8, QUESTION, now)
        answers.due(now)
    assert len(asked) == 1
    sent = [node for step in range(1, 400) for node, _ in answers.due(step / 100)]
    assert sent.count(8) == CHUNKS
    assert len(asked) == 2
