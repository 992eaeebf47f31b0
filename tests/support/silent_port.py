"""A loopback port that ignores connection attempts, as a machine that is off does."""

import contextlib
import select
import socket
from collections.abc import Iterator

from tests.support.processes import PATIENCE_S


@contextlib.contextmanager
def silent_port(port: int = 0) -> Iterator[int]:
    """Yield the port. Linux drops further attempts while the accept queue is full."""
    with socket.create_server(("127.0.0.1", port), backlog=0) as server, socket.socket() as filler:
        filler.setblocking(False)
        filler.connect_ex(server.getsockname())
        queue = select.poll()
        queue.register(server, select.POLLIN)
        assert queue.poll(PATIENCE_S * 1000)
        yield server.getsockname()[1]
