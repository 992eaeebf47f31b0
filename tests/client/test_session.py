"""The tasks of a connection stop when it ends."""

import asyncio
from unittest.mock import Mock

import pytest

from zmqchat.client import Welcome
from zmqchat.client.session import NodeSession


async def test_a_cancellation_that_arrives_with_welcome_is_not_lost():
    session = NodeSession(Mock(), Mock())
    waiting = asyncio.create_task(session.welcome())
    await asyncio.sleep(0)
    session._on_event(Mock(spec=Welcome))
    waiting.cancel()
    with pytest.raises(asyncio.CancelledError):
        await waiting
