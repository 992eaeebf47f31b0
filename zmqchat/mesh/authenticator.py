"""Uses the ZeroMQ Authentication Protocol (ZAP) to reject peers that have no valid mesh key.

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

import logging
import signal
import socket as os_socket
import threading
from collections.abc import Callable

import zmq

from zmqchat.log import RateLimitedLog
from zmqchat.mesh.bus import HANDSHAKE_INCOMPLETE, NO_KEY, WRONG_KEY, BusCounts
from zmqchat.mesh.keys import ZAP_DOMAIN, Keys
from zmqchat.mesh.links import EVENT, open_monitor

log = logging.getLogger(__name__)

ZAP_ENDPOINT = "inproc://zeromq.zap.01"

_UNEXPECTED_KEY = "rejected a connection with a mesh key, because this process has none"
_REJECTION_MESSAGES = {
    NO_KEY: "rejected a connection without a mesh key",
    WRONG_KEY: "rejected a connection with an unknown mesh key",
}

_ZAP_VERSION = b"1.0"
_ZAP_FIELDS = 8  # message parts that precede the credentials, including the ROUTER envelope
_MONITORED_EVENTS = (
    zmq.Event.ACCEPTED
    | zmq.Event.DISCONNECTED
    | zmq.Event.HANDSHAKE_SUCCEEDED
    | zmq.Event.HANDSHAKE_FAILED_NO_DETAIL
    | zmq.Event.HANDSHAKE_FAILED_PROTOCOL
    | zmq.Event.HANDSHAKE_FAILED_AUTH
)


class Authenticator:
    """Authenticates the peers that connect to ``server_sockets``. Create it before binding them.

    ``on_event`` is called in the authenticator's thread for every event of their monitors, with the
    socket's type, the event, its value, and the address of a new peer. Without ``keys``, the
    authenticator only reports these, and admits every peer.
    """

    def __init__(
        self,
        context: zmq.SyncContext,
        keys: Keys,
        counts: BusCounts,
        *server_sockets: zmq.SyncSocket,
        on_event: Callable[[zmq.SocketType, int, int, str | None], None] = lambda *_: None,
    ) -> None:
        self._report_event = on_event
        self._allowed_keys = keys.public
        self._counts = counts
        self._throttled_log = RateLimitedLog(log)
        self._zap: zmq.SyncSocket = context.socket(zmq.ROUTER)
        self._zap.bind(ZAP_ENDPOINT)
        stop_endpoint = f"inproc://authenticator-{id(self)}"
        self._stop_receiver: zmq.SyncSocket = context.socket(zmq.PAIR)
        self._stop_receiver.bind(stop_endpoint)
        self._stop_sender: zmq.SyncSocket = context.socket(zmq.PAIR)
        self._stop_sender.connect(stop_endpoint)
        self._monitors = {}
        for socket in server_sockets:
            if keys:
                keys.configure_server(socket)
            self._monitors[open_monitor(socket, _MONITORED_EVENTS)] = _MonitorState(socket)
        self._thread = threading.Thread(target=self._run, name="authenticator")
        self._thread.start()

    def close(self) -> None:
        """Stop accepting new peers. Call this before closing the sockets."""
        self._stop_sender.send(b"")
        self._thread.join()
        for monitor, state in self._monitors.items():
            if not state.socket.closed:
                state.socket.monitor(None, 0)
            monitor.close()
        for socket in (self._zap, self._stop_sender, self._stop_receiver):
            socket.close(linger=0)

    def _run(self) -> None:
        # Leave signal handling to the main thread; see `ForwarderProxy._run_proxy`.
        signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
        poller = zmq.Poller()
        for socket in (self._zap, self._stop_receiver, *self._monitors):
            poller.register(socket, zmq.POLLIN)
        while True:
            for socket, _ in poller.poll():
                if socket is self._stop_receiver:
                    return
                parts = socket.recv_multipart()
                if socket is self._zap:
                    self._on_request(parts)
                else:
                    self._on_event(self._monitors[socket], parts)

    # ZAP requests, which follow a successful CURVE handshake.

    def _on_request(self, parts: list[bytes]) -> None:
        if len(parts) < _ZAP_FIELDS:
            return
        sender, empty, version, request_id, domain, address, _, mechanism, *credentials = parts
        if (empty, version, domain, mechanism) != (b"", _ZAP_VERSION, ZAP_DOMAIN, b"CURVE"):
            return
        is_allowed = len(credentials) == 1 and credentials[0] in self._allowed_keys
        if not is_allowed:
            self._record_rejection(WRONG_KEY, address.decode(errors="replace"))
        status = (b"200", b"OK") if is_allowed else (b"300", b"unknown key")
        self._zap.send_multipart([sender, b"", _ZAP_VERSION, request_id, *status, b"", b""])

    # Monitor events, which report new peers and failed handshakes.

    def _on_event(self, state: _MonitorState, parts: list[bytes]) -> None:
        event, value = EVENT.unpack(parts[0])
        match event:
            case zmq.Event.ACCEPTED:
                state.addresses[value] = _peer_address(value, parts[1].decode())
            case zmq.Event.HANDSHAKE_FAILED_NO_DETAIL:
                self._counts.refused[HANDSHAKE_INCOMPLETE] += 1
            case zmq.Event.HANDSHAKE_FAILED_PROTOCOL:
                state.failure = (
                    NO_KEY if value == zmq.PROTOCOL_ERROR_ZMTP_MECHANISM_MISMATCH else WRONG_KEY
                )
            case zmq.Event.DISCONNECTED:
                # This event directly follows the failure, as libzmq has a single I/O thread.
                address = (
                    state.addresses.pop(value, None) or f"unknown address on {parts[1].decode()}"
                )
                if state.failure is not None:
                    self._record_rejection(state.failure, address)
                    state.failure = None
        accepted = state.addresses[value] if event == zmq.Event.ACCEPTED else None
        self._report_event(state.kind, event, value, accepted)

    def _record_rejection(self, reason: str, address: str) -> None:
        self._counts.refused[reason] += 1
        if self._allowed_keys:
            self._throttled_log.warn(_REJECTION_MESSAGES[reason], address)
        elif reason == NO_KEY:  # which stands for any other mechanism
            self._throttled_log.warn(_UNEXPECTED_KEY, address)


class _MonitorState:
    """The connections of one socket, as reported by its monitor."""

    def __init__(self, socket: zmq.SyncSocket) -> None:
        self.socket = socket
        self.kind = zmq.SocketType(int(socket.type))
        self.addresses: dict[int, str | None] = {}  # file descriptor -> peer address
        self.failure: str | None = None  # handshake failure to report at the next DISCONNECTED


def _peer_address(descriptor: int, endpoint: str) -> str | None:
    """Return the peer's address, or None if the connection is already closed.

    The descriptor may have been reused, so the local port is checked against the endpoint.
    """
    try:
        connection = os_socket.socket(fileno=descriptor)
    except OSError:
        return None
    try:
        local, remote = connection.getsockname(), connection.getpeername()
    except OSError:
        return None
    finally:
        connection.detach()  # libzmq closes it
    return str(remote[0]) if str(local[1]) == endpoint.rpartition(":")[2] else None
