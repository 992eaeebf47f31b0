"""Answers leave without the usual pauses."""

import pytest

from zmqchat.features.email.answers import channel
from zmqchat.outbound import event_sender, sender


@pytest.fixture(autouse=True)
def short_intervals(monkeypatch):
    monkeypatch.setattr(channel, "GATHER_MS", 1)
    monkeypatch.setattr(sender, "POLL_INTERVAL_S", 0.05)
    monkeypatch.setattr(event_sender, "MIN_DELAY_MS", 50)
