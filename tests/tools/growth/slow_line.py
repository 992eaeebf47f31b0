"""A TCP proxy between a browser and a node, which adds latency or passes responses in rounds."""

import asyncio
import contextlib
import time
from collections.abc import AsyncIterator, Callable

from tests.support.processes import PATIENCE_S

HOST = "127.0.0.1"
ROUND_TRIP_S = 0.1


class SlowLine:
    """Delays the node's data by a whole round trip. Opening a connection costs nothing."""

    def __init__(self, port: int, node_port: int) -> None:
        self.url = f"http://{HOST}:{port}"
        self.received_bytes = 0  # by the browser, with headers and WebSocket frames
        self._port = port
        self._node_port = node_port
        self._active_at = 0.0
        self._unanswered: set[asyncio.StreamWriter] = set()
        self._browsers: set[asyncio.StreamWriter] = set()
        self._held: list[Callable[[], None]] | None = None

    @contextlib.asynccontextmanager
    async def listening(self) -> AsyncIterator[None]:
        async with await asyncio.start_server(self._serve, HOST, self._port):
            try:
                yield
            finally:
                for browser in self._browsers:
                    browser.close()

    def hold(self) -> None:
        """Keep the node's data back until `release`."""
        self._held = []

    def release(self) -> None:
        for deliver in self._held or ():
            deliver()
        self._held = None

    async def settle(self, quiet_s: float) -> None:
        """Wait until the node has answered every request, and both sides have been quiet."""
        self._active_at = time.monotonic()
        async with asyncio.timeout(PATIENCE_S):
            while True:
                await asyncio.sleep(0.02)
                if not self._unanswered and time.monotonic() > self._active_at + quiet_s:
                    return

    async def _serve(self, requests: asyncio.StreamReader, browser: asyncio.StreamWriter) -> None:
        self._browsers.add(browser)
        responses, node = await asyncio.open_connection(HOST, self._node_port)
        returning = asyncio.create_task(self._return(responses, browser))
        async for data in self._read(requests):
            if data.startswith((b"GET /", b"POST /")):
                self._unanswered.add(browser)
            node.write(data)
        node.close()
        self._unanswered.discard(browser)
        await returning
        self._browsers.discard(browser)

    async def _return(self, responses: asyncio.StreamReader, browser: asyncio.StreamWriter) -> None:
        async for data in self._read(responses):
            self._unanswered.discard(browser)
            self.received_bytes += len(data)
            self._deliver_later(browser, data)
        self._deliver_later(browser, b"")

    def _deliver_later(self, browser: asyncio.StreamWriter, data: bytes) -> None:
        def deliver() -> None:
            if not data:
                browser.close()
            elif not browser.is_closing():
                browser.write(data)

        if self._held is None:
            asyncio.get_running_loop().call_later(ROUND_TRIP_S, deliver)
        else:
            self._held.append(deliver)

    async def _read(self, stream: asyncio.StreamReader) -> AsyncIterator[bytes]:
        with contextlib.suppress(ConnectionError):
            while data := await stream.read(1 << 20):
                self._active_at = time.monotonic()
                yield data
