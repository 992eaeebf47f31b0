"""Checks that a service is reachable, without sending anything. Works without a node."""

import asyncio

from zmqchat.outbound.http import CheckedHttpClient
from zmqchat.outbound.mail.oauth import AccessTokens
from zmqchat.outbound.mail.smtp import MailServer
from zmqchat.outbound.webhooks import make_receiver
from zmqchat.settings.merging import MergedSettings
from zmqchat.store.db.health import ServiceId, ServiceKind
from zmqchat.store.db.health_causes import (
    Cause,
    CodedCause,
    smtp_cause_code,
)
from zmqchat.timeouts import scaled

MAIL_TIMEOUT_S = scaled(10.0)  # HTTP services have `http.CONNECT_TIMEOUT_S`


async def probe(
    merged: MergedSettings, service: ServiceId, origin: str = "", tokens: AccessTokens | None = None
) -> Cause | None:
    """Return the cause if a mail server, webhook, push service or group chat is unreachable.

    This checks the address, the proxy, the certificate, and the login at a mail server.
    ``origin`` is needed only for a push service without HTTPS.
    """
    if service.kind == ServiceKind.MAIL:
        deadline = asyncio.get_running_loop().time() + MAIL_TIMEOUT_S
        tokens = tokens or AccessTokens(merged.config)
        result = await MailServer.from_settings(merged, tokens, service.item).probe(deadline)
        return None if result.ok else CodedCause(result.summary, smtp_cause_code(result.status))
    if (target := _find_url(merged, service, origin)) is None:
        return "the settings are incomplete"
    return await probe_url(merged, target[0], internal=target[1])


async def probe_url(merged: MergedSettings, url: str, *, internal: bool) -> str | None:
    client = CheckedHttpClient(internal=internal, proxy=merged.config.outgoing_proxy)
    async with client:
        result = await client.probe(url)
    return None if result.ok else result.summary


def _find_url(merged: MergedSettings, service: ServiceId, origin: str) -> tuple[str, bool] | None:
    """Return a service's URL, and whether its address may be internal."""
    if service.kind == ServiceKind.PUSH:
        return origin or f"https://{service.item}", merged.config.alerts.internal_push
    for webhook_id, webhook in merged.webhooks.items():
        if service == (ServiceKind.WEBHOOK, make_receiver(webhook_id, webhook).name):
            return webhook.url, webhook.internal
    for group_chat in merged.config.group_chats:
        if service == (ServiceKind.GROUP_CHAT, group_chat.id):
            return merged.group_chat_secrets[group_chat.id].url, group_chat.internal
    return None
