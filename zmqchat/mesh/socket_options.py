"""Creates, configures and binds the mesh's ZeroMQ sockets.

Reasons for the options:

- SNDHWM is unlimited for SUB and XSUB, which would otherwise drop subscriptions when their send
  queue is full. Each node has only four subscriptions.
- MAXMSGSIZE: a larger frame closes the connection before it is read.
- Heartbeats detect a dead peer (a frozen machine, a pulled cable) within 1.5 s; without them it
  would never be detected. libzmq 4.3.5 aborts the process ("Assertion failed: _input_stopped") if
  a SUB's queue stays full beyond the heartbeat timeout and is then read, so a reader must not
  stall for HIGH_WATER_FRAMES: https://github.com/zeromq/libzmq/issues/3937
- Reconnect intervals differ between sockets, so that not all nodes reconnect to a restarted peer at
  the same time. libzmq adds no jitter when RECONNECT_IVL_MAX is set.
- CONNECT_TIMEOUT: without it, the kernel's attempts to reach a silent host are up to 64 s apart.
  With it, they are at most 2 s apart. A slower link could not finish its handshake anyway.
- HANDSHAKE_IVL is the timeout for a peer that accepts the connection but stays silent; the default
  is 30 s.
- BACKLOG is the number of connections that may wait to be accepted: with the default of 100, a
  burst of other connections would delay peers by a second or more.
- IMMEDIATE: without it, a node's XPUB would keep the subscriptions of a disconnected forwarder.
- XPUB_NODROP is never set, because one frozen subscriber would block all others.
- CONFLATE is never set, because it keeps only the newest frame.
"""

import errno
import secrets

import zmq

from zmqchat.errors import StartError
from zmqchat.mesh.host_names import is_ipv6
from zmqchat.protocol.mesh_codec import MAX_FRAME_BYTES

# Queue length at each end of a connection. 10,000 chat frames of 400 bytes take about 5 MB and
# cover half a second at a node's peak rate. Peers recover dropped messages from the database.
HIGH_WATER_FRAMES = 10_000
LINGER_MS = 1000  # maximum time to send queued frames after close()
_NO_LIMIT = 0

# Stay below Linux's ephemeral port range, which starts at 32768. A SUB that keeps retrying a closed
# local port in that range would eventually be assigned the same port, connect to itself, and
# prevent the publisher from binding.
_RANDOM_PORTS = range(20_000, 32_768)
_BIND_ATTEMPTS = 100

_COMMON_OPTIONS = {
    zmq.MAXMSGSIZE: 2 * MAX_FRAME_BYTES,
    zmq.RECONNECT_IVL_MAX: 1000,
    zmq.CONNECT_TIMEOUT: 2000,
    zmq.HANDSHAKE_IVL: 1500,
    zmq.BACKLOG: 1024,
    zmq.HEARTBEAT_IVL: 500,
    zmq.HEARTBEAT_TIMEOUT: 1000,
    zmq.RCVHWM: HIGH_WATER_FRAMES,
    zmq.SNDHWM: HIGH_WATER_FRAMES,
}
_OPTIONS = {
    zmq.PUB: {zmq.LINGER: LINGER_MS},
    zmq.SUB: {zmq.SNDHWM: _NO_LIMIT, zmq.LINGER: 0},
    # Only the first part of a message may be a subscription; later ones are data.
    zmq.XPUB: {zmq.LINGER: LINGER_MS, zmq.ONLY_FIRST_SUBSCRIBE: 1, zmq.IMMEDIATE: 1},
    zmq.XSUB: {zmq.SNDHWM: _NO_LIMIT, zmq.LINGER: 0, zmq.ONLY_FIRST_SUBSCRIBE: 1},
}

_ERROR_TEXTS = {
    errno.EADDRINUSE: "the port is in use",
    errno.EADDRNOTAVAIL: "this machine has no such address",
    errno.ENODEV: "this machine has no such address",
    errno.EINVAL: "expected tcp://host:port",
    errno.EPROTONOSUPPORT: "expected tcp://host:port",
}


def open_socket(context: zmq.SyncContext, kind: zmq.SocketType) -> zmq.SyncSocket:
    """Create a PUB, SUB, XPUB or XSUB socket with the options described above."""
    socket = context.socket(kind)
    for option, value in (_COMMON_OPTIONS | _OPTIONS[kind]).items():
        socket.setsockopt(option, value)
    socket.setsockopt(zmq.RECONNECT_IVL, 100 + secrets.randbelow(201))
    return socket


def bind(socket: zmq.SyncSocket, endpoint: str) -> str:
    """Bind to ``tcp://host:port`` and return the real endpoint; port 0 chooses a free port.

    Raise `StartError` if the endpoint cannot be bound.
    """
    error_number = _bind(socket, endpoint, ipv6=is_ipv6(endpoint))
    if error_number == errno.ENODEV:  # the host name may resolve only to an IPv6 address
        error_number = _bind(socket, endpoint, ipv6=True)
    if error_number is None:
        return socket.getsockopt_string(zmq.LAST_ENDPOINT)
    reason = _ERROR_TEXTS.get(error_number, zmq.strerror(error_number))
    raise StartError(f"cannot listen on {endpoint}: {reason}")


def _bind(socket: zmq.SyncSocket, endpoint: str, *, ipv6: bool) -> int | None:
    """Return None on success, or the last errno. An IPv6 wildcard also accepts IPv4."""
    host, _, port = endpoint.rpartition(":")
    socket.setsockopt(zmq.IPV6, ipv6)
    error_number = None
    for attempt in [endpoint] if port != "0" else _random_endpoints(host):
        try:
            socket.bind(attempt)
        except zmq.ZMQError as error:
            error_number = error.errno or 0
            if error_number != errno.EADDRINUSE:
                break
        else:
            return None
    return error_number


def _random_endpoints(host: str) -> list[str]:
    return [
        f"{host}:{_RANDOM_PORTS.start + secrets.randbelow(len(_RANDOM_PORTS))}"
        for _ in range(_BIND_ATTEMPTS)
    ]
