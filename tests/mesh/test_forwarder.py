"""Forwarders: start, stop, failover and invalid traffic."""

import asyncio
import functools
import signal
import socket
import subprocess
import sys
import threading
import uuid

import pytest
import zmq

import zmqchat.process
from tests.mesh.buses import ANY_PORT, KEYS, Mesh, Node, Stranger, chat, running_forwarder
from tests.mesh.strangers import HUGE, bind_anywhere, raw_socket, watching_losses
from tests.support.client import until
from tests.support.linux import require_linux
from tests.support.processes import PATIENCE_S, thread_states, wait_until
from zmqchat.errors import StartError
from zmqchat.mesh.forwarder import ForwarderProxy, accepts_subscribers
from zmqchat.mesh.keys import NO_KEYS, Keys
from zmqchat.mesh.zeromq import ForwardedBus

_PROGRAM = """
import signal
from zmqchat.mesh.forwarder import ForwarderProxy
forwarder = ForwarderProxy("tcp://127.0.0.1:0", "tcp://127.0.0.1:0")
forwarder.bind()
for number in (signal.SIGTERM, signal.SIGINT):
    signal.signal(number, lambda *_: forwarder.stop())
print("ready", flush=True)
forwarder.run()
print("stopped", flush=True)
"""


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_a_signal_ends_a_forwarder_process(number: signal.Signals) -> None:
    """A handler that calls `stop` ends `run` at once, and the process with it."""
    with subprocess.Popen([sys.executable, "-c", _PROGRAM], stdout=subprocess.PIPE) as process:
        assert process.stdout is not None
        assert process.stdout.readline() == b"ready\n"
        process.send_signal(number)
        process.send_signal(number)  # twice does no harm
        assert process.stdout.read() == b"stopped\n"
        assert process.wait(PATIENCE_S) == 0


@pytest.mark.long
def test_signal_to_a_suspended_forwarder_ends_it_on_resume() -> None:
    for _ in range(8):  # which thread takes the signal is up to the kernel
        with subprocess.Popen([sys.executable, "-c", _PROGRAM], stdout=subprocess.PIPE) as process:
            assert process.stdout is not None
            assert process.stdout.readline() == b"ready\n"
            _await_threads(process.pid, "SSSS")  # main, proxy, and libzmq's two
            process.send_signal(signal.SIGSTOP)
            _await_threads(process.pid, "TTTT")
            process.send_signal(signal.SIGTERM)
            process.send_signal(signal.SIGCONT)
            try:
                assert process.wait(PATIENCE_S) == 0
            finally:
                process.kill()


def _await_threads(pid: int, states: str) -> None:
    """Wait until the threads of a process are in these states."""
    seen = functools.partial(thread_states, pid)
    wait_until(lambda: seen() == states, f"threads in the states {states}", state=seen)


def test_stop_before_run_is_not_lost() -> None:
    forwarder = ForwarderProxy(ANY_PORT, ANY_PORT)
    forwarder.bind()
    forwarder.stop()
    thread = threading.Thread(target=forwarder.run)
    thread.start()
    thread.join(PATIENCE_S)
    assert not thread.is_alive()


def test_supervisor_hears_ready_once_and_heartbeats_repeatedly(monkeypatch) -> None:
    require_linux()
    zmqchat.process._ready.set()  # ends the startup heartbeats of an earlier test's command
    name = f"zmqchat-test-{uuid.uuid4()}"
    monkeypatch.setenv("NOTIFY_SOCKET", f"@{name}")
    monkeypatch.setattr("zmqchat.mesh.forwarder.WAKE_INTERVAL_S", 0.01)
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as supervisor:
        supervisor.bind(f"\0{name}")
        supervisor.settimeout(PATIENCE_S)
        with running_forwarder():
            states = [supervisor.recv(100) for _ in range(3)]
    assert states == [b"READY=1", b"WATCHDOG=1", b"WATCHDOG=1"]


def test_run_returns_only_after_its_thread_has_ended(monkeypatch) -> None:
    run_proxy, has_returned, threads = ForwarderProxy._run_proxy, threading.Event(), []

    def end_late(forwarder: ForwarderProxy) -> None:
        threads.append(threading.current_thread())
        run_proxy(forwarder)
        has_returned.wait(0.2)

    monkeypatch.setattr(ForwarderProxy, "_run_proxy", end_late)
    forwarder = ForwarderProxy(ANY_PORT, ANY_PORT)
    forwarder.bind()
    forwarder.stop()
    forwarder.run()
    assert [thread.is_alive() for thread in threads] == [False]
    has_returned.set()


def test_failure_of_the_proxy_ends_run_with_its_error(monkeypatch) -> None:
    def fail(*_sockets: zmq.SyncSocket) -> None:
        raise zmq.ZMQError(zmq.EFAULT)

    monkeypatch.setattr(zmq, "proxy", fail)
    forwarder = ForwarderProxy(ANY_PORT, ANY_PORT)
    forwarder.bind()
    with pytest.raises(zmq.ZMQError):
        forwarder.run()


def test_only_the_xpub_accepts_subscribers_and_only_with_a_key() -> None:
    with running_forwarder() as plain, running_forwarder(keys=KEYS) as locked:
        assert accepts_subscribers(plain.xpub, NO_KEYS, PATIENCE_S)
        assert not accepts_subscribers(plain.xsub, NO_KEYS, PATIENCE_S)
        assert accepts_subscribers(locked.xpub, KEYS, PATIENCE_S)
        assert not accepts_subscribers(locked.xpub, NO_KEYS, PATIENCE_S)


@pytest.mark.parametrize("taken", ["xsub", "xpub"])
def test_a_taken_endpoint_is_a_start_error_and_leaves_nothing_open(taken: str) -> None:
    """The text names the endpoint, and the other endpoint is free again."""
    with raw_socket(zmq.PUB) as other:
        endpoints = {"xsub": ANY_PORT, "xpub": ANY_PORT, taken: bind_anywhere(other)}
        refused = ForwarderProxy(endpoints["xsub"], endpoints["xpub"], KEYS)
        with pytest.raises(
            StartError, match=f"cannot listen on {endpoints[taken]}: the port is in use"
        ):
            refused.bind()
    with running_forwarder(refused.xsub, refused.xpub) as forwarder:
        assert (forwarder.xsub, forwarder.xpub) != (ANY_PORT, ANY_PORT)


async def test_nodes_reconnect_to_a_restarted_forwarder() -> None:
    with running_forwarder() as forwarder:
        endpoints = forwarder.xsub, forwarder.xpub
        mesh = Mesh(lambda codec: ForwardedBus(codec, [endpoints]), _no_strangers)
        a, b = mesh.join(1).start(), mesh.join(2).start()
        await mesh.meet(a, b)
        assert a.sink.forwarders == [True]
    await until(
        "the loss to be told",
        lambda: a.sink.forwarders == [True, False],
        lambda: a.sink.forwarders,
    )
    with running_forwarder(*endpoints):
        await mesh.meet(a, b)
        assert a.sink.forwarders == [True, False, True]
        a.bus.publish_chat(chat(1))
        await b.gets_chat(a, 1)
        assert (a.bus.counts.broken_links, b.bus.counts.broken_links) == (0, 0)
        mesh.close()


@pytest.mark.parametrize("keys", [NO_KEYS, KEYS], ids=["open", "with keys"])
@pytest.mark.long
async def test_one_of_two_forwarders_is_enough(keys: Keys) -> None:
    """A lost node is reported; a lost forwarder is not while the other one works."""

    def lost_nodes(node: Node) -> list[int]:
        return [number for number, up, _ in node.sink.links if not up]

    with running_forwarder(keys=keys) as first:
        with running_forwarder(keys=keys) as second:
            both = [(one.xsub, one.xpub) for one in (first, second)]
            mesh = Mesh(lambda codec: ForwardedBus(codec, both, keys), _no_strangers, copies=2)
            a, b, c = (mesh.join(number).start() for number in (1, 2, 3))
            await mesh.meet(a, b, c)
        await asyncio.sleep(0.2)  # a loss is reported within milliseconds
        assert a.sink.forwarders == [True]
        assert lost_nodes(a) == []
        c.bus.close()
        await until("the loss of c", lambda: bool(lost_nodes(a)), lambda: a.sink.links)
    await until(
        "the loss to be told",
        lambda: a.sink.forwarders == [True, False],
        lambda: a.sink.forwarders,
    )
    await asyncio.sleep(0.2)
    assert lost_nodes(a) == [3]
    mesh.close()


def _no_strangers() -> Stranger:
    raise AssertionError("nobody asked for one")


async def test_oversized_frame_disconnects_only_its_sender() -> None:
    with running_forwarder() as forwarder:
        endpoints = forwarder.xsub, forwarder.xpub
        mesh = Mesh(lambda codec: ForwardedBus(codec, [endpoints]), _no_strangers)
        a, b = mesh.join(1).start(), mesh.join(2).start()
        await mesh.meet(a, b)
        with raw_socket(zmq.PUB) as publisher, raw_socket(zmq.XSUB) as subscriber:
            await _lose_by_size(publisher, forwarder.xsub)
            await _lose_by_size(subscriber, forwarder.xpub)
        a.bus.publish_chat(chat(1))
        await b.gets_chat(a, 1)
        assert b.bus.counts.broken_links == 0
        assert not b.bus.counts.dropped
        mesh.close()


async def _lose_by_size(stranger: zmq.SyncSocket, endpoint: str) -> None:
    stranger.connect(endpoint)
    with watching_losses(stranger) as lost:

        def cut() -> bool:
            stranger.send(HUGE)
            return lost()

        await until("the cut", cut, lambda: endpoint)


async def test_only_the_first_message_part_can_subscribe() -> None:
    with (
        running_forwarder() as forwarder,
        raw_socket(zmq.XPUB) as publisher,
        raw_socket(zmq.XSUB) as subscriber,
    ):
        publisher.connect(forwarder.xsub)
        subscriber.connect(forwarder.xpub)
        subscriber.send_multipart([b"m/", b"\x01evil/"])
        subscriber.send(b"\x01good/")
        heard: list[bytes] = []
        async with asyncio.timeout(PATIENCE_S):
            while b"\x01good/" not in heard:
                while publisher.poll(0):
                    heard.append(publisher.recv())
                await asyncio.sleep(0.01)
        publisher.send(b"evil/ 1")
        publisher.send(b"good/ 1")
        assert subscriber.poll(5000)
        assert subscriber.recv() == b"good/ 1"
