"""The current settings of a running node."""

from __future__ import annotations

from collections.abc import Callable

from zmqchat.config import Config, Webhook, mail_password, site_secrets, webhook_secrets
from zmqchat.config.cards import CardId, file_cards, values_of, webhook_id, without_defaults


class LiveSettings:
    """The configuration and secrets in effect."""

    def __init__(self, file: Config) -> None:
        self.file = self.config = file
        self.site_secrets = site_secrets(file)
        self.webhooks = {webhook_id(hook.url): hook for hook in file.webhooks}
        urls = [hook.url for hook in file.webhooks]
        self.webhook_secrets = dict(zip(urls, webhook_secrets(file), strict=True))
        self.mail_password = mail_password(file)
        self._callbacks: list[Callable[[], object]] = []

    def is_locked(self, section: str, item: str, path: str) -> bool:
        part = file_cards(self.file).get(CardId(section, item))
        return part is not None and path in without_defaults(section, values_of(section, part))

    def webhook(self, item: str) -> Webhook | None:
        return next((hook for hook in self.config.webhooks if webhook_id(hook.url) == item), None)

    def on_change(self, callback: Callable[[], object]) -> None:
        self._callbacks.append(callback)

    async def changed(self) -> None:
        for callback in self._callbacks:
            callback()
