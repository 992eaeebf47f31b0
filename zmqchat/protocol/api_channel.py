"""The requests and webhooks of the API channel: see docs/developers/api-channel.md."""

from datetime import datetime
from typing import Annotated, Literal

import msgspec
from msgspec import Meta

from zmqchat.protocol.delivery import FailureReason

MAX_ID_CHARS = 255
MAX_DETAIL_CHARS = 255
MAX_FILES = 10  # per request
MAX_BATCH_MESSAGES = 100

_Id = Annotated[str, Meta(min_length=1, max_length=MAX_ID_CHARS)]
_Detail = Annotated[str, Meta(max_length=MAX_DETAIL_CHARS)]
_Time = Annotated[datetime, Meta(tz=True)]

ReportedState = Literal["delivered", "read", "failed"]


def check_bytes(name: str, value: object) -> None:
    if not isinstance(value, bytes | bytearray | memoryview):
        raise TypeError(f"{name}: expected bytes, got {type(value).__name__}")


class _BridgeRequest(
    msgspec.Struct, frozen=True, rename="camel", omit_defaults=True, forbid_unknown_fields=True
):
    """Unknown fields are refused, so that a misspelled one cannot lose a customer's content."""


class BridgeUser(_BridgeRequest, frozen=True):
    """A customer. `id` is permanent, and `handle` is a phone number or user name for agents."""

    id: _Id
    name: _Detail | None = ""
    handle: _Detail | None = ""
    language: _Detail | None = ""
    email: _Detail | None = ""


class BridgeFile(msgspec.Struct, frozen=True, rename="camel"):
    """An attachment. In JSON, its content is in Base64."""

    name: _Detail
    content: bytes
    content_type: _Detail | None = ""

    def __post_init__(self) -> None:
        check_bytes("content", self.content)  # a node would decode a string as Base64


class BridgeMessage(_BridgeRequest, frozen=True):
    """A customer's message. `id` is unique for this customer, and the same in each retry."""

    user: BridgeUser
    id: _Id
    text: str | None = ""
    files: Annotated[tuple[BridgeFile, ...], Meta(max_length=MAX_FILES)] | None = ()
    time: _Time | None = None
    reply_to: _Id | None = None


BridgeBatch = Annotated[list[BridgeMessage], Meta(min_length=1, max_length=MAX_BATCH_MESSAGES)]


class BridgeReceipt(msgspec.Struct, frozen=True):
    """Where a message is stored. `conversation` is null if it was discarded."""

    conversation: str | None
    duplicate: bool


class BridgeEdit(_BridgeRequest, frozen=True):
    """A customer's change of a message. A `text` of null deletes it."""

    user: BridgeUser
    id: _Id
    text: str | None
    time: _Time


class BridgeDelivery(_BridgeRequest, frozen=True):
    """What became of an answer."""

    answer_id: Annotated[str, Meta(max_length=32, pattern="^[0-9a-f]{32}$")]
    state: ReportedState
    reason: FailureReason | None = None


class BridgeBlock(_BridgeRequest, frozen=True):
    """A customer has blocked or unblocked the shop."""

    user: BridgeUser
    blocked: bool
    time: _Time


class BridgeEvent(msgspec.Struct, frozen=True, rename="camel"):
    """The body of a webhook request."""

    id: str
    kind: str  # answer, edited, withdrawn or test
    channel: str
    user_id: str = ""
    answer_id: str = ""
    text: str = ""
    formatted: bool = False
    file: BridgeFile | None = None
    buttons: tuple[str, ...] = ()
    reply_to: str | None = None
    agent: str = ""
    automatic: bool = False
    generated: bool | msgspec.UnsetType = msgspec.UNSET  # omitted unless true
