"""Backoff after failed sign-ins."""

import pytest

from zmqchat.web.limits import failed_sign_ins
from zmqchat.web.limits.failed_sign_ins import (
    ACCOUNT_THRESHOLD,
    ADDRESS_THRESHOLD,
    FAILURE_TTL_S,
    FailedSignIns,
)


def fail(
    tries: FailedSignIns, count: int, account: str, address: str, device: str | None = None
) -> None:
    """Record several failures at the same time."""
    for _ in range(count):
        tries.record_failure(account, address, device, 0.0)


def test_delay_doubles_after_five_failures() -> None:
    """1, 2, 4 … 60 seconds, from any address."""
    tries, now, waits = FailedSignIns(), 0.0, []
    for number in range(13):
        now += tries.wait_s("ann", f"a{number}", None, now)
        tries.record_failure("ann", f"a{number}", None, now)
        waits.append(tries.wait_s("ann", "elsewhere", None, now))
    assert waits == [0, 0, 0, 0, 1, 2, 4, 8, 16, 32, 60, 60, 60]
    assert tries.wait_s("ann", "elsewhere", None, now + 59.5) == 0.5
    assert tries.wait_s("bob", "elsewhere", None, now) == 0


def test_address_is_delayed_across_account_names() -> None:
    """Its threshold is higher than an account's, since an office may share it."""
    tries = FailedSignIns()
    for number in range(ADDRESS_THRESHOLD):
        assert tries.wait_s(f"u{number}", "a", None, 0.0) == 0
        tries.record_failure(f"u{number}", "a", None, 0.0)
    assert tries.wait_s("another", "a", None, 0.0) == 1
    assert tries.wait_s("another", "b", None, 0.0) == 0


def test_known_device_cannot_be_locked_out() -> None:
    tries = FailedSignIns()
    fail(tries, 100, "ann", "elsewhere")
    fail(tries, 100, "bob", "office")
    assert tries.wait_s("ann", "office", None, 0.0) == 60
    assert tries.wait_s("ann", "office", "anns", 0.0) == 0
    fail(tries, ACCOUNT_THRESHOLD, "ann", "office", "anns")
    assert tries.wait_s("ann", "office", "anns", 0.0) == 1
    assert tries.wait_s("ann", "office", "anns too", 0.0) == 0


def test_failures_expire_after_15_minutes() -> None:
    tries = FailedSignIns()
    fail(tries, ACCOUNT_THRESHOLD - 1, "ann", "a")
    fail(tries, 50, "bob", "b")
    later = FAILURE_TTL_S + 1
    tries.record_failure("ann", "a", None, later)
    tries.record_failure("bob", "b", None, later)
    assert tries.wait_s("ann", "a", None, later) == 0
    assert tries.wait_s("bob", "b", None, later) == 0


def test_random_names_neither_exhaust_memory_nor_evict_delayed_accounts(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(failed_sign_ins, "MAX_KEYS", 20)
    tries = FailedSignIns()
    fail(tries, 50, "ann", "a")
    for number in range(1000):
        tries.record_failure(f"made up {number}", f"b{number}", None, 0.0)
        tries.record_failure("ann", "a", f"d{number}", 0.0)
    assert tries.wait_s("ann", "elsewhere", None, 0.0) == 60
    kept = (tries._accounts, tries._addresses, tries._devices)
    assert all(len(each) <= 40 for each in kept)
