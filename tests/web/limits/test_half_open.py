"""Which half-open connection is closed when there are too many, and when new ones wait."""

from collections import Counter

import hypothesis
from hypothesis import strategies as st

from zmqchat.web.limits.half_open import BROWSER_CONNECTIONS, GRACE_S, HalfOpenConnections

LIMIT = 12


def full(*keys: str) -> HalfOpenConnections[int]:
    """Fill all slots with connections from these addresses, at time 0."""
    half_open = HalfOpenConnections[int](len(keys))
    for number, key in enumerate(keys):
        assert not half_open.must_pause_accepting(0)
        assert half_open.add(key, number, 0) is None
    return half_open


def test_flood_evicts_its_own_oldest_connection() -> None:
    half_open = full("a", *["b"] * (BROWSER_CONNECTIONS + 3), "a")
    assert not half_open.must_pause_accepting(0)
    assert [half_open.add("b", 100 + number, 0) for number in range(3)] == [1, 2, 3]
    assert [half_open.add(key, 200 + ord(key), 0) for key in "cde"] == [4, 5, 6]
    assert half_open.must_pause_accepting(0)


def test_simultaneous_clients_wait_instead_of_evicting_each_other() -> None:
    half_open = full("a", "b", "c")
    assert half_open.must_pause_accepting(GRACE_S - 0.1)
    half_open.remove(1)
    assert not half_open.must_pause_accepting(GRACE_S - 0.1)
    assert half_open.add("d", 3, GRACE_S - 0.1) is None
    assert not half_open.must_pause_accepting(GRACE_S)
    assert [half_open.add(key, ord(key), GRACE_S) for key in "ef"] == [0, 2]
    assert half_open.must_pause_accepting(GRACE_S)


Steps = st.lists(st.tuples(st.sampled_from("aaaabbc"), st.integers(0, 30)), max_size=200)


@hypothesis.given(Steps)
def test_eviction_matches_reference_model(steps: list[tuple[str, int]]) -> None:
    half_open = HalfOpenConnections[int](LIMIT)
    here: dict[int, str] = {}
    for number, (key, removed) in enumerate(steps):
        if removed < len(here):
            one = list(here)[removed]
            del here[one]
            for _ in range(2):
                half_open.remove(one)
        most = max(Counter(here.values()).values(), default=0)
        assert half_open.must_pause_accepting(0) == (
            len(here) == LIMIT and most <= BROWSER_CONNECTIONS
        )
        closed = half_open.add(key, number, 0)
        if len(here) < LIMIT:
            assert closed is None
        elif most <= BROWSER_CONNECTIONS:
            assert closed == next(iter(here))
        else:
            counts = Counter(here.values())
            heaviest = {one for one in counts if counts[one] == most}
            assert closed in {next(n for n, k in here.items() if k == one) for one in heaviest}
        if closed is not None:
            del here[closed]
        here[number] = key
        assert len(half_open) == len(here)
