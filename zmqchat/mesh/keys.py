"""CURVE authentication at both ends of every link, with a key pair shared by all processes.

The binding end uses the pair as its server key, and the `Authenticator` checks its peers. The
connecting end uses the same pair as its client key, and expects the server to use it too. Both ends
thereby prove that they have the secret.

During a key rotation there are two pairs. A CURVE server uses only one pair and does not reveal
which, so the connecting end switches to the other pair after `MAX_FAILURES` failed handshakes.
"""

from collections.abc import Iterable
from typing import NamedTuple, Self

import zmq
import zmq.utils.z85

MAX_FAILURES = 2  # failed handshakes before switching keys; a peer restart can cause one
ZAP_DOMAIN = b"zmqchat"


class KeyPair(NamedTuple):
    """A CURVE key pair, in Z85 (ZeroMQ's text encoding)."""

    public: bytes
    secret: bytes

    @classmethod
    def from_secret(cls, secret: str) -> Self:
        encoded = zmq.utils.z85.encode(bytes.fromhex(secret))
        return cls(zmq.curve_public(encoded), encoded)


class Keys:
    """The cluster's key pairs, current one first. If there are none, links are not encrypted."""

    def __init__(self, secrets: Iterable[str] = ()) -> None:
        self._pairs = tuple(map(KeyPair.from_secret, secrets))

    def __len__(self) -> int:
        return len(self._pairs)

    @property
    def public(self) -> frozenset[bytes]:
        """The public keys of accepted peers, 32 bytes each."""
        return frozenset(zmq.utils.z85.decode(pair.public) for pair in self._pairs)

    def configure_server(self, socket: zmq.SyncSocket) -> None:
        """Make a socket accept only authenticated peers; call this before it binds."""
        socket.setsockopt(zmq.CURVE_SERVER, 1)
        socket.setsockopt(zmq.CURVE_SECRETKEY, self._pairs[0].secret)
        socket.setsockopt(zmq.ZAP_DOMAIN, ZAP_DOMAIN)
        # Without this option, the socket would accept any key once its authenticator has stopped.
        socket.setsockopt(zmq.ZAP_ENFORCE_DOMAIN, 1)

    def configure_client(self, socket: zmq.SyncSocket, server_key_index: int) -> None:
        """Configure the next connect(): present the current key, and expect this server key."""
        socket.setsockopt(zmq.CURVE_PUBLICKEY, self._pairs[0].public)
        socket.setsockopt(zmq.CURVE_SECRETKEY, self._pairs[0].secret)
        socket.setsockopt(zmq.CURVE_SERVERKEY, self._pairs[server_key_index].public)


NO_KEYS = Keys()


class ServerKeys:
    """Tracks which server key to expect at each endpoint."""

    def __init__(self, keys: Keys) -> None:
        self._keys = keys
        self._expected: dict[str, int] = {}  # endpoint -> key pair index (default 0)
        self._failures: dict[str, int] = {}  # endpoint -> consecutive failures with that key

    def prepare(self, socket: zmq.SyncSocket, endpoint: str) -> None:
        """Set the keys for the next connect() of a socket to this endpoint."""
        if self._keys:
            self._keys.configure_client(socket, self._expected.get(endpoint, 0))

    def record_success(self, endpoint: str) -> None:
        self._failures.pop(endpoint, None)

    def record_failure(self, endpoint: str) -> bool:
        """Count a failed handshake; return True if the next attempt must use another key."""
        failures = self._failures.get(endpoint, 0) + 1
        should_switch = failures >= MAX_FAILURES and len(self._keys) > 1
        self._failures[endpoint] = 0 if should_switch else failures
        if should_switch:
            self._expected[endpoint] = (self._expected.get(endpoint, 0) + 1) % len(self._keys)
        return should_switch

    def forget(self, endpoint: str) -> None:
        self._failures.pop(endpoint, None)
        self._expected.pop(endpoint, None)
