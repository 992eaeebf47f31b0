"""Token buckets: rates, bursts and memory bounds."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from zmqchat.web.limits import rates
from zmqchat.web.limits.rates import (
    EVENT_BYTES_PER_TOKEN,
    MAX_DELAY_S,
    Allowance,
    Allowances,
    Bucket,
    Buckets,
)


@given(
    st.floats(0.1, 1000),
    st.integers(1, 100),
    st.lists(st.floats(0, 3), max_size=200),
)
def test_bucket_never_exceeds_burst_plus_rate(rate: float, burst: int, steps: list[float]) -> None:
    bucket, now, taken = Bucket(rate, burst, 0.0), 0.0, 0
    for step in steps:
        now += step
        taken += bucket.take(now)
        assert taken <= burst + now * rate + 1e-6


def test_bucket_reports_exact_wait() -> None:
    bucket = Bucket(0.5, 2, 100.0)
    assert [bucket.take(100.0) for _ in range(3)] == [True, True, False]
    assert bucket.wait_s() == 2.0
    assert not bucket.take(101.9)
    assert bucket.take(102.1)


def test_keys_have_separate_buckets() -> None:
    buckets = Buckets(1, 1)
    assert buckets.take("a", 0.0)
    assert not buckets.take("a", 0.5)
    assert buckets.wait_s("a") == 0.5
    assert buckets.take("b", 0.5)
    assert buckets.wait_s("c") == 0.0


def test_least_recently_used_key_is_evicted(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(rates, "MAX_KEYS", 3)
    buckets = Buckets(0.001, 1)
    for key in ("a", "b", "c", "a", "d"):
        buckets.take(key, 0.0)
    assert len(buckets) == 3
    assert not buckets.take("a", 1.0)
    assert buckets.take("b", 1.0)


def test_refusal_pauses_events_for_one_second() -> None:
    """The pause keeps events in order."""
    allowance = Allowance(20, 60, 0.0)
    allowance.refill(0.0)
    assert [allowance.take() for _ in range(61)] == [True] * 60 + [False]
    allowance.refill(0.9)
    assert not allowance.take()
    allowance.refill(1.0)
    assert [allowance.take() for _ in range(21)] == [True] * 20 + [False]
    assert allowance.rejected_count == 3


def test_pause_ends_when_a_small_bucket_is_full() -> None:
    allowance = Allowance(20, 5, 0.0)
    assert [allowance.take() for _ in range(6)] == [True] * 5 + [False]
    allowance.refill(0.2)
    assert not allowance.take()
    allowance.refill(0.25)
    assert allowance.take()


def test_rate_below_one_per_second() -> None:
    allowance = Allowance(0.5, 1, 0.0)
    assert [allowance.take(), allowance.take()] == [True, False]
    allowance.refill(2.0)
    assert allowance.take()


def test_long_event_counts_as_several() -> None:
    """Other events wait for it, and it costs at most one full burst."""
    allowance = Allowance(20, 60, 0.0)
    assert [allowance.take(29 * EVENT_BYTES_PER_TOKEN) for _ in range(3)] == [True, True, False]
    allowance.refill(1.4)
    assert not allowance.take()
    allowance.refill(1.5)
    assert allowance.take(29 * EVENT_BYTES_PER_TOKEN)
    assert not allowance.take()
    allowance.refill(4.5)
    assert [allowance.take(99 * EVENT_BYTES_PER_TOKEN), allowance.take()] == [True, False]


def test_refusal_count_resets_when_bucket_is_full() -> None:
    allowance = Allowance(20, 60, 0.0)
    for _ in range(100):
        allowance.take()
    allowance.refill(2.9)
    assert allowance.rejected_count == 40
    allowance.refill(3.0)
    assert allowance.rejected_count == 0
    assert allowance.is_full


def test_reconnecting_grants_no_new_burst() -> None:
    allowances = Allowances()
    first = allowances.begin("u1", 20, 60, 0.0)
    for _ in range(100):
        first.take()
    allowances.end("u1", first, 0.0)
    again = allowances.begin("u1", 20, 60, 0.5)
    assert (again.take(), again.rejected_count) == (False, 41)
    assert allowances.begin("u1", 20, 60, 0.5).take()  # a second one at the same time
    assert allowances.begin("u2", 20, 60, 0.5).take()


def test_only_depleted_allowances_are_stored(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(rates, "MAX_KEYS", 2)
    allowances = Allowances()
    allowances.end("quiet", allowances.begin("quiet", 20, 60, 0.0), 1.0)
    assert len(allowances) == 0
    for user in ("a", "b", "c"):
        allowance = allowances.begin(user, 20, 60, 0.0)
        allowance.take()
        allowances.end(user, allowance, 0.0)
    assert len(allowances) == 2


def test_requests_over_the_rate_are_delayed() -> None:
    buckets = Buckets(10, 100)
    for _ in range(10):
        buckets.take("a", 0.0)
    assert buckets.delay_s("a") == 0.0
    buckets.take("a", 0.0)
    assert buckets.delay_s("a") == pytest.approx(0.1)
    buckets.charge("a", 10)
    assert buckets.delay_s("a") == pytest.approx(1.1)
    assert buckets.delay_s("b") == 0.0
    buckets.charge("a", 1000)
    assert buckets.delay_s("a") == MAX_DELAY_S  # further requests are refused
    assert not buckets.take("a", 0.0)
