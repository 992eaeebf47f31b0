"""Tells a closed port from a host that is off or unreachable.

libzmq emits the same events for all of them, without an error number. Their timing does not help
either: "no route to host" can arrive as quickly as a refusal.
"""

import asyncio
import socket

from zmqchat.mesh.host_names import is_ipv6

# Ends before the kernel repeats the attempt after 1 s. That could reach a peer that has just
# returned, which would count it as an unfinished handshake.
TIMEOUT_S = 0.8


async def is_port_closed(endpoint: str) -> bool:
    """Whether the host refuses a connection to ``tcp://address:port``."""
    host, _, port = endpoint.removeprefix("tcp://").rpartition(":")
    address = host.strip("[]"), int(port)
    try:
        with socket.socket(socket.AF_INET6 if is_ipv6(endpoint) else socket.AF_INET) as probe:
            probe.settimeout(0)
            async with asyncio.timeout(TIMEOUT_S):
                await asyncio.get_running_loop().sock_connect(probe, address)
    except OSError as error:
        return isinstance(error, ConnectionRefusedError)
    return False
