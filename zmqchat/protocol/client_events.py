"""JSON events from clients: their format and limits. For permissions see `chat.permissions`.

Legacy clients use the protocol of the original application (ATP), and send a message as an object
without ``key``. Events to clients are in `client_frames`.

A *seq* is a message's sequence number in its conversation. The *desk account* is the one account
that customers write to; it stands for all agents.
"""

from __future__ import annotations

import datetime
import enum
import functools
import re
from typing import Annotated

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.cases import Rating, Route
from zmqchat.protocol.names import check_name, is_blank

PROTOCOL_V1 = "zmqchat.v1"  # WebSocket subprotocol that enables events beyond the ATP protocol
PROOF_PREFIX = "c."  # marks the subprotocol value that carries a login proof; see `tokens`
MAX_MESSAGE_BYTES = 64 * 1024  # maximum message text size in UTF-8; can be configured lower
MAX_RATING_BYTES = 1000  # maximum size of a rating's comment
MAX_NUMBER = 2**63 - 1  # largest seq or timestamp that the database can store
EDIT_WINDOW_MS = 15 * 60 * 1000  # how long an author can edit or withdraw a message
WITHDRAWN_TEXT = "[withdrawn]"  # shown by clients that ignore `Message.withdrawn`

_FILE_ID = re.compile("[0-9a-f]{32}")

Number = Annotated[int, msgspec.Meta(ge=0, le=MAX_NUMBER)]
Seq = Annotated[int, msgspec.Meta(ge=1, le=MAX_NUMBER)]


class Key(enum.IntEnum):
    """The ``key`` of an event."""

    WELCOME = 0
    OPEN = 1  # customers came online
    CLOSE = 2  # customers went offline
    MESSAGE = 3
    RE_OPEN = 4  # a newer login has replaced this session
    ACK = 5
    ERROR = 6
    TYPING = 7
    READ = 8
    RESUME = 9
    DRAIN = 10
    ERASED = 12  # 11 is not used
    PING = 13
    CASE = 14
    TEAM = 15
    DESK = 16
    RATE = 17
    ANNOUNCEMENT = 18
    CUSTOMER = 19
    HIDDEN = 20
    QUEUE = 21
    LOOKING = 22  # whether an agent is viewing the desk page
    NOTIFICATION = 23
    EDIT = 24


class Role(enum.StrEnum):
    """An account's role. Admins have all agent permissions; bots have most of these."""

    CUSTOMER = "customer"
    AGENT = "agent"
    ADMIN = "admin"
    BOT = "bot"  # an automated responder; does not count as an available agent

    def __init__(self, value: str) -> None:
        self.is_agent = value != "customer"


class File(msgspec.Struct, frozen=True, gc=False):
    """A file attached to a message."""

    id: str  # 32 random hex digits
    name: str
    type: str  # MIME type, such as image/png
    bytes: int


class Message(msgspec.Struct, frozen=True, rename="camel", gc=False, omit_defaults=True):
    """A stored message, as sent in MESSAGE events (key 3) and in the history."""

    id: str  # 16 hex digits
    seq: int  # 1, 2, 3 … in the conversation, without gaps
    conversation: str  # the customer's account name
    sender: str  # the customer, or the desk account for all agents
    receiver: str
    agent: str | None  # display name of the agent who wrote it
    msg: str
    create_time: str  # ISO 8601 with milliseconds and Z
    client_id: str | None
    kind: str  # "text" or "file"
    file: File | None = None  # omitted if there is none
    reply_to: int | None = None  # seq of the quoted message
    version: int = 0  # incremented by each edit; the highest one wins
    edit_time: str | None = None  # time of the last edit or of the withdrawal, ISO 8601
    withdrawn: bool = False


class EarlierText(msgspec.Struct, frozen=True, rename="camel"):
    """The content of a message before an edit or its withdrawal."""

    version: int  # 0 for the original
    msg: str
    file_name: str | None
    replace_time: str  # ISO 8601


class Recipients(enum.StrEnum):
    """The recipients of an announcement."""

    CUSTOMERS = "customers"
    AGENTS = "agents"
    ALL = "all"


class Announcement(msgspec.Struct, frozen=True, rename="camel"):
    """An announcement to connected users, as sent in ANNOUNCEMENT events (key 18)."""

    id: int
    msg: str
    create_time: str  # ISO 8601


class Send(msgspec.Struct, frozen=True, rename="camel", gc=False):
    """Send a message."""

    msg: str
    sender: str
    receiver: str
    client_id: str | None = None
    file: str | None = None  # id of an uploaded file; if set, msg may be empty
    route: Route | None = None  # selects the team if this message creates the conversation
    reply_to: Seq | None = None


class MarkRead(msgspec.Struct, frozen=True, gc=False):
    """Mark a conversation as read up to a seq."""

    conversation: str
    seq: Number


class Typing(msgspec.Struct, frozen=True, gc=False):
    """Report whether the user is viewing a conversation, or typing in it."""

    typing: bool
    viewing: bool = False
    conversation: str | None = None  # optional for customers, who have only one


class Resume(msgspec.Struct, frozen=True, gc=False):
    """Request the messages of a conversation after a seq."""

    conversation: str
    after: int


class ResumeHeads(msgspec.Struct, frozen=True, gc=False):
    """Request the latest seq (head) of each conversation changed since a time. Agents only."""

    since: int  # milliseconds since 1970, by the database's clock


class Rate(msgspec.Struct, frozen=True, gc=False):
    """Rate the customer's own conversation after it has been marked as done."""

    rating: Rating
    msg: str = ""


class Ping(msgspec.Struct, frozen=True, gc=False):
    """Request a PING from the node, to check the connection."""


class Looking(msgspec.Struct, frozen=True, gc=False):
    """Report whether the agent is viewing the desk page; if so, no alerts are needed."""

    looking: bool


ClientEvent = Send | MarkRead | Typing | Resume | ResumeHeads | Ping | Rate | Looking


class _IncomingEvent(msgspec.Struct, rename="camel", gc=False):
    key: int | msgspec.UnsetType = msgspec.UNSET
    msg: str | msgspec.UnsetType = msgspec.UNSET
    sender: str | msgspec.UnsetType = msgspec.UNSET
    receiver: str | msgspec.UnsetType = msgspec.UNSET
    client_id: str | None = None
    data: msgspec.Raw = msgspec.Raw(b"")


class _ResumeFields(msgspec.Struct):
    conversation: str | msgspec.UnsetType = msgspec.UNSET
    after: Number | msgspec.UnsetType = msgspec.UNSET
    since: Number | msgspec.UnsetType = msgspec.UNSET


class _ClientId(msgspec.Struct, rename="camel", gc=False):
    client_id: str | None = None
    data: _ClientId | None = None


_MESSAGE = int(Key.MESSAGE)  # cached, since enum lookups are slow
_decode_client_id = msgspec.json.Decoder(_ClientId).decode
_decode_incoming = msgspec.json.Decoder(_IncomingEvent).decode
_decode_send = msgspec.json.Decoder(Send).decode
_decode_read = msgspec.json.Decoder(MarkRead).decode
_decode_rate = msgspec.json.Decoder(Rate).decode
_decode_looking = msgspec.json.Decoder(Looking).decode
_decode_typing = msgspec.json.Decoder(Typing).decode
_decode_resume = msgspec.json.Decoder(_ResumeFields).decode


def decode_event(text: bytes | str, max_message_bytes: int = MAX_MESSAGE_BYTES) -> ClientEvent:
    """Decode and validate an event from a client; raise `Refused` with the reason.

    ``max_message_bytes`` is the maximum length of a message's text, in UTF-8.

    >>> decode_event('{"msg":"hi","sender":"u1","receiver":"super_admin"}').msg
    'hi'
    """
    try:
        event = _decode_incoming(text)
        if event.key is msgspec.UNSET:
            return validate_send(_parse_legacy_send(event), max_message_bytes)
        if event.key == _MESSAGE:
            return validate_send(_decode_send(_require_data(event)), max_message_bytes)
        if event.key == Key.READ:
            read = _decode_read(_require_data(event))
            check_name(read.conversation, "conversation")
            return read
        if event.key == Key.TYPING:
            typing = _decode_typing(_require_data(event))
            if typing.conversation is not None:
                check_name(typing.conversation, "conversation")
            return typing
        if event.key == Key.RESUME:
            return _validate_resume(_decode_resume(_require_data(event)))
        if event.key == Key.RATE:
            return _validate_rate(_decode_rate(_require_data(event)))
        if event.key == Key.PING:
            return Ping()
        if event.key == Key.LOOKING:
            return _decode_looking(_require_data(event))
    except msgspec.ValidationError as error:
        raise Refused(ErrorCode.BAD_EVENT, _error_text(error), extract_client_id(text)) from None
    except (msgspec.DecodeError, UnicodeDecodeError) as error:
        raise Refused(ErrorCode.BAD_JSON, str(error)) from None
    except RecursionError:
        raise Refused(ErrorCode.BAD_JSON, "nested too deeply") from None
    keys = (Key.MESSAGE, Key.TYPING, Key.READ, Key.RESUME, Key.PING, Key.RATE)
    accepted = f"{', '.join(f'{key:d}' for key in keys)} or {Key.LOOKING:d}"
    raise Refused(
        ErrorCode.UNKNOWN_KEY,
        f"{event.key}; expected {accepted}, or none for a message",
    )


def _parse_legacy_send(event: _IncomingEvent) -> Send:
    if (
        event.msg is msgspec.UNSET
        or event.sender is msgspec.UNSET
        or event.receiver is msgspec.UNSET
    ):
        missing = next(
            name for name in ("msg", "sender", "receiver") if getattr(event, name) is msgspec.UNSET
        )
        raise msgspec.ValidationError(f"Object missing required field `{missing}`")
    return Send(event.msg, event.sender, event.receiver, event.client_id)


def _require_data(event: _IncomingEvent) -> msgspec.Raw:
    if not event.data:
        raise msgspec.ValidationError("Object missing required field `data`")
    return event.data


def extract_client_id(text: bytes | str) -> str | None:
    """Return the client id of a rejected event, without validating its other fields."""
    try:
        decoded = _decode_client_id(text)
        client_id = decoded.client_id if decoded.data is None else decoded.data.client_id
        return None if client_id is None else check_name(client_id)
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError, Refused):
        return None


def validate_send(send: Send, max_message_bytes: int) -> Send:
    """Validate and normalize a message, or raise `Refused`."""
    client_id = send.client_id
    if client_id is not None:
        check_name(client_id, "clientId")
    text = send.msg
    # A character has at most four bytes in UTF-8, so most texts need not be encoded here.
    if len(text) * 4 > max_message_bytes:
        size = len(text.encode())
        if size > max_message_bytes:
            raise Refused(
                ErrorCode.MESSAGE_TOO_LARGE,
                f"{size} bytes; the limit is {max_message_bytes}",
                client_id,
            )
    if is_blank(text):
        if send.file is None:
            raise Refused(ErrorCode.EMPTY_MESSAGE, client_id=client_id)
        send = msgspec.structs.replace(send, msg="")
    if send.file is not None and not _FILE_ID.fullmatch(send.file):
        raise Refused(ErrorCode.NO_FILE, "invalid upload id", client_id)
    return send


def _validate_rate(rate: Rate) -> Rate:
    if (size := len(rate.msg.encode())) > MAX_RATING_BYTES:
        raise Refused(ErrorCode.MESSAGE_TOO_LARGE, f"{size} bytes; the limit is {MAX_RATING_BYTES}")
    return msgspec.structs.replace(rate, msg=" ".join(rate.msg.split()))


def _validate_resume(resume: _ResumeFields) -> Resume | ResumeHeads:
    conversation, after, since = resume.conversation, resume.after, resume.since
    if since is not msgspec.UNSET and conversation is after is msgspec.UNSET:
        return ResumeHeads(since)
    if conversation is msgspec.UNSET or after is msgspec.UNSET or since is not msgspec.UNSET:
        raise msgspec.ValidationError("Expected fields `conversation` and `after`, or `since`")
    return Resume(check_name(conversation, "conversation"), after)


def _error_text(error: msgspec.ValidationError) -> str:
    return str(error).replace("`$.", "`").replace("$.", "")


@functools.lru_cache(maxsize=1024)
def iso_time(unix_ms: int) -> str:
    """Format Unix milliseconds like JavaScript's ``Date.toISOString()``.

    >>> iso_time(1684224000123)
    '2023-05-16T08:00:00.123Z'
    """
    seconds, milliseconds = divmod(unix_ms, 1000)
    utc = datetime.datetime.fromtimestamp(seconds, datetime.UTC)
    return f"{utc.isoformat()[:19]}.{milliseconds:03d}Z"
