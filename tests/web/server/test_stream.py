"""Streams that hand over what comes, over real sockets, plain and with TLS."""

from __future__ import annotations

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
from tests.support.processes import believing
from zmqchat.web.server.stream import READ_BYTES, CallbackStream, CallbackTlsStream

MUCH = bytes(range(256)) * 8000  # 2 MB, more than sockets hold


@pytest.fixture(params=["plain", "tls"])
def certificate(request: pytest.FixtureRequest, tmp_path: Path) -> Path | None:
    """What the server shows, if it speaks TLS."""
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
            believing().wrap_socket(far, server_hostname="server", do_handshake_on_connect=False)
        )
        await asyncio.gather(here.wait_for_handshake(), there.wait_for_handshake())
    try:
        yield here, there
    finally:
        here.close()
        there.close()


async def test_all_of_it_comes_in_pieces_and_in_order(certificate: Path | None) -> None:
    """Beginning with what was read already; who reads afterwards gets the rest."""
    async with connected(certificate) as (here, there):
        pieces: list[bytes] = []
        sent = there.write(b"head\n" + MUCH)
        assert await here.read_until(b"\n") == b"head\n"
        here.start_reading(pieces.append)
        await sent
        await until("all came", lambda: sum(map(len, pieces)) == len(MUCH), lambda: len(pieces))
        assert b"".join(pieces) == MUCH
        assert max(map(len, pieces[1:])) <= READ_BYTES
        here.stop_reading()
        await there.write(b"more")
        assert await here.read_bytes(4) == b"more"


async def test_the_end_is_told(certificate: Path | None) -> None:
    """By the close callback, after what came before it."""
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


async def test_one_direction_ends_alone(certificate: Path | None) -> None:
    """The client gets all that was written, and then the end; what it still sends arrives."""
    async with connected(certificate) as (here, there):
        sent = there.write(MUCH)
        here.send(b"bye")
        here.end_writing()
        assert await here.read_bytes(len(MUCH)) == MUCH
        await sent
        assert await there.read_until_close() == b"bye"
        assert not here.closed()


async def test_what_cannot_go_at_once_goes_later(certificate: Path | None) -> None:
    """The one who writes is told when it has gone, and nothing overtakes it."""
    async with connected(certificate) as (here, there):
        assert here.send(b"short") is None
        rest = here.send(MUCH)
        last = here.send(b"last")
        assert rest is not None
        assert last is not None
        await asyncio.sleep(0)
        assert not rest.done()
        assert await there.read_bytes(9 + len(MUCH)) == b"short" + MUCH + b"last"
        await asyncio.gather(rest, last)
        assert here.send(b"again") is None
