"""What a bridge's response to a webhook means."""

from http import HTTPStatus

import msgspec

from zmqchat.features.messengers.interface.errors import (
    OutageError,
    RejectedError,
    TooFastError,
    UnconfirmedError,
)
from zmqchat.outbound.http import HttpResponse
from zmqchat.protocol.delivery import FailureReason

MIN_WAIT_S = 1.0
MAX_WAIT_S = 3600.0


class _BridgeRefusal(msgspec.Struct):
    reason: FailureReason


def check_response(response: HttpResponse) -> None:
    """Raise `MessengerError` unless it is a success. The text omits the body: it can be private."""
    status = response.status
    text = f"the webhook responded with status {status}"
    match status:
        case HTTPStatus.TOO_MANY_REQUESTS:
            raise TooFastError(text, min(max(response.retry_after_s or 0, MIN_WAIT_S), MAX_WAIT_S))
        case HTTPStatus.REQUEST_ENTITY_TOO_LARGE:
            raise RejectedError(text, FailureReason.TOO_LARGE)
        case HTTPStatus.UNPROCESSABLE_ENTITY:
            raise RejectedError(text, _read_reason(response.body))
        case HTTPStatus.UNAUTHORIZED | HTTPStatus.FORBIDDEN:
            raise OutageError(text, "signature")
        case HTTPStatus.SERVICE_UNAVAILABLE:
            raise OutageError(text)
    if status >= HTTPStatus.INTERNAL_SERVER_ERROR:  # the customer may already have the answer
        raise UnconfirmedError(text)
    if not HTTPStatus.OK <= status < HTTPStatus.MULTIPLE_CHOICES:
        raise OutageError(text, "response")


def _read_reason(body: bytes) -> FailureReason:
    try:
        return msgspec.json.decode(body, type=_BridgeRefusal).reason
    except msgspec.DecodeError, ValueError, RecursionError:
        return FailureReason.REFUSED
