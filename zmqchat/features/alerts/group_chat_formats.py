"""Request formats, signatures and error responses of group chat services such as Slack."""

import base64
import hmac
from typing import Any, NamedTuple
from urllib.parse import urlencode, urlsplit

import msgspec

from zmqchat.config.sections.group_chats import ChatService, GroupChatSecret
from zmqchat.outbound.text import inline, without_links

# The services have no common escape syntax, but none treats full-width characters as markup.
_FULL_WIDTH = {ord(character): ord(character) + 0xFEE0 for character in "@#&<>[]{}*_~`|\\"}
# These services report errors with status 200, as a non-zero number in this field.
_ERROR_CODE_FIELDS = {
    ChatService.FEISHU: "code",
    ChatService.DINGTALK: "errcode",
    ChatService.WECOM: "errcode",
}


class GroupChatMessage(NamedTuple):
    """A message for any service. Pass untrusted parts through `neutralize` first."""

    title: str
    lines: list[str]
    link_label: str
    link: str

    @property
    def text(self) -> str:
        return "\n".join([self.title, *self.lines, self.link])


def neutralize(text: str, max_bytes: int, direction: str) -> str:
    """Return text as one shortened line without mentions, markup or URL schemes; see `inline`."""
    line = without_links(text).translate(_FULL_WIDTH)
    result = inline(line, direction)
    while (size := len(result.encode())) > max_bytes and line:
        line = line[: min(len(line) - 1, len(line) * max_bytes // size)]
        result = inline(f"{line}…", direction)
    return result


def build_url(secret: GroupChatSecret, now_ms: int) -> str:
    if secret.service is ChatService.DISCORD:  # it then accepts Slack's format
        url = urlsplit(secret.url)
        path = url.path.removesuffix("/").removesuffix("/slack") + "/slack"
        return url._replace(path=path).geturl()
    if secret.service is ChatService.DINGTALK and secret.signing_secret:
        signature = _sign(key=secret.signing_secret, text=f"{now_ms}\n{secret.signing_secret}")
        query = urlencode({"timestamp": now_ms, "sign": signature})
        return secret.url + ("&" if "?" in secret.url else "?") + query
    return secret.url


def build_body(secret: GroupChatSecret, message: GroupChatMessage, now_ms: int) -> dict[str, Any]:
    match secret.service:
        case ChatService.SLACK | ChatService.DISCORD:
            return {"text": message.text}
        case ChatService.TEAMS:
            return _build_teams(message)
        case ChatService.FEISHU:
            return _build_feishu(secret, message, now_ms)
        case ChatService.DINGTALK | ChatService.WECOM:
            return {"msgtype": "text", "text": {"content": message.text}}


def is_accepted(service: ChatService, response: str) -> bool:
    """Whether the body of a 2xx response confirms the delivery."""
    try:
        fields = msgspec.json.decode(response, type=dict[str, object])
    except msgspec.DecodeError, RecursionError:
        fields = {}
    if service in _ERROR_CODE_FIELDS:
        return fields.get(_ERROR_CODE_FIELDS[service]) == 0
    is_web_page = response.startswith("<")  # the URL points to the group chat, not its webhook
    return not is_web_page and False not in (fields.get("ok"), fields.get("success"))


def _build_teams(message: GroupChatMessage) -> dict[str, Any]:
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
    return {"type": "message", "attachments": [attachment]}


def _build_feishu(
    secret: GroupChatSecret, message: GroupChatMessage, now_ms: int
) -> dict[str, Any]:
    body: dict[str, Any] = {"msg_type": "text", "content": {"text": message.text}}
    if secret.signing_secret:
        seconds = str(now_ms // 1000)
        signature = _sign(key=f"{seconds}\n{secret.signing_secret}", text="")
        body |= {"timestamp": seconds, "sign": signature}
    return body


def _sign(*, key: str, text: str) -> str:
    return base64.b64encode(hmac.digest(key.encode(), text.encode(), "sha256")).decode()
