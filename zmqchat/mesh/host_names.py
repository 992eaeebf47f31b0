"""Resolves host names in mesh endpoints, so that libzmq only sees IP addresses.

libzmq would resolve a name with a blocking call at every connection attempt, in its only I/O
thread: one slow name would block all links. Here each lookup has its own thread, and passes the
result to the event loop.

A name is resolved again when a link to it is lost, then every `RETRY_S` until the link is up again,
and every `REFRESH_S` while the link is up. If a name has several addresses, they are tried in turn,
IPv4 first. If a lookup fails, the last known address is used.
"""

import asyncio
import contextlib
import ipaddress
import logging
import math
import socket
import threading
from collections.abc import Callable, Sequence

log = logging.getLogger(__name__)

RETRY_S = 2.0
REFRESH_S = 60.0

# Returns the addresses of a host, or raises OSError.
LookupFunction = Callable[[str], Sequence[str]]


def look_up(host: str) -> list[str]:
    addresses = socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)
    addresses.sort(key=lambda info: info[0] != socket.AF_INET)
    return list(dict.fromkeys(str(info[4][0]) for info in addresses))


def is_ipv6(endpoint: str) -> bool:
    """Whether a resolved endpoint needs libzmq's IPv6 option. ``*`` covers IPv4 and IPv6."""
    return "[" in endpoint or "*" in endpoint


class _Host:
    """The resolution state of a host name."""

    def __init__(self, now: float) -> None:
        self.address: str | None = None  # the IP address currently in use
        self.connected: dict[str, bool] = {}  # endpoint -> whether its link is up
        self.down_since = now
        self.is_resolving = False
        self.error_text = ""  # why the last lookup failed
        self.timer: asyncio.TimerHandle | None = None


class HostResolver:
    """Resolves and caches ``tcp://host:port`` endpoints.

    The ``look_up`` function may block. Callbacks added with `on_change` are called in the event
    loop when the address of a host has changed.
    """

    def __init__(self, look_up: LookupFunction = look_up) -> None:
        self._look_up = look_up
        self._hosts: dict[str, _Host] = {}
        self._callbacks: list[Callable[[], None]] = []
        self._loop: asyncio.AbstractEventLoop | None = None

    def on_change(self, callback: Callable[[], None]) -> None:
        self._callbacks.append(callback)

    def start(self) -> None:
        """Start resolving names. Requires a running event loop."""
        self._loop = asyncio.get_running_loop()
        for name in self._hosts:
            self._resolve(name)

    def close(self) -> None:
        self._loop = None
        for host in self._hosts.values():
            if host.timer is not None:
                host.timer.cancel()
        self._hosts.clear()

    def resolved(self, endpoint: str) -> str | None:
        """Return the endpoint with its host replaced by an IP address, or None if unresolved."""
        name, port = _split_endpoint(endpoint)
        if name is None:
            return endpoint
        if (address := _canonical_ip(name)) is None:
            host = self._hosts.get(name)
            if host is None:
                host = self._hosts[name] = _Host(self._now())
                self._resolve(name)
            host.connected.setdefault(endpoint, False)
            address = host.address
        if address is None:
            return None
        return f"tcp://[{address}]:{port}" if ":" in address else f"tcp://{address}:{port}"

    def on_link(self, endpoint: str, *, connected: bool) -> None:
        """Record that a link to an endpoint is up, or was lost."""
        name, _ = _split_endpoint(endpoint)
        host = self._hosts.get(name or "")
        if name is None or host is None or host.connected.get(endpoint) is connected:
            return
        if not connected and all(host.connected.values()):
            host.down_since = self._now()
        host.connected[endpoint] = connected
        if not connected:
            self._resolve(name)

    def forget(self, endpoint: str) -> None:
        name, _ = _split_endpoint(endpoint)
        if name is None or (host := self._hosts.get(name)) is None:
            return
        host.connected.pop(endpoint, None)
        if not host.connected:
            if host.timer is not None:
                host.timer.cancel()
            del self._hosts[name]

    def _now(self) -> float:
        return -math.inf if self._loop is None else self._loop.time()

    def _resolve(self, name: str) -> None:
        host = self._hosts.get(name)
        if self._loop is None or host is None or host.is_resolving:
            return
        host.is_resolving = True
        if host.timer is not None:
            host.timer.cancel()
        # Use a daemon thread, so that a hanging lookup does not prevent the process from exiting.
        args = (self._loop, name, host)
        thread = threading.Thread(
            target=self._run_lookup, args=args, name=f"resolve {name}", daemon=True
        )
        try:
            thread.start()
        except RuntimeError as error:  # the thread limit is reached
            self._on_result(name, host, (), str(error))

    def _run_lookup(self, loop: asyncio.AbstractEventLoop, name: str, host: _Host) -> None:
        addresses: Sequence[str] = ()
        error_text = "no address found"
        try:
            addresses = self._look_up(name)
        except (OSError, UnicodeError) as error:  # an overlong DNS label raises UnicodeError
            error_text = getattr(error, "strerror", None) or str(error)
        with contextlib.suppress(RuntimeError):  # the loop is closed
            loop.call_soon_threadsafe(self._on_result, name, host, addresses, error_text)

    def _on_result(self, name: str, host: _Host, addresses: Sequence[str], error_text: str) -> None:
        if self._loop is None or self._hosts.get(name) is not host:
            return
        host.is_resolving = False
        is_up = all(host.connected.values())
        previous = host.address
        if addresses:
            if host.error_text:
                log.info("DNS lookup for %s recovered", name)
            host.error_text = ""
            host.address = self._choose_address(host, addresses, is_up=is_up)
        elif not host.error_text:
            host.error_text = error_text
            fallback_note = f"using its last address {previous}, and " if previous else ""
            log.warning(
                "cannot resolve %s: %s; %sretrying every %g s",
                name,
                error_text,
                fallback_note,
                RETRY_S,
            )
        delay_s = REFRESH_S if is_up and addresses else RETRY_S
        host.timer = self._loop.call_later(delay_s, self._resolve, name)
        if host.address != previous:
            # Do not log ordinary address rotation.
            if previous is not None and previous not in addresses:
                log.info("%s: connecting to %s instead of %s", name, host.address, previous)
            host.down_since = self._now()
            for callback in self._callbacks:
                callback()

    def _choose_address(self, host: _Host, addresses: Sequence[str], *, is_up: bool) -> str:
        current = host.address
        if current is None or current not in addresses:
            return addresses[0]
        if is_up or self._now() < host.down_since + RETRY_S:
            return current
        ordered = sorted(addresses)  # DNS may return them in a different order each time
        return ordered[(ordered.index(current) + 1) % len(ordered)]


def _split_endpoint(endpoint: str) -> tuple[str | None, str]:
    """Return (host, port). The host is None if the endpoint is invalid; libzmq reports that."""
    scheme, _, address = endpoint.partition("://")
    host, _, port = address.rpartition(":")
    return (host.strip("[]") if scheme == "tcp" and host else None), port


def _canonical_ip(host: str) -> str | None:
    """Return an IP address in libzmq's notation, or None if ``host`` is a name."""
    try:
        return str(ipaddress.ip_address(host))
    except ValueError:
        return None
