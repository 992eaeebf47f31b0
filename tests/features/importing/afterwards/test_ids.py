"""The ids of imported messages."""

from hypothesis import example, given
from hypothesis import strategies as st

from zmqchat.store.db.ids import EPOCH_MS, MessageIds, imported_id, lowest_id

FEBRUARY_2020_MS = EPOCH_MS + 31 * 86_400_000


@given(st.integers(1, 2 * EPOCH_MS), st.integers(0, 10_000))
@example(EPOCH_MS - 1, 4095)
@example(EPOCH_MS * 1024 // 1023, 4095)  # where the two ranges meet
def test_ids_rise_with_the_time_and_the_number(unix_ms, number):
    later = min(imported_id(unix_ms, number + 1), imported_id(unix_ms + 1, number))
    assert 0 < imported_id(unix_ms, number) < later


@given(st.integers(FEBRUARY_2020_MS, 2 * EPOCH_MS), st.integers(0, 4095))
def test_ids_sort_among_those_of_nodes_without_colliding(unix_ms, number):
    assert lowest_id(unix_ms) <= imported_id(unix_ms, number) < MessageIds(1).take(unix_ms, 1)[0]
