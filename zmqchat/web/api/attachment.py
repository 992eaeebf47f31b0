"""Responses that are streamed as a file."""

import contextlib
from collections.abc import Iterator

from tornado.iostream import StreamClosedError

from zmqchat.web.api.files import DOWNLOAD_CSP
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.server.http import close_connection, restart_answer_timeout


class AttachmentHandler(ApiHandler):
    """Base class of handlers that respond with a generated file."""

    _has_begun = False

    def set_attachment(self, name: str, media_type: str) -> None:
        self.set_header("Content-Type", media_type)
        self.set_header("Content-Disposition", f'attachment; filename="{name}"')
        self.set_header("Content-Security-Policy", DOWNLOAD_CSP)
        self.set_header("Cache-Control", "no-store, no-transform")

    async def send(self, data: bytes) -> None:
        """Write a chunk and wait until it is sent.

        Flushing also prevents HTML exports from being stored in the cache of compressed pages.
        """
        restart_answer_timeout(self)
        self._has_begun = True
        self.write(data)
        await self.flush()

    @contextlib.contextmanager
    def streaming(self) -> Iterator[None]:
        """Ignore a client that leaves, and never let a failed download look complete."""
        try:
            yield
        except StreamClosedError:
            pass
        except Exception:
            if self._has_begun:
                close_connection(self)
            raise
