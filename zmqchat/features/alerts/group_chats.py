"""Posts alerts to group chats in services such as Slack; see `group_chat_formats`.

The keys of its texts have the old name, ``channel``, since ``texts`` in nodes.yaml refers to them.
"""

import re
from collections.abc import Awaitable, Callable

import msgspec
from msgspec.structs import replace

from zmqchat.config import GroupChatConfig
from zmqchat.config.cards import GROUP_CHAT_SECTION, CardId
from zmqchat.features.alerts.content import Alert
from zmqchat.features.alerts.desk_links import DESK_PATH, conversation_path
from zmqchat.features.alerts.group_chat_formats import (
    GroupChatMessage,
    build_body,
    build_url,
    is_accepted,
    neutralize,
)
from zmqchat.features.alerts.sender import Reload
from zmqchat.i18n.translator import StaffTranslator
from zmqchat.outbound.http import CheckedHttpClient, Payload
from zmqchat.outbound.reporting import Reporter
from zmqchat.outbound.results import NotSent, SendResult
from zmqchat.settings.live import LiveSettings
from zmqchat.settings.sections import SecretState
from zmqchat.store.db.health import HealthRecorder, ServiceKind

# These keep a message below the lowest limits: Discord's 2,000 characters and WeCom's 2,048 bytes.
MAX_LINES = 5
MAX_NAME_BYTES = 90
MAX_PREVIEW_BYTES = 600  # total size of the message previews of all listed customers

MAX_RESPONSE_BYTES = 1000
_HEADERS = {"Content-Type": "application/json; charset=utf-8"}
_ERROR_CODE = re.compile(r'"(err)?code": ?-?\d+|^[a-z_]{1,40}$')


class GroupChatTransport:
    """The `AlertTransport` for group chats. ``base_url`` returns the public address for links."""

    def __init__(
        self,
        settings: LiveSettings,
        health: HealthRecorder,
        base_url: Callable[[], str],
        now_ms: Callable[[], int],
    ) -> None:
        self._settings = settings
        self._health = health
        self._reporter = Reporter()
        self._base_url = base_url
        self._now_ms = now_ms
        proxy = settings.file_config.outgoing_proxy
        self._public_client = CheckedHttpClient(internal=False, proxy=proxy)
        self._internal_client = CheckedHttpClient(internal=True, proxy=proxy)

    async def send(self, _alert: Alert, target: str, reload: Reload, /) -> SendResult | None:
        """Post an alert; return None if the group chat has been deleted or disabled."""
        card = self._settings.merged.cards.get(CardId(GROUP_CHAT_SECTION, target))
        if card is not None and card.config.enabled and card.secret_state is SecretState.UNREADABLE:
            return SendResult.not_sent(
                NotSent.INCOMPLETE, "cannot decrypt the group chat's address"
            )
        group_chat = self._find(target)
        if group_chat is None or not group_chat.enabled:
            return None

        async def message() -> GroupChatMessage:
            return self._render(await reload())

        return _summarize(await self._post(group_chat, message))

    async def send_test(self, group_chat_id: str) -> SendResult:
        """Post a test message, even if the group chat is disabled."""
        group_chat = self._find(group_chat_id)
        if group_chat is None:
            return SendResult.not_sent(NotSent.INCOMPLETE, "the group chat has no address")
        config = self._settings.config
        t = StaffTranslator(config.alerts.language, custom=config.phrases)
        link = self._base_url() + DESK_PATH

        async def message() -> GroupChatMessage:
            return GroupChatMessage(t("channel.test"), [], t("channel.open"), link)

        return await self._post(group_chat, message)

    async def send_now(self, group_chat_id: str, message: GroupChatMessage) -> bool:
        """Post a message without the queue; return whether it was accepted."""

        async def build() -> GroupChatMessage:
            return message

        group_chat = self._find(group_chat_id)
        return group_chat is not None and (await self._post(group_chat, build)).ok

    async def close(self) -> None:
        await self._public_client.close()
        await self._internal_client.close()

    def _find(self, group_chat_id: str) -> GroupChatConfig | None:
        group_chats = self._settings.config.group_chats
        return next(
            (group_chat for group_chat in group_chats if group_chat.id == group_chat_id), None
        )

    def _render(self, alert: Alert) -> GroupChatMessage:
        config = self._settings.config.alerts
        t = StaffTranslator(config.language, custom=self._settings.config.phrases)
        listed, lines = alert.customers[:MAX_LINES], []
        for customer in listed:
            has_preview = config.show_content and customer.excerpt
            words = neutralize(customer.excerpt, MAX_PREVIEW_BYTES // len(listed), t.direction)
            lines.append(
                t(
                    "channel.waiting_with_text" if has_preview else "channel.waiting",
                    name=customer.with_channel(
                        neutralize(customer.name, MAX_NAME_BYTES, t.direction), t
                    ),
                    time=t.format_duration(self._now_ms() - customer.since_ms),
                    words=words,
                )
            )
        if alert.total > len(listed):
            lines.append(t("channel.more", count=alert.total - len(listed)))
        path = conversation_path(listed[0].account) if alert.total == 1 else DESK_PATH
        title = t("channel.title", count=alert.total)
        return GroupChatMessage(title, lines, t("channel.open"), self._base_url() + path)

    async def _post(
        self, group_chat: GroupChatConfig, message: Callable[[], Awaitable[GroupChatMessage]]
    ) -> SendResult:
        secret, now_ms = self._settings.merged.group_chat_secrets[group_chat.id], self._now_ms()

        async def build() -> Payload:
            body = build_body(secret, await message(), now_ms)
            return Payload(msgspec.json.encode(body), _HEADERS)

        client = self._internal_client if group_chat.internal else self._public_client
        attempt = self._health.begin(ServiceKind.GROUP_CHAT, group_chat.id)
        result = await client.send(build_url(secret, now_ms), build, MAX_RESPONSE_BYTES)
        ok = result.ok and is_accepted(secret.service, result.response)
        result = replace(result, ok=ok)
        self._reporter.report(attempt, f"group chat {group_chat.id}", _summarize(result))
        return result


def _summarize(result: SendResult) -> SendResult:
    """Reduce a response to its error code, since the body may contain chat text or secrets."""
    if result.status is None:
        return result
    code = _ERROR_CODE.search(result.response)
    return replace(result, response=code[0] if code else "no error code")
