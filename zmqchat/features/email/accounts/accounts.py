"""Looks up a mailbox's settings, credentials and gateway."""

import dataclasses

from zmqchat.config import MailboxConfig
from zmqchat.outbound.mail.gateway import MailGateway
from zmqchat.outbound.mail.oauth import CredentialsError
from zmqchat.settings.live import LiveSettings
from zmqchat.settings.mail_accounts import MailAccount

__all__ = ["CredentialsError", "MailAccounts", "MailboxCredentials"]


@dataclasses.dataclass(frozen=True)
class MailboxCredentials:
    """A user name, with a password or an access token for XOAUTH2."""

    user: str
    secret: str = dataclasses.field(repr=False)
    is_oauth: bool


class MailAccounts:
    """All mailboxes, including those that are disabled or incomplete."""

    def __init__(self, settings: LiveSettings, main_gateway: MailGateway) -> None:
        self._settings = settings
        self._main_gateway = main_gateway

    def snapshot(self, mailbox_id: str) -> MailAccount | None:
        """Compare two results to find out whether an admin has changed the mailbox."""
        return self._settings.merged.mail_accounts.get(mailbox_id)

    def find(self, mailbox_id: str) -> MailboxConfig | None:
        account = self.snapshot(mailbox_id)
        return None if account is None else account.config

    def list_all(self) -> list[MailboxConfig]:
        return [account.config for account in self._settings.merged.mail_accounts.values()]

    def is_internal(self, mailbox_id: str) -> bool:
        """Whether its servers may be on this machine or in a private network."""
        account = self.snapshot(mailbox_id)
        return account is not None and account.internal

    async def credentials(self, mailbox_id: str) -> MailboxCredentials:
        """Return the credentials for the servers that `find` names at the time of this call.

        Raises `CredentialsError` if there are none.
        """
        if (account := self.snapshot(mailbox_id)) is None:
            raise CredentialsError("the mailbox was removed")
        if account.problem or account.secret is None:
            raise CredentialsError(account.problem or "the mailbox has no readable password")
        config = account.config
        if config.uses_oauth:
            token = await self._main_gateway.tokens.get(account)
            return MailboxCredentials(config.login, token, is_oauth=True)
        return MailboxCredentials(config.login, account.secret, is_oauth=False)

    def forget_token(self, mailbox_id: str) -> None:
        """Discard an access token that a server has refused."""
        self._main_gateway.tokens.forget(mailbox_id)

    def gateway(self, mailbox_id: str) -> MailGateway:
        return self._main_gateway.for_mailbox(mailbox_id)
