"""A forwarder: passes frames from all publishers to all subscribers.

Nodes publish to its XSUB and subscribe to its XPUB. Subscriptions are forwarded to the publishers,
which then send only frames that have a subscriber. Frames are not decoded: nodes count and drop
invalid ones. A frame over MAXMSGSIZE closes the sender's connection.

libzmq's proxy copies the frames. It runs in a separate thread, because only terminating its context
stops it, and that call blocks until both sockets are closed.
"""

import contextlib
import queue
import signal
import threading

import zmq
from zmq.utils.monitor import recv_monitor_message

from zmqchat.errors import StartError
from zmqchat.mesh.authenticator import Authenticator
from zmqchat.mesh.bus import BusCounts
from zmqchat.mesh.host_names import is_ipv6
from zmqchat.mesh.keys import NO_KEYS, Keys
from zmqchat.mesh.peer_log import PeerLog
from zmqchat.mesh.socket_options import bind, open_socket
from zmqchat.process import notify_supervisor

WAKE_INTERVAL_S = 1.0  # maximum delay before a signal is noticed


class ForwarderProxy:
    """An XSUB/XPUB proxy. Call `bind`, then `run`; it cannot be restarted after `stop`.

    ``xsub`` and ``xpub`` are ``tcp://host:port``. Port 0 chooses a free port; after `bind` the
    attributes contain the actual endpoints. If ``keys`` is set, nodes need a mesh key to connect.
    """

    def __init__(
        self, xsub: str, xpub: str, keys: Keys = NO_KEYS, peer_log: PeerLog | None = None
    ) -> None:
        self._peer_log = peer_log
        self.xsub = xsub
        self.xpub = xpub
        self.counts = BusCounts()
        self._keys = keys
        self._authenticator: Authenticator | None = None
        # Unlike an Event, a SimpleQueue is reentrant and safe to use from a signal handler.
        self._stop_queue: queue.SimpleQueue[Exception | None] = queue.SimpleQueue()

    def bind(self) -> None:
        """Bind both endpoints; if one fails, release everything and raise `StartError`."""
        self._context: zmq.SyncContext = zmq.Context()
        self._frontend = open_socket(self._context, zmq.XSUB)
        self._backend = open_socket(self._context, zmq.XPUB)
        sockets = (self._frontend, self._backend)
        if self._keys or self._peer_log:
            on_event = self._peer_log.on_event if self._peer_log else lambda *_: None
            self._authenticator = Authenticator(
                self._context, self._keys, self.counts, *sockets, on_event=on_event
            )
        try:
            self.xsub = bind(self._frontend, self.xsub)
            self.xpub = bind(self._backend, self.xpub)
        except StartError:
            self._close_authenticator()
            self._context.destroy(linger=0)
            raise

    def run(self) -> None:
        """Forward frames until `stop` is called, then spend up to a second sending queued ones."""
        proxy = threading.Thread(target=self._run_proxy, name="forwarder")
        proxy.start()
        failure = self._wait_for_stop()
        self._close_authenticator()
        self._context.term()
        proxy.join()
        if failure is not None:
            raise failure

    def stop(self) -> None:
        """Make `run` return, even if it has not started yet. Thread-safe and signal-safe."""
        self._stop_queue.put(None)

    def _wait_for_stop(self) -> Exception | None:
        """Wait until `stop` is called or the proxy fails.

        The wait is interrupted regularly. Otherwise a signal that arrives just before this thread
        goes to sleep would not wake it, and the signal handler would never run.
        """
        notify_supervisor("READY=1")
        while True:
            notify_supervisor("WATCHDOG=1")
            if self._peer_log:
                self._peer_log.write()
            with contextlib.suppress(queue.Empty):
                return self._stop_queue.get(timeout=WAKE_INTERVAL_S)

    def _close_authenticator(self) -> None:
        if self._authenticator is not None:
            self._authenticator.close()

    def _run_proxy(self) -> None:
        # After a SIGSTOP any thread may receive a signal. A signal sent to this thread would not
        # wake the main thread, which runs the handlers.
        signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
        try:
            zmq.proxy(self._frontend, self._backend)
        except zmq.ContextTerminated:
            pass
        except zmq.ZMQError as error:
            self._stop_queue.put(error)
        finally:
            self._frontend.close()
            self._backend.close()


def accepts_subscribers(endpoint: str, keys: Keys, timeout_s: float) -> bool:
    """Whether this is a forwarder's ``xpub``, and it shares a key with ``keys``. Blocking."""
    outcomes = zmq.EVENT_HANDSHAKE_SUCCEEDED | zmq.EVENT_DISCONNECTED
    for server_key_index in range(len(keys) or 1):
        with (
            zmq.Context() as context,
            open_socket(context, zmq.SUB) as socket,
            socket.get_monitor_socket(outcomes) as monitor,
        ):
            if keys:
                keys.configure_client(socket, server_key_index)
            socket.setsockopt(zmq.IPV6, is_ipv6(endpoint))
            socket.connect(endpoint)
            has_outcome = monitor.poll(round(timeout_s * 1000))
            socket.disable_monitor()  # an event without a reader would block ZeroMQ's thread
            outcome = recv_monitor_message(monitor)["event"] if has_outcome else None
        if outcome == zmq.EVENT_HANDSHAKE_SUCCEEDED:
            return True
    return False
