"""Reconnection of links that libzmq has given up."""

import asyncio
import contextlib
import functools
import logging
import threading
from collections.abc import Iterator

import pytest
import zmq

from tests.mesh.strangers import (
    HUGE,
    bind_anywhere,
    listening,
    raw_socket,
    wait_for_subscription,
    watching_losses,
)
from tests.support.client import until
from tests.support.processes import PATIENCE_S
from tests.support.silent_port import silent_port
from zmqchat.mesh import closed_port, links
from zmqchat.mesh.bus import BusCounts
from zmqchat.mesh.host_names import HostResolver
from zmqchat.mesh.links import Links, LinkState
from zmqchat.mesh.receiving import SocketReader
from zmqchat.mesh.socket_options import open_socket

TOPIC = b"m/"


class Listener:
    """A SUB with its links and reader, as in a bus."""

    def __init__(self) -> None:
        self.counts = BusCounts()
        self.taken: list[bytes] = []
        self.changes: list[LinkState] = []
        self._context: zmq.SyncContext = zmq.Context()
        self.socket = open_socket(self._context, zmq.SUB)
        self.socket.setsockopt(zmq.SUBSCRIBE, TOPIC)
        receive = functools.partial(self.socket.recv, zmq.DONTWAIT)
        self.reader = SocketReader(self.socket, receive, self.taken.append)
        self.resolver = HostResolver()
        self.links = Links(
            self.socket,
            self.counts,
            on_socket_call=self.reader.schedule,
            on_change=lambda _, link: self.changes.append(link),
            resolver=self.resolver,
        )
        self._listening = contextlib.ExitStack()
        self._listening.callback(self.links.close)
        self._listening.callback(self.reader.stop)
        self._listening.callback(self.resolver.close)

    def start(self, *endpoints: str) -> None:
        """Follow endpoints in the running loop."""
        self.links.set_endpoints(endpoints)
        self.resolver.start()
        self.links.start()
        self.reader.start()

    async def hears(self, publisher: zmq.SyncSocket, frame: bytes) -> None:
        """Publish a frame until it arrives."""

        def heard() -> bool:
            publisher.send(frame)
            return frame in self.taken

        await until(f"{frame!r} to arrive", heard, lambda: (self.taken[-3:], vars(self.counts)))

    async def counts_broken(self, count: int = 1) -> None:
        """Wait for this number of broken links."""
        await until(
            "broken links", lambda: self.counts.broken_links == count, lambda: vars(self.counts)
        )

    async def counts_repaired(self, count: int = 1) -> None:
        """Wait for this number of repaired links."""
        await until(
            "repaired links", lambda: self.counts.repaired_links == count, lambda: vars(self.counts)
        )

    async def changes_to(self, *changes: LinkState) -> None:
        """Wait until exactly these changes were reported."""
        await until("changes", lambda: self.changes == list(changes), lambda: self.changes)

    def stop_reading(self) -> None:
        """Stop reading frames and events, but leave the socket open."""
        self._listening.close()

    def close(self) -> None:
        """Release everything; fail if that does not end."""
        self.stop_reading()
        closing = threading.Thread(target=self._context.destroy, daemon=True)
        closing.start()
        closing.join(PATIENCE_S)
        assert not closing.is_alive(), "the context does not end"


@pytest.fixture
def listener(monkeypatch: pytest.MonkeyPatch) -> Iterator[Listener]:
    """A listener with a short watchdog timeout."""
    monkeypatch.setattr(links, "ABANDONED_AFTER_S", 0.15)
    listener = Listener()
    yield listener
    listener.close()


@pytest.fixture
def publisher() -> Iterator[zmq.SyncSocket]:
    """A stranger that can publish, and learns of subscriptions."""
    with raw_socket(zmq.XPUB) as raw:
        yield raw


async def test_link_closed_by_an_oversized_frame_is_reconnected(
    listener: Listener, publisher: zmq.SyncSocket, caplog: pytest.LogCaptureFixture
) -> None:
    endpoint = bind_anywhere(publisher)
    listener.start(endpoint)
    for count in (1, 2):
        await listener.hears(publisher, b"m/%d" % count)
        publisher.send(HUGE)
        await listener.counts_broken(count)
        await listener.counts_repaired(count)
    await listener.hears(publisher, b"m/last")
    assert max(map(len, listener.taken)) < 10
    assert [record.levelno for record in caplog.records] == [
        logging.WARNING
    ]  # not twice in a minute
    assert endpoint in caplog.text


async def test_links_that_break_together_are_repaired_and_no_other_is_cut(listener, publisher):
    """With this many links, libzmq reuses the memory of an abandoned one for a new one."""
    listener.socket.setsockopt(zmq.MAXMSGSIZE, 100)
    with contextlib.ExitStack() as stack:
        broken = [stack.enter_context(raw_socket(zmq.XPUB)) for _ in range(8)]
        listener.start(*map(bind_anywhere, (publisher, *broken)))
        for one in (publisher, *broken):
            await wait_for_subscription(one, TOPIC)
        is_cut = stack.enter_context(watching_losses(publisher))
        for turn in (1, 2):
            for one in broken:
                one.send(TOPIC * 100)
            await listener.counts_repaired(turn * len(broken))
            for number, one in enumerate(broken):
                await listener.hears(one, b"m/%d/%d" % (turn, number))
        await listener.hears(publisher, b"m/untouched")
        assert not is_cut()
        assert listener.changes.count(LinkState.LOST) == 2 * len(broken)


async def test_valid_publisher_replacing_a_hostile_one_is_received(
    listener: Listener,
) -> None:
    with raw_socket(zmq.XPUB) as hostile:
        endpoint = bind_anywhere(hostile)
        listener.start(endpoint)
        await wait_for_subscription(hostile, TOPIC)
        hostile.send(HUGE)
        await listener.counts_broken()
    with raw_socket(zmq.XPUB) as proper:
        proper.bind(endpoint)
        await listener.hears(proper, b"m/proper")
    assert listener.counts.repaired_links == 1


@pytest.mark.parametrize(
    "greeting",
    [b"\xff" * 64, b"\xff\0\0\0\0\0\0\0\1\x7f\3\0CURVE" + bytes(47)],
    ids=["not ZMTP", "another mechanism"],
)
async def test_link_is_retried_after_a_protocol_error(
    listener: Listener, publisher: zmq.SyncSocket, greeting: bytes
) -> None:
    with listening() as (server, endpoint):
        listener.start(endpoint)
        near, _ = await asyncio.get_running_loop().sock_accept(server)
        with near:
            near.sendall(greeting)
            await listener.counts_broken()
    publisher.bind(endpoint)
    await listener.counts_repaired()
    await listener.hears(publisher, b"m/right")


async def test_a_socket_of_the_wrong_type_counts_as_broken(listener: Listener) -> None:
    """A SUB at the other end is no publisher; the link is tried again and again."""
    with raw_socket(zmq.SUB) as wrong:
        listener.start(bind_anywhere(wrong))
        await listener.counts_broken(2)
    assert listener.counts.repaired_links == 0


async def test_peer_restart_is_not_a_broken_link(
    listener: Listener, caplog: pytest.LogCaptureFixture
) -> None:
    """The loss is reported; libzmq reconnects and resubscribes."""
    with raw_socket(zmq.XPUB) as first:
        endpoint = bind_anywhere(first)
        listener.start(endpoint)
        await listener.hears(first, b"m/first")
        await listener.changes_to(LinkState.UP)
    await listener.changes_to(LinkState.UP, LinkState.LOST, LinkState.REFUSED)
    with raw_socket(zmq.XPUB) as second:
        second.bind(endpoint)
        await listener.hears(second, b"m/second")
        await listener.changes_to(LinkState.UP, LinkState.LOST, LinkState.REFUSED, LinkState.UP)
    assert (listener.counts.broken_links, listener.counts.repaired_links) == (0, 0)
    assert not caplog.records


async def test_link_to_a_host_name_is_reconnected(listener: Listener) -> None:
    with raw_socket(zmq.XPUB) as first:
        endpoint = bind_anywhere(first)
        listener.start(endpoint.replace("127.0.0.1", "localhost"))
        await listener.hears(first, b"m/first")
    with raw_socket(zmq.XPUB) as second:
        second.bind(endpoint)
        await listener.hears(second, b"m/second")
        assert listener.counts.broken_links == 0
        second.send(HUGE)
        await listener.counts_broken()
        await listener.counts_repaired()
        await listener.hears(second, b"m/third")


async def test_unfollowed_peer_is_not_reconnected(listener: Listener) -> None:
    with raw_socket(zmq.XPUB) as hostile, raw_socket(zmq.XPUB) as dead:
        endpoints = bind_anywhere(hostile), bind_anywhere(dead)
        listener.start(*endpoints)
        await wait_for_subscription(hostile, TOPIC)
        await wait_for_subscription(dead, TOPIC)
        hostile.send(HUGE)
        await until(
            "the link to be cut", lambda: bool(listener.links._watchdogs), lambda: listener.taken
        )
    listener.links.set_endpoints([])
    with listening(endpoints[0]) as (first, _), listening(endpoints[1]) as (second, _):
        await asyncio.sleep(0.7)  # longer than libzmq, or we, wait for another try
        for server in (first, second):
            with pytest.raises(BlockingIOError):
                server.accept()
    assert listener.counts.broken_links == 0


async def test_invalid_endpoint_is_logged_once_and_affects_no_other(
    listener: Listener, publisher: zmq.SyncSocket, caplog: pytest.LogCaptureFixture
) -> None:
    endpoint = bind_anywhere(publisher)
    listener.start("nonsense", endpoint)
    listener.links.set_endpoints(["nonsense", endpoint])
    await listener.hears(publisher, b"m/1")
    listener.links.set_endpoints([endpoint])
    await listener.hears(publisher, b"m/2")
    assert [record.getMessage() for record in caplog.records] == [
        "cannot connect to 'nonsense': Invalid argument"
    ]


async def test_link_loss_after_monitor_close_does_not_block_the_io_thread(
    listener: Listener,
) -> None:
    with raw_socket(zmq.XPUB) as first:
        endpoint = bind_anywhere(first)
        listener.start(endpoint)
        await wait_for_subscription(first, TOPIC)
        listener.stop_reading()
    with raw_socket(zmq.XPUB) as second:
        second.bind(endpoint)

        def connected() -> bool:
            listener.socket.poll(0)  # only a socket in use subscribes again
            return bool(second.poll(0))

        await until("the socket to connect again", connected, lambda: endpoint)


async def test_link_is_not_reported_before_it_is_first_up(listener: Listener) -> None:
    with raw_socket(zmq.XPUB) as absent:
        endpoint = bind_anywhere(absent)
    listener.start(endpoint)
    await asyncio.sleep(0.5)  # several attempts
    with raw_socket(zmq.XPUB) as publisher:
        publisher.bind(endpoint)
        await listener.changes_to(LinkState.UP)


async def test_a_link_of_a_frozen_peer_is_lost_but_not_refused(listener: Listener) -> None:
    """Its kernel takes connections for it; only heartbeats, and then handshakes, fail."""
    with raw_socket(zmq.XPUB) as first:
        endpoint = bind_anywhere(first)
        listener.start(endpoint)
        await listener.changes_to(LinkState.UP)
    with listening(endpoint):
        await listener.changes_to(LinkState.UP, LinkState.LOST)
        await asyncio.sleep(1.0)  # several attempts
        assert LinkState.REFUSED not in listener.changes


async def test_silent_host_is_tried_again_and_is_not_refused(listener, monkeypatch):
    results = []

    async def record_result(endpoint):
        results.append(await closed_port.is_port_closed(endpoint))
        return results[-1]

    monkeypatch.setattr(links, "is_port_closed", record_result)
    with raw_socket(zmq.XPUB) as first:
        endpoint = bind_anywhere(first)
        listener.start(endpoint)
        await listener.changes_to(LinkState.UP)
    with silent_port(int(endpoint.rpartition(":")[2])):
        await until("an attempt to time out", lambda: bool(results), lambda: listener.changes)
        assert listener.changes == [LinkState.UP, LinkState.LOST]
    await listener.changes_to(LinkState.UP, LinkState.LOST, LinkState.REFUSED)  # it has booted
    with raw_socket(zmq.XPUB) as second:
        second.bind(endpoint)
        await listener.hears(second, b"m/back")


async def test_port_check_ends_when_the_link_is_up_again(listener, monkeypatch):
    """A late refusal would be taken for the end of the next process."""
    checks = []

    async def never_answer(_endpoint):
        checks.append(asyncio.current_task())
        await asyncio.Event().wait()

    monkeypatch.setattr(links, "is_port_closed", never_answer)
    with raw_socket(zmq.XPUB) as first:
        endpoint = bind_anywhere(first)
        listener.start(endpoint)
        await listener.changes_to(LinkState.UP)
    await until("a check", lambda: bool(checks), lambda: listener.changes)
    with raw_socket(zmq.XPUB) as second:
        second.bind(endpoint)
        await until("its end", checks[0].cancelled, lambda: listener.changes)
