"""A node with chosen limits, and raw connections to it."""

import asyncio
import contextlib
import re
from collections.abc import AsyncIterator
from typing import Any
from urllib.parse import urlsplit

import msgspec

from tests.support.client import fetch
from tests.support.processes import PATIENCE_S
from zmqchat.config import Limits
from zmqchat.running_node import RunningNode


def limits(**values: Any) -> Limits:
    """Return the default limits with overrides."""
    return msgspec.convert(values, Limits)


async def limited(node: RunningNode, limit: str) -> int:
    """Return how often a limit was hit, from the node's metrics."""
    text = (await fetch(f"{node.record.url}/metrics")).body.decode()
    match = re.search(rf'^zmqchat_limited_total{{limit="{limit}"}} ([0-9.]+)$', text, re.MULTILINE)
    assert match is not None, text
    return int(float(match[1]))


@contextlib.asynccontextmanager
async def raw_connection(
    node: RunningNode,
) -> AsyncIterator[tuple[asyncio.StreamReader, asyncio.StreamWriter]]:
    """Connect without sending anything."""
    parts = urlsplit(node.record.url)
    reader, writer = await asyncio.open_connection(parts.hostname, parts.port)
    try:
        yield reader, writer
    finally:
        writer.close()
        with contextlib.suppress(OSError):
            await writer.wait_closed()


async def rest_of(reader: asyncio.StreamReader) -> bytes:
    """Read until the node closes the connection, with a timeout."""
    async with asyncio.timeout(PATIENCE_S):
        with contextlib.suppress(ConnectionResetError):
            return await reader.read()
    return b""


async def skip_time(seconds: float) -> None:
    """Advance the event loop's clock, and let the timers that are due run."""
    loop = asyncio.get_running_loop()
    clock = loop.time
    loop.time = lambda: clock() + seconds  # type: ignore[method-assign]  # the loop ends with the test
    await asyncio.sleep(0.001)
