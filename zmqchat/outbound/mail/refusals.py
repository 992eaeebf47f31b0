"""Reads from a mail server's refusal what it concerns.

Large services refuse the *sender* after DATA, with the status codes (RFC 3463) of a full mailbox
or with none. There is no standard code for a sending limit or for spam, so words count too.
"""

import enum
import re

from msgspec.structs import replace

from zmqchat.outbound.mail.submission import Step
from zmqchat.outbound.results import SendResult
from zmqchat.protocol.delivery import FailureReason

_RECIPIENT_CODE = re.compile(r"[45]\.(1\.([1-46]|10)|2\.\d+)\b")
_CONTENT_CODE = re.compile(r"5\.6\.\d+\b")
_ANY_CODE = re.compile(r"[45]\.\d+\.\d+\b")
_UNKNOWN_USER = re.compile(  # the words of servers that send no status code
    r"\b(no such|unknown|invalid) (local )?(user|mailbox|recipient)\b"
    r"|\b(user|mailbox|recipient) (is )?(unknown|not found|(does )?not exist)",
    re.IGNORECASE,
)
_TOO_LARGE = re.compile(
    r"^5\.(3\.4|2\.3)\b|\b(size|length|too (large|big)|\d+ ?[KM]i?B)\b", re.IGNORECASE
)
_UNWANTED = re.compile(r"spam|unsolicited|\b(virus|malware|attachment)", re.IGNORECASE)
_SENDING_LIMIT = re.compile(
    r"^5\.(4\.5|1\.90)\b"  # Google's and Microsoft's daily limits
    r"|(send(ing|er)?|submission|outgoing|relay|daily|hourly|rate|message)[ -]?(limit|quota)"
    r"|throttl|too (many|much) (messages|(e-?)?mail)"
    r"|(messages|mails|recipients) per (second|minute|hour|day)",
    re.IGNORECASE,
)
_DAILY = re.compile(r"^5\.(4\.5|1\.90)\b|daily|per day|24 ?h", re.IGNORECASE)
_ANY_LIMIT = re.compile(r"quota|\blimit\b", re.IGNORECASE)  # at RCPT, it may be the recipient's
_MAILBOX_STATE = re.compile(r"[45]\.2\.[12]\b")  # it is disabled, busy or full
_SHUTTING_DOWN, _LOGIN_REQUIRED = 421, 530


class Blame(enum.Enum):
    """What a failure is about, as far as the reply shows."""

    SERVER = enum.auto()  # certainly every e-mail
    LIMIT = enum.auto()  # likewise, since the account has sent too much
    RECIPIENT = enum.auto()
    MAYBE_RECIPIENT = enum.auto()  # such as "550 Unrouteable address" or "550 relay not permitted"
    CONTENT = enum.auto()  # its size or format, or spam
    UNKNOWN = enum.auto()


def is_permanent(result: SendResult) -> bool:
    return (result.status or 0) >= 500


def names_day(result: SendResult) -> bool:
    """Whether a sending limit says that it is a daily one."""
    return bool(_DAILY.search(_without_addresses(result).response))


def _without_addresses(result: SendResult) -> SendResult:
    """Servers repeat the recipient, whose address can contain any word."""
    words = (word for word in result.response.split(" ") if "@" not in word)
    return replace(result, response=" ".join(words))


def find_blame(step: Step, result: SendResult) -> Blame:
    result = _without_addresses(result)
    if _names_limit(step, result):
        return Blame.LIMIT
    if step in (Step.LOGIN, Step.SENDER) or result.status in (_SHUTTING_DOWN, _LOGIN_REQUIRED):
        return Blame.SERVER
    if step is Step.DATA:
        patterns = (_CONTENT_CODE.match, _TOO_LARGE.search, _UNWANTED.search)
        is_content = is_permanent(result) and any(find(result.response) for find in patterns)
        return Blame.CONTENT if is_content else Blame.UNKNOWN
    if _RECIPIENT_CODE.match(result.response):
        return Blame.RECIPIENT
    has_other_cause = result.status is None or _ANY_CODE.match(result.response)
    if has_other_cause:
        return Blame.UNKNOWN
    return Blame.RECIPIENT if _names_unknown_user(result) else Blame.MAYBE_RECIPIENT


def _names_limit(step: Step, result: SendResult) -> bool:
    text = result.response
    if result.ok or result.status is None or _TOO_LARGE.search(text):
        return False
    is_about_mailbox = bool(_MAILBOX_STATE.match(text))
    if _SENDING_LIMIT.search(text):
        return not (is_about_mailbox and step is Step.RECIPIENT)
    may_be_another = is_about_mailbox or _CONTENT_CODE.match(text) or _UNWANTED.search(text)
    return step in (Step.SENDER, Step.DATA) and not may_be_another and bool(_ANY_LIMIT.search(text))


def _names_unknown_user(result: SendResult) -> bool:
    """Some servers verify the sender only when they get the recipient."""
    return bool(_UNKNOWN_USER.search(result.response)) and "sender" not in result.response.lower()


def find_reason(step: Step, result: SendResult) -> FailureReason:
    """Return the reason that agents see for a failure."""
    blame, result = find_blame(step, result), _without_addresses(result)
    is_unknown = result.response[2:].startswith("1.") or not _ANY_CODE.match(result.response)
    if blame is Blame.RECIPIENT and is_unknown:
        return FailureReason.NO_SUCH_ADDRESS
    if blame is Blame.RECIPIENT and result.response[2:].startswith("2.2 "):
        return FailureReason.MAILBOX_FULL
    if blame in (Blame.RECIPIENT, Blame.CONTENT) and _TOO_LARGE.search(result.response):
        return FailureReason.TOO_LARGE
    is_about_all = blame in (Blame.SERVER, Blame.LIMIT) or result.status is None
    return FailureReason.UNAVAILABLE if is_about_all else FailureReason.REFUSED
