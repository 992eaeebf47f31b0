"""The base class of handlers that accept a large body only after checking the request's headers."""

import dataclasses
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple, override

from tornado.web import stream_request_body

from zmqchat.errors import ErrorCode, Refused
from zmqchat.store.messages.spooled_bytes import SpooledBytes
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import Operation
from zmqchat.web.rest.services import Services
from zmqchat.web.server.http import MAX_BODY_BYTES, content_length, limit_body


@dataclasses.dataclass
class HeldBytes:
    """The size of the bodies that a group of requests is holding."""

    total: int = 0


class BodyLimit(NamedTuple):
    """The maximum size of a body, and the total that it counts towards."""

    max_bytes: int
    held: HeldBytes
    max_held_bodies: int = 4  # of the maximum size
    folder: Path | None = None  # for a large body, instead of the memory


@stream_request_body
class StreamedHandler(ApiHandler):
    """Collects the body. For a large one, declare ``max_body=STREAMED``."""

    @override
    def initialize(
        self, services: Services, operations: Mapping[str, Operation] | None = None
    ) -> None:
        super().initialize(services, operations)
        self._body: SpooledBytes | None = None  # while it is arriving, and there is room
        self._limit = BodyLimit(0, HeldBytes())
        self._size = 0

    async def admit(self) -> BodyLimit:
        """Check the request's headers, or raise `Refused`."""
        raise NotImplementedError

    @override
    async def prepare(self) -> None:
        await super().prepare()
        if self.request.method == "OPTIONS":
            await self.options()
            return
        self._limit = await self.admit()
        self._check_size(content_length(self.request.headers))
        self._body = SpooledBytes(self._limit.folder)

    def _check_size(self, size: int) -> None:
        max_bytes = self._limit.max_bytes
        if size > max_bytes:
            self.services.limiter.rejection_counts["body_bytes"] += 1
            detail = f"the body can be at most {max_bytes:,} bytes"
            raise Refused(ErrorCode.MESSAGE_TOO_LARGE, detail)
        limit_body(self, max_bytes)  # for a chunked body

    @override
    def data_received(self, chunk: bytes) -> None:
        if self._body is None:
            return
        max_bytes, held, max_held_bodies, _ = self._limit
        self._body.write(chunk)
        self._size += len(chunk)
        held.total += len(chunk)
        if self._size > MAX_BODY_BYTES and held.total > max_held_bodies * max_bytes:
            self._release()

    def take_body(self) -> bytes:
        return self.take_spooled_body().read()

    def take_spooled_body(self) -> SpooledBytes:
        """Return the body for the caller to close, or raise `Refused` if there was no room."""
        body, self._body = self._body, None
        if body is None:
            raise Refused(ErrorCode.BUSY, "too many large requests are arriving at once")
        return body

    @override
    def on_connection_close(self) -> None:
        super().on_connection_close()
        if self._body is not None:  # otherwise the body is in use until `on_finish`
            self._release()

    @override
    def on_finish(self) -> None:
        self._release()

    def _release(self) -> None:
        self._limit.held.total -= self._size
        if self._body is not None:
            self._body.close()
        self._body, self._size = None, 0
