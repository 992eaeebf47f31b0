"""Connects a socket to its peers, and reconnects links that libzmq has abandoned.

libzmq reconnects after a lost connection, but not after a protocol error. In that case it silently
closes the connection permanently, and ignores further connect() calls for the same endpoint. Its
monitor emits these events (observed with 4.3.5):

====================================  ==========================================================
port closed, or host silent           CONNECT_DELAYED, CLOSED, CONNECT_RETRIED, repeatedly
connected                             CONNECT_DELAYED, CONNECTED, HANDSHAKE_SUCCEEDED
peer gone, or heartbeat timeout       DISCONNECTED, CONNECT_RETRIED
peer accepts and sends nothing,       HANDSHAKE_FAILED_NO_DETAIL, DISCONNECTED, CONNECT_RETRIED
or closes during the handshake
peer speaks no ZMTP, or wants         HANDSHAKE_FAILED_PROTOCOL, DISCONNECTED, **silence**
another security mechanism
peer's socket is of the wrong type    DISCONNECTED, **silence**
a frame exceeds MAXMSGSIZE            DISCONNECTED, **silence**
we disconnected                       nothing
====================================  ==========================================================

CONNECT_RETRIED normally follows a loss immediately. If neither CONNECT_RETRIED nor
HANDSHAKE_SUCCEEDED follows a DISCONNECTED within `ABANDONED_AFTER_S`, libzmq has abandoned the
link. This module then reconnects the link, which counts as broken until a handshake succeeds. A
connected but silent link is left alone: libzmq's heartbeats detect dead connections, and
`cluster.members` decides whether the node is alive.

A CONNECT_RETRIED with no preceding DISCONNECTED indicates a failed connect(). If the link was up
earlier, `is_port_closed` looks for the reason. Only a closed port shows that the process has ended:
it may still run on a host that does not answer.

A DISCONNECTED on a link that is not up indicates a failed handshake. During a key rotation the peer
may be using the other mesh key; `ServerKeys` decides when to try it.

libzmq is only given IP addresses; `HostResolver` resolves host names.
"""

import asyncio
import enum
import errno
import functools
import itertools
import logging
import struct
from collections.abc import Callable, Iterable

import zmq

from zmqchat.log import RateLimitedLog
from zmqchat.mesh.bus import BusCounts
from zmqchat.mesh.closed_port import is_port_closed
from zmqchat.mesh.host_names import HostResolver, is_ipv6
from zmqchat.mesh.keys import NO_KEYS, Keys, ServerKeys
from zmqchat.mesh.receiving import SocketReader

log = logging.getLogger(__name__)

ABANDONED_AFTER_S = 0.5

EVENT = struct.Struct("=HI")  # first part of a monitor message: event and value
_MONITORED_EVENTS = (
    zmq.Event.DISCONNECTED | zmq.Event.CONNECT_RETRIED | zmq.Event.HANDSHAKE_SUCCEEDED
)
_monitor_numbers = itertools.count(1)


class LinkState(enum.Enum):
    """The state of a connection."""

    UP = "up"
    LOST = "lost"
    REFUSED = "refused"  # lost, and the port is closed now


# Valid state transitions. None stands for a link that has never been up.
_TRANSITIONS: dict[LinkState | None, frozenset[LinkState]] = {
    None: frozenset({LinkState.UP}),
    LinkState.UP: frozenset({LinkState.LOST}),
    LinkState.LOST: frozenset({LinkState.REFUSED, LinkState.UP}),
    LinkState.REFUSED: frozenset({LinkState.UP}),
}


class Links:
    """Connects one socket to endpoints and keeps it connected.

    ``on_socket_call`` is called after every operation on the socket, to schedule another read.
    ``on_change`` is called with the unresolved endpoint when its link first comes up, and on every
    later state change.
    """

    def __init__(
        self,
        socket: zmq.SyncSocket,
        counts: BusCounts,
        on_socket_call: Callable[[], None],
        on_change: Callable[[str, LinkState], None],
        resolver: HostResolver,
        keys: Keys = NO_KEYS,
    ) -> None:
        self.socket = socket
        self._counts = counts
        self._on_socket_call = on_socket_call
        self._on_change = on_change
        self._server_keys = ServerKeys(keys)
        self._throttled_log = RateLimitedLog(log)
        self._event_monitor = Monitor(socket, _MONITORED_EVENTS, self._on_event)
        self._resolver = resolver
        resolver.on_change(self._connect_resolved)
        self._requested: frozenset[str] = frozenset()  # the endpoints, before resolving
        self._resolved: dict[str, str] = {}  # resolved endpoint -> unresolved endpoint
        self._states: dict[str, LinkState] = {}  # omits links that have never been up
        self._watchdogs: dict[str, asyncio.TimerHandle] = {}
        self._port_checks: dict[str, asyncio.Task[None]] = {}
        self._broken: set[str] = set()  # links abandoned by libzmq and not yet reconnected
        self._last_lost: str | None = None  # set if the previous event was a DISCONNECTED

    def start(self) -> None:
        self._event_monitor.start()

    def set_endpoints(self, endpoints: Iterable[str]) -> None:
        """Connect to exactly these endpoints, once their host names are resolved."""
        wanted = frozenset(endpoints)
        if wanted == self._requested:
            return
        for endpoint in self._requested - wanted:
            self._resolver.forget(endpoint)
        self._requested = wanted
        self._connect_resolved()

    def _connect_resolved(self) -> None:
        resolved_endpoints: dict[str, str] = {}
        for requested in sorted(self._requested):
            if (endpoint := self._resolver.resolved(requested)) is not None:
                resolved_endpoints.setdefault(endpoint, requested)
        previous, self._resolved = self._resolved, resolved_endpoints
        for endpoint, requested in previous.items() - resolved_endpoints.items():
            if requested in self._requested:  # its host's address has changed
                self._set_state(endpoint, LinkState.LOST, requested)
            self._forget(endpoint)
            self._disconnect(endpoint)
        self._connect_all(endpoint for endpoint, _ in resolved_endpoints.items() - previous.items())

    def close(self) -> None:
        """Call this before the socket is closed."""
        for timer in self._watchdogs.values():
            timer.cancel()
        for check in self._port_checks.values():
            check.cancel()
        self._event_monitor.close()

    def _connect_all(self, endpoints: Iterable[str]) -> None:
        """Connect to these endpoints, and reconnect the links that may be abandoned.

        libzmq keeps the address of an abandoned link's freed memory, which a new link may reuse.
        Disconnecting the abandoned link would then silently close the new one, so it comes first.
        """
        abandoned = list(self._watchdogs)
        for endpoint in abandoned:
            self._cancel_watchdog(endpoint)
            self._disconnect(endpoint)
        for endpoint in {*endpoints, *abandoned}:
            self._connect(endpoint)
        self._on_socket_call()

    def _connect(self, endpoint: str) -> None:
        self._server_keys.prepare(self.socket, endpoint)
        self.socket.setsockopt(zmq.IPV6, is_ipv6(endpoint))
        try:
            self.socket.connect(endpoint)
        except zmq.ZMQError as error:
            log.warning("cannot connect to %r: %s", endpoint, zmq.strerror(error.errno or 0))

    def _disconnect(self, endpoint: str) -> None:
        try:
            self.socket.disconnect(endpoint)
        except zmq.ZMQError as error:
            # No such link: it could never be connected, or libzmq has dropped it already.
            if error.errno not in {errno.ENOENT, errno.EINVAL, errno.EPROTONOSUPPORT}:
                raise

    def _forget(self, endpoint: str) -> None:
        self._cancel_watchdog(endpoint)
        self._cancel_port_check(endpoint)
        self._broken.discard(endpoint)
        self._states.pop(endpoint, None)
        self._server_keys.forget(endpoint)

    def _on_event(self, parts: list[bytes]) -> None:
        event, _ = EVENT.unpack(parts[0])
        endpoint = parts[1].decode()
        just_lost, self._last_lost = self._last_lost, None
        if endpoint not in self._resolved:
            return
        if event == zmq.Event.DISCONNECTED:
            self._last_lost = endpoint
            self._on_lost(endpoint)
            return
        self._cancel_watchdog(endpoint)
        if event == zmq.Event.HANDSHAKE_SUCCEEDED:
            self._on_up(endpoint)
        elif just_lost != endpoint:
            self._on_connect_failed(endpoint)

    def _on_connect_failed(self, endpoint: str) -> None:
        if self._states.get(endpoint) is LinkState.LOST and endpoint not in self._port_checks:
            self._port_checks[endpoint] = asyncio.create_task(self._check_port(endpoint))

    async def _check_port(self, endpoint: str) -> None:
        is_closed = await is_port_closed(endpoint)
        del self._port_checks[endpoint]
        if is_closed:
            self._set_state(endpoint, LinkState.REFUSED, self._resolved[endpoint])

    def _cancel_port_check(self, endpoint: str) -> None:
        if (check := self._port_checks.pop(endpoint, None)) is not None:
            check.cancel()

    def _on_lost(self, endpoint: str) -> None:
        if self._states.get(endpoint) is not LinkState.UP and self._server_keys.record_failure(
            endpoint
        ):
            self._reconnect(endpoint)
        else:
            self._start_watchdog(endpoint)
        self._set_state(endpoint, LinkState.LOST, self._resolved[endpoint])

    def _on_up(self, endpoint: str) -> None:
        self._cancel_port_check(endpoint)
        self._server_keys.record_success(endpoint)
        if endpoint in self._broken:
            self._broken.remove(endpoint)
            self._counts.repaired_links += 1
        self._set_state(endpoint, LinkState.UP, self._resolved[endpoint])

    def _set_state(self, endpoint: str, state: LinkState, requested: str) -> None:
        if state in _TRANSITIONS[self._states.get(endpoint)]:
            self._states[endpoint] = state
            self._resolver.on_link(requested, connected=state is LinkState.UP)
            self._on_change(requested, state)

    def _start_watchdog(self, endpoint: str) -> None:
        self._cancel_watchdog(endpoint)
        loop = asyncio.get_running_loop()
        self._watchdogs[endpoint] = loop.call_later(ABANDONED_AFTER_S, self._on_watchdog, endpoint)

    def _cancel_watchdog(self, endpoint: str) -> None:
        if (timer := self._watchdogs.pop(endpoint, None)) is not None:
            timer.cancel()

    def _on_watchdog(self, endpoint: str) -> None:
        self._event_monitor.run()  # after a process pause, a queued event may cancel the watchdog
        if endpoint not in self._watchdogs:
            return
        for broken in self._watchdogs:  # they are reconnected together; see `_connect_all`
            self._throttled_log.warn(
                "connection closed after a ZeroMQ protocol error, reconnecting", broken
            )
            self._counts.broken_links += 1
            self._broken.add(broken)
        self._reconnect(endpoint)

    def _reconnect(self, endpoint: str) -> None:
        self._cancel_watchdog(endpoint)
        self._disconnect(endpoint)
        self._connect_all([endpoint])


class Monitor(SocketReader[list[bytes]]):
    """Passes a socket's connection events to ``handle``."""

    def __init__(
        self, socket: zmq.SyncSocket, event_mask: int, handle: Callable[[list[bytes]], None]
    ) -> None:
        self._socket = socket
        self._monitor = open_monitor(socket, event_mask)
        receive = functools.partial(self._monitor.recv_multipart, zmq.DONTWAIT)
        super().__init__(self._monitor, receive, handle)

    def close(self) -> None:
        """Call this before the socket is closed."""
        self.stop()
        # Disable monitoring first: a monitor without a reader blocks libzmq's I/O thread.
        self._socket.monitor(None, 0)
        self._monitor.close()


def open_monitor(socket: zmq.SyncSocket, event_mask: int) -> zmq.SyncSocket:
    address = f"inproc://monitor-{next(_monitor_numbers)}"
    socket.monitor(address, event_mask)
    monitor: zmq.SyncSocket = socket.context.socket(zmq.PAIR)
    # Use an unbounded queue: a full one would block libzmq's I/O thread instead of dropping events.
    monitor.setsockopt(zmq.RCVHWM, 0)
    monitor.setsockopt(zmq.LINGER, 0)
    monitor.connect(address)
    return monitor
