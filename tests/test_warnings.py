"""Warnings that clients can trigger do not flood the log."""

import logging

import pytest

from zmqchat import log
from zmqchat.log import REPEAT_INTERVAL_S, RateLimitedLog

LOGGER = logging.getLogger(__name__)


@pytest.fixture
def clock() -> list[float]:
    """A clock that tests control."""
    return [100.0]


def told(caplog: pytest.LogCaptureFixture) -> list[str]:
    """The messages logged since the last call."""
    lines = [record.getMessage() for record in caplog.records]
    caplog.clear()
    return lines


def test_repeated_warning_is_logged_once_per_minute_and_address(
    caplog: pytest.LogCaptureFixture, clock: list[float]
) -> None:
    """A thousand rejections produce two lines; the second has the count."""
    one = RateLimitedLog(LOGGER, lambda: clock[0])
    for _ in range(1000):
        one.warn("its key is wrong", "10.0.0.9")
    one.warn("it has no key", "10.0.0.9")
    one.warn("its key is wrong", "10.0.0.8")
    assert told(caplog) == [
        "10.0.0.9: its key is wrong",
        "10.0.0.9: it has no key",
        "10.0.0.8: its key is wrong",
    ]
    clock[0] += REPEAT_INTERVAL_S - 1
    one.warn("its key is wrong", "10.0.0.9")
    assert told(caplog) == []
    clock[0] += 1
    one.warn("its key is wrong", "10.0.0.9")
    assert told(caplog) == ["10.0.0.9: its key is wrong; 1000 similar warnings suppressed"]
    clock[0] += REPEAT_INTERVAL_S
    one.warn("its key is wrong", "10.0.0.9")
    assert told(caplog) == ["10.0.0.9: its key is wrong"]


def test_different_detail_is_the_same_warning(
    caplog: pytest.LogCaptureFixture, clock: list[float], monkeypatch: pytest.MonkeyPatch
) -> None:
    """Varying it fills neither the log nor memory, from one address or from many."""
    monkeypatch.setattr(log, "MAX_TRACKED_WARNINGS", 3)
    one = RateLimitedLog(LOGGER, lambda: clock[0])
    said = [one.warn("a wrong token", "10.0.0.9", f"it is {number}") for number in range(100)]
    assert said == [True] + [False] * 99
    assert told(caplog) == ["10.0.0.9: a wrong token: it is 0"]
    for number in range(100):
        one.warn("a wrong token", f"10.0.0.{number}", f"it is {number}")
    assert len(told(caplog)) == 3
    assert len(one._last_warnings) == 4


def test_many_addresses_share_one_line(
    caplog: pytest.LogCaptureFixture, clock: list[float], monkeypatch: pytest.MonkeyPatch
) -> None:
    """Applies beyond a number of addresses per minute, and resets after a minute."""
    monkeypatch.setattr(log, "MAX_TRACKED_WARNINGS", 3)
    one = RateLimitedLog(LOGGER, lambda: clock[0])
    for number in range(9):
        one.warn("it has no key", f"10.0.0.{number}")
    assert told(caplog) == [
        "10.0.0.0: it has no key",
        "10.0.0.1: it has no key",
        "10.0.0.2: it has no key",
        "further addresses: it has no key",
    ]
    clock[0] += REPEAT_INTERVAL_S
    one.warn("it has no key", "10.0.1.1")
    assert told(caplog) == ["10.0.1.1: it has no key"]
