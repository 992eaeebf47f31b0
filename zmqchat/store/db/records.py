"""Records that the store accepts and returns."""

import enum
import re
from typing import Any, NamedTuple

import msgspec

from zmqchat.config.first_message import FirstMessage
from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.cases import Case, Route, Status
from zmqchat.protocol.client_events import File, Message, Role
from zmqchat.protocol.tokens import LinkAccess

PICTURE_PATH = "/api/pictures/"  # followed by the key


class Revision(NamedTuple):
    """Identifies a state of a conversation; every message and every case change alters it."""

    last_seq: int
    case_version: int


class Returning(NamedTuple):
    """What the identity of an erased site user provides for her new account."""

    display_name: str
    issued_at_ms: int


class Draft(msgspec.Struct, frozen=True, gc=False):
    """A message to store, already validated by its sender's session."""

    conversation: str  # the customer's account name
    author: str  # the account that actually wrote the message
    by_desk: bool  # written by an agent
    sender: str
    receiver: str
    agent: str | None
    msg: str
    client_id: str | None
    login_epoch: int | None = None  # the login epoch, if the author is limited to one session
    file: str | None = None  # an upload id; the file name is used if msg is empty
    assigns_case: bool = True  # the author takes the case if it is unassigned; False for bots
    route: Route | None = None  # selects the team if at most notices precede this message
    requires: Revision | None = None  # reject the message unless this is the current revision
    reply_to: int | None = None  # seq of the quoted message
    after_seq: int | None = None  # for a scheduled answer, the last seq when it was written
    formatted: bool = False
    team: str | None = None  # if set, it overrides the routing rules for a new conversation
    button_count: int = 0  # their labels are the last lines of ``msg``
    wants_person: bool = False
    reply_route: int | None = None  # see `Send`
    is_interim: bool = False  # neither a question nor an answer
    starts_thread: bool = False  # an agent's new e-mail, which answers nothing
    has_left: bool = False  # an answer that another mail program has already sent
    generated: bool = False
    first_message: FirstMessage | None = None  # replaces ``msg`` for the teams' words and senders
    is_first_question: bool = False  # the teams' words apply, even after a messenger's greeting
    start_done: bool = False  # for a notice or thanks: a conversation that it creates is done
    returning: Returning | None = None  # set if the author was erased, and may write again
    by_bot: bool = False
    seen_seq: int | None = None  # the newest message that a bot has seen
    has_bot: bool = False  # a bot inside the node will look at this question
    replies_to_person: bool = False  # a customer's e-mail that replies to an agent's answer


class Stored(msgspec.Struct, frozen=True, gc=False):
    """A committed message. ``duplicate`` is true if the message had already been stored."""

    message: Message
    duplicate: bool
    case: Case | None = None  # the conversation's case, if this message changed it
    is_confirmation: bool = False  # of a bot's answer; see `bot_work.close_confirmed`

    @property
    def has_changed_open_case(self) -> bool:
        """An answer changes a case that is done only by making its topic a person's."""
        return self.case is not None and self.case.status is not Status.DONE


Outcome = Stored | Refused

# A change becomes visible some time after its timestamp. Callers that poll for changes must start
# this long before their previous poll.
LOOK_BACK_MS = 10_000
# Longer than for messages, since no sequence number reveals a missed edit.
EDIT_LOOK_BACK_MS = 60_000


class Upload(msgspec.Struct, frozen=True):
    """An upload in progress."""

    row: int  # the database id
    id: str  # 32 hex digits


class StoredFile(msgspec.Struct, frozen=True):
    """A completely uploaded file."""

    row: int  # the database id
    file: File


class Side(enum.Enum):
    """The side of a conversation that a read mark belongs to."""

    CUSTOMER = "customer"
    DESK = "desk"


class Page(msgspec.Struct, frozen=True):
    """A page of a conversation, oldest first. ``has_more`` refers to the requested direction."""

    messages: list[Message]
    has_more: bool


class QueueDetails(msgspec.Struct, frozen=True, rename="camel"):
    """What decides a row's place in the queue, besides its case and its last message."""

    here: bool  # the customer is in the chat, or was within the last minute
    window_end_time: str | None  # of the reply window, ISO 8601
    closing_time: str | None  # from when that window moves the row forward
    left_ago_ms: int | msgspec.UnsetType = msgspec.UNSET  # if the customer is here, but has left


class ConversationHead(msgspec.Struct, frozen=True, rename="camel"):
    """A row in the desk's conversation list."""

    conversation: str
    last_seq: int
    customer_read_seq: int
    desk_read_seq: int
    unread: int  # messages after desk_read_seq, except withdrawn_seqs and notice_seqs
    last_message: Message | None
    updated_at: str  # ISO 8601
    case: Case
    cursor: str  # get the next page with before=cursor
    withdrawn_seqs: tuple[int, ...] = ()  # the withdrawn messages after desk_read_seq
    failure: str | None = None  # a `FailureReason`, if the last message is unread and undelivered
    queue: QueueDetails | None = None  # only with order=queue
    question: Message | None = None  # the message before the last, if the last is an away reply
    unconfirmed: bool = False  # the last message is unread, and its delivery is unknown
    subject: str = ""  # of an e-mail thread
    contact: str = ""  # the address of an e-mail conversation
    answered_seq: int = 0  # the end of the newest answer, if that is after desk_read_seq
    earlier_labels: tuple[int, ...] = ()  # the label ids of all topics before the current one
    notice_seqs: tuple[int, ...] = ()  # the notices after desk_read_seq and the newest answer


class ConversationState(NamedTuple):
    """The state of a conversation."""

    conversation: str
    last_seq: int
    customer_read_seq: int
    desk_read_seq: int
    updated_at_ms: int  # when it last changed, by the clock of `Store.time_ms`
    case: Case


class Login(msgspec.Struct, frozen=True):
    """A login of a user who may have only one session at a time; the highest epoch wins."""

    user: str
    epoch: int  # starts at 1; the database increments it with each login of the user
    session: str  # identifies the browser page, and stays the same when it reconnects
    node: int  # the number of the node that accepted the login


class NodeRecord(msgspec.Struct, frozen=True):
    """A row of the ``node`` table: the latest incarnation (run) of a node."""

    number: int  # 1 to 1,023; assigned by the database, and kept across restarts
    name: str
    incarnation: int  # increases with every start
    http: str  # listen address as host:port, or "" once the node has stopped
    url: str  # the public URL, for browsers
    mesh: str  # endpoint of its PUB socket, "" if the mesh uses forwarders
    internal_url: str = ""  # for commands and other nodes; "" if they use the public URL

    @property
    def location(self) -> str:
        """An address that identifies the host, unlike a wildcard; "" once the node has stopped."""
        is_wildcard = self.http.startswith(("[::]:", "0.0.0.0:"))
        return (self.internal_url or self.url) if is_wildcard else self.http

    @property
    def request_url(self) -> str:
        """Where commands and other nodes send their requests."""
        return self.internal_url or self.url.rstrip("/")

    def session_name(self, number: int) -> str:
        """Return a session name that is unique across all nodes and restarts."""
        return f"{self.name}-{self.incarnation:x}-{number}"


def parse_session_name(session: str) -> tuple[str, int] | None:
    """Return the name and incarnation of a session's node, or None if it is no session name.

    >>> parse_session_name("eu-1-ff-7"), parse_session_name("n1")
    (('eu-1', 255), None)
    """
    match = re.fullmatch(r"(.{1,255})-([0-9a-f]{1,16})-[0-9]{1,19}", session)
    return (match[1], int(match[2], 16)) if match else None


class EndedAccess(NamedTuple):
    """When the access from a customer's e-mailed links was last ended, and a visitor's own."""

    at_ms: int = 0  # only ever rises, even if the clock is set back
    kept: str = ""  # the id of the one `LinkAccess` that was not ended
    forgotten_at_ms: int = 0  # once this is set, only identities from later links are valid

    def covers(self, link: LinkAccess | None) -> bool:
        """Whether an identity with this ``link`` has lost its access."""
        if link is None:
            return self.forgotten_at_ms > 0
        return link.after_ms < self.at_ms and link.id != self.kept


class AccountRecord(msgspec.Struct, frozen=True):
    """An account: a person or bot that signs in, or a customer with a display name."""

    name: str
    role: Role
    display_name: str
    password_hash: str | None  # None if password sign-in is not possible
    password_version: int  # incremented to revoke all sign-ins, as by a new password
    disabled: bool
    changed_at_ms: int  # the last change of any field
    email: str = ""  # team members only; a name for signing in, even if unconfirmed
    picture: str | None = None  # the picture's key
    auditor: bool = False  # an agent with read-only access to all conversations
    is_public: bool = False  # customers may see the agent's first name and picture
    sso_issuer: str = ""  # the identity provider that the account is linked to
    ended_access: EndedAccess = EndedAccess()
    # ``email`` if its owner has confirmed it, or "". Password links and alerts go only here.
    confirmed_email: str = ""

    @property
    def unconfirmed_email(self) -> str:
        return "" if self.confirmed_email else self.email

    @property
    def picture_url(self) -> str | None:
        return None if self.picture is None else PICTURE_PATH + self.picture

    def to_record(self) -> dict[str, object]:
        """Return the fields that operators may see."""
        return {
            "name": self.name,
            "role": self.role,
            "displayName": self.display_name,
            "hasPassword": self.password_hash is not None,
            "disabled": self.disabled,
        } | ({"auditor": True} if self.auditor else {})


class TokenStatus(msgspec.Struct, frozen=True):
    """The data that determines whether a token is still valid."""

    account: AccountRecord | None
    is_erased: bool
    is_signed_out: bool  # the session that the token belongs to was signed out
    erased_at_ms: int = 0  # of the last erasure, even if the user has returned


class Access(NamedTuple):
    """Whether a user may connect."""

    display_name: str | None = None  # None if the user has no account
    password_version: int = 0
    error_code: ErrorCode | None = None  # set if the account is disabled, or its name was erased
    ended_access: EndedAccess = EndedAccess()
    erased_at_ms: int = 0  # see `TokenStatus`


class AuditEntry(msgspec.Struct, frozen=True):
    """A completed or attempted action on an account.

    Long values are truncated: ``action`` to 32 characters, ``detail`` to 255, the others to 64.
    """

    action: str  # a stable identifier such as sign_in
    actor: str  # the account that performed the action, if known
    subject: str | None = None  # the affected account, if not the actor's own
    address: str | None = None  # the client's IP address
    detail: str | None = None  # free text, which must not contain names of people
    at_ms: int = 0  # the store sets this field and `node`
    node: str = ""  # "" for a CLI command
    before: dict[str, Any] | None = None  # previous values of the changed settings, keyed by path
    after: dict[str, Any] | None = None
    token: str | None = None  # the store sets this; see `audit_log.acting_token`


class Erasure(msgspec.Struct, frozen=True):
    """An erased person, known only by the hash of the name."""

    name_hash: str
    erased_at_ms: int
