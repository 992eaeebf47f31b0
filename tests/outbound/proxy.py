"""An HTTP proxy that records the requested tunnels, and leads all of them to one local port."""

import asyncio
import contextlib


class Proxy:
    """``statuses`` are its next responses; None closes the connection, and 0 never responds."""

    def __init__(self, port):
        self.port = port
        self.url = ""
        self.requests = []
        self.statuses = []
        self.headers = ""  # of its responses
        self.body = ""
        self._tasks = set()

    @property
    def targets(self):
        return [request.split()[1] for request in self.requests]

    @contextlib.asynccontextmanager
    async def serving(self):
        async with await asyncio.start_server(self._serve, "127.0.0.1", 0) as server:
            self.url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
            yield self
            await asyncio.gather(*self._tasks)

    async def _serve(self, reader, writer):
        self._tasks.add(asyncio.current_task())
        with contextlib.closing(writer):
            self.requests.append((await reader.readuntil(b"\r\n\r\n")).decode())
            status = self.statuses.pop(0) if self.statuses else 200
            if status == 0:
                await reader.read()
            elif status is not None:
                writer.write(f"HTTP/1.1 {status} So\r\n{self.headers}\r\n{self.body}".encode())
            if status == 200:
                remote = await asyncio.open_connection("127.0.0.1", self.port)
                await asyncio.gather(_copy(reader, remote[1]), _copy(remote[0], writer))


async def _copy(reader, writer):
    with contextlib.closing(writer), contextlib.suppress(OSError):
        while data := await reader.read(65536):
            writer.write(data)
