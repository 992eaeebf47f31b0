"""Fixtures for all tests of messengers."""

import pytest

from zmqchat.features.messengers.receiving import downloads


@pytest.fixture(autouse=True)
def quick_retries(monkeypatch):
    monkeypatch.setattr(downloads, "RETRY_DELAYS_S", (0.01, 0.01))
