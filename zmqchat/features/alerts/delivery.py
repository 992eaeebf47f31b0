"""A node's senders of alerts: one each for push, e-mail and group chats."""

from zmqchat.config.cards import GROUP_CHAT_SECTION, CardId
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.alerts.content import AlertContext
from zmqchat.features.alerts.group_chats import GroupChatTransport
from zmqchat.features.alerts.mail import AlertMailer
from zmqchat.features.alerts.push import PushTransport
from zmqchat.features.alerts.sender import AlertSender
from zmqchat.outbound.outbound import RESTORE_HOLD_RESULT, SendResult
from zmqchat.store.accounts.devices import Device
from zmqchat.store.jobs import restore_hold
from zmqchat.store.notifications.notifications import Medium
from zmqchat.store.queue.reader import QueueContext
from zmqchat.web.rest.services import Services


class AlertDelivery:
    """Sends the queued alerts, and test messages."""

    def __init__(self, services: Services) -> None:
        settings, store, outbound = services.settings, services.store, services.outbound
        mailer, now_ms = outbound.mailer, services.clock.now_ms
        self._settings = settings
        self._store = store
        self._queue = services.chat.queue
        self._now_ms = now_ms
        self.push = PushTransport(settings, store, lambda: mailer.base_url, now_ms)
        self.group_chats = GroupChatTransport(
            settings, store.health, lambda: mailer.base_url, now_ms
        )
        self.mail = AlertMailer(settings, mailer, services.tokens)

        def alert_context() -> AlertContext:
            kinds = outbound.channels.describe_kinds()
            titles = {name: str(kind["title"]) for name, kind in kinds.items()}
            return AlertContext(settings.teams.viewer_for, self.queue_context(), titles)

        context = outbound.sender_context
        push_sender = AlertSender(context, Medium.PUSH, self.push, alert_context)
        self.senders = (
            push_sender,
            AlertSender(
                context, Medium.MAIL, self.mail, alert_context, lambda: outbound.mail_sender
            ),
            AlertSender(context, Medium.GROUP_CHAT, self.group_chats, alert_context),
        )
        for sender in self.senders:
            outbound.add_sender(sender)
        services.chat.bell.on_notification(push_sender.poll_soon)  # the bell has no other medium

    def queue_context(self) -> QueueContext:
        return self._queue.context(self._now_ms())

    def send_soon(self) -> None:
        """Wake the senders. Call this after committing a notification."""
        for sender in self.senders:
            sender.poll_soon()

    async def push_key(self) -> str:
        return await self.push.public_key()

    async def send_test_push(self, device: Device) -> SendResult:
        if await self._store.read(restore_hold.is_held):
            return RESTORE_HOLD_RESULT
        return await self.push.send_test(device)

    async def send_test_group_chat(self, group_chat_id: str) -> SendResult:
        """Post a test message; raise `Refused` if the group chat is unknown."""
        if CardId(GROUP_CHAT_SECTION, group_chat_id) not in self._settings.merged.cards:
            raise Refused(ErrorCode.NOT_FOUND, "unknown group chat")
        if await self._store.read(restore_hold.is_held):
            return RESTORE_HOLD_RESULT
        return await self.group_chats.send_test(group_chat_id)
