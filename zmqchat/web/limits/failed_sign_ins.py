"""Delays sign-ins after failures.

- An account is throttled after `ACCOUNT_THRESHOLD` failures. An IP address, which a whole office
  may share, is throttled after `ADDRESS_THRESHOLD`. The delay starts at 1 s and doubles with each
  further failure, up to 60 s. Failures expire after 15 minutes. Attempts during the delay are
  rejected without checking the password, and are not counted.
- Attackers cannot lock a user out of a browser where the user has signed in before. A cookie marks
  the browser as a known device, and only failures with the same cookie count against that device.
- A successful sign-in does not reset the count, because an attacker with one account could then
  guess other passwords indefinitely. Instead, the sign-in registers a new device with no failures.
- Unknown account names are throttled too, so that attackers cannot find out which accounts exist.
- Users can sign in by name or by e-mail address, so failures for both are also added up under the
  account's stored name (``account_name``). During the resulting delay, attempts get the error for a
  wrong password, so as not to reveal that the name and the address belong to the same account.

The most recent `MAX_KEYS` accounts, addresses and devices are tracked. Throttled entries are stored
separately, so that a flood of made-up names cannot evict them.
"""

import dataclasses
from collections import OrderedDict

from zmqchat import backoff

ACCOUNT_THRESHOLD = 5
ADDRESS_THRESHOLD = 20
INITIAL_DELAY_S = 1.0
MAX_DELAY_S = 60.0
FAILURE_TTL_S = 15 * 60.0
MAX_KEYS = 10_000


class FailedSignIns:
    """Counts recent failures per account and address, or per device for known devices."""

    def __init__(self) -> None:
        self._accounts = _Failures(ACCOUNT_THRESHOLD)
        self._combined = _Failures(ACCOUNT_THRESHOLD)
        self._addresses = _Failures(ADDRESS_THRESHOLD)
        self._devices = _Failures(ACCOUNT_THRESHOLD)

    def wait_s(self, account: str, address: str, device: str | None, now: float) -> float:
        """Return the seconds until the next attempt is allowed, or 0 if there is no delay."""
        if device is not None:
            return self._devices.wait_s(device, now)
        return max(self._accounts.wait_s(account, now), self._addresses.wait_s(address, now))

    def combined_wait_s(self, account_name: str, now: float) -> float:
        return self._combined.wait_s(account_name, now)

    def record_failure(
        self,
        account: str,
        address: str,
        device: str | None,
        now: float,
        account_name: str | None = None,
    ) -> None:
        if account_name is not None:
            self._combined.add(account_name, now)
        if device is not None:
            self._devices.add(device, now)
        else:
            self._accounts.add(account, now)
            self._addresses.add(address, now)


@dataclasses.dataclass(slots=True)
class _FailureCount:
    failures: int = 0  # reset after `FAILURE_TTL_S` without a failure
    last_failed_at: float = 0.0


class _Failures:
    def __init__(self, threshold: int) -> None:
        self._threshold = threshold
        self._below_threshold: OrderedDict[str, _FailureCount] = OrderedDict()
        self._over_threshold: OrderedDict[str, _FailureCount] = OrderedDict()

    def __len__(self) -> int:
        return len(self._below_threshold) + len(self._over_threshold)

    def wait_s(self, key: str, now: float) -> float:
        count = self._over_threshold.get(key)
        if count is None or now - count.last_failed_at > FAILURE_TTL_S:
            return 0.0
        excess = count.failures - self._threshold
        delay_s = backoff.exponential(excess, INITIAL_DELAY_S, MAX_DELAY_S)
        return max(0.0, count.last_failed_at + delay_s - now)

    def add(self, key: str, now: float) -> None:
        count = self._below_threshold.pop(key, None) or self._over_threshold.pop(key, None)
        if count is None or now - count.last_failed_at > FAILURE_TTL_S:
            count = _FailureCount()
        count.failures += 1
        count.last_failed_at = now
        table = self._below_threshold if count.failures < self._threshold else self._over_threshold
        table[key] = count
        if len(table) > MAX_KEYS:
            table.popitem(last=False)
