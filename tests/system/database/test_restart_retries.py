"""A node that restarts for a new epoch outlasts the rest of the failover."""

import asyncio
from unittest import mock

import pytest

from zmqchat import node_process
from zmqchat.errors import NodeReplaced, StartError, StoreUnavailable


@pytest.fixture(autouse=True)
def no_pauses(monkeypatch):
    monkeypatch.setattr(node_process, "DATABASE_RETRY_S", 0)
    monkeypatch.setattr(node_process, "gc", mock.Mock())


async def test_failed_start_is_repeated_until_the_node_is_replaced():
    faults = [StartError("too many connections"), StoreUnavailable("read-only"), NodeReplaced()]
    with pytest.raises(NodeReplaced):
        await node_process._restart(mock.AsyncMock(side_effect=faults), asyncio.Event())


async def test_failure_of_the_restarted_node_ends_the_process():
    stop = asyncio.Event()

    async def fail():
        stop.set()
        raise StartError("a background task failed")

    with pytest.raises(StartError):
        await node_process._restart(fail, stop)
