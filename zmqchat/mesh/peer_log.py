"""A forwarder's log of the machines that connect and leave, and of swapped endpoints.

libzmq's monitor does not say which connection has completed its handshake. But it closes all others
after HANDSHAKE_IVL, so a connection that outlives this belongs to a peer. Port checks and the
probes of `zmqchat doctor` end earlier, and are never logged.

For a peer with the wrong socket type, the monitor reports only ACCEPTED and DISCONNECTED (observed
with 4.3.5). A node with swapped endpoints causes that on both ports. Without keys, the peer often
closes first, which looks like a port check; but a node tries several times per second.
"""

import collections
import dataclasses
import logging
import math
import threading
import time
from collections.abc import Callable
from typing import NamedTuple

import zmq

log = logging.getLogger("zmqchat.forwarder")

SETTLE_S = 2.0  # longer than HANDSHAKE_IVL
SWAP_WINDOW_S = 30.0
# Each subject gets this many lines at once, and then one per interval.
BURST_LINES = 6
LINE_INTERVAL_S = 60.0
LINKS_PER_NODE = 2  # on each port: for control frames, and for chat frames

_COMPLETED = (zmq.Event.HANDSHAKE_SUCCEEDED, zmq.Event.HANDSHAKE_FAILED_AUTH)
# DISCONNECTED follows these at once.
_FAILED = (zmq.Event.HANDSHAKE_FAILED_NO_DETAIL, zmq.Event.HANDSHAKE_FAILED_PROTOCOL)


class _Connection(NamedTuple):
    address: str | None
    accepted_at: float
    earlier_handshakes: int  # of its port


@dataclasses.dataclass
class _Port:
    connections: dict[int, _Connection] = dataclasses.field(default_factory=dict)
    handshakes: int = 0
    has_just_failed: bool = False
    wrong_type_at: float = -math.inf


class _Links(NamedTuple):
    """The number of connections from one address."""

    xsub: int = 0
    xpub: int = 0


@dataclasses.dataclass
class _Machine:
    seen: _Links = _Links()  # noqa: RUF009 - immutable
    logged: _Links = _Links()  # noqa: RUF009
    unlogged_changes: int = 0
    quiet_at: float = -math.inf  # when it has all of its lines again


class PeerLog:
    """Call `on_event` for each event of the ports' monitors, and `write` every second."""

    def __init__(self, now: Callable[[], float] = time.monotonic) -> None:
        self._now = now
        self._lock = threading.Lock()
        self._ports = {zmq.XSUB: _Port(), zmq.XPUB: _Port()}
        self._machines = collections.defaultdict[str, _Machine](_Machine)
        self._swap_logged_at = -math.inf
        self._swapped_address: str | None = None

    def on_event(self, kind: zmq.SocketType, event: int, value: int, address: str | None) -> None:
        """``address`` is the peer's, for ACCEPTED. Thread-safe."""
        port = self._ports[kind]
        with self._lock:
            if event == zmq.Event.ACCEPTED:
                port.connections[value] = _Connection(address, self._now(), port.handshakes)
            elif event in _COMPLETED:
                port.handshakes += 1
            elif event == zmq.Event.DISCONNECTED and value in port.connections:
                closed = port.connections.pop(value)
                if not port.has_just_failed and closed.earlier_handshakes == port.handshakes:
                    port.wrong_type_at = self._now()
                    self._swapped_address = closed.address or self._swapped_address
            port.has_just_failed = event in _FAILED

    def write(self) -> None:
        """Log what has changed, once it has stayed the same between two calls."""
        now = self._now()
        xsub, xpub = (self._count_peers(port, now) for port in self._ports.values())
        for address in sorted({*self._machines, *xsub, *xpub}):
            self._update(address, _Links(xsub[address], xpub[address]), now)
        ages = [now - port.wrong_type_at for port in self._ports.values()]
        is_swapped = max(ages) < SWAP_WINDOW_S and min(ages) < SETTLE_S
        if is_swapped and now - self._swap_logged_at >= LINE_INTERVAL_S:
            self._swap_logged_at = now
            log.warning(
                "%s: rejected connections of the wrong type on both ports; if this is a node, its"
                " nodes.yaml has xsub and xpub swapped",
                self._swapped_address or "unknown address",
            )
            self._swapped_address = None

    def _count_peers(self, port: _Port, now: float) -> collections.Counter[str]:
        with self._lock:
            return collections.Counter(
                one.address
                for one in port.connections.values()
                if one.address and now - one.accepted_at > SETTLE_S
                if one.earlier_handshakes < port.handshakes
            )

    def _update(self, address: str, links: _Links, now: float) -> None:
        machine = self._machines[address]
        if links != machine.seen:
            machine.seen = links
            machine.unlogged_changes += 1
        elif links != machine.logged:
            if machine.quiet_at - now <= (BURST_LINES - 1) * LINE_INTERVAL_S:
                is_held = machine.quiet_at - now > (BURST_LINES - 2) * LINE_INTERVAL_S
                _log_links(address, links, machine.unlogged_changes if is_held else 0)
                machine.logged, machine.unlogged_changes = links, 0
                machine.quiet_at = max(machine.quiet_at, now) + LINE_INTERVAL_S
        elif not any(links) and now >= machine.quiet_at:
            del self._machines[address]


def _log_links(address: str, links: _Links, changes: int) -> None:
    suffix = f" (after {changes} changes that were not logged)" if changes > 2 else ""
    if not any(links):
        log.info("%s has left%s", address, suffix)
    elif all(links):
        nodes = math.ceil(max(links) / LINKS_PER_NODE)
        log.info("%s is connected, with %d node%s%s", address, nodes, "s" * (nodes > 1), suffix)
    else:
        found, missing = ("xsub", "xpub") if links.xsub else ("xpub", "xsub")
        log.warning(
            "%s is connected only to %s; check %s in its nodes.yaml, and the firewall%s",
            *(address, found, missing, suffix),
        )
