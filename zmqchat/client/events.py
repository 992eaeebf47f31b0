"""The events of ``zmqchat.v1`` that clients receive and send.

Structs that `zmqchat.protocol` already defines are reused. WELCOME arrives with each new
connection. `Client` handles `Ack`, `Resumed`, `Drain` and `Pong` itself.

A *seq* is a message's number in its conversation. A *case* is the state of a conversation at the
desk, such as its assignee.
"""

import logging

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol import api_channel, cases, server_events
from zmqchat.protocol.cases import Entry
from zmqchat.protocol.client_events import (
    Announcement,
    ClientEvent,
    Key,
    MarkRead,
    Message,
    Ping,
    Rate,
    Resume,
    ResumeHeads,
    Send,
    Typing,
)
from zmqchat.protocol.delivery import DeliveryReport
from zmqchat.protocol.server_events import Ack, DraftAuthor, Head, PresenceChange

log = logging.getLogger(__name__)


class Read(msgspec.Struct, frozen=True):
    """READ: the customer, or the desk's account, has read a conversation up to a seq."""

    conversation: str
    seq: int
    reader: str


class Edit(msgspec.Struct, frozen=True):
    """EDIT: a message was edited or withdrawn. Duplicates occur; the highest version wins."""

    message: Message


class TypingStatus(msgspec.Struct, frozen=True, rename="camel"):
    """TYPING: a user is typing, or an agent is viewing the conversation. Expires after 6 s."""

    conversation: str
    user: str
    typing: bool
    viewing: bool = False
    display_name: str = ""


class Case(cases.Case, frozen=True):
    """The state of a case, as plain data: a field that the node omits is False or empty."""

    blocked: bool = False
    promised_until: str = ""
    for_person: bool = False
    bot_until: str = ""
    bot: str = ""


class Welcome(server_events.Welcome):
    """WELCOME, as plain data: a flag that the node omits is False."""

    accepts_lists: bool = False
    checkpoint: server_events.Checkpoint | None = None  # type: ignore[assignment]


class Receipt(server_events.Receipt, frozen=True):
    """The state of a scheduled or held message, as plain data."""

    interim: bool = False


class ScheduledMessage(server_events.ScheduledMessage, frozen=True):
    """A message that has not been delivered yet, as plain data."""

    generated: bool = False
    customer_wrote_since: bool = False
    interim: bool = False


class BridgeEvent(api_channel.BridgeEvent, frozen=True):
    """The body of a webhook request to a bridge, as plain data."""

    generated: bool = False


class CaseChange(msgspec.Struct, frozen=True):
    """CASE: a conversation's case has changed; ``entry`` is the action that changed it."""

    conversation: str
    case: Case
    entry: Entry | None


class Team(msgspec.Struct, frozen=True):
    """TEAM: which agents are available, and which have just left, by account name."""

    here: list[str]  # available agents and bots
    gone: list[str]  # agents who recently left or went away, but still keep their cases


class Desk(msgspec.Struct, frozen=True):
    """DESK: the field ``here`` is true if any agent is available."""

    here: bool


class MayRate(msgspec.Struct, frozen=True, rename="camel"):
    """RATE: whether a customer may rate the conversation, and the current rating."""

    may_rate: bool
    rating: str | None
    msg: str


class CustomerChange(msgspec.Struct, frozen=True, rename="camel"):
    """CUSTOMER: the name or details of a customer have changed."""

    conversation: str
    display_name: str


class Erased(msgspec.Struct, frozen=True):
    """ERASED: delete this conversation. If ``conversation`` is None, reload all lists."""

    conversation: str | None


class Hidden(msgspec.Struct, frozen=True):
    """HIDDEN: this conversation is no longer accessible.

    If ``conversation`` is None, reload all lists.
    """

    conversation: str | None


class QueuePosition(msgspec.Struct, frozen=True):
    """QUEUE: the number of customers ahead in the queue, or None if not queued."""

    ahead: int | None


class NewSetAside(msgspec.Struct, frozen=True):
    """SET_ASIDE: the set-aside e-mails that are new to the agent have changed."""

    new: int


class Drafts(msgspec.Struct, frozen=True):
    """DRAFTS: who has the draft of an answer. Only connections with ``batch=1`` receive it."""

    conversation: str
    drafts: list[DraftAuthor]


class Storage(msgspec.Struct, frozen=True):
    """STORAGE: the node has lost its database, or has it back. Meanwhile messages are delayed."""

    available: bool


class UnreadNotifications(msgspec.Struct, frozen=True):
    """NOTIFICATION: the agent's unread notifications have changed."""

    unread: int


class Failure(msgspec.Struct, frozen=True, rename="camel"):
    """ERROR: the node rejected an event from this client."""

    code: str
    msg: str
    client_id: str | None
    retryable: bool

    def error(self) -> Refused:
        return to_exception(self.code, self.msg, self.client_id, retryable=self.retryable)


class LoggedInElsewhere(msgspec.Struct, frozen=True, rename="camel"):
    """RE_OPEN: this user has logged in elsewhere."""

    node: str
    create_time: str


class Resumed(msgspec.Struct, frozen=True, rename="camel"):
    """RESUME: the response to a resume request.

    For a single conversation, ``up_to`` is the last seq sent. For a `ResumeHeads` request,
    ``heads`` lists the changed conversations, each with its newest seq.
    """

    complete: bool
    conversation: str = ""
    up_to: int = 0
    heads: list[Head] = []
    time: int = 0
    contradicted: bool = False  # the database has lost the request's ``newest`` message


class Drain(msgspec.Struct, frozen=True, rename="camel"):
    """DRAIN: the node cannot continue; reconnect to ``url`` after the given delay."""

    node: str
    url: str
    after_ms: int


class Pong(msgspec.Struct, frozen=True):
    """PING: the answer to a ping."""


Event = (
    Welcome
    | Message
    | Edit
    | PresenceChange
    | Read
    | TypingStatus
    | CaseChange
    | Team
    | Desk
    | Announcement
    | MayRate
    | CustomerChange
    | Erased
    | Hidden
    | QueuePosition
    | UnreadNotifications
    | NewSetAside
    | Storage
    | Drafts
    | DeliveryReport
    | Failure
    | LoggedInElsewhere
    | Ack
    | Resumed
    | Drain
    | Pong
)


class _Envelope(msgspec.Struct):
    key: int
    data: msgspec.Raw = msgspec.Raw(b"{}")


_decode = msgspec.json.Decoder(_Envelope).decode
_decode_presence = msgspec.json.Decoder(PresenceChange).decode
_decode_message = msgspec.json.Decoder(Message).decode
_DECODERS: dict[int, msgspec.json.Decoder[Event]] = {
    key: msgspec.json.Decoder(kind)
    for key, kind in {
        Key.WELCOME: Welcome,
        Key.MESSAGE: Message,
        Key.RE_OPEN: LoggedInElsewhere,
        Key.ACK: Ack,
        Key.ERROR: Failure,
        Key.TYPING: TypingStatus,
        Key.READ: Read,
        Key.RESUME: Resumed,
        Key.DRAIN: Drain,
        Key.ERASED: Erased,
        Key.PING: Pong,
        Key.CASE: CaseChange,
        Key.TEAM: Team,
        Key.DESK: Desk,
        Key.ANNOUNCEMENT: Announcement,
        Key.RATE: MayRate,
        Key.CUSTOMER: CustomerChange,
        Key.HIDDEN: Hidden,
        Key.QUEUE: QueuePosition,
        Key.NOTIFICATION: UnreadNotifications,
        Key.DELIVERY: DeliveryReport,
        Key.SET_ASIDE: NewSetAside,
        Key.STORAGE: Storage,
        Key.DRAFTS: Drafts,
    }.items()
}
_KEYS: dict[type[ClientEvent], Key] = {
    Send: Key.MESSAGE,
    MarkRead: Key.READ,
    Typing: Key.TYPING,
    Resume: Key.RESUME,
    ResumeHeads: Key.RESUME,
    Rate: Key.RATE,
    Ping: Key.PING,
}


def decode(text: str | bytes) -> Event | None:
    """Decode an event from a node; return None if this version does not know it."""
    try:
        event = _decode(text)
        if event.key in (Key.OPEN, Key.CLOSE):
            return _decode_presence(text)
        if event.key == Key.EDIT:
            return Edit(_decode_message(event.data))
        decoder = _DECODERS.get(event.key)
        return None if decoder is None else decoder.decode(event.data)
    except msgspec.ValidationError as error:
        log.warning("ignored an event in an unknown format: %s", error)
        return None


def encode(event: ClientEvent) -> str:
    """Encode an event for a node."""
    return msgspec.json.encode({"key": _KEYS[type(event)], "data": event}).decode()


def to_exception(code: str, text: str, client_id: str | None = None, *, retryable: bool) -> Refused:
    """Create the exception for an error from a node, even if its code is unknown."""
    try:
        error_code = msgspec.convert(code, ErrorCode)
    except msgspec.ValidationError:
        fallback_code = ErrorCode.INTERNAL if retryable else ErrorCode.BAD_ARGUMENT
        return Refused(fallback_code, f"{code}: {text}", client_id)
    return Refused(error_code, text.removeprefix(error_code.text).removeprefix(": "), client_id)
