"""Limits half-open connections: those that have not sent a request yet.

At the limit, a new connection evicts an existing one:

- If the busiest address has more than `BROWSER_CONNECTIONS`, its oldest connection is evicted, so
  attackers only displace their own connections.
- Otherwise the oldest connection overall is evicted, once it has had `GRACE_S` to send a request.
  Until then, new connections must wait; otherwise, clients in a burst would evict each other.
"""

from collections import Counter

BROWSER_CONNECTIONS = 6  # connections that a browser opens at once
GRACE_S = 2.0  # enough for a TLS handshake over a slow network


class HalfOpenConnections[T]:
    """Tracks up to ``limit`` half-open connections."""

    def __init__(self, limit: int) -> None:
        self._limit = limit
        self._open: dict[T, tuple[str, float]] = {}  # connection -> (address, time), oldest first

    def __len__(self) -> int:
        return len(self._open)

    def must_pause_accepting(self, now: float) -> bool:
        """Whether accepting new connections must be paused."""
        if len(self._open) < self._limit or self._busiest_address()[1] > BROWSER_CONNECTIONS:
            return False
        _, opened_at = next(iter(self._open.values()))
        return now - opened_at < GRACE_S

    def add(self, address: str, connection: T, now: float) -> T | None:
        """Add a connection; return the one that must be closed to make room, if any."""
        evicted = None
        if len(self._open) >= self._limit:
            busiest, count = self._busiest_address()
            evicted = next(
                candidate
                for candidate, (peer, _) in self._open.items()
                if count <= BROWSER_CONNECTIONS or peer == busiest
            )
            del self._open[evicted]
        self._open[connection] = address, now
        return evicted

    def remove(self, connection: T) -> None:
        self._open.pop(connection, None)

    def _busiest_address(self) -> tuple[str, int]:
        """Return the address with the most connections, and its connection count."""
        return Counter(address for address, _ in self._open.values()).most_common(1)[0]
