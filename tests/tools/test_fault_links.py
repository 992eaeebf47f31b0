"""The TCP proxies that inject link faults."""

import asyncio
import socket
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress

import pytest

from tests.support.processes import PATIENCE_S, wait_until
from tests.tools.faults.links import GREETING_BYTES, Frames, Link, Network, RequestFault, Way

SILENCE_S = 0.1  # how long to check that no data arrives

GREETING = bytes(range(GREETING_BYTES))
READY = b"\x04\x05READY"
SHORT = b"\x00\x05m/one"
LONG = b"\x02" + (300).to_bytes(8, "big") + b"m/" + b"x" * 298
OTHER = b"\x00\x05h/two"


@contextmanager
def linked() -> Iterator[tuple[Link, socket.socket]]:
    """A link to a server that listens."""
    with socket.create_server(("127.0.0.1", 0)) as server, Network() as network:
        server.settimeout(PATIENCE_S)
        yield network.link(f"127.0.0.1:{server.getsockname()[1]}"), server


def connect(link: Link) -> socket.socket:
    """Connect through a link."""
    client = socket.create_connection(("127.0.0.1", link.port), PATIENCE_S)
    client.settimeout(PATIENCE_S)
    return client


@contextmanager
def connected(link: Link, server: socket.socket) -> Iterator[tuple[socket.socket, socket.socket]]:
    """Both ends of a connection through a link."""
    with connect(link) as client:
        accepted, _ = server.accept()
        with accepted:
            accepted.settimeout(PATIENCE_S)
            yield client, accepted


def silent(end: socket.socket) -> bool:
    """Whether no data arrives within `SILENCE_S`."""
    end.settimeout(SILENCE_S)
    try:
        end.recv(1)
    except TimeoutError:
        return True
    finally:
        end.settimeout(PATIENCE_S)
    return False


def ended(end: socket.socket) -> bool:
    """Whether the other side has closed, in whatever way."""
    try:
        return end.recv(1) == b""
    except ConnectionResetError:
        return True


def test_link_forwards_large_data_and_close_in_both_directions() -> None:
    much = bytes(range(256)) * 32_768
    with (
        linked() as (link, server),
        connected(link, server) as (client, accepted),
        ThreadPoolExecutor() as pool,
    ):
        for sender, receiver in ((client, accepted), (accepted, client)):
            sending = pool.submit(sender.sendall, much)
            with receiver.makefile("rb") as received:
                assert received.read(len(much)) == much
            sending.result()
        accepted.close()
        assert ended(client)


def test_cut_link_closes_and_refuses_connections_until_healed() -> None:
    with linked() as (link, server):
        with connected(link, server) as (client, accepted):
            link.cut()
            assert ended(client)
            assert ended(accepted)
        with pytest.raises(ConnectionRefusedError):
            connect(link)
        link.heal()
        with connected(link, server) as (client, accepted):
            client.sendall(b"again")
            assert accepted.recv(5, socket.MSG_WAITALL) == b"again"


@pytest.mark.parametrize("way", [Way.OUT, Way.IN, Way.BOTH])
def test_held_link_delays_one_direction_until_healed(way: Way) -> None:
    with linked() as (link, server), connected(link, server) as (client, accepted):
        link.hold(way)
        client.sendall(b"out")
        accepted.sendall(b"in")
        assert silent(accepted) is (Way.OUT in way)
        assert silent(client) is (Way.IN in way)
        link.heal()
        if Way.OUT in way:
            assert accepted.recv(3, socket.MSG_WAITALL) == b"out"
        if Way.IN in way:
            assert client.recv(2, socket.MSG_WAITALL) == b"in"


def test_a_held_link_accepts_connections() -> None:
    """Like the kernel of a frozen process, it accepts them and stays silent."""
    with linked() as (link, server):
        link.hold()
        with connected(link, server) as (client, accepted):
            accepted.sendall(b"hello")
            assert silent(client)
            link.heal()
            assert client.recv(5, socket.MSG_WAITALL) == b"hello"


def test_refusing_target_closes_client_connection() -> None:
    with linked() as (link, server):
        server.close()
        with connect(link) as client:
            assert ended(client)
        wait_until(lambda: not link._pipes, "no pipe is left", state=lambda: link._pipes)


@pytest.mark.parametrize("size", [1, 7, 64, 1000])
def test_only_selected_frames_are_dropped(size: int) -> None:
    """Regardless of how the stream is chunked. Commands are never dropped."""
    stream = GREETING + READY + SHORT + OTHER + LONG + OTHER
    asked: list[bytes] = []

    def loses(frame: bytes) -> bool:
        asked.append(frame)
        return frame.startswith(b"m/")

    frames = Frames(loses)
    passed = b"".join(
        frames.passed(stream[start : start + size]) for start in range(0, len(stream), size)
    )
    assert passed == GREETING + READY + OTHER + OTHER
    assert [len(frame) for frame in asked] == [5, 5, 300, 5]


def test_a_lost_request_never_arrives() -> None:
    with linked() as (link, server), connected(link, server) as (client, accepted):
        link.choose_fault = lambda _: RequestFault(Way.OUT)
        client.sendall(b"ask")
        assert accepted.recv(9) == b""
        assert client.recv(9) == b""


def test_a_refused_request_gets_the_response_of_the_link() -> None:
    with linked() as (link, server), connected(link, server) as (client, accepted):
        link.choose_fault = lambda _: RequestFault(Way.OUT, refusal=b"no")
        client.sendall(b"ask")
        assert client.recv(9) == b"no"
        assert accepted.recv(9) == b""


def test_a_lost_response_breaks_off_after_the_request_has_arrived() -> None:
    with linked() as (link, server), connected(link, server) as (client, accepted):
        link.choose_fault = lambda _: RequestFault(Way.IN)
        client.sendall(b"ask")
        assert accepted.recv(9) == b"ask"
        accepted.sendall(b"done")
        assert client.recv(9) == b"don"
        assert client.recv(9) == b""


def test_a_delayed_request_arrives_even_if_its_client_has_left() -> None:
    with linked() as (link, server), connected(link, server) as (client, accepted):
        link.choose_fault = lambda _: RequestFault(Way.OUT, SILENCE_S)
        began = time.monotonic()
        client.sendall(b"ask")
        client.close()
        assert accepted.recv(9) == b"ask"
        assert time.monotonic() - began >= SILENCE_S


@pytest.mark.parametrize("iterations", range(8))
def test_a_cut_ends_a_connection_that_is_being_accepted(iterations):
    async def connect_and_cut(link):
        client = connect(link)
        for _ in range(iterations):
            await asyncio.sleep(0)
        await link.shut()
        return client

    with socket.create_server(("127.0.0.1", 0)) as server, Network() as network:
        link = network.link(f"127.0.0.1:{server.getsockname()[1]}")
        with network.wait(connect_and_cut(link)) as client, suppress(ConnectionResetError):
            assert client.recv(1) == b""


def test_silenced_link_ignores_connections_until_it_returns() -> None:
    with linked() as (link, server):
        with link.silenced(), pytest.raises(TimeoutError):
            socket.create_connection((link.host, link.port), SILENCE_S).close()
        with connected(link, server) as (client, accepted):
            client.sendall(b"x")
            assert accepted.recv(1) == b"x"
