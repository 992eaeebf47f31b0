"""Steps the clock of the test's process, which is the database's clock with SQLite."""

import time

import pytest


def step_clock(monkeypatch: pytest.MonkeyPatch, step_ms: int) -> None:
    read_ns = time.time_ns
    monkeypatch.setattr(time, "time_ns", lambda: read_ns() + step_ms * 10**6)
