"""Logging of lost forwarders and a wrong clock."""

import time

import pytest

from zmqchat.web.monitoring.outages import (
    LOST_AFTER_S,
    ClockJumpDetector,
    ForwarderMonitor,
    SkewMonitor,
)


def test_a_lost_forwarder_is_logged_once(caplog: pytest.LogCaptureFixture) -> None:
    """It is logged by name, and again on recovery; a short restart is not logged."""
    caplog.set_level("INFO")
    lost = ForwarderMonitor()
    lost.check({"f1": False}, 0)
    lost.check({"f1": True}, LOST_AFTER_S - 1)
    lost.check({"f1": False}, 100)
    assert caplog.messages == []
    lost.check({"f1": False}, 100 + LOST_AFTER_S)
    lost.check({"f1": False}, 200)
    assert [one.levelname for one in caplog.records] == ["WARNING"]
    assert "forwarder f1, and no other is connected" in caplog.messages[0]
    lost.check({"f1": True}, 220)
    assert caplog.messages[1:] == ["connected to forwarder f1 again, after 120 s"]


def test_a_wrong_clock_is_logged_once(caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level("INFO")
    skew = SkewMonitor()
    for behind_ms in (1000, -45_000, -45_001, 3, 0):
        skew.check(behind_ms)
    assert caplog.messages == [
        "the system clock is 45.0 s ahead of the database's clock: check NTP",
        "the system clock is back in sync with the database clock",
    ]


def test_a_clock_that_jumps_is_reported(caplog: pytest.LogCaptureFixture) -> None:
    """In the log, and for some minutes in the status; a clock that drifts is not."""
    jumps, wall_s, now = ClockJumpDetector(), time.time(), time.monotonic()
    assert not jumps.check(wall_s + 1.1, now + 1)
    assert not jumps.describe_last_jump(now + 1)
    assert jumps.check(wall_s - 3600 + 2, now + 2)
    assert "jumped by -3600 s" in caplog.text
    assert not jumps.check(wall_s - 3600 + 3, now + 3)
    assert jumps.describe_last_jump(now + 122) == "it jumped by -3600 s, 2 min ago"
    assert not jumps.describe_last_jump(now + 1000)
