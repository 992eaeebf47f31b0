"""Sends alerts to agents' devices through their browsers' push services (RFC 8030)."""

import time
from collections.abc import Awaitable, Callable
from http import HTTPStatus
from urllib.parse import urlsplit

import msgspec

from zmqchat.features.alerts import push_key
from zmqchat.features.alerts.content import Alert
from zmqchat.features.alerts.desk_links import DESK_PATH, conversation_path
from zmqchat.features.alerts.queue import MAX_AGE_MS
from zmqchat.features.alerts.sender import Reload
from zmqchat.i18n.translator import StaffTranslator, Translator
from zmqchat.outbound.http import CheckedHttpClient, Payload
from zmqchat.outbound.reporting import Reporter
from zmqchat.outbound.results import NotSent, SendResult
from zmqchat.outbound.text import inline
from zmqchat.protocol import web_push
from zmqchat.protocol.cases import ReferenceReason, RequeueReason
from zmqchat.protocol.customer_profile import is_email
from zmqchat.protocol.names import one_line
from zmqchat.protocol.text_direction import directed_text
from zmqchat.protocol.web_push import PushMessage
from zmqchat.settings.live import LiveSettings
from zmqchat.store.accounts import devices
from zmqchat.store.accounts.devices import Device, PushSubscription
from zmqchat.store.database import Store
from zmqchat.store.db.health import ServiceKind
from zmqchat.store.notifications.bell import BellItem

TEST_TTL_S = 60
NOTICE_TTL_S = 24 * 3600
MAX_NAMES = 3  # in a summary
_EXPIRED_STATUSES = (HTTPStatus.NOT_FOUND, HTTPStatus.GONE)
_FALLBACK_CONTACT = "mailto:zmqchat@example.com"  # Apple requires a contact, and rejects localhost
_LOCAL_DOMAINS = ("localhost", "localdomain", "local", "internal", "lan", "test", "invalid")
_NOT_PUBLIC_ERROR = (
    "the push service is not public; allow it with alerts.internal_push in nodes.yaml"
)


class PushTransport:
    """The `AlertTransport` for web push; ``base_url`` returns the chat's public address."""

    def __init__(
        self,
        settings: LiveSettings,
        store: Store,
        base_url: Callable[[], str],
        now_ms: Callable[[], int],
    ) -> None:
        self._settings = settings
        self._store = store
        self._base_url = base_url
        self._now_ms = now_ms
        self._reporter = Reporter()
        self._client = CheckedHttpClient(
            internal=settings.file_config.alerts.internal_push,
            proxy=settings.file_config.outgoing_proxy,
        )

    async def public_key(self) -> str:
        return web_push.public_key(await self._private_key())

    async def send(self, alert: Alert, target: str, reload: Reload) -> SendResult | None:
        device = await self._store.read(devices.find, target, self._now_ms())
        if device is None or device.subscription is None:
            return None
        options, subscription = self._settings.config.alerts, device.subscription
        t = StaffTranslator(
            device.language, alert.language, options.language, custom=self._settings.config.phrases
        )
        ttl_s = (alert.at_ms + MAX_AGE_MS - self._now_ms()) // 1000

        async def message(*, show_content: bool = options.show_content) -> PushMessage:
            return render(await reload(), t, show_content=show_content)

        result = await self._post(subscription, message, ttl_s)
        if result.status == HTTPStatus.REQUEST_ENTITY_TOO_LARGE and options.show_content:
            result = await self._post(subscription, lambda: message(show_content=False), ttl_s)
        return None if result.status in _EXPIRED_STATUSES else result

    async def send_test(self, device: Device) -> SendResult:
        if device.subscription is None:
            return SendResult.not_sent(NotSent.INCOMPLETE, "the device has no push subscription")
        t = StaffTranslator(device.language, custom=self._settings.config.phrases)

        async def message() -> PushMessage:
            return PushMessage(t("push.test"), t("push.test_body"), "/test", DESK_PATH, t.language)

        return await self._post(device.subscription, message, TEST_TTL_S)

    async def send_now(self, device_id: str, message: PushMessage) -> bool:
        """Push a message without the queue; return whether it was accepted."""

        async def build() -> PushMessage:
            return message

        device = await self._store.read(devices.find, device_id, self._now_ms())
        if device is None or device.subscription is None:
            return False
        return (await self._post(device.subscription, build, NOTICE_TTL_S)).ok

    async def _post(
        self, to: PushSubscription, message: Callable[[], Awaitable[PushMessage]], ttl_s: int
    ) -> SendResult:
        key = await self._private_key()
        contact = find_contact(self._settings.config.mail.sender, self._base_url())
        # No Topic header: Google throttles messages that can replace each other.
        headers = {
            "Authorization": web_push.authorization(key, to.endpoint, contact, time.time()),
            "Content-Encoding": "aes128gcm",
            "Content-Type": "application/octet-stream",
            "TTL": str(max(1, ttl_s)),  # Microsoft's service rejects 0
            "Urgency": "high",  # wakes a phone in power-saving mode
        }

        async def build() -> Payload:
            content = msgspec.json.encode(await message())
            return Payload(web_push.encrypt(content, to.p256dh, to.auth), headers)

        host = urlsplit(to.endpoint).netloc
        attempt = self._store.health.begin(ServiceKind.PUSH, host)
        result = await self._client.send(to.endpoint, build)
        if result.reason is NotSent.NOT_PUBLIC:  # do not reveal internal addresses to agents
            result = SendResult.not_sent(NotSent.NOT_PUBLIC, _NOT_PUBLIC_ERROR)
        if result.status in _EXPIRED_STATUSES:  # concerns only this device
            await self._store.write(devices.remove_endpoint, to.endpoint)
        else:
            self._reporter.report(attempt, f"push service {host}", result)
        return result

    async def _private_key(self) -> str:
        return await self._store.write(push_key.get_or_create, self._settings.sources.cipher)

    async def close(self) -> None:
        await self._client.close()


def find_contact(sender: str | None, base_url: str) -> str:
    """Return the address at which a push service can reach the operator.

    >>> find_contact("chat@shop.localhost", "https://chat.shop.example:8443")
    'https://chat.shop.example:8443'
    """
    if sender and _is_public_domain(sender.rpartition("@")[2]):
        return f"mailto:{sender}"
    url = urlsplit(base_url)
    is_public = url.scheme == "https" and _is_public_domain(url.hostname or "")
    return base_url if is_public else _FALLBACK_CONTACT


def _is_public_domain(domain: str) -> bool:
    return is_email(f"a@{domain}") and domain.lower().rpartition(".")[2] not in _LOCAL_DOMAINS


def render(alert: Alert, t: Translator, *, show_content: bool) -> PushMessage:
    """Return the push message. For a single customer, its ``tag`` is the account name."""
    if alert.bell_item is not None:
        return _render_notification(alert.bell_item, t, show_content=show_content)
    title, body = t("push.waiting", count=alert.total), t("push.open")
    if alert.total > 1:
        if show_content:
            names = [inline(customer.name, t.direction) for customer in alert.customers[:MAX_NAMES]]
            body = t("push.separator").join(names) + ("…" if alert.total > len(names) else "")
        return PushMessage(title, body, "/summary", DESK_PATH, t.language)
    customer = alert.customers[0]
    if show_content:
        title = t("push.named", name=inline(customer.name, t.direction))
        body = directed_text(one_line(customer.excerpt)) or body
    url = conversation_path(customer.account)
    return PushMessage(customer.with_channel(title, t), body, customer.account, url, t.language)


def _render_notification(
    notification: BellItem, t: Translator, *, show_content: bool
) -> PushMessage:
    agent = inline(notification.author_name or "", t.direction)
    title, body = t(f"bell.{notification.kind}", agent=agent), t("push.open")
    if notification.reason in (RequeueReason.COPY_FAILED, ReferenceReason.FORWARD_FAILED):
        title = t("push.undelivered")
    if show_content:
        body = inline(notification.customer_name, t.direction)
        if notification.text:
            body = t("bell.quote", name=body, text=inline(notification.text, t.direction))
    url = conversation_path(notification.conversation)
    return PushMessage(title, body, notification.conversation, url, t.language)
