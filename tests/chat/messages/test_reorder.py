"""Reorder buffers: deliver, hold or drop items, and report gaps."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from zmqchat.chat.messages.reorder import READ_LIMIT, REORDER_WINDOW_S, Gap, ReorderBuffers


def started(after: int = 0, **limits: int) -> ReorderBuffers[str]:
    """Buffers that track conversation "c" after a seq."""
    buffers: ReorderBuffers[str] = ReorderBuffers(**limits)
    assert list(buffers.start("c", after, 0.0)) == []
    return buffers


def test_items_in_order_are_delivered_at_once() -> None:
    buffers = started()
    assert [list(buffers.offer("c", seq, f"m{seq}", 0.0)) for seq in (1, 2, 3)] == [
        ["m1"],
        ["m2"],
        ["m3"],
    ]
    assert buffers.next_due() is None


def test_earlier_seq_is_dropped() -> None:
    buffers = started(after=5)
    assert list(buffers.offer("c", 5, "old", 0.0)) == []
    assert list(buffers.offer("c", 6, "new", 0.0)) == ["new"]
    assert list(buffers.offer("c", 6, "copy", 0.0)) == []


def test_later_seq_is_held_until_the_gap_closes() -> None:
    buffers = started()
    assert list(buffers.offer("c", 3, "m3", 0.0)) == []
    assert list(buffers.offer("c", 2, "m2", 0.01)) == []
    assert buffers.next_due() == REORDER_WINDOW_S
    assert list(buffers.offer("c", 1, "m1", 0.02)) == ["m1", "m2", "m3"]
    assert buffers.next_due() is None
    assert buffers.gaps(9.0) == []


def test_gap_is_reported_once_after_the_window_and_filled() -> None:
    buffers = started()
    buffers.offer("c", 4, "m4", 0.0)
    assert buffers.gaps(REORDER_WINDOW_S / 2) == []
    (gap,) = buffers.gaps(REORDER_WINDOW_S)
    assert gap == Gap("c", 1, 3)
    assert buffers.gaps(1.0) == []
    assert buffers.next_due() is None
    found = [(2, "m2"), (1, "m1"), (3, "m3")]
    assert list(buffers.fill(gap, found, 1.0)) == ["m1", "m2", "m3", "m4"]


def test_gap_stays_due_whatever_happens_to_other_conversations() -> None:
    buffers = started()
    buffers.offer("c", 2, "m2", 5.0)
    for name in ("filled", "overtaken", "forgotten"):
        buffers.start(name, 0, 0.0)
        buffers.offer(name, 2, "b", 0.0)
    assert list(buffers.offer("overtaken", 1, "a", 0.0)) == ["a", "b"]
    buffers.forget("forgotten")
    (gap,) = buffers.gaps(1.0)
    assert list(buffers.fill(gap, [(1, "a")], 1.0)) == ["a", "b"]
    assert buffers.gaps(6.0) == [Gap("c", 1, 1)]
    assert list(buffers.offer("c", 1, "m1", 6.0)) == ["m1", "m2"]


def test_seq_missing_from_the_store_is_skipped() -> None:
    buffers = started()
    buffers.offer("c", 4, "m4", 0.0)
    (gap,) = buffers.gaps(1.0)
    assert list(buffers.fill(gap, [(2, "m2")], 1.0)) == ["m2", "m4"]
    assert list(buffers.offer("c", 5, "m5", 1.0)) == ["m5"]


def test_item_arriving_during_a_read_is_delivered_once() -> None:
    buffers = started()
    buffers.offer("c", 3, "m3", 0.0)
    (gap,) = buffers.gaps(1.0)
    assert list(buffers.offer("c", 1, "m1", 1.0)) == ["m1"]
    assert list(buffers.offer("c", 2, "m2", 1.0)) == ["m2", "m3"]
    assert list(buffers.fill(gap, [(1, "m1"), (2, "m2")], 1.1)) == []
    assert list(buffers.offer("c", 4, "m4", 1.2)) == ["m4"]
    assert buffers.next_due() is None


def test_failed_read_is_retried_unless_the_gap_closed() -> None:
    buffers = started()
    buffers.offer("c", 2, "m2", 0.0)
    (gap,) = buffers.gaps(1.0)
    buffers.retry(gap, 2.0)
    assert buffers.next_due() == 2.0
    assert buffers.gaps(2.0) == [gap]
    assert list(buffers.offer("c", 1, "m1", 2.0)) == ["m1", "m2"]
    buffers.retry(gap, 3.0)
    assert buffers.next_due() is None
    assert buffers.gaps(9.0) == []


def test_items_over_the_hold_limit_are_read_from_store() -> None:
    buffers = started(max_buffered=2)
    for seq in (2, 3, 4, 5):
        buffers.offer("c", seq, f"m{seq}", 0.0)
    (gap,) = buffers.gaps(1.0)
    assert gap == Gap("c", 1, 1)
    assert list(buffers.fill(gap, [(1, "m1")], 1.0)) == ["m1", "m2", "m3"]
    (rest,) = buffers.gaps(2.0)
    assert rest == Gap("c", 4, 5)
    assert list(buffers.fill(rest, [(4, "m4"), (5, "m5")], 2.0)) == ["m4", "m5"]


def test_rest_of_a_partly_filled_gap_is_due_again() -> None:
    buffers: ReorderBuffers[int] = ReorderBuffers()
    buffers.start("c", 0, 0.0)
    buffers.offer("c", 6, 6, 0.0)
    (gap,) = buffers.gaps(REORDER_WINDOW_S)
    assert list(buffers.fill(gap, [(1, 1), (2, 2)], 1.0, last=2)) == [1, 2]
    assert buffers.next_due() == 1.0 + REORDER_WINDOW_S
    (rest,) = buffers.gaps(2.0)
    assert rest == Gap("c", 3, 5)
    assert list(buffers.fill(rest, [(3, 3), (5, 5)], 2.0)) == [3, 5, 6]


def test_higher_head_opens_a_gap() -> None:
    buffers: ReorderBuffers[int] = ReorderBuffers()
    buffers.start("c", 3, 0.0)
    buffers.on_head("c", 3, 0.0)
    assert buffers.next_due() is None
    buffers.on_head("c", 5, 0.0)
    assert buffers.gaps(REORDER_WINDOW_S / 2) == []
    assert list(buffers.offer("c", 4, 4, 0.01)) == [4]
    assert buffers.gaps(1.0) == [Gap("c", 5, 5)]
    buffers.expect("d")
    buffers.on_head("d", 2, 0.0)
    assert buffers.gaps(1.0) == []
    buffers.start("d", 1, 1.0)
    assert buffers.gaps(2.0) == [Gap("d", 2, 2)]


def test_long_gap_is_read_in_pages() -> None:
    buffers = started()
    top = READ_LIMIT + 2
    buffers.offer("c", top, "top", 0.0)
    (gap,) = buffers.gaps(1.0)
    assert gap == Gap("c", 1, READ_LIMIT)
    buffers.fill(gap, [], 1.0)
    (rest,) = buffers.gaps(2.0)
    assert rest == Gap("c", READ_LIMIT + 1, READ_LIMIT + 1)
    assert list(buffers.fill(rest, [], 2.0)) == ["top"]


def test_head_below_the_gap_closes_it() -> None:
    buffers = started()
    buffers.offer("c", 900, "forged", 0.0)
    (gap,) = buffers.gaps(1.0)
    assert list(buffers.fill(gap, [(1, "m1")], 1.0, head=1)) == ["m1"]
    assert buffers.next_due() is None
    assert list(buffers.offer("c", 2, "m2", 1.0)) == ["m2"]


def test_item_newer_than_the_read_head_is_kept() -> None:
    """It was stored after the query; the gap before it is read next."""
    buffers = started()
    buffers.offer("c", 3, "forged", 0.0)
    (gap,) = buffers.gaps(1.0)
    buffers.offer("c", 4, "m4", 1.0)
    assert list(buffers.fill(gap, [(1, "m1")], 1.0, head=1)) == ["m1"]
    (gap,) = buffers.gaps(2.0)
    assert gap == Gap("c", 2, 3)
    assert list(buffers.fill(gap, [(2, "m2"), (3, "m3")], 2.0)) == ["m2", "m3", "m4"]


def test_read_from_before_forget_is_ignored() -> None:
    buffers = started()
    buffers.offer("c", 2, "m2", 0.0)
    (old,) = buffers.gaps(1.0)
    buffers.forget("c")
    buffers.start("c", 5, 1.0)
    buffers.offer("c", 8, "m8", 1.0)
    (new,) = buffers.gaps(2.0)
    assert list(buffers.fill(old, [(1, "m1")], 2.0)) == []
    assert list(buffers.fill(new, [(6, "m6"), (7, "m7")], 2.0)) == ["m6", "m7", "m8"]


def test_items_are_held_until_the_start_is_known() -> None:
    buffers: ReorderBuffers[str] = ReorderBuffers()
    buffers.expect("c")
    for seq in (7, 6, 8):
        assert list(buffers.offer("c", seq, f"m{seq}", 0.0)) == []
    assert buffers.next_due() is None
    assert list(buffers.start("c", 6, 1.0)) == ["m7", "m8"]


@pytest.mark.parametrize("after", [0, 7, 9])
def test_second_start_neither_repeats_nor_skips_an_item(after) -> None:
    buffers = started(after=5)
    assert list(buffers.offer("c", 6, "m6", 0.0)) == ["m6"]
    assert list(buffers.offer("c", 8, "m8", 0.0)) == []
    assert list(buffers.start("c", after, 0.0)) == []
    assert list(buffers.offer("c", 6, "copy", 0.0)) == []
    assert list(buffers.offer("c", 7, "m7", 0.0)) == ["m7", "m8"]


def test_a_forgotten_conversation_leaves_nothing() -> None:
    """After `forget` neither a due time nor a late answer remains."""
    buffers = started()
    buffers.offer("c", 2, "m2", 0.0)
    (gap,) = buffers.gaps(1.0)
    buffers.forget("c")
    assert "c" not in buffers
    assert buffers.next_due() is None
    assert list(buffers.fill(gap, [(1, "m1")], 1.0)) == []


arrivals = st.lists(
    st.tuples(
        st.integers(1, 30),
        st.sampled_from(["offer", "offer", "offer", "read", "fail", "wait"]),
    ),
    max_size=80,
)


@given(arrivals, st.integers(0, 10), st.integers(1, 6), st.sets(st.integers(1, 30)))
def test_delivery_is_ordered_despite_loss_duplicates_and_reordering(
    steps: list[tuple[int, str]], after: int, max_buffered: int, gone: set[int]
) -> None:
    buffers: ReorderBuffers[int] = ReorderBuffers(max_buffered=max_buffered)
    buffers.start("c", after, 0.0)
    now, seen = 0.0, 0
    open_gaps: list[Gap] = []
    delivered: list[int] = []

    def answer(gap: Gap) -> None:
        rows = [(seq, seq) for seq in range(gap.first, gap.last + 1) if seq not in gone]
        delivered.extend(buffers.fill(gap, rows, now))

    for seq, step in steps:
        if step == "offer" and seq not in gone:
            seen = max(seen, seq)
            delivered.extend(buffers.offer("c", seq, seq, now))
        elif step == "wait":
            now += REORDER_WINDOW_S
            open_gaps += buffers.gaps(now)
        elif open_gaps and step == "read":
            answer(open_gaps.pop())
        elif open_gaps:
            buffers.retry(open_gaps.pop(), now)
    for gap in open_gaps:
        answer(gap)
    while buffers.next_due() is not None:
        now += 1.0
        for gap in buffers.gaps(now):
            answer(gap)
    assert delivered == [seq for seq in range(after + 1, seen + 1) if seq not in gone]
