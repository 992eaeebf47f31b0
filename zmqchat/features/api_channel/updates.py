"""Validates a bridge's requests, and turns them into updates."""

from datetime import datetime

from zmqchat.errors import ErrorCode, InvalidField, Refused
from zmqchat.features.messengers.interface.updates import (
    BlockUpdate,
    ChangedMessage,
    NewMessage,
    OutsideFile,
    OutsideUser,
    StatusUpdate,
)
from zmqchat.features.messengers.receiving.cleaning import is_valid_id
from zmqchat.protocol.api_channel import (
    MAX_FILES,
    BridgeBatch,
    BridgeBlock,
    BridgeDelivery,
    BridgeEdit,
    BridgeMessage,
    BridgeUser,
)
from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES
from zmqchat.protocol.delivery import DeliveryState
from zmqchat.protocol.names import is_blank


def from_message(message: BridgeMessage) -> NewMessage:
    text = message.text or ""
    _check_size(text)
    if not message.files and is_blank(text):
        raise Refused(ErrorCode.EMPTY_MESSAGE, "expected text or files")
    return NewMessage(
        _to_user(message.user),
        _checked_id("id", message.id),
        text,
        tuple(
            OutsideFile("", file.name, file.content_type or "", len(file.content), file.content)
            for file in message.files or ()
        ),
        sent_at_ms=_to_ms(message.time) if message.time else None,
        quoted_id=message.reply_to or "",
    )


def from_batch(messages: BridgeBatch) -> list[NewMessage]:
    if sum(len(message.files or ()) for message in messages) > MAX_FILES:
        raise InvalidField("files", f"expected at most {MAX_FILES} per request")
    checked = []
    for index, message in enumerate(messages):
        try:
            checked.append(from_message(message))
        except Refused as error:
            raise error.with_detail(f"{error.detail} - at `$[{index}]`") from None
    return checked


def from_edit(edit: BridgeEdit) -> ChangedMessage:
    _check_size(edit.text or "")
    outside_id = _checked_id("id", edit.id)
    return ChangedMessage(_to_user(edit.user), outside_id, edit.text, _to_ms(edit.time))


def from_delivery(delivery: BridgeDelivery) -> StatusUpdate:
    state = DeliveryState(delivery.state)
    if delivery.reason and state is not DeliveryState.FAILED:
        raise InvalidField("reason", "expected only with the state failed")
    return StatusUpdate(state, delivery.reason, delivery.answer_id, delivery.answer_id)


def from_block(block: BridgeBlock) -> BlockUpdate:
    return BlockUpdate(_to_user(block.user).address, block.blocked, _to_ms(block.time))


def _to_user(user: BridgeUser) -> OutsideUser:
    address = _checked_id("user.id", user.id)
    return OutsideUser(
        address, user.name or "", user.handle or "", user.language or "", user.email or ""
    )


def _checked_id(field: str, value: str) -> str:
    if not is_valid_id(value):
        raise InvalidField(field, "expected printable characters, without a space at either end")
    return value


def _check_size(text: str) -> None:
    if len(text.encode()) > MAX_MESSAGE_BYTES:
        detail = f"text: expected at most {MAX_MESSAGE_BYTES:,} bytes"
        raise Refused(ErrorCode.MESSAGE_TOO_LARGE, detail, field="text")


def _to_ms(time: datetime) -> int:
    if (ms := round(time.timestamp() * 1000)) <= 0:
        raise InvalidField("time", "expected a time after 1970-01-01")
    return ms
