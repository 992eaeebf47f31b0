"""Fetches several chunks of a moved file with one request, for a reader that proceeds in order."""

import time

from zmqchat.store.messages.files import CHUNK_BYTES, FetchChunk, MovedChunk
from zmqchat.store.objects.bucket import BATCH_CHUNKS
from zmqchat.timeouts import scaled

SLOW_CHUNK_S = scaled(1.0)  # at this speed, a batch could miss the deadline of a read


class ReadAhead:
    """Holds one reader's last response: at most `BATCH_CHUNKS` chunks."""

    def __init__(self) -> None:
        self._chunks: dict[MovedChunk, bytes] = {}
        self._began_at = 0.0
        self._is_slow = False

    def find(self, chunk: MovedChunk) -> bytes | None:
        return self._chunks.get(chunk)

    def begin(self, chunk: MovedChunk) -> MovedChunk:
        """Return what to fetch. A reader's first chunk comes alone, since it may need no more."""
        is_next = chunk._replace(number=chunk.number - 1) in self._chunks
        self._chunks = {}
        self._began_at = time.monotonic()
        return chunk._replace(span=BATCH_CHUNKS) if is_next and not self._is_slow else chunk

    def finish(self, chunk: MovedChunk, data: bytes) -> bytes:
        """Store the response, and return its first chunk."""
        for number, start in enumerate(range(0, len(data), CHUNK_BYTES), chunk.number):
            self._chunks[chunk._replace(number=number)] = data[start : start + CHUNK_BYTES]
        self._is_slow = time.monotonic() - self._began_at > len(self._chunks) * SLOW_CHUNK_S
        return self._chunks[chunk]


def with_read_ahead(fetch: FetchChunk) -> FetchChunk:
    ahead = ReadAhead()
    return lambda chunk: ahead.find(chunk) or ahead.finish(chunk, fetch(ahead.begin(chunk)))
