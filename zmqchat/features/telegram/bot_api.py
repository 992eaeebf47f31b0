"""Calls to the Bot API, and the meaning of their errors. Each URL contains the token."""

import json
from collections.abc import Mapping
from http import HTTPStatus
from typing import Any, NamedTuple
from urllib.parse import quote

import msgspec

from zmqchat.features.messengers.interface.context import MessengerContext
from zmqchat.features.messengers.interface.errors import (
    MessengerError,
    OutageError,
    RejectedError,
    TooFastError,
    UnconfirmedError,
)
from zmqchat.features.messengers.interface.parts import PartFile
from zmqchat.outbound.http import Payload, Upload
from zmqchat.protocol.delivery import FailureReason

CALL_TIMEOUT_S = 30.0
FILE_TIMEOUT_S = 120.0
MAX_RESPONSE_BYTES = 32 * 2**20
MAX_ERROR_CHARS = 300

_REASONS = {
    "blocked by the user": FailureReason.BLOCKED,
    "can't initiate conversation": FailureReason.BLOCKED,
    "user is deactivated": FailureReason.NO_SUCH_ADDRESS,
    "chat not found": FailureReason.NO_SUCH_ADDRESS,
    "too big": FailureReason.TOO_LARGE,
    "is too long": FailureReason.TOO_LARGE,
}


class BotCall(NamedTuple):
    """A request. ``sendPhoto`` gets its file as the field ``photo``, and so on."""

    method: str
    fields: Mapping[str, object] = {}
    file: PartFile | None = None


class _ErrorParameters(msgspec.Struct, frozen=True):
    retry_after: int = 5


class _BotResponse(msgspec.Struct):
    ok: bool
    result: Any = None
    error_code: int = 0
    description: str = ""
    parameters: _ErrorParameters = _ErrorParameters()


class _FileLocation(msgspec.Struct):
    file_path: str


class BotApi:
    """The connection of one bot."""

    def __init__(self, context: MessengerContext) -> None:
        self._context = context

    async def call[T](self, call: BotCall, result: type[T], timeout_s: float = CALL_TIMEOUT_S) -> T:
        """Make a call that can be repeated without harm."""
        try:
            return await self.call_once(call, result, timeout_s)
        except UnconfirmedError as error:
            raise OutageError(str(error)) from None

    async def call_once[T](
        self, call: BotCall, result: type[T], timeout_s: float = CALL_TIMEOUT_S
    ) -> T:
        """Make a call, and raise `UnconfirmedError` if its effect is unknown."""
        payload = _encode(call)
        response = await self._context.fetch(
            self._url("bot", call.method),
            body=payload.body,
            headers=payload.headers,
            max_bytes=MAX_RESPONSE_BYTES,
            timeout_s=FILE_TIMEOUT_S if call.file else timeout_s,
        )
        try:
            # Unlike msgspec, json accepts half a surrogate pair, which must not block all updates.
            text = response.body.decode(errors="replace")
            decoded = msgspec.convert(json.loads(text), _BotResponse)
            if decoded.ok:
                return msgspec.convert(decoded.result, result)
        except ValueError, RecursionError, msgspec.ValidationError:
            text = f"{call.method}: unexpected response with HTTP status {response.status}"
            raise _http_error(response.status, text) from None
        text = self._context.redact(f"{call.method}: {decoded.description}")[:MAX_ERROR_CHARS]
        raise _api_error(decoded, text)

    async def download(self, file_id: str, max_bytes: int) -> bytes:
        """Fetch a file through a new link, because links expire."""
        location = await self.call(
            BotCall("getFile", {"file_id": file_id}), _FileLocation, FILE_TIMEOUT_S
        )
        url = self._url("file/bot", quote(location.file_path))
        response = await self._context.fetch(url, max_bytes=max_bytes, timeout_s=FILE_TIMEOUT_S)
        if response.status != HTTPStatus.OK:
            raise OutageError(f"the download failed with HTTP status {response.status}")
        if response.is_truncated:
            raise RejectedError(f"the file exceeds {max_bytes} bytes", FailureReason.TOO_LARGE)
        return response.body

    def _url(self, prefix: str, path: str) -> str:
        return f"{self._context.api_url}/{prefix}{self._context.values['token']}/{path}"


def _encode(call: BotCall) -> Payload:
    if (file := call.file) is None:
        return Payload(json.dumps(call.fields).encode(), {"Content-Type": "application/json"})
    fields = {
        name: value if isinstance(value, str) else json.dumps(value)
        for name, value in call.fields.items()
    }
    field = call.method.removeprefix("send").lower()
    return Payload(Upload(fields, field, file.name, file.content_type, file.content), {})


def _api_error(response: _BotResponse, text: str) -> MessengerError:
    match response.error_code:
        case HTTPStatus.TOO_MANY_REQUESTS:
            return TooFastError(text, max(response.parameters.retry_after, 1))
        case HTTPStatus.UNAUTHORIZED | HTTPStatus.NOT_FOUND:
            return OutageError(text, "credentials")
        case HTTPStatus.CONFLICT:
            return OutageError(text, "webhook" if "webhook" in text.lower() else "conflict")
        case _ if "temporarily unavailable" in text or "Logged out" in text:
            return OutageError(text)
        case HTTPStatus.BAD_REQUEST | HTTPStatus.FORBIDDEN:
            reasons = (reason for phrase, reason in _REASONS.items() if phrase in text)
            return RejectedError(text, next(reasons, FailureReason.REFUSED))
    return _http_error(response.error_code, text)


def _http_error(status: int, text: str) -> MessengerError:
    """Interpret a bare status. A server or gateway can fail after it has sent the message."""
    if status == HTTPStatus.REQUEST_ENTITY_TOO_LARGE:
        return RejectedError(text, FailureReason.TOO_LARGE)
    if status // 100 in (3, 4) or status == HTTPStatus.SERVICE_UNAVAILABLE:
        return OutageError(text)
    return UnconfirmedError(text)
