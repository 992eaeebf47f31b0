"""Webhook requests: one event each, signed according to https://www.standardwebhooks.com.

The signature is an HMAC over the event's id, the time of the request and its body. This prevents
forged requests, and replays of old ones.
"""

import base64
import enum
import hmac
from collections.abc import Mapping

import msgspec

from zmqchat.protocol.cases import Case
from zmqchat.protocol.client_events import Message
from zmqchat.protocol.delivery import DeliveryReport

SECRET_PREFIX = "whsec_"  # noqa: S105 - not a secret
MAX_CLOCK_DIFFERENCE_S = 300


class EventKind(enum.StrEnum):
    """The kind of an event in a conversation."""

    MESSAGE = "message"  # a new message
    OPENED = "opened"  # the conversation is new, or was reopened
    WAITING = "waiting"  # the customer starts waiting for an answer
    DONE = "done"
    RATED = "rated"
    EDITED = "edited"  # a message was edited or withdrawn
    DELIVERY = "delivery"  # the delivery state of an answer has changed
    CUSTOMER = "customer"  # an agent edited the customer's name or e-mail address
    CASE = "case"  # the labels, the assignee, the team or the urgency have changed
    ANSWER = "answer"  # an agent replied; used only for e-mail notifications


WEBHOOK_KINDS = tuple(str(kind) for kind in EventKind if kind is not EventKind.ANSWER)
_OPT_IN_KINDS = (EventKind.EDITED, EventKind.DELIVERY, EventKind.CUSTOMER, EventKind.CASE)
DEFAULT_WEBHOOK_KINDS = tuple(kind for kind in WEBHOOK_KINDS if kind not in _OPT_IN_KINDS)


class RatingDetails(msgspec.Struct, frozen=True):
    """A customer's rating of a conversation."""

    rating: str  # a `cases.Rating` value
    msg: str
    agent: str | None  # the account of the agent who last answered


class ConversationLabel(msgspec.Struct, frozen=True):
    """A label of any topic of a conversation."""

    id: int
    name: str
    current: bool  # the current topic has it


class Event(msgspec.Struct, frozen=True, rename="camel", omit_defaults=True):
    """A webhook request body. The event kind determines which optional fields are set."""

    id: str  # the same for all retries
    kind: str
    time: str  # ISO 8601
    conversation: str
    display_name: str  # the customer's display name
    message: Message | None = None
    case: Case | None = None  # the current case state
    rating: RatingDetails | None = None
    test: bool = False  # sample data, sent at an admin's request
    delivery: DeliveryReport | None = None  # the current state
    email: str | None = None  # where e-mails now go, "" if nowhere
    subject: str = ""  # of an e-mail thread
    contact: str = ""  # the address of an e-mail conversation; the same in all its threads
    labels: list[ConversationLabel] | None = None


encode_event = msgspec.json.Encoder().encode


def signature_headers(secret: bytes, event_id: str, now_s: int, body: bytes) -> dict[str, str]:
    signature = hmac.digest(secret, f"{event_id}.{now_s}.".encode() + body, "sha256")
    return {
        "Webhook-Id": event_id,
        "Webhook-Timestamp": str(now_s),
        "Webhook-Signature": f"v1,{base64.b64encode(signature).decode()}",
    }


def decode_secret(secret: str) -> bytes:
    """Return the key in a secret of the standard's form: ``whsec_``, then Base64."""
    try:
        key = base64.b64decode(secret.strip().removeprefix(SECRET_PREFIX), validate=True)
    except ValueError:
        key = b""
    if not key:
        raise ValueError(f"secret: expected {SECRET_PREFIX} followed by Base64")
    return key


def is_signed(secret: bytes, headers: Mapping[str, str], now_s: float, body: bytes) -> bool:
    """Whether a request was signed with this secret, and recently."""
    found = {name.lower(): value for name, value in headers.items() if value.isascii()}
    sent_at = found.get("webhook-timestamp", "")[:20]
    if not sent_at.isdigit() or abs(now_s - int(sent_at)) > MAX_CLOCK_DIFFERENCE_S:
        return False
    expected = signature_headers(secret, found.get("webhook-id", ""), int(sent_at), body)
    signatures = found.get("webhook-signature", "").split()
    return any(hmac.compare_digest(one, expected["Webhook-Signature"]) for one in signatures)
