"""The ZAP authenticator: accepts only peers that have a mesh key.

After a CURVE handshake, libzmq sends a ZAP request (ZeroMQ RFC 27) with the client's public key to
``inproc://zeromq.zap.01``. The reply is 200 for a mesh key and 300 for any other key. Status 400 is
avoided because it would close a legitimate peer's link permanently; after a 300 the peer retries,
and is accepted once both sides have the same key. Invalid requests get no reply, so the handshake
times out, which has the same effect as a 300.

Clients that use the wrong server key or do not use CURVE fail earlier, and only the socket monitor
reports them. The monitor identifies connections by file descriptor, so the peer's address is looked
up as soon as it connects. If the connection has already closed, the address is unknown.

The authenticator runs in its own thread, so that a busy event loop cannot delay connections.
Rejected connections are counted and logged.
"""

from __future__ import annotations

import logging
import signal
import socket as sockets
import threading
from collections.abc import Callable

import zmq

from zmqchat.log import RateLimitedLog
from zmqchat.mesh.bus import NO_KEY, UNFINISHED, WRONG_KEY, BusCounts
from zmqchat.mesh.keys import ZAP_DOMAIN, Keys
from zmqchat.mesh.links import EVENT, open_monitor

log = logging.getLogger(__name__)

ZAP_ENDPOINT = "inproc://zeromq.zap.01"

_REASONS = {
    NO_KEY: "rejected a connection without a mesh key",
    WRONG_KEY: "rejected a connection with an unknown mesh key",
}

_ZAP_VERSION = b"1.0"
_ZAP_FIELDS = 8  # message parts that precede the credentials, including the ROUTER envelope
_WATCHED = (
    zmq.Event.ACCEPTED
    | zmq.Event.DISCONNECTED
    | zmq.Event.HANDSHAKE_SUCCEEDED
    | zmq.Event.HANDSHAKE_FAILED_NO_DETAIL
    | zmq.Event.HANDSHAKE_FAILED_PROTOCOL
)


class Authenticator:
    """Authenticates peers of the ``guarded`` sockets. Create it before binding them.

    ``connected`` is called in the authenticator's thread for every accepted peer.
    """

    def __init__(
        self,
        context: zmq.SyncContext,
        keys: Keys,
        counts: BusCounts,
        *guarded: zmq.SyncSocket,
        connected: Callable[[], None] = lambda: None,
    ) -> None:
        self._connected = connected
        self._known = keys.public
        self._counts = counts
        self._reports = RateLimitedLog(log)
        self._zap: zmq.SyncSocket = context.socket(zmq.ROUTER)
        self._zap.bind(ZAP_ENDPOINT)
        stop = f"inproc://authenticator-{id(self)}"
        self._stopped: zmq.SyncSocket = context.socket(zmq.PAIR)
        self._stopped.bind(stop)
        self._stop: zmq.SyncSocket = context.socket(zmq.PAIR)
        self._stop.connect(stop)
        self._watches = {}
        for socket in guarded:
            keys.serve(socket)
            self._watches[open_monitor(socket, _WATCHED)] = _Watch(socket)
        self._thread = threading.Thread(target=self._run, name="authenticator")
        self._thread.start()

    def close(self) -> None:
        """Stop accepting new peers. Call this before closing the sockets."""
        self._stop.send(b"")
        self._thread.join()
        for monitor, watch in self._watches.items():
            if not watch.socket.closed:
                watch.socket.monitor(None, 0)
            monitor.close()
        for socket in (self._zap, self._stop, self._stopped):
            socket.close(linger=0)

    def _run(self) -> None:
        # Leave signal handling to the main thread; see `ForwarderProxy._run_proxy`.
        signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
        poller = zmq.Poller()
        for socket in (self._zap, self._stopped, *self._watches):
            poller.register(socket, zmq.POLLIN)
        while True:
            for socket, _ in poller.poll():
                if socket is self._stopped:
                    return
                parts = socket.recv_multipart()
                if socket is self._zap:
                    self._on_request(parts)
                else:
                    self._on_event(self._watches[socket], parts)

    # -- after a successful handshake -----------------------------------------------------------

    def _on_request(self, parts: list[bytes]) -> None:
        if len(parts) < _ZAP_FIELDS:
            return
        sender, empty, version, number, domain, address, _, mechanism, *credentials = parts
        if (empty, version, domain, mechanism) != (b"", _ZAP_VERSION, ZAP_DOMAIN, b"CURVE"):
            return
        known = len(credentials) == 1 and credentials[0] in self._known
        if not known:
            self._refuse(WRONG_KEY, address.decode(errors="replace"))
        status = (b"200", b"OK") if known else (b"300", b"unknown key")
        self._zap.send_multipart([sender, b"", _ZAP_VERSION, number, *status, b"", b""])

    # -- failed handshakes ----------------------------------------------------------------------

    def _on_event(self, watch: _Watch, parts: list[bytes]) -> None:
        event, value = EVENT.unpack(parts[0])
        match event:
            case zmq.Event.ACCEPTED:
                watch.addresses[value] = _peer_address(value, parts[1].decode())
            case zmq.Event.HANDSHAKE_SUCCEEDED:
                self._connected()
            case zmq.Event.HANDSHAKE_FAILED_NO_DETAIL:
                self._counts.refused[UNFINISHED] += 1
            case zmq.Event.HANDSHAKE_FAILED_PROTOCOL:
                watch.failed = (
                    NO_KEY if value == zmq.PROTOCOL_ERROR_ZMTP_MECHANISM_MISMATCH else WRONG_KEY
                )
            case zmq.Event.DISCONNECTED:
                # This event directly follows the failure, as libzmq has a single I/O thread.
                address = (
                    watch.addresses.pop(value, None) or f"unknown address on {parts[1].decode()}"
                )
                if watch.failed is not None:
                    self._refuse(watch.failed, address)
                    watch.failed = None

    def _refuse(self, reason: str, address: str) -> None:
        self._counts.refused[reason] += 1
        self._reports.warn(_REASONS[reason], address)


class _Watch:
    """The connections of one socket, as reported by its monitor."""

    def __init__(self, socket: zmq.SyncSocket) -> None:
        self.socket = socket
        self.addresses: dict[int, str | None] = {}  # file descriptor -> peer address
        self.failed: str | None = None  # handshake failure to report at the next DISCONNECTED


def _peer_address(descriptor: int, endpoint: str) -> str | None:
    """Return the peer's address, or None if the connection is already closed.

    The descriptor may have been reused, so the local port is checked against the endpoint.
    """
    try:
        connection = sockets.socket(fileno=descriptor)
    except OSError:
        return None
    try:
        local, remote = connection.getsockname(), connection.getpeername()
    except OSError:
        return None
    finally:
        connection.detach()  # libzmq closes it
    return str(remote[0]) if str(local[1]) == endpoint.rpartition(":")[2] else None
