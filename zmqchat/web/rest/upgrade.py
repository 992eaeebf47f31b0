"""Lets pages know whether they can rely on the request fields of this release."""

from __future__ import annotations

import asyncio

from zmqchat.errors import StoreUnavailable
from zmqchat.store.database import Store
from zmqchat.store.db import nodes
from zmqchat.timeouts import scaled

READ_TIMEOUT_S = scaled(1.0)  # pages must load even while the database is slow


async def is_upgraded(store: Store) -> bool:
    """Whether every running node is known to have this release's features."""
    try:
        async with asyncio.timeout(READ_TIMEOUT_S):
            return not await store.read(nodes.list_outdated, nodes.FEATURE_LEVEL)
    except (StoreUnavailable, TimeoutError):
        return False
