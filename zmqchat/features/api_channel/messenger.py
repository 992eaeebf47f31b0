"""Posts answers to a bridge as signed webhooks."""

import asyncio
import functools
import hashlib
import secrets
import time

import msgspec

from zmqchat.features.api_channel.kind import KIND, read_capabilities
from zmqchat.features.api_channel.responses import check_response
from zmqchat.features.messengers.interface.context import MessengerContext
from zmqchat.features.messengers.interface.errors import (
    OutageError,
    RejectedError,
    TooFastError,
    UnconfirmedError,
)
from zmqchat.features.messengers.interface.kinds import CheckOutcome
from zmqchat.features.messengers.interface.messenger import Messenger
from zmqchat.features.messengers.interface.parts import AnswerPart
from zmqchat.outbound.http import Payload
from zmqchat.protocol.api_channel import BridgeEvent, BridgeFile
from zmqchat.protocol.channels import Capabilities
from zmqchat.protocol.webhooks import decode_secret, signature_headers
from zmqchat.timeouts import scaled
from zmqchat.web.rest.streamed import HeldBytes

TIMEOUT_S = scaled(10.0)
FILE_TIMEOUT_S = 60.0
MAX_RESPONSE_BYTES = 4096


class ApiMessenger(Messenger):
    """An API channel. An answer's outside id is the id of its part."""

    kind = KIND
    is_repeatable = True

    def __init__(self, context: MessengerContext) -> None:
        super().__init__(context)
        self.held_bytes = HeldBytes()  # of the bridge's requests

    def accepts(self, token: str) -> bool:
        own = self.context.values["token"]
        return bool(own) and secrets.compare_digest(token.encode(), own.encode())

    @functools.cached_property
    def capabilities(self) -> Capabilities:
        return read_capabilities(self.context.values)

    async def check(self) -> CheckOutcome:
        try:
            await self._post(self._event("test", secrets.token_hex(16)))
        except (RejectedError, TooFastError, UnconfirmedError) as error:
            raise OutageError(str(error), "response") from None
        return CheckOutcome()

    async def send(self, part: AnswerPart) -> str:
        file = part.file and BridgeFile(part.file.name, part.file.content, part.file.content_type)
        event = self._part_event("answer", part.id, part.id, part)
        await self._post(msgspec.structs.replace(event, file=file))
        return part.id

    async def edit(self, outside_id: str, part: AnswerPart, /) -> None:
        event_id = _change_id(outside_id, f"edited {part.version}")
        await self._post(self._part_event("edited", event_id, outside_id, part))

    async def withdraw(self, outside_id: str, address: str, /) -> None:
        event_id = _change_id(outside_id, "withdrawn")
        await self._post(self._event("withdrawn", event_id, address, outside_id))

    def _event(
        self, kind: str, event_id: str, address: str = "", answer_id: str = ""
    ) -> BridgeEvent:
        return BridgeEvent(event_id, kind, self.context.config.id, address, answer_id)

    def _part_event(
        self, kind: str, event_id: str, answer_id: str, part: AnswerPart
    ) -> BridgeEvent:
        return msgspec.structs.replace(
            self._event(kind, event_id, part.address, answer_id),
            text=part.text,
            formatted=part.is_formatted,
            buttons=part.buttons,
            reply_to=part.quoted_id or None,
            agent=part.author,
            automatic=part.is_automatic,
            generated=part.is_generated or msgspec.UNSET,
        )

    async def _post(self, event: BridgeEvent) -> None:
        payload = await asyncio.to_thread(self._sign, event) if event.file else self._sign(event)
        response = await self.context.fetch(
            self.context.values["url"],
            body=payload.body,
            headers=payload.headers,
            max_bytes=MAX_RESPONSE_BYTES,
            timeout_s=FILE_TIMEOUT_S if event.file else TIMEOUT_S,
        )
        check_response(response)

    def _sign(self, event: BridgeEvent) -> Payload:
        key, body = decode_secret(self.context.values["secret"]), msgspec.json.encode(event)
        signature = signature_headers(key, event.id, int(time.time()), body)
        return Payload(body, {"Content-Type": "application/json", **signature})


def _change_id(answer_id: str, change: str) -> str:
    """Return a webhook id that is the same in each retry, on any node."""
    return hashlib.sha256(f"{answer_id} {change}".encode()).hexdigest()[:32]
