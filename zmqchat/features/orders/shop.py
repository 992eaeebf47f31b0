"""Sends signed lookups to the shop."""

import secrets
import time
from collections.abc import Sequence
from http import HTTPStatus
from http.client import responses
from typing import NamedTuple

import msgspec

from zmqchat.features.orders.items import OrderItem, ShopResponseError, parse_items
from zmqchat.features.orders.rules import OrderLookup
from zmqchat.features.orders.settings import ORDERS, SERVICE
from zmqchat.outbound.http import CheckedHttpClient, HttpFailure, HttpResponse
from zmqchat.outbound.outbound import RESTORE_HOLD_RESULT
from zmqchat.outbound.reporting import Reporter
from zmqchat.outbound.results import SendResult
from zmqchat.protocol.webhooks import signature_headers
from zmqchat.settings.sections import Card
from zmqchat.store.jobs import restore_hold
from zmqchat.store.outbound.deliveries import is_accepted
from zmqchat.timeouts import scaled
from zmqchat.web.rest.services import Services

TIMEOUT_S = scaled(10.0)
MAX_RESPONSE_BYTES = 256 * 1024
MAX_CONCURRENT = 16  # per node

BUSY_RESULT = SendResult(ok=False, status=None, response="too many lookups are in progress")


class ShopAnswer(NamedTuple):
    """The outcome of a lookup. ``result`` has no customer data."""

    result: SendResult
    items: Sequence[OrderItem] = ()
    omitted: int = 0


class ShopClient:
    """Has its own connections and resolver, so that a hanging shop delays nothing else."""

    def __init__(self, services: Services) -> None:
        internal = services.settings.merged.cards[ORDERS].config.internal  # only in nodes.yaml
        self._http = CheckedHttpClient(internal=internal, proxy=services.config.outgoing_proxy)
        self._store = services.store
        self._reporter = Reporter()
        self._active = 0

    @property
    def is_busy(self) -> bool:
        return self._active >= MAX_CONCURRENT

    async def look_up(
        self, card: Card, site: str, lookup: OrderLookup, *, is_test: bool = False
    ) -> ShopAnswer:
        if await self._store.read(restore_hold.is_held):
            return ShopAnswer(RESTORE_HOLD_RESULT)
        if self.is_busy:
            return ShopAnswer(BUSY_RESULT)
        request = {
            "kind": "orders",
            "site": site or None,
            "userId": lookup.user_id or None,
            "email": lookup.email or None,
            "emailProof": lookup.proof,
            "test": is_test,
        }
        attempt = self._store.health.begin(SERVICE.kind)
        self._active += 1
        try:
            answer = _to_answer(await self._post(card, msgspec.json.encode(request)))
        except HttpFailure as failure:
            answer = ShopAnswer(failure.to_result())
        finally:
            self._active -= 1
        self._reporter.report(attempt, "order lookup", answer.result)
        return answer

    async def _post(self, card: Card, body: bytes) -> HttpResponse:
        request_id = f"orders-{secrets.token_hex(12)}"
        signature = signature_headers(card.secret or b"", request_id, int(time.time()), body)
        return await self._http.fetch(
            card.config.url,
            body=body,
            headers={"Content-Type": "application/json", "Accept": "application/json", **signature},
            max_bytes=MAX_RESPONSE_BYTES,
            timeout_s=TIMEOUT_S,
        )

    async def close(self) -> None:
        await self._http.close()


def _to_answer(response: HttpResponse) -> ShopAnswer:
    status = response.status
    try:
        items, omitted = _read_items(response)
    except ShopResponseError as error:
        return ShopAnswer(SendResult(ok=False, status=status, response=str(error)))
    return ShopAnswer(SendResult(ok=True, status=status, response="OK"), items, omitted)


def _read_items(response: HttpResponse) -> tuple[list[OrderItem], int]:
    if not is_accepted(response.status):
        hint = "; redirects are not followed" if "location" in response.headers else ""
        if response.status in (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN):
            hint = "; check that the shop has the current key"
        raise ShopResponseError(responses.get(response.status, "unknown status") + hint)
    if response.is_truncated:
        raise ShopResponseError(f"the response is larger than {MAX_RESPONSE_BYTES // 1024} KiB")
    return ([], 0) if response.status == HTTPStatus.NO_CONTENT else parse_items(response.body)
