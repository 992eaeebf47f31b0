"""Streams that pass received data to a callback, and write directly to the socket.

Tornado's own streams create a Future for each read and write, wake a task, and then check for more
data. For clients that send only occasional messages, that overhead is half the event loop's work.
"""

import asyncio
import contextlib
import socket
import ssl
from collections.abc import Callable
from typing import override

from tornado.ioloop import IOLoop
from tornado.iostream import IOStream, SSLIOStream, StreamClosedError

# Maximum read size before other connections get a turn. This is about thirty small messages or
# hundreds of empty frames, which take 1 to 2 ms to process.
READ_BYTES = 4 * 1024

_WOULD_BLOCK = (BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError)


class CallbackStream(IOStream):
    """An `IOStream` that can pass received data to a callback."""

    _on_data: Callable[[bytes], None] | None = None

    def start_reading(self, on_data: Callable[[bytes], None]) -> None:
        """Call ``on_data`` with received data, starting with any that is already buffered.

        Each socket read is limited to `READ_BYTES`, so that other connections are served in
        between. The close callback reports the end of the stream.
        """
        self._on_data = on_data
        if self._read_buffer_size:
            on_data(self._consume(self._read_buffer_size))
        if self._on_data is not None and not self.closed():
            self._add_io_state(IOLoop.READ)
            # Replace Tornado's reader, to skip its bookkeeping. Tornado removes ours on close.
            asyncio.get_running_loop().add_reader(self.socket.fileno(), self._on_readable)

    def stop_reading(self) -> None:
        """Return to reading with `IOStream`'s methods."""
        self._on_data = None

    def send(self, data: bytes) -> asyncio.Future[None] | None:
        """Write data, directly to the socket if possible.

        Returns None if all data was written, otherwise a future for the pending write.
        Raises `StreamClosedError` if the stream is closed.
        """
        if self._closed or self._write_futures:
            return self.write(data)
        try:
            sent = self.socket.send(data)
        except _WOULD_BLOCK:
            sent = 0
        except OSError as error:
            self.close(exc_info=error)
            raise StreamClosedError(real_error=error) from None
        return None if sent == len(data) else self.write(data[sent:])

    def end_writing(self) -> None:
        """Half-close the connection after pending writes; the client can still send."""

        def on_written(written: asyncio.Future[None]) -> None:
            if written.exception() is None and not self.closed():
                with contextlib.suppress(OSError):  # the client has already closed
                    self._shut_down()

        self.write(b"").add_done_callback(on_written)

    def _shut_down(self) -> None:
        self.socket.shutdown(socket.SHUT_WR)

    @override
    def reading(self) -> bool:
        return self._on_data is not None or super().reading()

    def _on_readable(self) -> None:
        on_data = self._on_data
        if on_data is None:
            self._handle_events(self.socket, IOLoop.READ)
            return
        try:
            data = self.socket.recv(READ_BYTES)
        except _WOULD_BLOCK:
            return
        except OSError as error:
            self.close(exc_info=error)
            return
        if not data:
            self.close()
            return
        try:
            on_data(data)
        except Exception as error:
            self.close(exc_info=error)
            raise


class CallbackTlsStream(CallbackStream, SSLIOStream):
    """A `CallbackStream` over TLS, which may have buffered data that the socket does not report."""

    socket: ssl.SSLSocket

    def _shut_down(self) -> None:
        """Send a TLS close_notify alert, so that closing does not look like a truncation attack.

        ``unwrap`` raises an error, because the client's alert has not arrived yet. The stream
        stays readable.
        """
        self.socket.unwrap()

    def _on_readable(self) -> None:
        super()._on_readable()
        if self._on_data is not None and not self.closed() and self.socket.pending():
            self.io_loop.add_callback(self._continue_reading)

    def _continue_reading(self) -> None:
        if self._on_data is not None and not self.closed():
            self._on_readable()
