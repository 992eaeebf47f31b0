"""Gives a test simulated time and scripted nodes."""

from types import SimpleNamespace

import pytest

from tests.client.simulated.clock import SimulatedLoop, SimulatedTime
from tests.client.simulated.cluster import Cluster, Connector
from zmqchat.client import backfill, connection, rest


@pytest.fixture(autouse=True)
def loop_factory(monkeypatch):
    monkeypatch.setattr(backfill, "time", SimulatedTime)
    monkeypatch.setattr(connection, "_rng", SimpleNamespace(uniform=max))
    return SimulatedLoop


@pytest.fixture(autouse=True)
def cluster(monkeypatch, caplog):
    scripted = Cluster()
    for module in (connection, rest):
        monkeypatch.setattr(module, "TCPConnector", lambda **_: Connector(scripted))
    yield scripted
    # A failure in a node's handler or in a forgotten task is only logged.
    assert not [record for record in caplog.get_records("call") if record.levelname == "ERROR"]
