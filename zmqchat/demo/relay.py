"""The demo's load balancer: a TCP relay that puts the nodes behind one address."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Iterable

_CHUNK_BYTES = 65_536


async def relay(
    nodes: Iterable[tuple[str, int]], reader: asyncio.StreamReader, writer: asyncio.StreamWriter
) -> None:
    """Connect a client to the first of ``nodes`` that accepts, until either side closes."""
    with contextlib.closing(writer):
        for host, port in nodes:
            try:
                node_reader, node_writer = await asyncio.open_connection(host, port)
            except OSError:
                continue
            await asyncio.gather(_copy(reader, node_writer), _copy(node_reader, writer))
            return


async def _copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.closing(writer), contextlib.suppress(OSError):
        while chunk := await reader.read(_CHUNK_BYTES):
            writer.write(chunk)
            await writer.drain()
