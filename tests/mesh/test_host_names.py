"""Endpoints by name: libzmq gets addresses, and no slow or changing name disturbs other links."""

import asyncio
import contextlib
import logging
import threading
from collections.abc import Callable, Iterator

import pytest

from tests.mesh.buses import CLUSTER, Mesh, Node, Stranger, beat, running_forwarder
from tests.support.client import until
from tests.support.linux import require_linux
from zmqchat.mesh import host_names
from zmqchat.mesh.forwarder import ForwarderProxy
from zmqchat.mesh.zeromq import DirectBus, ForwardedBus
from zmqchat.protocol.mesh_codec import Codec

LookUp = Callable[[str], list[str]]


@pytest.fixture(autouse=True)
def _short_intervals(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(host_names, "RETRY_S", 0.3)
    monkeypatch.setattr(host_names, "REFRESH_S", 0.1)


def named(forwarder: ForwarderProxy, host: str) -> tuple[str, str]:
    """Its endpoints, with a name instead of the address."""
    xsub, xpub = (end.rpartition(":")[2] for end in (forwarder.xsub, forwarder.xpub))
    return f"tcp://{host}:{xsub}", f"tcp://{host}:{xpub}"


def none() -> Stranger:
    """These tests need no strangers."""
    raise AssertionError("there are no strangers")


@contextlib.contextmanager
def node(number: int, ends: list[tuple[str, str]], look_up: LookUp) -> Iterator[Node]:
    """A node behind forwarders."""
    one = Node(number, ForwardedBus(Codec(CLUSTER, number, 1), ends, look_up=look_up))
    try:
        yield one.start()
    finally:
        one.bus.close()


async def forwarders_are(one: Node, *up: bool) -> None:
    """Wait until exactly these forwarders are connected."""
    await until("links", lambda: list(one.bus.forwarders_up) == list(up), one.bus.counts.__dict__)


async def hears(one: Node, other: Node) -> None:
    """Publish a beat until it arrives."""

    def heard() -> bool:
        other.bus.publish_control(beat(1))
        return 1 in one.sink.beat_numbers(other.number)

    await until("a beat", heard, lambda: one.sink.controls)


async def test_hanging_lookup_blocks_no_other_link(caplog: pytest.LogCaptureFixture) -> None:
    answered = threading.Event()

    def look_up(_host: str) -> list[str]:
        answered.wait()
        return ["127.0.0.1"]

    with running_forwarder() as first, running_forwarder() as second:
        ends = [(first.xsub, first.xpub), named(second, "slow.test")]
        with node(1, ends, look_up) as a, node(2, ends, look_up) as b:
            try:
                await forwarders_are(a, True, False)
                await forwarders_are(b, True, False)
                await hears(a, b)
            finally:
                answered.set()
            await forwarders_are(a, True, True)
    assert not caplog.records


async def test_failed_lookup_is_logged_once_and_retried(
    caplog: pytest.LogCaptureFixture,
) -> None:
    tries = []

    def look_up(host: str) -> list[str]:
        tries.append(host)
        if len(tries) < 4:
            raise OSError(-2, "Name or service not known")
        return ["127.0.0.1"]

    with running_forwarder() as one, node(1, [named(one, "late.test")], look_up) as a:
        await forwarders_are(a, True)
    assert [record.getMessage() for record in caplog.records if record.levelname == "WARNING"] == [
        "cannot resolve late.test: Name or service not known; retrying every 0.3 s"
    ]


async def test_lookup_is_retried_at_the_thread_limit(
    caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    starts = []

    class Limited(threading.Thread):
        def start(self) -> None:
            starts.append(self.name)
            if len(starts) == 1:
                raise RuntimeError("can't start new thread")
            super().start()

    names = host_names.HostResolver(lambda _: ["127.0.0.1"])
    names.start()
    with contextlib.closing(names), monkeypatch.context() as limits:
        limits.setattr(threading, "Thread", Limited)
        assert names.resolved("tcp://f1:7001") is None
        await until("it", lambda: names.resolved("tcp://f1:7001") is not None, lambda: starts)
    assert "cannot resolve f1: can't start new thread; retrying every 0.3 s" in caplog.text


def test_a_host_that_moved_is_found() -> None:
    """A forwarder that starts again elsewhere is connected there; it keeps its name and ports."""
    require_linux()
    address = "127.0.0.1"

    async def main() -> None:
        nonlocal address
        with running_forwarder() as first:
            ends = named(first, "moving.test")
            with node(1, [ends], lambda _: [address]) as a:
                await forwarders_are(a, True)
                first.stop()
                await forwarders_are(a, False)
                address = "127.0.0.2"
                with running_forwarder(*named(first, address)):
                    await forwarders_are(a, True)

    asyncio.run(main())


def test_a_name_that_changes_moves_a_link_that_is_up() -> None:
    """Nodes that start later resolve the new address: all have to meet at one forwarder."""
    require_linux()
    address = "127.0.0.1"

    async def main() -> None:
        nonlocal address
        with running_forwarder() as first:
            ends = named(first, "moving.test")
            with (
                running_forwarder(*named(first, "127.0.0.2")) as second,
                node(1, [ends], lambda _: [address]) as a,
            ):
                await forwarders_are(a, True)
                address = "127.0.0.2"
                with node(2, [(second.xsub, second.xpub)], lambda _: []) as b:
                    await hears(a, b)
                    await hears(b, a)

    asyncio.run(main())


async def test_all_addresses_of_a_name_are_tried(caplog: pytest.LogCaptureFixture) -> None:
    """The first refuses connections, the second is the IPv6 loopback. Nothing is logged."""
    caplog.set_level(logging.INFO)
    with (
        running_forwarder("tcp://[::1]:0", "tcp://[::1]:0") as one,
        node(1, [named(one, "both.test")], lambda _: ["127.0.0.1", "::1"]) as a,
    ):
        await forwarders_are(a, True)
    assert "instead of" not in caplog.text


def test_a_lookup_returns_addresses_with_ipv4_first() -> None:
    """As the system resolver knows them."""
    assert host_names.look_up("localhost")[0] == "127.0.0.1"


async def test_nodes_connect_over_ipv6() -> None:
    with contextlib.closing(Mesh(lambda codec: DirectBus(codec, "tcp://[::1]:0"), none)) as mesh:
        a, b = mesh.join(1).start(), mesh.join(2).start()
        assert a.peer.mesh.startswith("tcp://[::1]:")
        await mesh.meet(a, b)


@pytest.mark.parametrize("host", ["*", "[::]"])
async def test_a_forwarder_on_all_addresses_is_reached_by_ipv4_and_ipv6(host: str) -> None:
    """Its machine may have both."""
    with running_forwarder(f"tcp://{host}:0", f"tcp://{host}:0") as one:
        ends = [named(one, "127.0.0.1"), named(one, "[::1]")]
        with node(1, ends, lambda _: []) as a:
            await forwarders_are(a, True, True)
