"""Delays sign-ins after failures.

- An account must wait after `ACCOUNT_THRESHOLD` failures, an address after `ADDRESS_THRESHOLD`,
  since a whole office may share it: 1 s, doubled after each further failure, up to 60 s. Failures
  expire after 15 minutes. Attempts during the wait are rejected unchecked, and do not count.
- Attackers cannot lock a user out of a browser that the user has signed in with before: a cookie
  identifies that browser, the device, and only failures with the same cookie count.
- A success does not reset the count: an attacker with one account could otherwise guess the
  passwords of others without limit. It registers a new device, which has no failures.
- Names without an account count like any other, so that attackers cannot find out which exist.

The last `MAX_KEYS` accounts, addresses and devices are stored, separately for those that must wait
and those that need not yet: so made-up names cannot evict an entry that must wait.
"""

from __future__ import annotations

import dataclasses
from collections import OrderedDict

ACCOUNT_THRESHOLD = 5
ADDRESS_THRESHOLD = 20
FIRST_WAIT_S = 1.0
MAX_WAIT_S = 60.0
FORGET_S = 15 * 60.0
MAX_KEYS = 10_000

MAX_DOUBLINGS = 10  # enough to reach the longest wait


class FailedSignIns:
    """Recent failures by account and address, or by device if it is known."""

    def __init__(self) -> None:
        self._accounts = _Failures(ACCOUNT_THRESHOLD)
        self._addresses = _Failures(ADDRESS_THRESHOLD)
        self._devices = _Failures(ACCOUNT_THRESHOLD)

    def wait_s(self, account: str, address: str, device: str | None, now: float) -> float:
        """Return the seconds until the next allowed attempt, 0 for now."""
        if device is not None:
            return self._devices.wait_s(device, now)
        return max(self._accounts.wait_s(account, now), self._addresses.wait_s(address, now))

    def failed(self, account: str, address: str, device: str | None, now: float) -> None:
        if device is not None:
            self._devices.add(device, now)
        else:
            self._accounts.add(account, now)
            self._addresses.add(address, now)


@dataclasses.dataclass(slots=True)
class _FailureCount:
    failures: int = 0  # without a longer break
    at: float = 0.0  # the last one


class _Failures:
    def __init__(self, threshold: int) -> None:
        self._threshold = threshold
        self._below_threshold: OrderedDict[str, _FailureCount] = OrderedDict()
        self._over_threshold: OrderedDict[str, _FailureCount] = OrderedDict()

    def __len__(self) -> int:
        return len(self._below_threshold) + len(self._over_threshold)

    def wait_s(self, key: str, now: float) -> float:
        count = self._over_threshold.get(key)
        if count is None or now - count.at > FORGET_S:
            return 0.0
        doublings = min(count.failures - self._threshold, MAX_DOUBLINGS)
        return max(0.0, count.at + min(FIRST_WAIT_S * 2.0**doublings, MAX_WAIT_S) - now)

    def add(self, key: str, now: float) -> None:
        count = self._below_threshold.pop(key, None) or self._over_threshold.pop(key, None)
        if count is None or now - count.at > FORGET_S:
            count = _FailureCount()
        count.failures += 1
        count.at = now
        table = self._below_threshold if count.failures < self._threshold else self._over_threshold
        table[key] = count
        if len(table) > MAX_KEYS:
            table.popitem(last=False)
