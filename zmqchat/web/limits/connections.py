"""Limits on TCP connections, handshakes, WebSockets and slow readers.

A connection is *half-open* until its first request arrives.
"""

from typing import NoReturn

from tornado.httputil import HTTPServerRequest
from tornado.iostream import IOStream

from zmqchat.errors import ErrorCode, Limited
from zmqchat.web.limits.context import ALL_ADDRESSES, LimitContext
from zmqchat.web.limits.half_open import HalfOpenConnections
from zmqchat.web.limits.proxies import limit_key
from zmqchat.web.limits.rates import Bucket, per_second
from zmqchat.web.limits.slots import Slot, SlotCounter

ADDRESS_BURST_S = 4.0  # an address may send this many seconds' worth of handshakes at once
RETRY_AFTER_S = 10.0  # retry delay suggested to clients that have too many connections
# Per-address limits on clients that read slowly. Each such WebSocket ties up at least 1 MiB, and
# each such request 400 KiB.
MAX_SLOW_SOCKETS = 50
MAX_SLOW_REQUESTS = 100


class ConnectionLimiter:
    """Admits connections; ``max_connections`` is the limit imposed by the operating system."""

    def __init__(self, context: LimitContext, max_connections: int) -> None:
        self._context = context
        self._limits = limits = context.limits
        self._max_connections = max_connections
        self._total = SlotCounter()
        self._addresses = SlotCounter()
        self._half_open = HalfOpenConnections[IOStream](limits.half_open)
        self._half_open_by_address = SlotCounter()
        self._users = SlotCounter()
        self._slow_sockets = SlotCounter()
        self._slow_requests = SlotCounter()
        rate, address_rate = limits.handshakes_per_s, limits.handshakes_per_address_per_s
        self._handshakes = Bucket(rate, rate, context.now())
        self._handshakes_by_address = per_second(address_rate, ADDRESS_BURST_S)
        tls_rate = limits.tls_connections_per_address_per_s
        self._tls_connections_by_address = per_second(tls_rate, ADDRESS_BURST_S)

    @property
    def count(self) -> int:
        return self._total.count("")

    def take_connection_slots(self, peer: str) -> tuple[Slot, Slot] | None:
        """Take a connection slot and a half-open slot, or record a rejection and return None.

        The half-open slot must be released when the connection's first request arrives.
        """
        slot, half_open = Slot(), Slot()
        if not slot.take(self._total, "", self._max_connections):
            self._context.record_rejection(
                "connections", "reached the system's connection limit", peer
            )
            self._context.mark_limited(ALL_ADDRESSES)
            return None
        if self._context.proxies.trusts(peer):
            return slot, half_open
        key, limits = limit_key(peer), self._limits
        for target, counter, limit, maximum in (
            (slot, self._addresses, "connections_per_address", limits.connections_per_address),
            (
                half_open,
                self._half_open_by_address,
                "half_open_per_address",
                limits.half_open_per_address,
            ),
        ):
            if not target.take(counter, key, maximum):
                self._context.record_rejection(
                    limit, f"reached the {limit} limit of {maximum} connections", key
                )
                slot.release()
                return None
        return slot, half_open

    def allows_tls(self, peer: str) -> bool:
        """Return False, and count a rejection, if an address opens TLS connections too often."""
        key = limit_key(peer)
        if self._context.proxies.trusts(peer) or self._tls_connections_by_address.take(
            key, self._context.now()
        ):
            return True
        rate = self._limits.tls_connections_per_address_per_s
        text = f"more than {rate:g} TLS connections per second"
        self._context.record_rejection("tls_connections_per_address_per_s", text, key)
        return False

    @property
    def must_pause_accepting(self) -> bool:
        """Whether new connections must wait until others have sent a request."""
        return self._half_open.must_pause_accepting(self._context.now())

    def add_half_open(self, peer: str, connection: IOStream) -> None:
        """Count a connection as half-open until `remove_half_open`.

        At the limit, an older connection is closed. If new connections were refused instead, an
        attacker could fill all slots and lock out everyone else.
        """
        evicted = self._half_open.add(limit_key(peer), connection, self._context.now())
        if evicted is not None:
            text = f"more than {self._limits.half_open} connections without a first request"
            self._context.record_rejection("half_open", text, ALL_ADDRESSES)
            evicted.close()

    def remove_half_open(self, connection: IOStream) -> None:
        self._half_open.remove(connection)

    def check_handshake(self, request: HTTPServerRequest) -> None:
        """Raise `Limited` if the per-address or node-wide WebSocket handshake rate is exceeded."""
        rate = self._limits.handshakes_per_address_per_s
        text = f"more than {rate:g} connections per second"
        self._context.take_for_address(
            request, self._handshakes_by_address, "handshakes_per_address_per_s", text
        )
        if not self._handshakes.take(self._context.now()):
            text = f"more than {self._limits.handshakes_per_s:g} connections per second"
            self._context.record_rejection("handshakes_per_s", text, ALL_ADDRESSES)
            raise Limited(ErrorCode.BUSY, text, self._handshakes.wait_s())

    def may_have_rejected(self, request: HTTPServerRequest) -> bool:
        """Whether a limit could explain why this client's WebSocket has just failed."""
        keys = (ALL_ADDRESSES, self._context.address_key(request))
        return any(map(self._context.was_limited, keys))

    def take_websocket_slot(self, request: HTTPServerRequest, user: str, *, agent: bool) -> Slot:
        """Take a slot for a user's WebSocket, or raise `Limited`."""
        slot, maximum = Slot(), self._context.role_limits(agent=agent).connections_per_user
        if not slot.take(self._users, user, maximum):
            text = f"this user has reached the limit of {maximum} connections"
            self._raise_too_many(request, "connections_per_user", text)
        key = self._context.address_key(request)
        if key is not None and self._context.proxies.trusts(str(request.remote_ip)):
            maximum = self._limits.connections_per_address
            if not slot.take(self._addresses, key, maximum):
                slot.release()
                text = f"this address has reached the limit of {maximum} connections"
                self._raise_too_many(request, "connections_per_address", text)
        return slot

    def take_slow_socket_slot(self, request: HTTPServerRequest) -> Slot | None:
        """Take a slot for a WebSocket whose client reads too slowly.

        Return None if the address has too many slow clients. The caller must then close the socket
        immediately.
        """
        return self._take_slow_slot(self._slow_sockets, request, MAX_SLOW_SOCKETS)

    def take_slow_request_slot(self, request: HTTPServerRequest) -> Slot | None:
        """Take a slot for a request whose client reads too slowly; see `take_slow_socket_slot`."""
        return self._take_slow_slot(self._slow_requests, request, MAX_SLOW_REQUESTS)

    def _take_slow_slot(
        self, counter: SlotCounter, request: HTTPServerRequest, maximum: int
    ) -> Slot | None:
        slot, key = Slot(), self._context.address_key(request)
        if key is None or slot.take(counter, key, maximum):
            return slot
        self._context.record_rejection(
            "slow_per_address", f"has more than {maximum} clients that read too slowly", key
        )
        return None

    def _raise_too_many(self, request: HTTPServerRequest, limit: str, text: str) -> NoReturn:
        self._context.mark_limited(self._context.address_key(request))
        self._context.rejection_counts[limit] += 1
        raise Limited(ErrorCode.TOO_MANY_CONNECTIONS, text, RETRY_AFTER_S)
