"""The bucket of ``files.store``. Every method raises only `BucketError` for a failed request.

Nodes use the coroutines, which occupy none of their threads. Commands use the blocking methods.
"""

import asyncio
import contextlib
import functools
import os
import re
import secrets
from collections.abc import AsyncIterator, Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import IO, TYPE_CHECKING

from zmqchat.config import Config
from zmqchat.config.secrets import read_store_credentials
from zmqchat.config.sections.data import BucketAddress, parse_bucket_address
from zmqchat.store.objects.connection import make_client
from zmqchat.store.objects.failures import ChecksumRequiredError, explain
from zmqchat.store.objects.retries import PATIENCE_S, BucketRetries
from zmqchat.store.objects.sealing import (
    SEALED_BYTES,
    BucketError,
    BucketUnavailableError,
    ObjectMissingError,
    Pointer,
    unseal_range,
)
from zmqchat.timeouts import scaled

if TYPE_CHECKING:
    from obstore import ObjectMeta

READ_TIMEOUT_S = scaled(15.0)
TRANSFER_TIMEOUT_S = scaled(300.0)  # for a part of an upload, or the download of an object
BATCH_CHUNKS = 4  # per request, when a complete file is read
PAGE_OBJECTS = 1000
PART_BYTES = 5 * 1024 * 1024  # the smallest part that S3 accepts
_PROBE_CONTENT = b"zmqchat writes and reads this object to check its access.\n"
_OBJECT_NAME = re.compile(r"[0-9a-f]{32}")


def open_bucket(
    config: Config, environ: Mapping[str, str] = os.environ, *, is_patient: bool = False
) -> Bucket | None:
    """Return the configured bucket, if any, without connecting. Raises `ConfigError`.

    With ``is_patient``, for long commands, its blocking methods wait for a busy provider.
    """
    if (address := parse_bucket_address(config.files.store or "")) is None:
        return None
    return Bucket(config, address, environ, PATIENCE_S if is_patient else 0)


class Bucket:
    """Reads and writes the objects below one prefix."""

    def __init__(
        self, config: Config, address: BucketAddress, environ: Mapping[str, str], patience_s: float
    ) -> None:
        self.address = config.files.store or ""
        self._is_in_host_name = not address.bucket
        self._credentials = read_store_credentials(environ)
        self._retries = BucketRetries(patience_s)
        self._make_client = functools.partial(make_client, config, address, dict(environ))
        self._reads = self._make_client(READ_TIMEOUT_S)
        self._transfers = self._make_client(TRANSFER_TIMEOUT_S)

    async def check(self) -> None:
        """Check that objects can be listed, written and read. Only commands may call this."""
        await asyncio.to_thread(next, self._list_pages(), None)
        name = f"probe-{secrets.token_hex(8)}"  # a locked bucket refuses to overwrite
        try:
            with self._translating():
                await self._reads.put_async(name, _PROBE_CONTENT)
        except ChecksumRequiredError:
            await asyncio.to_thread(self.upload, name, _PROBE_CONTENT)
        with self._translating(name):
            found = await self._reads.get_range_async(name, start=1, end=len(_PROBE_CONTENT))
        with contextlib.suppress(BucketError):  # the right to delete is optional
            await asyncio.to_thread(self.delete, name)
        if bytes(found) != _PROBE_CONTENT[1:]:
            cause = "it does not return what was written"
            raise BucketUnavailableError(f"files.store: cannot use {self.address}: {cause}")

    async def fetch(self, pointer: Pointer, first: int, count: int = 1) -> list[bytes]:
        """Return chunks of a file; fewer than ``count`` only at its end."""
        if not (at := pointer.locate(first, count)):
            return []
        with self._translating(pointer.name):
            sealed = await self._reads.get_range_async(pointer.name, start=at.start, end=at.stop)
        return unseal_range(pointer, at, memoryview(sealed))

    async def put(self, pointer: Pointer, seal_chunks: Callable[[], AsyncIterator[bytes]]) -> None:
        """Write an object, with about two parts in memory."""
        try:
            await self._put(pointer, seal_chunks())
        except ChecksumRequiredError:
            await asyncio.to_thread(self._enable_checksums)
            await self._put(pointer, seal_chunks())

    async def _put(self, pointer: Pointer, sealed: AsyncIterator[bytes]) -> None:
        is_small = pointer.object_bytes <= PART_BYTES  # an iterator takes at least three requests
        content = b"".join([chunk async for chunk in sealed]) if is_small else sealed
        with self._translating():
            await self._transfers.put_async(
                pointer.name, content, chunk_size=PART_BYTES, max_concurrency=1
            )

    def read(self, pointer: Pointer, first: int, count: int = 1) -> list[bytes]:
        """Like `fetch`, but blocking."""
        if not (at := pointer.locate(first, count)):
            return []
        name = pointer.name
        sealed = self._call(lambda: self._reads.get_range(name, start=at.start, end=at.stop), name)
        return unseal_range(pointer, at, memoryview(sealed))

    def read_all(self, pointer: Pointer) -> Iterator[bytes]:
        for first in range(0, pointer.chunk_count, BATCH_CHUNKS):
            yield from self.read(pointer, first, BATCH_CHUNKS)

    def download(self, name: str, target: IO[bytes]) -> None:
        """Copy an object as it is, without checking it, to a seekable ``target``."""
        start = target.tell()

        def copy() -> None:
            target.seek(start)
            for part in self._transfers.get(name).stream(SEALED_BYTES):
                target.write(part)

        self._call(copy, name)

    def upload(self, name: str, sealed: Path | bytes) -> None:
        def put() -> None:
            self._transfers.put(name, sealed, chunk_size=PART_BYTES, max_concurrency=2)

        try:
            self._call(put)
        except ChecksumRequiredError:
            self._enable_checksums()
            self._call(put)

    def list_objects(self, written_since_ms: int = 0) -> Iterator[tuple[str, int]]:
        """Yield the name and size of everything that is named like one of our objects."""
        for page in self._list_pages():
            for one in page:
                written_ms = max(0, one["last_modified"].timestamp() * 1000)
                if _OBJECT_NAME.fullmatch(one["path"]) and written_ms >= written_since_ms:
                    yield one["path"], one["size"]

    def delete(self, name: str) -> None:
        """Delete an object if it exists. No job may call this: a backup may need the object."""
        with contextlib.suppress(ObjectMissingError):
            self._call(lambda: self._reads.delete(name), name)

    def _list_pages(self) -> Iterator[Sequence[ObjectMeta]]:
        if self._is_in_host_name:
            # If the bucket's name was only forgotten, the provider's list of buckets would pass
            # for an empty bucket. This read fails with NoSuchBucket instead.
            with contextlib.suppress(ObjectMissingError):
                self.read(Pointer.generate(1), 0)
        pages = self._reads.list(chunk_size=PAGE_OBJECTS)
        last: str | None = None

        def read_page() -> Sequence[ObjectMeta]:
            nonlocal pages
            try:
                return next(pages, ())
            except Exception:  # a failed listing cannot continue, and would seem complete
                pages = self._reads.list(offset=last, chunk_size=PAGE_OBJECTS)
                raise

        while page := self._call(read_page):
            last = page[-1]["path"]
            yield page

    def _enable_checksums(self) -> None:
        """Send checksums only on demand, because some providers reject them."""
        self._transfers = self._make_client(TRANSFER_TIMEOUT_S, sends_checksums=True)

    def _call[Result](self, request: Callable[[], Result], name: str | None = None) -> Result:
        def attempt() -> Result:
            with self._translating(name):
                return request()

        return self._retries.run(attempt)

    @contextlib.contextmanager
    def _translating(self, name: str | None = None) -> Iterator[None]:
        from obstore.exceptions import BaseError  # noqa: PLC0415 - an extra

        try:
            yield
        except (BaseError, FileNotFoundError) as error:
            raise explain(str(error), self.address, name, self._credentials) from None
