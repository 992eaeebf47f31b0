"""Posts events to a webhook, those of a conversation one after the other.

A host name can resolve to a public address at first and to an internal one later. So each
connection checks the address that it really uses, and redirects are not followed.
"""

from __future__ import annotations

import asyncio
import concurrent.futures
import functools
import hashlib
import ipaddress
import logging
import socket
import time
from collections.abc import Sequence
from typing import Any
from urllib.parse import urlsplit

from tornado.httpclient import HTTPRequest
from tornado.netutil import Resolver
from tornado.simple_httpclient import SimpleAsyncHTTPClient

from zmqchat import __version__
from zmqchat.config import Webhook
from zmqchat.outbound.sender import MAX_CONCURRENT
from zmqchat.protocol.webhooks import EventKind, encode_event, signature_headers
from zmqchat.store.event_queue import QueuedEvent
from zmqchat.store.events import Receiver

log = logging.getLogger(__name__)

RESOLVE_TIMEOUT_S = 4.0
CONNECT_TIMEOUT_S = 5.0
REQUEST_TIMEOUT_S = 10.0  # including the connection


def receiver_of(webhook: Webhook) -> Receiver:
    digest = hashlib.blake2b(webhook.url.encode(), digest_size=8).hexdigest()
    return Receiver(f"webhook-{digest}", frozenset(map(EventKind, webhook.events)))


class WebhookClient:
    """Posts to one webhook, signed with its secret."""

    def __init__(self, webhook: Webhook, secret: bytes) -> None:
        self.label = f"webhook {urlsplit(webhook.url).netloc}"  # the path may contain a secret
        self._url = webhook.url
        self._secret = secret
        self._resolver = CheckedResolver(internal=webhook.internal)
        self._client = SimpleAsyncHTTPClient(
            force_instance=True, max_clients=MAX_CONCURRENT, resolver=self._resolver
        )
        self.problem = ""  # why the last attempt has failed

    async def send(self, events: Sequence[QueuedEvent]) -> int:
        """Post the first of these events; see `sender.Send`."""
        event = events[0].event
        if event is None:
            return 1  # its message was erased
        body = encode_event(event)
        signed = signature_headers(self._secret, event.id, int(time.time()), body)
        request = HTTPRequest(
            self._url,
            method="POST",
            headers={"Content-Type": "application/json", **signed},
            body=body,
            user_agent=f"zmqchat/{__version__}",
            follow_redirects=False,
            connect_timeout=CONNECT_TIMEOUT_S,
            request_timeout=REQUEST_TIMEOUT_S,
            streaming_callback=lambda _: None,  # ignores the body
        )
        try:
            response = await self._client.fetch(request, raise_error=False)
        except Exception as error:  # noqa: BLE001 - a server may answer anything
            self._set_problem(str(error) or type(error).__name__)
            return 0
        accepted = 200 <= response.code < 300
        self._set_problem("" if accepted else f"status {response.code}")
        return int(accepted)

    def _set_problem(self, problem: str) -> None:
        if problem and not self.problem:
            log.warning("%s rejected an event, will retry: %s", self.label, problem)
        elif self.problem and not problem:
            log.info("%s accepts events again", self.label)
        self.problem = problem

    def close(self) -> None:
        self._client.close()
        self._resolver.close()


class CheckedResolver(Resolver):
    """Resolves the host of a webhook to the addresses that are allowed.

    It has its own thread, and one lookup serves all requests that wait, so that a silent name
    server delays nothing else.
    """

    def initialize(self, *, internal: bool) -> None:
        """``internal`` allows addresses that are not public."""
        self._internal = internal
        self._pool = concurrent.futures.ThreadPoolExecutor(1, "webhook-names")
        self._lookup: asyncio.Future[list[Any]] | None = None

    async def resolve(
        self, host: str, port: int, family: socket.AddressFamily = socket.AF_UNSPEC
    ) -> list[tuple[int, Any]]:
        """Resolve a host; raise `OSError` if no address is allowed."""
        if self._lookup is None or self._lookup.done():
            getaddrinfo = functools.partial(
                socket.getaddrinfo, host, port, family, socket.SOCK_STREAM
            )
            self._lookup = asyncio.get_running_loop().run_in_executor(self._pool, getaddrinfo)
            self._lookup.add_done_callback(_retrieve)
        try:
            async with asyncio.timeout(RESOLVE_TIMEOUT_S):
                found = await asyncio.shield(self._lookup)
        except TimeoutError:
            raise OSError(f"timeout while resolving {host}") from None
        addresses = [(one[0], one[4]) for one in found]
        allowed = [one for one in addresses if self._internal or is_public(one[1][0])]
        if not allowed:
            resolved = ", ".join(sorted({address[0] for _, address in addresses}))
            where = "" if resolved == host else f" is {resolved}, which"
            raise OSError(f"{host}{where} is not public; allow it with internal: true")
        return allowed

    def close(self) -> None:
        self._pool.shutdown(wait=False, cancel_futures=True)


def _retrieve(lookup: asyncio.Future[list[Any]]) -> None:
    """Retrieve the error of a lookup whose requests have all timed out."""
    if not lookup.cancelled():
        lookup.exception()


_NAT64 = ipaddress.ip_network("64:ff9b::/96")  # IPv4 addresses in a network that has IPv6 only


def is_public(address: str) -> bool:
    """Whether an IP address is public, not one of this machine or a private network.

    >>> [is_public(a) for a in ("93.184.215.14", "10.0.0.1", "::1", "::ffff:127.0.0.1")]
    [True, False, False, False]
    """
    ip = ipaddress.ip_address(address.partition("%")[0])
    if isinstance(ip, ipaddress.IPv6Address):
        inner = ip.ipv4_mapped or ip.sixtofour
        if ip in _NAT64:
            inner = ipaddress.IPv4Address(int(ip) & 0xFFFF_FFFF)
        if inner is not None:
            return is_public(str(inner))
    return ip.is_global and not ip.is_multicast
