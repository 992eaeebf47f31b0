"""Reads files, whether they are in the database, in the file store, or being moved.

Each chunk is looked up separately, so a reader follows a move in either direction, and stops at an
erasure. No database thread or connection waits for the file store.
"""

import io
from collections.abc import AsyncIterator, Awaitable, Callable
from typing import Any

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import StoredFile
from zmqchat.store.messages import files
from zmqchat.store.messages.files import CHUNK_BYTES, FetchChunk, MovedChunk
from zmqchat.store.messages.read_ahead import ReadAhead


class FileReader:
    """Serves one request or export. ``query`` works like `Store.read`.

    None or an early end means that the file was deleted. If a file exists but cannot be fetched,
    every method raises `UnreadableFile`.
    """

    def __init__(
        self, query: Callable[..., Awaitable[Any]], fetch: Callable[[MovedChunk], Awaitable[bytes]]
    ) -> None:
        self.query = query
        self._fetch = fetch
        self._ahead = ReadAhead()

    @classmethod
    def blocking(cls, database: Database, fetch: FetchChunk = files.refuse_moved) -> FileReader:
        """Return a reader for a command, whose event loop has nothing else to do."""

        async def query(function: Callable[..., object], *args: object) -> object:
            return function(database, *args)

        async def fetch_now(chunk: MovedChunk) -> bytes:
            return fetch(chunk)

        return cls(query, fetch_now)

    async def read_chunk(self, stored: StoredFile, number: int) -> bytes | None:
        return await self._resolve(await self.query(files.read_chunk, stored, number))

    async def read_chunks(self, stored: StoredFile) -> AsyncIterator[bytes]:
        number = 0
        while chunk := await self.read_chunk(stored, number):
            yield chunk
            number += 1

    async def read_whole(self, conversation: str, key: str) -> bytes | None:
        if (stored := await self.query(files.find, conversation, key)) is None:
            return None
        content = io.BytesIO(bytes(stored.file.bytes))  # joining the chunks would need two copies
        async for chunk in self.read_chunks(stored):
            content.write(chunk)
        return content.getvalue() if content.tell() == stored.file.bytes else None

    async def read_range(self, key: str, start: int, size: int) -> bytes | None:
        """Read a part of a file whose chunks have the standard size."""
        first, skipped = divmod(start, CHUNK_BYTES)
        last = (start + size - 1) // CHUNK_BYTES
        data = b""
        for number in range(first, last + 1):
            found = await self.query(files.find_chunk, key, number)
            data += await self._resolve(found) or b""
        return data[skipped : skipped + size] if len(data) >= skipped + size else None

    async def _resolve(self, found: bytes | MovedChunk | None) -> bytes | None:
        if not isinstance(found, MovedChunk):
            return found
        if data := self._ahead.find(found):
            return data
        data = await self._fetch(self._ahead.begin(found))
        return self._ahead.finish(found, data)
