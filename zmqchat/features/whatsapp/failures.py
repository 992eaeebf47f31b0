"""What Meta's error codes mean for an answer and for the account."""

from http import HTTPStatus

from zmqchat.features.messengers.interface.errors import (
    MessengerError,
    OutageError,
    RejectedError,
    TooFastError,
    UnconfirmedError,
)
from zmqchat.features.messengers.interface.loose_json import LooseJson
from zmqchat.features.messengers.interface.updates import AccountFailure
from zmqchat.protocol.delivery import FailureReason

_TOO_FAST_FOR_CUSTOMER = 131056
_NOT_LISTED = 131030
_WAITS_S: dict[int | None, float] = {_TOO_FAST_FOR_CUSTOMER: 6, 130429: 1, 4: 60, 80007: 60}
_DEFAULT_WAIT_S = 10
_UNKNOWN_ERRORS = (1, 131000)
_PROBLEMS: dict[int | None, str] = {
    **dict.fromkeys((0, 190), "credentials"),
    **dict.fromkeys((3, 10, 131005, *range(200, 300)), "permission"),
    **dict.fromkeys((368, 131031, 131037, 131042, 131045, 133010), "restricted"),
    **dict.fromkeys((2, 131016, 131057, 133004), "unavailable"),
}
_REASONS: dict[int | None, FailureReason] = {
    **dict.fromkeys((*_PROBLEMS, *_UNKNOWN_ERRORS), FailureReason.UNAVAILABLE),
    **dict.fromkeys((*_WAITS_S, 131048, 131064), FailureReason.TOO_MANY),
    131047: FailureReason.WINDOW_CLOSED,
    131053: FailureReason.FILE_TYPE,
}


class UnknownObjectError(RejectedError):
    """The id in the path does not exist, or the access token cannot see it."""


class UnlistedRecipientError(RejectedError):
    """Meta's test number writes only to listed phone numbers, and does not know their user ids."""


def failure_reason(error: LooseJson) -> FailureReason:
    return _REASONS.get(error["code"].number, FailureReason.REFUSED)


def to_account_failure(error: LooseJson) -> AccountFailure | None:
    """Classify an error in a webhook. Return None unless it concerns the whole account."""
    if (code := error["code"].number) not in _PROBLEMS:
        return None
    return AccountFailure(f"error {code}: {error['title'].text}", _PROBLEMS[code])


def to_error(status: int, error: LooseJson) -> MessengerError:
    """Classify a failed call. ``error`` is empty if a gateway responded instead of the API."""
    code, message = error["code"].number, error["message"].text
    text = f"HTTP status {status}" if code is None else f"error {code}: {message}"
    if "appsecret_proof" in message:
        return OutageError(text, "app_secret")
    if code in _WAITS_S or status == HTTPStatus.TOO_MANY_REQUESTS:
        wait_s = _WAITS_S.get(code, _DEFAULT_WAIT_S)
        return TooFastError(text, wait_s, for_all=code != _TOO_FAST_FOR_CUSTOMER)
    if code in _PROBLEMS or status == HTTPStatus.SERVICE_UNAVAILABLE:
        return OutageError(text, _PROBLEMS.get(code, "unavailable"))
    if code in _UNKNOWN_ERRORS or not 300 <= status < 500:
        return UnconfirmedError(text)
    if code == _NOT_LISTED:
        return UnlistedRecipientError(text)
    if (code, error["error_subcode"].number) == (100, 33):
        return UnknownObjectError(text)
    return OutageError(text) if code is None else RejectedError(text, failure_reason(error))
