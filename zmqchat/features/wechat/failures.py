"""What WeCom's error codes mean for an answer and for the account."""

from http import HTTPStatus

from zmqchat.features.messengers.interface.errors import (
    MessengerError,
    OutageError,
    RejectedError,
    TooFastError,
    UnconfirmedError,
)
from zmqchat.protocol.delivery import FailureReason

STALE_ACCESS_TOKEN = (40001, 40014, 42001)
STALE_NOTICE_TOKEN = 95007
REPEATED_MESSAGE_ID = 95033

_WAITS_S = {45009: 60, 45033: 1}  # too many calls per minute; too many at once
_PROBLEMS = {
    -1: "unavailable",
    **dict.fromkeys((*STALE_ACCESS_TOKEN, 40013, 40091), "credentials"),
    **dict.fromkeys((40164, 60020), "address"),
    **dict.fromkeys((48002, 48007, 50003, 60030, 95011, 95012, 95017, 95023), "permission"),
    **dict.fromkeys((95000, 95004), "account"),
}
_REASONS = {
    **dict.fromkeys((40003, 40096), FailureReason.NO_SUCH_ADDRESS),
    **dict.fromkeys((40006, 40009, 40011, 45001), FailureReason.TOO_LARGE),
    **dict.fromkeys((95002, 95013, 95031), FailureReason.WINDOW_CLOSED),
    40004: FailureReason.FILE_TYPE,
    95001: FailureReason.QUOTA_USED,
}


def code_error(code: int, message: str) -> MessengerError:
    """Classify an ``errcode``, which arrives with HTTP status 200."""
    text = f"error {code}: {message}"
    if code in _WAITS_S:
        return TooFastError(text, _WAITS_S[code], for_all=True)
    if code in _PROBLEMS:
        return OutageError(text, _PROBLEMS[code])
    return RejectedError(text, _REASONS.get(code, FailureReason.REFUSED))


def gateway_error(status: int) -> MessengerError:
    """Classify a response without an ``errcode``."""
    text = f"unexpected response with HTTP status {status}"
    had_no_effect = 300 <= status < 500 or status == HTTPStatus.SERVICE_UNAVAILABLE
    return OutageError(text) if had_no_effect else UnconfirmedError(text)
