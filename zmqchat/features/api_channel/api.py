"""The operations with which a bridge passes on what its customers do."""

from typing import Any, override

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.api_channel import updates
from zmqchat.features.api_channel.messenger import ApiMessenger
from zmqchat.features.messengers.accounts.registry import Messengers
from zmqchat.features.messengers.interface.updates import Update
from zmqchat.features.messengers.receiving.intake import MessengerIntake
from zmqchat.features.messengers.receiving.records import ReceivedUpdate
from zmqchat.protocol.api_channel import (
    BridgeBatch,
    BridgeBlock,
    BridgeDelivery,
    BridgeEdit,
    BridgeMessage,
    BridgeReceipt,
)
from zmqchat.web.auth.rights import Right
from zmqchat.web.authorization import read_authorization
from zmqchat.web.rest.operations import Only, operation
from zmqchat.web.rest.streamed import BodyLimit, StreamedHandler
from zmqchat.web.server.http import MAX_BODY_BYTES, MAX_MESSAGE_BODY_BYTES, STREAMED

_MESSAGES: Any = BridgeMessage | BridgeBatch


def _to_receipt(received: ReceivedUpdate) -> BridgeReceipt:
    conversation = None if received.is_ignored else received.customer or None
    return BridgeReceipt(conversation, received.is_duplicate)


class BridgeHandler(StreamedHandler):
    """Checks the channel's token before it reads the body."""

    def max_body_bytes(self) -> int:
        return MAX_BODY_BYTES

    def skips_rate_limit(self) -> bool:
        """All customers of a bridge share its address."""
        return self._find_by_token() is not None

    async def admit(self) -> BodyLimit:
        if self.request.method != "POST":
            raise Refused(ErrorCode.METHOD_NOT_ALLOWED)
        return BodyLimit(self.max_body_bytes(), self._authenticate().held_bytes)

    def parse_body[Body](self, kind: type[Body]) -> Body:
        self.request.body = self.take_body()
        return super().parse_body(kind)

    async def receive(self, *batch: Update) -> list[ReceivedUpdate]:
        messenger = self._authenticate()  # the settings may have changed during the upload
        received = await self.services.component(MessengerIntake).receive(messenger, batch)
        self.services.component(Messengers).note_receiving(messenger.context.config.id, None)
        return received

    def _find_by_token(self) -> ApiMessenger | None:
        found = self.services.component(Messengers).configured.get(self.path_args[0])
        token = read_authorization(self.request).bearer
        if isinstance(found, ApiMessenger) and token and found.accepts(token):
            return found
        return None

    def _authenticate(self) -> ApiMessenger:
        messengers, channel = self.services.component(Messengers), self.path_args[0]
        messenger, known = self._find_by_token(), messengers.configured.get(channel)
        if messenger or (known and known.context.problem):  # its token may be unreadable here
            messengers.require(channel)
        if messenger is None:
            refused = Refused(ErrorCode.UNAUTHENTICATED, "requires the channel's id and token")
            self.services.access.audit_trail.record_rejection("refused", self.request, refused.text)
            raise refused
        return messenger


class BridgeMessageHandler(BridgeHandler):
    """Receives a message with its files."""

    def max_body_bytes(self) -> int:
        return MAX_MESSAGE_BODY_BYTES + self.services.config.limits.file_bytes * 4 // 3

    @override
    @operation(
        "/api/messengers/{messenger}/messages",
        Right.ANYBODY,
        "Pass on a customer's message, or a list of messages",
        only=Only.BRIDGE,
        request=_MESSAGES,
        response=BridgeReceipt | list[BridgeReceipt],
        accounts_only=True,
        max_body=STREAMED,
    )
    async def post(self, _messenger: str) -> None:
        """Repeating a request is safe; see [the API channel](../developers/api-channel.md)."""
        body = self.parse_body(_MESSAGES)
        if isinstance(body, BridgeMessage):
            (received,) = await self.receive(updates.from_message(body))
            self.respond(_to_receipt(received))
        else:
            batch = await self.receive(*updates.from_batch(body))
            self.respond([_to_receipt(received) for received in batch])


class BridgeEditHandler(BridgeHandler):
    """Receives a customer's edit."""

    def max_body_bytes(self) -> int:
        return MAX_MESSAGE_BODY_BYTES

    @override
    @operation(
        "/api/messengers/{messenger}/edits",
        Right.ANYBODY,
        "Edit or delete a customer's message",
        only=Only.BRIDGE,
        request=BridgeEdit,
        response=None,
        accounts_only=True,
        max_body=STREAMED,
    )
    async def post(self, _messenger: str) -> None:
        await self.receive(updates.from_edit(self.parse_body(BridgeEdit)))
        self.respond(None)


class BridgeDeliveryHandler(BridgeHandler):
    """Receives the state of an answer."""

    @override
    @operation(
        "/api/messengers/{messenger}/deliveries",
        Right.ANYBODY,
        "Report that an answer was delivered or read, or has failed",
        only=Only.BRIDGE,
        request=BridgeDelivery,
        response=None,
        accounts_only=True,
    )
    async def post(self, _messenger: str) -> None:
        await self.receive(updates.from_delivery(self.parse_body(BridgeDelivery)))
        self.respond(None)


class BridgeBlockHandler(BridgeHandler):
    """Receives a customer's block."""

    @override
    @operation(
        "/api/messengers/{messenger}/blocks",
        Right.ANYBODY,
        "Report that a customer has blocked or unblocked the shop",
        only=Only.BRIDGE,
        request=BridgeBlock,
        response=None,
        accounts_only=True,
    )
    async def post(self, _messenger: str) -> None:
        await self.receive(updates.from_block(self.parse_body(BridgeBlock)))
        self.respond(None)
