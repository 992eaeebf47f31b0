"""Keeps outgoing connections out of the internal network.

A host name can resolve to a public address at first and to an internal one later. So each
connection checks the address that it actually connects to.
"""

import asyncio
import concurrent.futures
import ipaddress
import os
import socket
import ssl
import weakref
from typing import Any

from zmqchat.tasks import retrieve_exception, wait_shared
from zmqchat.timeouts import scaled

RESOLVE_TIMEOUT_S = scaled(4.0)
MAX_LOOKUPS = 64  # at once; each has a thread
CLOSED = "the connection was closed"


class NotPublicError(OSError):
    """A host has only internal addresses."""

    def __init__(self, host: str, resolved: str = "") -> None:
        note = "" if resolved in ("", host) else f" is {resolved}, which"
        super().__init__(f"{host}{note} is not public; allow it with internal: true in nodes.yaml")


class CheckedResolver:
    """Resolves hosts to the addresses that are allowed; ``internal`` allows all.

    Concurrent requests for a host share one lookup, which has a thread of its own, so that an
    unresponsive name server delays nothing else.
    """

    def __init__(self, *, internal: bool) -> None:
        self._allows_internal = internal
        self._pool = concurrent.futures.ThreadPoolExecutor(MAX_LOOKUPS, "outbound-names")
        self._lookups = weakref.WeakValueDictionary[tuple[str, int], asyncio.Future[list[Any]]]()

    async def resolve(self, host: str, port: int) -> list[tuple[int, Any]]:
        """Resolve a host; raise `OSError` if no address is allowed."""
        if (lookup := self._lookups.get((host, port))) is None or lookup.done():
            job = self._pool.submit(socket.getaddrinfo, host, port, 0, socket.SOCK_STREAM)
            lookup = self._lookups[host, port] = asyncio.wrap_future(job)
            lookup.add_done_callback(retrieve_exception)
        try:
            async with asyncio.timeout(RESOLVE_TIMEOUT_S):
                results = await wait_shared(lookup)
        except TimeoutError:
            raise OSError(f"timeout while resolving {host}") from None
        except socket.gaierror as error:
            raise OSError(f"cannot resolve {host}: {error.strerror}") from None
        except UnicodeError:
            raise OSError(f"{host} is not a valid host name") from None
        addresses = [(entry[0], entry[4]) for entry in results]
        allowed = [entry for entry in addresses if self._allows_internal or is_public(entry[1][0])]
        if not allowed:
            raise NotPublicError(host, ", ".join(sorted({entry[1][0] for entry in addresses})))
        return allowed

    def close(self) -> None:
        self._pool.shutdown(wait=False)


_NAT64 = ipaddress.ip_network("64:ff9b::/96")  # IPv4 addresses as seen from an IPv6-only network


def is_public(address: str) -> bool:
    """Whether an IP address is public, rather than local to this machine or a private network.

    >>> [is_public(a) for a in ("93.184.215.14", "10.0.0.1", "::1", "::ffff:127.0.0.1")]
    [True, False, False, False]
    """
    ip = ipaddress.ip_address(address.partition("%")[0])
    if isinstance(ip, ipaddress.IPv6Address):
        embedded_ipv4 = ip.ipv4_mapped or ip.sixtofour
        if ip in _NAT64:
            embedded_ipv4 = ipaddress.IPv4Address(int(ip) & 0xFFFF_FFFF)
        if embedded_ipv4 is not None:
            return is_public(str(embedded_ipv4))
    return ip.is_global and not ip.is_multicast


def describe(error: BaseException) -> str:
    """Return the cause of a network error."""
    if isinstance(error, ssl.SSLCertVerificationError):
        return f"invalid certificate: {error.verify_message}"
    if isinstance(error, OSError) and not isinstance(error, ssl.SSLError | socket.gaierror):
        if error.errno:  # asyncio's text for a failed connection names only the address
            return os.strerror(error.errno)
        if isinstance(error, ConnectionError) and not error.args:
            return CLOSED
    return getattr(error, "strerror", None) or str(error) or type(error).__name__
