"""Posts events to a webhook, those of a conversation one after the other.

Each connection checks its address, see `addresses`, and redirects are not followed.
"""

from __future__ import annotations

import hashlib
import logging
import time
from collections.abc import Sequence
from urllib.parse import urlsplit

from tornado.httpclient import HTTPRequest
from tornado.simple_httpclient import SimpleAsyncHTTPClient

from zmqchat import __version__
from zmqchat.config import Webhook
from zmqchat.outbound.addresses import CheckedResolver
from zmqchat.outbound.sender import MAX_CONCURRENT
from zmqchat.protocol.webhooks import EventKind, encode_event, signature_headers
from zmqchat.store.event_queue import QueuedEvent
from zmqchat.store.events import Receiver

log = logging.getLogger(__name__)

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
