"""Steps the clock of an SQLite database whose node runs in the test's process."""

import time
from collections.abc import Callable

import pytest

HOUR_S = 3600


def control_clock(monkeypatch: pytest.MonkeyPatch) -> Callable[[int], None]:
    """Return a function that sets how many seconds the clock is ahead."""
    real_ns, leads_s = time.time_ns, [0]
    monkeypatch.setattr(time, "time_ns", lambda: real_ns() + leads_s[-1] * 10**9)
    return leads_s.append
