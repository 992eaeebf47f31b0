"""The client of an API channel: see docs/developers/api-channel.md."""

import asyncio
import contextlib
import io
import time
from collections.abc import AsyncIterator, Iterable, Mapping, Sequence
from datetime import UTC, datetime
from http import HTTPStatus
from ssl import SSLContext
from typing import Any
from urllib.parse import quote
from weakref import WeakValueDictionary

import msgspec
from aiohttp import ClientTimeout
from msgspec.json import Decoder

from zmqchat.client.connection import retry_delay_s
from zmqchat.client.events import BridgeEvent
from zmqchat.client.logins import Token
from zmqchat.client.rest import REQUEST_TIMEOUT_S, Rest, RestResponse, is_from_node
from zmqchat.errors import ErrorCode, Limited, Refused, Unreachable
from zmqchat.protocol.api_channel import (
    BridgeBlock,
    BridgeDelivery,
    BridgeEdit,
    BridgeFile,
    BridgeMessage,
    BridgeReceipt,
    BridgeUser,
    ReportedState,
    check_bytes,
)
from zmqchat.protocol.delivery import FailureReason
from zmqchat.protocol.webhooks import decode_secret, is_signed

LARGE_BODY_BYTES = 256 * 1024
LARGE_BODY_TIMEOUT_S = 120.0

_MAX_DOUBLINGS = 10
_RECEIPT_DECODER = Decoder(RestResponse[BridgeReceipt])
_RECEIPTS_DECODER = Decoder(RestResponse[list[BridgeReceipt]])
_ANY_DECODER = Decoder(RestResponse[object])


class _BridgeRest(Rest):
    """Posts bodies that can be large, with a token that no login can renew."""

    async def post[T](self, path: str, decoder: Decoder[T], body: object) -> T:
        return await self._with_failover(
            lambda url: self._request(url, path, decoder, body, self.token)
        )

    def _body_arguments(self, body: object) -> dict[str, Any]:
        data = msgspec.json.encode(body)
        if len(data) <= LARGE_BODY_BYTES:
            return {"data": data}
        timeout = ClientTimeout(total=LARGE_BODY_TIMEOUT_S, sock_connect=REQUEST_TIMEOUT_S)
        # Wait for "100 Continue": a refusal during the upload would look like a lost connection.
        return {"data": io.BytesIO(data), "timeout": timeout, "expect100": True}

    def _check_failure(self, url: str, status: int, text: bytes) -> None:
        if status == HTTPStatus.REQUEST_ENTITY_TOO_LARGE and not is_from_node(text):
            raise Refused(ErrorCode.MESSAGE_TOO_LARGE, "a proxy refused it")
        if status == HTTPStatus.NOT_FOUND:
            raise Unreachable(f"{url}: no API channels here: check the URL and the node's version")
        super()._check_failure(url, status, text)


class Bridge:
    """Passes on what the customers of one channel do. Use `connect` to create one.

    Each call returns after the commit, or raises `Refused` or `Unreachable`.
    """

    def __init__(self, rest: _BridgeRest, channel: str, retry_s: float) -> None:
        self._rest = rest
        self._path = f"/api/messengers/{quote(channel, safe='')}"
        self._retry_s = retry_s
        self._locks: WeakValueDictionary[str, asyncio.Lock] = WeakValueDictionary()

    @classmethod
    @contextlib.asynccontextmanager
    async def connect(
        cls,
        nodes: str | Iterable[str],
        channel: str,
        token: str,
        *,
        retry_s: float = 60.0,
        tls: SSLContext | None = None,
    ) -> AsyncIterator[Bridge]:
        """After a temporary failure, a call is retried on all nodes for ``retry_s`` seconds."""
        rest = _BridgeRest([nodes] if isinstance(nodes, str) else list(nodes), Token(token), tls)
        try:
            rest.token = token.strip()
            yield cls(rest, channel, retry_s)
        finally:
            await rest.close()

    async def send(
        self,
        user: BridgeUser,
        message_id: str,
        text: str = "",
        *,
        files: Sequence[BridgeFile] = (),
        time: datetime | None = None,
        reply_to: str | None = None,
    ) -> BridgeReceipt:
        """Store a message once. A customer's messages are stored in the order of the calls."""
        message = BridgeMessage(user, message_id, text, tuple(files), time, reply_to)
        async with self._locks.setdefault(user.id, asyncio.Lock()):
            return (await self._post("messages", message, _RECEIPT_DECODER)).data

    async def send_many(self, messages: Sequence[BridgeMessage]) -> list[BridgeReceipt]:
        """Store 1 to 100 messages in order, with one request. Concurrent calls can overtake it."""
        return (await self._post("messages", list(messages), _RECEIPTS_DECODER)).data

    async def edit(
        self, user: BridgeUser, message_id: str, text: str | None, *, time: datetime | None = None
    ) -> None:
        """Replace the text of a customer's message; None deletes the message."""
        edit = BridgeEdit(user, message_id, text, time or datetime.now(UTC))
        await self._post("edits", edit, _ANY_DECODER)

    async def report(
        self, answer_id: str, state: ReportedState, reason: FailureReason | None = None
    ) -> None:
        """Report that an answer was delivered or read, or that it has failed."""
        await self._post("deliveries", BridgeDelivery(answer_id, state, reason), _ANY_DECODER)

    async def report_block(
        self, user: BridgeUser, *, blocked: bool = True, time: datetime | None = None
    ) -> None:
        """Report that a customer has blocked or unblocked the shop."""
        block = BridgeBlock(user, blocked, time or datetime.now(UTC))
        await self._post("blocks", block, _ANY_DECODER)

    async def _post[T](self, name: str, body: object, decoder: Decoder[T]) -> T:
        deadline, failures = time.monotonic() + self._retry_s, 0
        while True:
            try:
                return await self._rest.post(f"{self._path}/{name}", decoder, body)
            except (Unreachable, Limited) as error:
                delay_s = max(error.retry_after_s, retry_delay_s(min(failures, _MAX_DOUBLINGS)))
                if self._rest.is_closed or time.monotonic() + delay_s > deadline:
                    raise Unreachable(str(error), error.retry_after_s) from None
            failures += 1
            await asyncio.sleep(delay_s)


def read_bridge_event(secret: str, headers: Mapping[str, str], body: bytes) -> BridgeEvent:
    """Verify and decode a channel's webhook request, or raise `Refused`."""
    check_bytes("body", body)
    if not is_signed(decode_secret(secret), headers, time.time(), body):
        raise Refused(
            ErrorCode.UNAUTHENTICATED, "invalid signature: check the secret and the clock"
        )
    try:
        return msgspec.json.decode(body, type=BridgeEvent)
    except msgspec.DecodeError as error:
        raise Refused(ErrorCode.BAD_JSON, str(error)) from None
