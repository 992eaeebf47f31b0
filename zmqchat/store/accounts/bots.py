"""Bot accounts, which sign in with a token instead of a password.

A bot is stored as an agent who is always away. Nodes of 0.1 therefore accept the
account, but never count it as online. Each token is tied to the account's password version.
"""

from __future__ import annotations

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.names import parse_name
from zmqchat.store.accounts import accounts, report_tokens
from zmqchat.store.db.records import AccountRecord
from zmqchat.store.db.transactions import Transactions


def renew(transactions: Transactions, name: str, display_name: str | None) -> AccountRecord:
    """Create or re-enable a bot's account before a token is issued; earlier tokens become invalid.

    Raise `Refused` if the account is not a bot's.
    """
    if display_name is not None:
        display_name = parse_name(display_name, "display name")
    with accounts.audited(transactions, "token_made", name) as now_ms:
        database = transactions.database
        existing = accounts.find(database, name)
        if existing is not None and existing.role is not Role.BOT:
            text = f"{name!r} is not a bot, and only bots can have a token"
            raise Refused(ErrorCode.NAME_IN_USE, text)
        if existing is None:
            if report_tokens.find_id(database, name) is not None:
                text = f"{name!r} is a report token; add --reports to replace it"
                raise Refused(ErrorCode.NAME_IN_USE, text)
            accounts.check_name_available(database, name)
        account = existing or accounts.get_or_create(transactions, now_ms, name, Role.AGENT, name)
        return accounts.change(
            database,
            now_ms,
            name,
            display_name=display_name or account.display_name,
            password_version=account.password_version + 1,
            disabled_at=None,
            away_at=now_ms,
            is_bot=True,
        )


def revoke(transactions: Transactions, name: str) -> AccountRecord:
    """Disable a bot and revoke its token. Issuing a new token re-enables the bot."""
    with accounts.audited(transactions, "token_revoked", name, exclusive=True) as now_ms:
        account = accounts.get(transactions.database, name)
        if account.role is not Role.BOT:
            raise Refused(ErrorCode.BAD_ARGUMENT, f"{name!r} is not a bot and has no token")
        version = account.password_version + 1
        return accounts.change(
            transactions.database, now_ms, name, disabled_at=now_ms, password_version=version
        )
