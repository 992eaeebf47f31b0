"""Limits how long a connecting client waits for the database."""

import asyncio
from collections.abc import Awaitable

from zmqchat.errors import NodeStopping, StoreUnavailable
from zmqchat.tasks import is_cancelled
from zmqchat.timeouts import scaled

OPEN_TIMEOUT_S = scaled(5.0)  # on timeout, the client is rejected and tries another node


async def with_open_timeout[Result](operation: Awaitable[Result]) -> Result:
    """Await a database call during connection setup; may raise `StoreUnavailable`."""
    try:
        async with asyncio.timeout(OPEN_TIMEOUT_S):
            return await operation
    except TimeoutError:
        raise StoreUnavailable("timeout while waiting for the database") from None
    except asyncio.CancelledError:
        if is_cancelled():
            raise
        raise NodeStopping from None
