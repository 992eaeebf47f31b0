"""Request formats, signatures and error responses of group chat services such as Slack."""

from __future__ import annotations

import base64
import hmac
import re
from collections.abc import Callable
from http import HTTPStatus
from typing import Any, NamedTuple
from urllib.parse import urlencode, urlsplit

import msgspec

from zmqchat.config.channels import ChannelSecret, ChatService

# The services have no common escape syntax, but none treats full-width characters as markup.
_FULL_WIDTH = {ord(character): ord(character) + 0xFEE0 for character in "@#&<>[]{}*_~`|\\"}
_SPACES_AND_CONTROLS = re.compile(r"[\s\x00-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]+")
# These services report errors with status 200, as a non-zero number in this field.
_ERROR_CODE_FIELDS = {
    ChatService.FEISHU: "code",
    ChatService.DINGTALK: "errcode",
    ChatService.WECOM: "errcode",
}


class ChannelMessage(NamedTuple):
    """A message for any service. Pass untrusted parts through `neutralize` first."""

    title: str
    lines: list[str]
    link_label: str
    link: str

    @property
    def text(self) -> str:
        return "\n".join([self.title, *self.lines, self.link])


class ChannelRequest(NamedTuple):
    """The URL and JSON body of a POST request."""

    url: str
    body: dict[str, Any]


def neutralize(text: str, max_bytes: int) -> str:
    """Return text as one shortened line without mentions, markup or URL schemes."""
    line = _SPACES_AND_CONTROLS.sub(" ", text).strip().translate(_FULL_WIDTH)
    line = line.replace("://", "\N{FULLWIDTH COLON}//")
    shortened = line.encode()[:max_bytes].decode(errors="ignore")
    return line if shortened == line else f"{shortened}…"


def build_request(secret: ChannelSecret, message: ChannelMessage, now_ms: int) -> ChannelRequest:
    return _BUILDERS[secret.service](secret, message, now_ms)


def is_accepted(service: ChatService, status: int | None, response: str) -> bool:
    """Whether the body of a 2xx response confirms the delivery."""
    if service is ChatService.TEAMS:  # workflows return 202; connectors return "1" or an error
        return status != HTTPStatus.OK or response in ("1", HTTPStatus.OK.phrase)
    try:
        fields = msgspec.json.decode(response, type=dict[str, object])
    except (msgspec.DecodeError, RecursionError):
        fields = {}
    if service in _ERROR_CODE_FIELDS:
        return fields.get(_ERROR_CODE_FIELDS[service]) == 0
    is_web_page = response.startswith("<")  # the URL points to the channel, not its webhook
    return not is_web_page and False not in (fields.get("ok"), fields.get("success"))


def _build_slack(secret: ChannelSecret, message: ChannelMessage, _now_ms: int) -> ChannelRequest:
    return ChannelRequest(secret.url, {"text": message.text})


def _build_discord(secret: ChannelSecret, message: ChannelMessage, now_ms: int) -> ChannelRequest:
    url = urlsplit(secret.url)
    path = url.path.removesuffix("/").removesuffix("/slack") + "/slack"
    return _build_slack(ChannelSecret(url._replace(path=path).geturl()), message, now_ms)


def _build_teams(secret: ChannelSecret, message: ChannelMessage, _now_ms: int) -> ChannelRequest:
    block = {"type": "TextBlock", "wrap": True}
    card = {
        "$schema": "http://adaptivecards.io/schemas/adaptive-card.json",
        "type": "AdaptiveCard",
        "version": "1.2",
        "body": [
            block | {"text": message.title, "weight": "bolder"},
            *(block | {"text": line} for line in message.lines),
        ],
        "actions": [{"type": "Action.OpenUrl", "title": message.link_label, "url": message.link}],
    }
    attachment = {
        "contentType": "application/vnd.microsoft.card.adaptive",
        "contentUrl": None,
        "content": card,
    }
    return ChannelRequest(secret.url, {"type": "message", "attachments": [attachment]})


def _build_feishu(secret: ChannelSecret, message: ChannelMessage, now_ms: int) -> ChannelRequest:
    body = {"msg_type": "text", "content": {"text": message.text}}
    if secret.signing_secret:
        seconds = str(now_ms // 1000)
        signature = _sign(key=f"{seconds}\n{secret.signing_secret}", text="")
        body |= {"timestamp": seconds, "sign": signature}
    return ChannelRequest(secret.url, body)


def _build_dingtalk(secret: ChannelSecret, message: ChannelMessage, now_ms: int) -> ChannelRequest:
    url = secret.url
    if secret.signing_secret:
        signature = _sign(key=secret.signing_secret, text=f"{now_ms}\n{secret.signing_secret}")
        url += ("&" if "?" in url else "?") + urlencode({"timestamp": now_ms, "sign": signature})
    return ChannelRequest(url, {"msgtype": "text", "text": {"content": message.text}})


def _build_wecom(secret: ChannelSecret, message: ChannelMessage, _now_ms: int) -> ChannelRequest:
    return ChannelRequest(secret.url, {"msgtype": "text", "text": {"content": message.text}})


def _sign(*, key: str, text: str) -> str:
    return base64.b64encode(hmac.digest(key.encode(), text.encode(), "sha256")).decode()


_BUILDERS: dict[ChatService, Callable[[ChannelSecret, ChannelMessage, int], ChannelRequest]] = {
    ChatService.SLACK: _build_slack,
    ChatService.DISCORD: _build_discord,
    ChatService.TEAMS: _build_teams,
    ChatService.FEISHU: _build_feishu,
    ChatService.DINGTALK: _build_dingtalk,
    ChatService.WECOM: _build_wecom,
}
