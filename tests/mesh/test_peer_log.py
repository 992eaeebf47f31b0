"""The forwarder's log: its rules in simulated time, and libzmq's events on real sockets."""

import contextlib
import logging
import socket

import pytest
import zmq

from tests.mesh.buses import KEYS, running_forwarder
from tests.support.processes import PATIENCE_S, wait_until
from zmqchat.mesh.keys import NO_KEYS, Keys
from zmqchat.mesh.links import open_monitor
from zmqchat.mesh.peer_log import BURST_LINES, PeerLog
from zmqchat.mesh.socket_options import open_socket

BOTH = (zmq.XSUB, zmq.XPUB)


@pytest.fixture(autouse=True)
def _show_info(caplog):
    caplog.set_level(logging.INFO, "zmqchat.forwarder")


class Forwarder:
    """Feeds a log with the events of one machine's connections."""

    def __init__(self):
        self.now = 0
        self.log = PeerLog(lambda: self.now)

    def connect(self, descriptors, ports=BOTH, outcome=zmq.Event.HANDSHAKE_SUCCEEDED):
        for port in ports:
            for descriptor in descriptors:
                self.log.on_event(port, zmq.Event.ACCEPTED, descriptor, "10.0.0.1")
                if outcome:
                    self.log.on_event(port, outcome, 0, None)
                if outcome != zmq.Event.HANDSHAKE_SUCCEEDED:
                    self.close([descriptor], [port])

    def close(self, descriptors, ports=BOTH):
        for port in ports:
            for descriptor in descriptors:
                self.log.on_event(port, zmq.Event.DISCONNECTED, descriptor, None)

    def wait(self, seconds):
        for _ in range(seconds):
            self.now += 1
            self.log.write()


def test_a_machine_gets_one_line_per_change(caplog):
    forwarder = Forwarder()
    for act, descriptors in (
        (forwarder.connect, (1, 2)),
        (forwarder.connect, (3, 4)),
        (forwarder.close, (1, 2, 3, 4)),
    ):
        act(descriptors)
        forwarder.wait(5)
    forwarder.connect((1, 2), [zmq.XPUB])
    forwarder.wait(3600)
    assert caplog.messages == [
        "10.0.0.1 is connected, with 1 node",
        "10.0.0.1 is connected, with 2 nodes",
        "10.0.0.1 has left",
        "10.0.0.1 is connected only to xpub; check xsub in its nodes.yaml, and the firewall",
    ]


def test_port_checks_and_probes_are_not_logged(caplog):
    forwarder = Forwarder()
    for _ in range(100):
        forwarder.connect([1], outcome=zmq.Event.HANDSHAKE_FAILED_NO_DETAIL)
        forwarder.connect([2])
        forwarder.wait(1)
        forwarder.close([2])
    forwarder.wait(5)
    assert caplog.messages == []


def test_a_flapping_peer_gets_a_line_per_minute_and_its_last_state(caplog):
    forwarder = Forwarder()
    for _ in range(360):
        forwarder.connect((1, 2))
        forwarder.wait(7)
        forwarder.close((1, 2))
        forwarder.wait(3)
    assert len(caplog.messages) <= 60 + BURST_LINES
    assert "changes that were not logged" in caplog.messages[-1]
    forwarder.connect((1, 2))
    forwarder.wait(65)
    assert caplog.messages[-1].startswith("10.0.0.1 is connected")


def test_swapped_endpoints_get_a_line_per_minute(caplog):
    forwarder = Forwarder()
    for _ in range(600):
        forwarder.connect([1], outcome=None)
        forwarder.wait(1)
    assert len(caplog.messages) == 10
    assert all("xsub and xpub swapped" in line for line in caplog.messages)


def running(keys):
    return running_forwarder(keys=keys, peer_log=PeerLog())


def knock_until(text, caplog, keys, endpoints):
    """Connect again and again, as a node does: only the side that closes first learns the cause."""

    def knock():
        with zmq.Context() as context, contextlib.ExitStack() as stack:
            monitors = []
            for kind, endpoint in endpoints.items():
                peer = stack.enter_context(open_socket(context, kind))
                if keys:
                    keys.configure_client(peer, 0)
                monitors.append(stack.enter_context(open_monitor(peer, zmq.Event.DISCONNECTED)))
                stack.callback(peer.monitor, None, 0)
                peer.connect(endpoint)
            assert all(monitor.poll(PATIENCE_S * 1000) for monitor in monitors)
        return text in caplog.text

    wait_until(knock, text, state=lambda: caplog.text)


@pytest.mark.parametrize("keys", [NO_KEYS, KEYS], ids=["open", "with keys"])
def test_libzmq_reveals_swapped_endpoints(caplog, keys):
    with running(keys) as proxy:
        knock_until("swapped", caplog, keys, {zmq.PUB: proxy.xpub, zmq.SUB: proxy.xsub})


def test_real_port_checks_are_counted_but_not_logged(caplog):
    with running(NO_KEYS) as proxy:
        for endpoint in (proxy.xsub, proxy.xpub) * 10:
            socket.create_connection(("127.0.0.1", int(endpoint.rpartition(":")[2]))).close()
        refused = proxy.counts.refused
        wait_until(lambda: sum(refused.values()) == 20, "all checks", state=lambda: refused)
        proxy._peer_log.write()
    assert caplog.messages == []


def test_a_forwarder_without_a_key_says_so(caplog):
    with running(NO_KEYS) as proxy:
        knock_until("this process has none", caplog, KEYS, {zmq.SUB: proxy.xpub})


def test_a_rejected_key_is_no_swap(caplog):
    """The node knows the forwarder's key, but presents a newer one."""
    with running(Keys(["ab" * 32])) as proxy, zmq.Context() as context:
        for kind, endpoint in ((zmq.PUB, proxy.xsub), (zmq.SUB, proxy.xpub)):
            with open_socket(context, kind) as peer:
                Keys(["cd" * 32, "ab" * 32]).configure_client(peer, 1)
                peer.connect(endpoint)
                wanted = sum(proxy.counts.refused.values()) + 2
                refused = proxy.counts.refused
                wait_until(lambda: sum(refused.values()) >= wanted, "a retry", state=refused.copy)  # noqa: B023
        proxy._peer_log.write()
    assert "unknown mesh key" in caplog.text
    assert "swapped" not in caplog.text
