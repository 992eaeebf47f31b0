"""Streams that push incoming data to a callback, over real sockets with and without TLS."""

import asyncio
import contextlib
import socket
import ssl
from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from tornado.iostream import IOStream, SSLIOStream, StreamClosedError

from tests.support.certificates import make_authority
from tests.support.client import until
from tests.support.processes import unverified_tls
from zmqchat.web.server.stream import READ_BYTES, CallbackStream, CallbackTlsStream

LARGE_PAYLOAD = bytes(range(256)) * 8000  # 2 MB, more than socket buffers hold


@pytest.fixture(params=["plain", "tls"])
def certificate(request: pytest.FixtureRequest, tmp_path: Path) -> Path | None:
    """The server's certificate, if it uses TLS."""
    if request.param == "plain":
        return None
    make_authority(tmp_path, "server")
    return tmp_path / "server.pem"


@contextlib.asynccontextmanager
async def connected(certificate: Path | None) -> AsyncIterator[tuple[CallbackStream, IOStream]]:
    """Two ends of a connection: the server's, and a client's."""
    near, far = socket.socketpair()
    here: CallbackStream
    there: IOStream
    if certificate is None:
        here, there = CallbackStream(near), IOStream(far)
    else:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, certificate.with_suffix(".key"))
        served = context.wrap_socket(near, server_side=True, do_handshake_on_connect=False)
        here = CallbackTlsStream(served)
        there = SSLIOStream(
            unverified_tls().wrap_socket(
                far, server_hostname="server", do_handshake_on_connect=False
            )
        )
        await asyncio.gather(here.wait_for_handshake(), there.wait_for_handshake())
    try:
        yield here, there
    finally:
        here.close()
        there.close()


async def test_all_data_arrives_in_order(certificate: Path | None) -> None:
    """Buffered data comes first; a later reader gets the rest."""
    async with connected(certificate) as (here, there):
        pieces: list[bytes] = []
        sent = there.write(b"head\n" + LARGE_PAYLOAD)
        assert await here.read_until(b"\n") == b"head\n"
        here.start_reading(pieces.append)
        await sent
        await until(
            "all came", lambda: sum(map(len, pieces)) == len(LARGE_PAYLOAD), lambda: len(pieces)
        )
        assert b"".join(pieces) == LARGE_PAYLOAD
        assert max(map(len, pieces[1:])) <= READ_BYTES
        here.stop_reading()
        await there.write(b"more")
        assert await here.read_bytes(4) == b"more"


async def test_close_callback_runs_after_the_last_data(certificate: Path | None) -> None:
    async with connected(certificate) as (here, there):
        told: list[object] = []
        here.set_close_callback(lambda: told.append("closed"))
        here.start_reading(told.append)
        await there.write(b"bye")
        await until("it came", lambda: told == [b"bye"], lambda: told)
        there.close()
        await until("the end", lambda: told == [b"bye", "closed"], lambda: told)
        with pytest.raises(StreamClosedError):
            here.send(b"too late")


async def test_half_close(certificate: Path | None) -> None:
    """The client receives all data and then EOF, and can still send."""
    async with connected(certificate) as (here, there):
        sent = there.write(LARGE_PAYLOAD)
        here.send(b"bye")
        here.end_writing()
        assert await here.read_bytes(len(LARGE_PAYLOAD)) == LARGE_PAYLOAD
        await sent
        assert await there.read_until_close() == b"bye"
        assert not here.closed()


async def test_blocked_writes_complete_later(certificate: Path | None) -> None:
    """The writer is notified on completion, and order is preserved."""
    async with connected(certificate) as (here, there):
        assert here.send(b"short") is None
        rest = here.send(LARGE_PAYLOAD)
        last = here.send(b"last")
        assert rest is not None
        assert last is not None
        await asyncio.sleep(0)
        assert not rest.done()
        assert await there.read_bytes(9 + len(LARGE_PAYLOAD)) == b"short" + LARGE_PAYLOAD + b"last"
        await asyncio.gather(rest, last)
        assert here.send(b"again") is None


async def test_failing_callback_closes_the_stream(certificate: Path | None) -> None:
    reported: list[BaseException] = []
    loop = asyncio.get_running_loop()
    loop.set_exception_handler(lambda _, context: reported.append(context["exception"]))

    def fail(_data: bytes) -> None:
        raise ValueError

    async with connected(certificate) as (here, there):
        here.start_reading(fail)
        await there.write(b"hello")
        await until("the stream to close", here.closed, lambda: reported)
    assert [type(error) for error in reported] == [ValueError]
