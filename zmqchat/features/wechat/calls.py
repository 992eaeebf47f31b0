"""Calls WeCom's API with the access token that all nodes share."""

from http import HTTPStatus
from typing import NamedTuple
from urllib.parse import urlencode

import msgspec

from zmqchat.features.messengers.interface.context import TIMEOUT_S, MessengerContext
from zmqchat.features.messengers.interface.errors import (
    OutageError,
    RejectedError,
    UnconfirmedError,
)
from zmqchat.features.messengers.interface.loose_json import LooseJson
from zmqchat.features.wechat.failures import STALE_ACCESS_TOKEN, code_error, gateway_error
from zmqchat.outbound.http import HttpResponse, Payload

_ACCESS_TOKEN = "access_token"  # noqa: S105 - only its name
_DEFAULT_LIFETIME_S = 7200


class WeComCall(NamedTuple):
    """A request, without its access token."""

    path: str
    payload: Payload = Payload(None, {})
    query: tuple[tuple[str, str], ...] = ()
    max_bytes: int = 2**24
    timeout_s: float = TIMEOUT_S


class WeComReply(NamedTuple):
    """A response, with its decoded body unless that is a file."""

    response: HttpResponse
    content: LooseJson

    @property
    def code(self) -> int | None:
        return self.content["errcode"].number

    def checked(self) -> LooseJson:
        """Return the content of a success, or raise `MessengerError`."""
        if self.code:
            raise code_error(self.code, self.content["errmsg"].text)
        if self.code is None:
            raise gateway_error(self.response.status)
        return self.content


def json_call(path: str, body: object) -> WeComCall:
    """Encode the body as UTF-8: WeChat can show Unicode escapes literally."""
    return WeComCall(path, Payload(msgspec.json.encode(body), {"Content-Type": "application/json"}))


def is_file(response: HttpResponse) -> bool:
    """Distinguish a download from an error, which also has status 200."""
    is_media = response.headers.get("content-type", "").startswith(("image/", "audio/", "video/"))
    has_name = "content-disposition" in response.headers
    return response.status == HTTPStatus.OK and (is_media or has_name)


async def perform(context: MessengerContext, call: WeComCall) -> WeComReply:
    """Repeat the call once with a new token, because WeCom can revoke a token early."""
    token = None
    for _ in range(2):
        token = await context.get_shared(_ACCESS_TOKEN, lambda: _create_token(context), stale=token)
        reply = await _fetch(context, call, access_token=token)
        if reply.code not in STALE_ACCESS_TOKEN:
            break
    return reply


async def _create_token(context: MessengerContext) -> tuple[str, float]:
    corp_id, secret = context.values["corp_id"], context.values["secret"]
    try:
        reply = await _fetch(context, WeComCall("gettoken"), corpid=corp_id, corpsecret=secret)
        content = reply.checked()
    except (RejectedError, UnconfirmedError) as error:  # the waiting answer has not left
        raise OutageError(f"cannot get an access token: {error}") from None
    if not content[_ACCESS_TOKEN].text:
        raise OutageError("the response has no access token")
    return content[_ACCESS_TOKEN].text, content["expires_in"].number or _DEFAULT_LIFETIME_S


async def _fetch(context: MessengerContext, call: WeComCall, **credentials: str) -> WeComReply:
    response = await context.fetch(
        f"{context.api_url}/cgi-bin/{call.path}?{urlencode((*credentials.items(), *call.query))}",
        body=call.payload.body,
        headers=call.payload.headers,
        max_bytes=call.max_bytes,
        timeout_s=call.timeout_s,
    )
    return WeComReply(
        response, LooseJson() if is_file(response) else LooseJson.decode(response.body)
    )
