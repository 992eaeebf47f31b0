"""The client of an API channel: see docs/developers/api-channel.md."""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import AsyncIterator, Iterable, Mapping, Sequence
from datetime import UTC, datetime
from ssl import SSLContext
from typing import TypeVar
from urllib.parse import quote
from weakref import WeakValueDictionary

import msgspec
from msgspec.json import Decoder

from zmqchat.client.connection import retry_delay_s
from zmqchat.client.logins import Token
from zmqchat.client.rest import Rest, RestResponse
from zmqchat.errors import ErrorCode, Limited, Refused, Unreachable
from zmqchat.protocol.api_channel import (
    BridgeBlock,
    BridgeDelivery,
    BridgeEdit,
    BridgeEvent,
    BridgeFile,
    BridgeMessage,
    BridgeReceipt,
    BridgeUser,
    ReportedState,
)
from zmqchat.protocol.delivery import FailureReason
from zmqchat.protocol.webhooks import decode_secret, is_signed

_MAX_DOUBLINGS = 10
_RECEIPT_DECODER = Decoder(RestResponse[BridgeReceipt])
_RECEIPTS_DECODER = Decoder(RestResponse[list[BridgeReceipt]])
_ANY_DECODER = Decoder(RestResponse[object])

T = TypeVar("T")


class Bridge:
    """Passes on what the customers of one channel do. Use `connect` to create one.

    Each call returns after the commit, or raises `Refused` or `Unreachable`.
    """

    def __init__(self, rest: Rest, channel: str, retry_s: float) -> None:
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
        rest = Rest([nodes] if isinstance(nodes, str) else list(nodes), Token(token), tls)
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

    async def _post(self, name: str, body: object, decoder: Decoder[T]) -> T:
        deadline, failures = time.monotonic() + self._retry_s, 0
        while True:
            try:
                return await self._rest.post_without_login(f"{self._path}/{name}", decoder, body)
            except (Unreachable, Limited) as error:
                delay_s = max(error.retry_after_s, retry_delay_s(min(failures, _MAX_DOUBLINGS)))
                if self._rest.is_closed or time.monotonic() + delay_s > deadline:
                    raise Unreachable(str(error), error.retry_after_s) from None
            failures += 1
            await asyncio.sleep(delay_s)


def read_bridge_event(secret: str, headers: Mapping[str, str], body: bytes) -> BridgeEvent:
    """Verify and decode a channel's webhook request, or raise `Refused`."""
    if not is_signed(decode_secret(secret), headers, time.time(), body):
        raise Refused(ErrorCode.UNAUTHENTICATED, "invalid or expired signature")
    try:
        return msgspec.json.decode(body, type=BridgeEvent)
    except msgspec.DecodeError as error:
        raise Refused(ErrorCode.BAD_JSON, str(error)) from None
