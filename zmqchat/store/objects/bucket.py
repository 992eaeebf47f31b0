"""The bucket of ``files.store``. Every method raises only `BucketError` for a failed request.

Nodes use the coroutines, which occupy none of their threads. Commands use the blocking methods.
"""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import AsyncIterator, Iterator, Mapping
from pathlib import Path
from typing import IO

from zmqchat.config import Config
from zmqchat.config.sections.data import STORE_VARIABLES, BucketAddress, parse_bucket_address
from zmqchat.store.objects.connection import make_client
from zmqchat.store.objects.sealing import (
    SEALED_BYTES,
    BucketError,
    BucketUnavailableError,
    ObjectDamagedError,
    ObjectMissingError,
    Pointer,
    unseal_range,
)
from zmqchat.timeouts import scaled

READ_TIMEOUT_S = scaled(15.0)
TRANSFER_TIMEOUT_S = scaled(300.0)  # for a part of an upload, or the download of an object
BATCH_CHUNKS = 4  # per request, when a complete file is read
PART_BYTES = 5 * 1024 * 1024  # the smallest part that S3 accepts
_PROBE = "probe"
_PROBE_CONTENT = b"zmqchat writes and reads this object to check its access.\n"
_OBJECT_NAME = re.compile(r"[0-9a-f]{32}")
# The library's texts have many lines, and quote the response. The first match names the cause.
_CAUSES = {
    "NoSuchBucket": "the bucket does not exist",
    "AuthorizationHeaderMalformed|[Rr]edirect": "wrong host or files.store_region",
    "RequestTimeTooSkewed": "this machine's clock is wrong",
    "[Qq]uota|StorageFull": "the bucket is full",
    "403 Forbidden|401 Unauthorized": (
        f"access denied; check {' and '.join(STORE_VARIABLES)}, and that the key may read, write"
        " and list a bucket of this name"
    ),
    "InvalidCertificate": "its certificate is invalid; for a private authority, set SSL_CERT_FILE",
    "Tunnel|ProxyAuth": "the proxy refused the connection; check outgoing_proxy",
    "TimedOut|timed out": "timeout",
    "NotPartial": "it does not support range requests; expected status 206",
    "ConnectionRefused": "connection refused",
    "dns error|failed to lookup": "cannot resolve the host name",
}


def open_bucket(config: Config, environ: Mapping[str, str] = os.environ) -> Bucket | None:
    """Return the configured bucket, if any, without connecting. Raises `ConfigError`."""
    address = parse_bucket_address(config.files.store or "")
    return None if address is None else Bucket(config, address, environ)


class Bucket:
    """Reads and writes the objects below one prefix."""

    def __init__(self, config: Config, address: BucketAddress, environ: Mapping[str, str]) -> None:
        self.address = config.files.store or ""
        self._reads = make_client(config, address, environ, READ_TIMEOUT_S)
        self._transfers = make_client(config, address, environ, TRANSFER_TIMEOUT_S)

    async def check(self) -> None:
        """Check that objects can be written and read."""
        with self._translating():
            await self._reads.put_async(_PROBE, _PROBE_CONTENT)
            found = await self._reads.get_range_async(_PROBE, start=1, end=len(_PROBE_CONTENT))
        if bytes(found) != _PROBE_CONTENT[1:]:
            raise self._unavailable("it does not return what was written")

    async def fetch(self, pointer: Pointer, first: int, count: int = 1) -> list[bytes]:
        """Return chunks of a file; fewer than ``count`` only at its end."""
        if not (at := pointer.locate(first, count)):
            return []
        with self._translating(pointer.name):
            sealed = await self._reads.get_range_async(pointer.name, start=at.start, end=at.stop)
        return unseal_range(pointer, at, memoryview(sealed))

    async def put(self, pointer: Pointer, sealed: AsyncIterator[bytes]) -> None:
        """Write an object, with about two parts in memory."""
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
        with self._translating(pointer.name):
            sealed = self._reads.get_range(pointer.name, start=at.start, end=at.stop)
        return unseal_range(pointer, at, memoryview(sealed))

    def read_all(self, pointer: Pointer) -> Iterator[bytes]:
        for first in range(0, pointer.chunk_count, BATCH_CHUNKS):
            yield from self.read(pointer, first, BATCH_CHUNKS)

    def download(self, name: str, target: IO[bytes]) -> None:
        """Copy an object as it is, without checking it."""
        with self._translating(name):
            for part in self._transfers.get(name).stream(SEALED_BYTES):
                target.write(part)

    def upload(self, name: str, sealed: Path | bytes) -> None:
        with self._translating():
            self._transfers.put(name, sealed, chunk_size=PART_BYTES, max_concurrency=2)

    def list_objects(self, written_since_ms: int = 0) -> Iterator[tuple[str, int]]:
        """Yield the name and size of everything that is named like one of our objects."""
        with self._translating():
            for page in self._reads.list(chunk_size=1000):
                for one in page:
                    written_ms = max(0, one["last_modified"].timestamp() * 1000)
                    if _OBJECT_NAME.fullmatch(one["path"]) and written_ms >= written_since_ms:
                        yield one["path"], one["size"]

    def delete(self, name: str) -> None:
        """Delete an object if it exists. No job may call this: a backup may need the object."""
        with contextlib.suppress(ObjectMissingError), self._translating(name):
            self._reads.delete(name)

    @contextlib.contextmanager
    def _translating(self, name: str | None = None) -> Iterator[None]:
        from obstore.exceptions import BaseError  # noqa: PLC0415 - an extra

        try:
            yield
        except (BaseError, FileNotFoundError) as error:
            raise self._explain(str(error), name) from None

    def _explain(self, text: str, name: str | None) -> BucketError:
        if name and "NoSuchKey" in text:  # a bare 404 may come from a proxy
            return ObjectMissingError(name)
        if name and "416 Range Not Satisfiable" in text:
            return ObjectDamagedError(name)
        text = re.sub(r"https?://\S+", "", text)
        for pattern, cause in _CAUSES.items():
            if re.search(pattern, text):
                return self._unavailable(cause)
        response = re.search(r"<Code>(\w{1,64})<", text) or re.search(r"status code: (\d+)", text)
        return self._unavailable(
            f"it responds with {response[1]}" if response else "no valid response"
        )

    def _unavailable(self, cause: str) -> BucketError:
        return BucketUnavailableError(f"files.store: cannot use {self.address}: {cause}")
