"""The senders of a node, one for each webhook in the configuration and one for e-mail."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Collection, Sequence
from typing import NamedTuple

from zmqchat.cluster.cluster import Cluster
from zmqchat.config import Config, mail_password, webhook_secrets
from zmqchat.outbound import mail, webhooks
from zmqchat.outbound.mail import Mailer
from zmqchat.outbound.sender import Sender
from zmqchat.outbound.webhooks import WebhookClient
from zmqchat.protocol.tokens import Tokens
from zmqchat.store.database import Store
from zmqchat.store.events import Receiver
from zmqchat.tasks import Repeating


class OutboundSecrets(NamedTuple):
    """The credentials for all receivers."""

    webhooks: Sequence[bytes]  # in their order
    mail: str | None

    @classmethod
    def from_config(cls, config: Config) -> OutboundSecrets:
        """Read the files; raise `ConfigError`."""
        return cls(webhook_secrets(config), mail_password(config))


def receivers_of(config: Config) -> list[Receiver]:
    """List the receivers, with the kinds of events that the store queues for them."""
    receivers = [webhooks.receiver_of(webhook) for webhook in config.webhooks]
    return [*receivers, mail.receiver_of(config)] if config.mail.server else receivers


class Outbound:
    """All senders; ``tokens`` signs the links in mails."""

    def __init__(
        self,
        config: Config,
        passwords: OutboundSecrets,
        store: Store,
        cluster: Cluster,
        tokens: Tokens,
        now_ms: Callable[[], int],
    ) -> None:
        own = cluster.peers.own
        self._channels: list[WebhookClient | Mailer] = [
            WebhookClient(webhook, secret)
            for webhook, secret in zip(config.webhooks, passwords.webhooks, strict=True)
        ]
        if config.mail.server:
            self._channels.append(Mailer(config, passwords.mail, store, cluster, tokens, now_ms))
        self.senders = [
            Sender(
                store,
                receiver.name,
                channel.label,
                channel.send,
                owner=own.session_name(0),
                now_ms=now_ms,
            )
            for receiver, channel in zip(receivers_of(config), self._channels, strict=True)
        ]

    @property
    def repeating(self) -> tuple[Repeating, ...]:
        return tuple(sender.polling for sender in self.senders)

    def problems(self, receivers: Collection[str]) -> dict[str, str]:
        """Return why the last attempt for each of these receivers has failed, as logs name them."""
        return {
            channel.label: channel.problem
            for channel in self._channels
            if channel.label in receivers
        }

    async def stop(self) -> None:
        """Finish what is being sent; `repeating` has ended."""
        await asyncio.gather(*(sender.stop() for sender in self.senders))
        for channel in self._channels:
            channel.close()
