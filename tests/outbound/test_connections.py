"""The choice among the addresses of a host."""

import asyncio
import contextlib
import socket

import pytest
from tornado.iostream import IOStream

from zmqchat.outbound import connections


@pytest.fixture
def listening():
    with socket.create_server(("127.0.0.1", 0)) as server:
        yield socket.AF_INET, server.getsockname()


async def test_failing_addresses_are_skipped(listening):
    with socket.socket() as bound:
        bound.bind(("127.0.0.1", 0))
        unsupported, refusing = (255, bound.getsockname()), (socket.AF_INET, bound.getsockname())
        stream = await connections._connect([unsupported, refusing, listening])
    with contextlib.closing(stream):
        assert stream.socket.getpeername() == listening[1]


async def test_the_other_family_overtakes_a_silent_one(listening, monkeypatch):
    silent = []

    class PausedStream(IOStream):
        def connect(self, address):
            if address == listening[1]:
                return super().connect(address)
            silent.append(self)
            return asyncio.Future()

    monkeypatch.setattr(connections, "IOStream", PausedStream)
    monkeypatch.setattr(connections, "_OTHER_FAMILY_DELAY_S", 0)
    other_family = [(socket.AF_UNIX, "first"), (socket.AF_UNIX, "second")]  # needs no IPv6
    with contextlib.closing(await connections._connect([*other_family, listening])) as stream:
        assert stream.socket.getpeername() == listening[1]
    assert [stream.closed() for stream in silent] == [True]
