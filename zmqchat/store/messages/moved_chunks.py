"""Fetches the chunks of moved files, and reports the failures of the file store."""

import asyncio
import contextlib
import functools
import logging
from collections.abc import Awaitable, Callable
from typing import Any

from zmqchat.config import Config
from zmqchat.errors import ErrorCode, UnreadableFile
from zmqchat.store.db.health import HealthRecorder, ServiceKind
from zmqchat.store.messages import files
from zmqchat.store.messages.files import FetchChunk, MovedChunk
from zmqchat.store.objects.bucket import Bucket, open_bucket
from zmqchat.store.objects.sealing import BucketUnavailableError, ObjectLostError, Pointer
from zmqchat.timeouts import scaled

log = logging.getLogger(__name__)

FETCH_TIMEOUT_S = scaled(8.0)  # shorter than the time after which pages give up on a node
# In an outage only one read waits that long, or pictures would take all of a browser's connections.
OUTAGE_TIMEOUT_S = scaled(1.0)
MAX_LOST_FILES = 100  # that a node remembers


def make_command_fetch(config: Config) -> FetchChunk:
    """Return a blocking function. It needs the credentials only once it is called."""
    get_bucket = functools.cache(lambda: open_bucket(config, is_patient=True))

    def fetch(chunk: MovedChunk) -> bytes:
        if (bucket := get_bucket()) is None:
            files.refuse_moved(chunk)
        try:
            return b"".join(bucket.read(chunk.pointer, chunk.number, chunk.span))
        except ObjectLostError as error:
            if chunk.span > 1:  # the damage may be in a later chunk
                return fetch(chunk._replace(span=1))
            if chunk.is_refilling:
                cause = f"file {chunk.key} is not back yet: the bucket's refill is unfinished"
                raise UnreadableFile(ErrorCode.FILE_UNAVAILABLE, cause) from None
            raise UnreadableFile(ErrorCode.FILE_LOST, f"{error} (file {chunk.key})") from None
        except BucketUnavailableError as error:
            raise UnreadableFile(ErrorCode.FILE_UNAVAILABLE, str(error)) from None

    return fetch


class ChunkFetcher:
    """A node's reads from the bucket. Customers see their errors, so those name no cause."""

    def __init__(
        self, bucket: Bucket | None, health: HealthRecorder, read: Callable[..., Awaitable[Any]]
    ) -> None:
        self._bucket = bucket
        self._health = health
        self._read = read
        self._is_down = False
        self._pending = 0
        self._lost: dict[str, int] = {}  # the number of an unreadable chunk, by its file's key

    async def fetch(self, chunk: MovedChunk) -> bytes:
        # A response that has begun can only break off, so known damage is checked first.
        if (lost := self._lost.get(chunk.key)) is not None:
            await self._fetch_and_record(chunk._replace(number=lost))
            self._lost.pop(chunk.key, None)
        return await self._fetch_and_record(chunk)

    async def _fetch_and_record(self, chunk: MovedChunk) -> bytes:
        attempt = self._health.begin(ServiceKind.FILE_STORE)
        try:
            data = await self._request(chunk)
        except BucketUnavailableError as error:
            attempt.unreachable(str(error))
            raise UnreadableFile(ErrorCode.FILE_UNAVAILABLE) from None
        except ObjectLostError as error:
            attempt.reached()
            if chunk.span > 1:  # the damage may be in a later chunk
                return await self._fetch_and_record(chunk._replace(span=1))
            if chunk.is_refilling:
                raise UnreadableFile(ErrorCode.FILE_UNAVAILABLE) from None
            if chunk.key not in self._lost and len(self._lost) < MAX_LOST_FILES:
                self._lost[chunk.key] = chunk.number
                log.warning("cannot read file %s: %s", chunk.key, error)
            raise UnreadableFile(ErrorCode.FILE_LOST) from None
        attempt.succeeded()
        return data

    def make_thread_fetch(self) -> FetchChunk:
        """Return a blocking `fetch`, for a thread that the chat does not need."""
        loop = asyncio.get_running_loop()

        def fetch(chunk: MovedChunk) -> bytes:
            fetching = asyncio.run_coroutine_threadsafe(self.fetch(chunk), loop)
            return fetching.result(3 * FETCH_TIMEOUT_S)  # the loop may have stopped

        return fetch

    async def probe(self) -> str | None:
        """Ask for an object that does not exist, since a write would add a version each time."""
        try:
            with contextlib.suppress(ObjectLostError):
                await self._request(MovedChunk("", Pointer.generate(1), 0))
        except BucketUnavailableError as error:
            return str(error)
        return None

    async def describe_losses(self) -> str:
        """Name a file that is still lost, or return "" if all are repaired or deleted."""
        for key, number in list(self._lost.items()):
            chunk = await self._read(files.find_chunk, key, number)
            if isinstance(chunk, MovedChunk) and not await self._is_readable(chunk):
                others = f", and {len(self._lost) - 1} more" if len(self._lost) > 1 else ""
                return f"missing or damaged: object {chunk.pointer.name} of file {key}{others}"
            self._lost.pop(key, None)
        return ""

    async def _is_readable(self, chunk: MovedChunk) -> bool:
        try:
            await self._fetch_and_record(chunk)
        except UnreadableFile:
            return False
        return True

    async def _request(self, chunk: MovedChunk) -> bytes:
        if self._bucket is None:
            files.refuse_moved(chunk)
        timeout_s = OUTAGE_TIMEOUT_S if self._is_down and self._pending else FETCH_TIMEOUT_S
        self._pending += 1
        try:
            async with asyncio.timeout(timeout_s):
                data = b"".join(await self._bucket.fetch(chunk.pointer, chunk.number, chunk.span))
        except (BucketUnavailableError, TimeoutError) as error:
            cause = str(error) or "files.store: timeout"
            if not self._is_down:
                log.warning("cannot read moved files: %s", cause)
            self._is_down = True
            raise BucketUnavailableError(cause) from None
        except ObjectLostError:
            self._is_down = False
            raise
        finally:
            self._pending -= 1
        self._is_down = False
        return data
