"""How an attempt to send something can end."""

import enum
from http.client import responses

import msgspec

from zmqchat.protocol.names import one_line


class NotSent(enum.StrEnum):
    """Why a receiver was not contacted."""

    RESTORE_HOLD = "restore_hold"
    INCOMPLETE = "incomplete"
    NOT_PUBLIC = "not_public"


class Verdict(enum.Enum):
    """What becomes of a queued item after an attempt."""

    SENT = enum.auto()  # the receiver accepted it
    SKIPPED = enum.auto()  # it needs no delivery
    DROPPED = enum.auto()  # it can never be delivered
    DEFERRED = enum.auto()  # it is not due yet
    HELD = enum.auto()  # it is a notice, and the provider's room is reserved for personal mail
    REFUSED = enum.auto()  # its recipient was refused, but the receiver works; retry
    FAILED = enum.auto()  # retry


class UndeliverableError(Exception):
    """A server has permanently rejected a message, so it must not be retried."""


class ObsoleteError(Exception):
    """There is nothing left to send: the content was withdrawn or erased while connecting."""


class SendResult(msgspec.Struct, frozen=True, rename="camel"):
    """The response of an HTTP server or a mail server."""

    ok: bool
    status: int | None  # HTTP status or SMTP reply code; None without a response
    response: str
    reason: NotSent | None = None
    retry_after_s: int | None = None  # the delay that the server asked for
    unreachable: bool = False  # connecting or logging in failed, so nothing was sent
    cause_code: str | None = None  # no_starttls, if a mail server does not offer it

    @classmethod
    def not_sent(cls, reason: NotSent, text: str) -> SendResult:
        return cls(ok=False, status=None, response=text, reason=reason, unreachable=True)

    @property
    def summary(self) -> str:
        """The status and the response, as one line."""
        return one_line(f"{self.status or ''} {self.response}")

    def without_body(self) -> SendResult:
        """Replace the body of an HTTP response, which may quote a secret, with its status text."""
        if self.status is None:
            return self
        return msgspec.structs.replace(self, response=responses.get(self.status, ""))
