"""A mailbox's settings together with its secret.

The core needs them because, without ``mail.server``, a mailbox sends all of its e-mail.
"""

import dataclasses
import hashlib

from msgspec.structs import replace

from zmqchat.config import Mail, MailboxConfig
from zmqchat.settings.sections import Card, SecretState

MAIL_ACCOUNT_SECTION = "mailbox"


@dataclasses.dataclass(frozen=True, repr=False)
class MailAccount:
    """Two snapshots are equal if they differ only by a rotated refresh token."""

    config: MailboxConfig
    internal: bool  # allows servers whose addresses are not public
    needs_login: bool  # it has a secret, even if that cannot be decrypted
    problem: str  # why its settings cannot be used, or ""
    secret: str | None = dataclasses.field(compare=False)  # the password or the refresh token
    secret_id: str  # changes when an admin enters a password or signs in; as secret as a password

    @classmethod
    def from_card(cls, card: Card, *, internal: bool = False, problem: str = "") -> MailAccount:
        """With an unreadable secret, a mailbox stays active, so that its answers are queued.

        The card's secret is as it was first set, or a result of `with_rotated_token`.
        """
        config, stored = card.config, card.secret
        needs_login = bool(stored) or card.secret_state is SecretState.UNREADABLE
        if not needs_login and config.uses_oauth:
            problem = problem or "sign in to Microsoft in the mailbox's settings"
        elif not needs_login and config.imap_server:
            problem = problem or "the mailbox has no password"
        if not stored:
            return cls(config, internal, needs_login, problem, None, "")
        secret, secret_id = stored.decode(errors="surrogateescape"), ""
        if config.uses_oauth:
            secret_id, _, secret = secret.rpartition("\n")
        secret_id = secret_id or hashlib.sha256(stored).hexdigest()
        return cls(config, internal, needs_login, problem, secret, secret_id)

    def with_rotated_token(self, refresh_token: str) -> str:
        """Return the secret to store for a new refresh token of the same sign-in."""
        return f"{self.secret_id}\n{refresh_token}"

    @property
    def is_active(self) -> bool:
        return self.config.enabled and not self.problem

    @property
    def is_paused(self) -> bool:
        return not self.config.enabled and not self.problem

    def as_mail_server(self, mail: Mail) -> Mail:
        """Return the ``mail`` section with this mailbox's SMTP server."""
        config = self.config
        return replace(
            mail,
            server=config.smtp_server,
            security=config.smtp_security,
            user=config.login if self.needs_login else None,
            sender=config.address,
        )
