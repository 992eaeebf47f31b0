"""Message ids: uniqueness, order and format."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from zmqchat.protocol.mesh_frames import MAX_NODE
from zmqchat.store.db.ids import EPOCH_MS, MessageIds, format_id

DAY_MS = 86_400_000
CLOCKS = st.integers(0, EPOCH_MS + 60 * 365 * DAY_MS)  # also set to 1970
TAKES = st.lists(st.tuples(CLOCKS, st.integers(1, 500)), min_size=1, max_size=30)


@given(TAKES, st.integers(1, MAX_NODE))
def test_ids_increase_regardless_of_clock(assigns_case: list[tuple[int, int]], node: int) -> None:
    ids = MessageIds(node)
    made = [message_id for now_ms, count in assigns_case for message_id in ids.take(now_ms, count)]
    assert len(made) == sum(count for _, count in assigns_case)
    assert made == sorted(set(made))
    assert all(0 < message_id < 2**63 for message_id in made)
    assert {message_id >> 12 & 1023 for message_id in made} == {node}


@given(TAKES, TAKES, st.integers(1, MAX_NODE))
def test_new_incarnation_continues_above_highest_id(
    first: list[tuple[int, int]], second: list[tuple[int, int]], node: int
) -> None:
    ids = MessageIds(node)
    highest = max(max(ids.take(now_ms, count)) for now_ms, count in first)
    ids = MessageIds(node, highest_id=highest)
    assert all(min(ids.take(now_ms, count)) > highest for now_ms, count in second)


@given(TAKES, st.integers(1, MAX_NODE), st.integers(1, MAX_NODE))
def test_ids_of_two_nodes_never_collide(
    assigns_case: list[tuple[int, int]], one: int, two: int
) -> None:
    made = [
        {message_id for now_ms, count in assigns_case for message_id in ids.take(now_ms, count)}
        for ids in (MessageIds(one), MessageIds(two))
    ]
    assert bool(made[0] & made[1]) == (one == two)


def test_incarnations_use_different_counter_offsets() -> None:
    """The older instance may run for a few more seconds; earlier versions all start at 0."""
    started = EPOCH_MS + 5
    made = [
        set(MessageIds(1, incarnation=incarnation).take(EPOCH_MS + 7, 500))
        for incarnation in (0, *range(started, started + 7))
    ]
    assert len(set.union(*made)) == 8 * 500


def test_exhausted_millisecond_borrows_from_next() -> None:
    ids = MessageIds(1)
    made = ids.take(EPOCH_MS + 7, 4097)
    assert [message_id >> 22 for message_id in (made[0], made[4095], made[4096])] == [7, 7, 8]
    assert ids.take(EPOCH_MS + 7, 1)[0] == made[4096] + 1
    assert ids.take(EPOCH_MS + 9, 1)[0] == 9 << 22 | 1 << 12


@pytest.mark.parametrize("node", [0, 1024, -1])
def test_node_number_out_of_range_is_refused(node: int) -> None:
    with pytest.raises(ValueError, match="expected 1 to 1023"):
        MessageIds(node)


def test_id_text_is_hex_and_sorts_numerically() -> None:
    """Clients may compare ids as strings."""
    assert format_id(0xABC) == "0000000000000abc"
    assert format_id(2**63 - 1) == "7fffffffffffffff"
    assert format_id(0xFF) < format_id(0x100)
