"""The ``group_chats`` section of nodes.yaml, and the parser for a group chat's secret URL."""

import dataclasses
import enum
import re
from typing import Annotated
from urllib.parse import urlsplit

import msgspec
from msgspec import Meta

from zmqchat.config.formats import FILE, HTTP_URL, SLUG, TITLE
from zmqchat.config.key_specs import EDITABLE

KEY = "group_chats"
KEY_IN_OLD_EXPORTS = "channels"  # only zmqchat settings import reads it


class GroupChatConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A group chat that receives alerts through an incoming webhook.

    See docs/owners/group-chats.md.
    """

    id: Annotated[str, SLUG, "Permanent identifier of the group chat.", Meta(examples=["shop"])]
    secret_file: Annotated[
        str,
        FILE,
        "File containing the webhook's URL and, on a second line, the signing secret of a Feishu or"
        " DingTalk bot. The path is relative to nodes.yaml.",
        Meta(examples=["slack.secret"]),
    ]
    name: Annotated[str | None, TITLE, EDITABLE, "Name shown in the settings."] = None
    enabled: Annotated[bool, EDITABLE, "Send alerts to this group chat."] = True
    teams: Annotated[
        list[Annotated[str, SLUG]],
        EDITABLE,
        "Send alerts only for conversations of these teams. If empty, all alerts are sent.",
    ] = []
    internal: Annotated[
        bool, "Allow http://, and hosts on this machine or in a private network."
    ] = False

    def receives(self, team: str | None) -> bool:
        """Whether the group chat gets alerts for a conversation of this team."""
        return self.enabled and (not self.teams or team in self.teams)


class ChatService(enum.StrEnum):
    """The product that hosts a group chat."""

    SLACK = "slack"  # also Mattermost, Rocket.Chat and any unknown service
    DISCORD = "discord"
    TEAMS = "teams"
    FEISHU = "feishu"
    DINGTALK = "dingtalk"
    WECOM = "wecom"


# Services are detected by URL path, since host names vary by region, tenant and installation.
_PATH_ENDINGS = {
    ChatService.DISCORD: r"/api(/v\d+)?/webhooks/\d+/[^/]+(/slack)?",
    ChatService.TEAMS: r"/workflows/[^/]+/triggers/.+",
    ChatService.FEISHU: r"/open-apis/bot/v2/hook/[^/]+",
    ChatService.DINGTALK: r"/robot/send",
    ChatService.WECOM: r"/cgi-bin/webhook/send",
}


class GroupChatSecretError(ValueError):
    """A group chat's secret is unusable; ``reason`` is a stable code."""

    def __init__(self, reason: str, text: str) -> None:
        super().__init__(text)
        self.reason = reason


@dataclasses.dataclass(frozen=True, repr=False)
class GroupChatSecret:
    """A group chat's credentials. The URL is one of them, since it contains an access token."""

    url: str
    signing_secret: str = ""

    @classmethod
    def parse(cls, secret: bytes, *, internal: bool = False) -> GroupChatSecret:
        """Parse a URL and an optional signing secret; raise `GroupChatSecretError` on failure."""
        parts = secret.decode(errors="replace").split()
        if len(parts) not in (1, 2) or not _is_url(parts[0]):
            raise GroupChatSecretError(
                "invalid", f"expected {HTTP_URL.expected}, optionally followed by a signing secret"
            )
        parsed = cls(*parts)
        if parsed.url.startswith("http:") and not internal:
            raise GroupChatSecretError(
                "https_required", "the URL must use https:// unless internal is true in nodes.yaml"
            )
        supports_signing = parsed.service in (ChatService.FEISHU, ChatService.DINGTALK)
        if parsed.signing_secret and not supports_signing:
            raise GroupChatSecretError("unsigned", "only Feishu and DingTalk use a signing secret")
        return parsed

    @property
    def service(self) -> ChatService:
        path = urlsplit(self.url).path
        matches = (name for name, end in _PATH_ENDINGS.items() if re.search(f"{end}/?$", path))
        return next(matches, ChatService.SLACK)


def _is_url(text: str) -> bool:
    try:
        return HTTP_URL.is_valid(text) and bool((urlsplit(text).hostname or "").encode("idna"))
    except ValueError:
        return False
