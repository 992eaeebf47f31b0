"""Exceptions of this package, and the error and close codes of the protocol.

A `Refused` exception reaches the client as an ERROR event, or as a REST response with ``code: 0``.
Mesh frames that raise `BadFrame` are dropped and counted by reason.
"""

import enum

# About an SQLite file. They are here because commands that load no database library need them.
REPLACED = "was replaced, moved or deleted"
REPLACED_ADVICE = 'see "The SQLite file was replaced" in docs/operators/troubleshooting.md'


class ErrorCode(enum.StrEnum):
    """Why a request was rejected. Members are (code, HTTP status, is retryable, text).

    `Refused` appends the details of each error to the text. The pages have their own texts:
    ``refused.…`` in ``i18n/en.toml``.
    """

    status: int
    retryable: bool
    text: str

    def __new__(cls, code: str, status: int, retryable: bool, text: str) -> ErrorCode:
        member = str.__new__(cls, code)
        member._value_ = code
        member.status, member.retryable, member.text = status, retryable, text
        return member

    BAD_JSON = "bad_json", 400, False, "invalid JSON"
    BAD_EVENT = "bad_event", 400, False, "invalid event"
    UNKNOWN_KEY = "unknown_key", 400, False, "unknown key"
    BAD_NAME = "bad_name", 400, False, "invalid name"
    NAME_OF_THE_DESK = "name_of_the_desk", 400, False, "this name is reserved for the desk"
    BAD_ARGUMENT = "bad_argument", 400, False, "invalid argument"
    INVALID_SETTING = "invalid_setting", 400, False, "invalid setting"
    SETTING_CONFLICT = "setting_conflict", 409, False, "another admin has changed this setting"
    UNAUTHENTICATED = "unauthenticated", 401, False, "not signed in"
    SIGN_IN_FAILED = "sign_in_failed", 401, False, "sign-in failed"
    SSO_FAILED = "sso_failed", 400, False, "single sign-on failed"
    SSO_DENIED = "sso_denied", 403, False, "this user of the identity provider has no access"
    SSO_REQUIRED = "sso_required", 403, False, "single sign-on is required"
    FORBIDDEN = "forbidden", 403, False, "not allowed"
    DISABLED = "disabled", 403, False, "this account is disabled"
    ERASED = "erased", 410, False, "this user was erased"
    RATE_LIMITED = "rate_limited", 429, True, "rate limit exceeded"
    TOO_MANY_CONNECTIONS = "too_many_connections", 429, True, "too many connections"
    EMPTY_MESSAGE = "empty_message", 400, False, "the message is empty"
    MESSAGE_TOO_LARGE = "message_too_large", 413, False, "the message is too large"
    FILE_TOO_LARGE = "file_too_large", 413, False, "the file is too large"
    NO_ROOM = "no_room", 413, False, "the file storage of this conversation is full"
    DISK_FULL = "disk_full", 413, False, "the server has no disk space for files"
    FILE_TYPE = "file_type", 415, False, "this file type is not allowed"
    NO_FILE = "no_file", 422, False, "no such unsent file in this conversation"
    # Not 5xx, since clients and proxies would then avoid a node that works.
    FILE_UNAVAILABLE = "file_unavailable", 424, True, "the file store is unavailable"
    FILE_LOST = "file_lost", 424, False, "a file is missing or damaged in the file store"
    CLIENT_ID_REUSED = "client_id_reused", 409, False, "this client id was used for another message"
    NAME_IN_USE = "name_in_use", 409, False, "this name is in use"
    LAST_ADMIN = "last_admin", 409, False, "this is the last admin with a password"
    LAST_FACTOR = "last_factor", 409, False, "this account needs at least one second factor"
    TOO_MANY_SCHEDULED = "too_many_scheduled", 429, True, "too many scheduled messages"
    DELIVERED = "delivered", 409, False, "this message was delivered already, or is being delivered"
    NOT_EDITABLE = "not_editable", 409, False, "this message can no longer be changed"
    TAKEN = "taken", 409, False, "another agent has taken this conversation"
    UNREAD = "unread", 409, False, "the customer has written again"
    UNSEEN = "unseen", 409, False, "the conversation has something that was not seen"
    NOT_STORED = "not_stored", 422, False, "the database rejected this message"
    SUPERSEDED = "superseded", 409, True, "this user has logged in elsewhere"
    TOO_COMMON = "too_common", 422, False, "too many messages match; add another word"
    QUERY_TIMEOUT = "query_timeout", 503, True, "the database query timed out; try again later"
    BUSY = "busy", 503, True, "the server is busy, try again"
    SERVICE_FAILED = "service_failed", 424, False, "an outside service cannot be used"
    NOT_FOUND = "not_found", 404, False, "not found"
    METHOD_NOT_ALLOWED = "method_not_allowed", 405, False, "method not allowed for this URL"
    UNAVAILABLE = "unavailable", 503, True, "the database is unavailable; try again"
    INTERNAL = "internal", 500, True, "internal error; see the server log"


class CloseCode(enum.IntEnum):
    """Why a WebSocket was closed. Members are (close code, reason text).

    Clients should reconnect after codes 4000 to 4499. They must not reconnect after 4500 to 4999.
    """

    reason: str

    def __new__(cls, code: int, reason: str) -> CloseCode:
        member = int.__new__(cls, code)
        member._value_ = code
        member.reason = reason
        return member

    NORMAL = 1000, "replaced by a newer connection of the page"
    GOING_AWAY = 1001, "the page was closed, or the node is stopping"
    UNSUPPORTED_DATA = 1003, "binary frames are not supported"
    INVALID_TEXT = 1007, "a text frame is not UTF-8"
    TOO_BIG = 1009, "a frame is larger than 512 KiB"
    SERVICE_RESTART = 1012, "the node is restarting"
    DRAINING = 4000, "the node is stopping; connect to another one"
    TOO_SLOW = 4001, "the client reads too slowly; reconnect and resume"
    NO_PONG = 4003, "no response to two pings"
    FLOODING = 4005, "rate limit exceeded repeatedly"
    FROZEN = 4006, "the browser has frozen the page"  # sent by the client
    SIGN_IN_AGAIN = 4500, "invalid or expired ticket; use getWebSocketAddress to get a new one"
    LOGGED_IN_ELSEWHERE = 4501, "logged in elsewhere"
    BANNED = 4502, "this account is disabled"
    PROTOCOL = 4503, "invalid name in the URL"
    KICKED = 4504, "closed by an operator"
    UNKNOWN = 4505, "unknown identity"


def may_reconnect(code: int) -> bool:
    """Whether a client should reconnect automatically after this close code."""
    return not 4500 <= code <= 4999


class ZmqchatError(Exception):
    """Base class of all exceptions of this package."""


class ConfigError(ZmqchatError):
    """Invalid configuration; the message names the key and the expected value."""


class StartError(ZmqchatError):
    """Startup failed for a reason that an operator can fix."""


class DatabaseDown(StartError):  # noqa: N818 - names a state
    """The database server is unreachable; a later retry may succeed."""


class NodeReplaced(StartError):  # noqa: N818 - names a state
    """A newer instance of this node is running. Supervisors must not restart the old instance."""


class StoreUnavailable(ZmqchatError):  # noqa: N818 - names a state
    """The database is unavailable, or failed for a temporary reason."""


class NodeStopping(StoreUnavailable):
    """The node's shutdown ended a database call. Only another node can repeat it."""

    def __init__(self) -> None:
        super().__init__("this node is stopping")


class QueryTimeout(StoreUnavailable):
    """The database is up, but one query took too long, so an immediate retry is pointless."""


class Refused(ZmqchatError):  # noqa: N818 - a response to the client, not a bug
    """A rejected client request, with the error code's text and optional details.

    ``client_id`` is the client's own id for the rejected message, if it sent one. ``field`` names
    the invalid argument, and ``reason`` is a stable code by which pages choose their text.
    """

    data: object = None  # machine-readable details for the REST response

    def __init__(
        self,
        code: ErrorCode,
        detail: str = "",
        client_id: str | None = None,
        *,
        field: str | None = None,
        reason: str | None = None,
    ) -> None:
        super().__init__(f"{code.text}: {detail}" if detail else code.text)
        self.code = code
        self.detail = detail
        self.client_id = client_id
        self.field = field
        self.reason = reason

    @property
    def text(self) -> str:
        return str(self)

    def with_detail(self, detail: str) -> Refused:
        """Return the same error with another text, such as one that adds its place in a file."""
        return Refused(self.code, detail, self.client_id, field=self.field, reason=self.reason)


class InvalidField(Refused):
    """An argument with an invalid value. The text starts with its name."""

    def __init__(self, field: str, problem: str, *, reason: str | None = None) -> None:
        super().__init__(ErrorCode.BAD_ARGUMENT, f"{field}: {problem}", field=field, reason=reason)


class NotApplicable(Refused):
    """A well-formed argument that does not fit the current state; ``reason`` is a stable code."""

    def __init__(self, reason: str, detail: str, *, field: str | None = None) -> None:
        super().__init__(ErrorCode.BAD_ARGUMENT, detail, field=field, reason=reason)


class UnreadableFile(Refused):
    """A file exists, but the file store does not return its content."""

    @property
    def is_lost(self) -> bool:
        return self.code is ErrorCode.FILE_LOST


class Limited(Refused):
    """A client exceeded a limit; it can retry after ``retry_after_s``."""

    def __init__(self, code: ErrorCode, detail: str, retry_after_s: float) -> None:
        super().__init__(code, detail)
        self.retry_after_s = retry_after_s


class Unreachable(ZmqchatError, ConnectionError):  # noqa: N818 - names a state
    """No node is reachable, or the node asked the client to retry after ``retry_after_s``."""

    def __init__(self, text: str, retry_after_s: float = 0.0) -> None:
        super().__init__(text)
        self.retry_after_s = retry_after_s


class Unanswered(ZmqchatError):  # noqa: N818 - names the message's state
    """No node has acknowledged a client's message, although it may be stored.

    Sending it again with the same ``client_id`` never creates a duplicate.
    """

    def __init__(self, client_id: str) -> None:
        super().__init__(f"no node has acknowledged the message {client_id!r}")
        self.client_id = client_id


class Closed(ZmqchatError):  # noqa: N818 - a state of the client
    """The client's connection is closed, and it will not reconnect automatically."""

    def __init__(self, code: int, reason: str) -> None:
        super().__init__(f"closed with {code}: {reason}")
        self.code = code
        self.reason = reason


class BadFrame(ZmqchatError):  # noqa: N818 - names the invalid input
    """An invalid frame from another node; ``reason`` is used as a metric label."""

    def __init__(self, reason: str) -> None:
        super().__init__(f"frame dropped: {reason}")
        self.reason = reason
