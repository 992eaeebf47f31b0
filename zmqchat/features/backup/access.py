"""Keeps revoked tokens revoked, and disabled accounts disabled, after a restore.

It only ever removes access. No erasure reaches a saved carry-over, so its rows have hashes instead
of names, except as `sealed_rows` describes.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping

from zmqchat.features.backup.changes import RepeatedChanges, audit
from zmqchat.features.backup.gaps import CarryOverGap
from zmqchat.features.backup.revocations import find_erase_key
from zmqchat.features.backup.salvage import read_rows, require_readable
from zmqchat.features.backup.staff import is_last_admin
from zmqchat.features.backup.table_copy import Row
from zmqchat.features.email.mailboxes import tokens as mailbox_tokens
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts, api_tokens, bots, scoped_tokens
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.erased_names import ErasedNames
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import (
    SettingTable,
    UserTable,
    fetch_rows,
)
from zmqchat.store.models.accounts import ScopedTokenTable

# -- the replaced database ----------------------------------------------------------------------


def read_disabled(replaced: Database) -> Iterator[Row]:
    is_disabled = UserTable.disabled_at > 0  # see `AUDITOR_DISABLED_AT`
    rows = read_rows(replaced, UserTable.name, UserTable.disabled_at, where=is_disabled)
    return _to_keys(replaced, rows)


def read_password_versions(replaced: Database) -> Iterator[Row]:
    version = UserTable.password_version
    rows = read_rows(replaced, UserTable.name, version, where=version > 0)
    return _to_keys(replaced, rows)


def read_bot_versions(replaced: Database) -> Iterable[Row]:
    require_readable(replaced, UserTable.name)
    return bots.read_used_versions(replaced).items()


def read_scoped_tokens(replaced: Database) -> Iterator[Row]:
    require_readable(replaced, ScopedTokenTable.key)
    require_readable(replaced, UserTable.name)
    return ((token.id,) for token in scoped_tokens.read(replaced))


def read_setting_tokens(replaced: Database) -> Iterator[Row]:
    require_readable(replaced, SettingTable.value)
    yield from ((token.id,) for token in api_tokens.list_for_reports(replaced))
    yield from ((hashed,) for hashed in mailbox_tokens.read_hashes(replaced).values())


def read_one_time_links(replaced: Database) -> Iterator[Row]:
    return read_rows(replaced, UserTable.link_hash, where=UserTable.link_hash.is_null(False))


def _to_keys(database: Database, rows: Iterable[Row]) -> Iterator[Row]:
    names = ErasedNames(find_erase_key(database))
    return ((names.hash_name(name), value) for name, value in rows)


# -- the working copy ---------------------------------------------------------------------------


def revoke_tokens(
    transactions: Transactions,
    valid: Collection[str],
    gaps: Collection[CarryOverGap],
    result: RepeatedChanges,
) -> None:
    """Only a complete list proves that a token is missing from it."""
    with transactions.write() as now_ms:
        changes = AccessChanges(transactions, now_ms, result)
        if CarryOverGap.ONE_TIME_LINKS not in gaps:
            changes.revoke_links(valid)
        if CarryOverGap.SETTING_TOKENS not in gaps:
            changes.revoke_mailbox_tokens(valid)
    for token in api_tokens.list_all(transactions.database):
        gap = CarryOverGap.SCOPED_TOKENS if token.user else CarryOverGap.SETTING_TOKENS
        # A bot's token without scopes is also unlisted while the bot is only disabled.
        if token.scopes is not None and token.id not in valid and gap not in gaps:
            api_tokens.revoke(transactions, token)
            owner = f" of {token.user!r}" if token.user else " for reports"
            result.kept.append(f"revoked: the token {token.name!r}{owner}")


class AccessChanges:
    """Changes the working copy, inside a transaction, and records each change."""

    def __init__(self, transactions: Transactions, now_ms: int, result: RepeatedChanges) -> None:
        self._transactions = transactions
        self._database = transactions.database
        self._now_ms = now_ms
        self._result = result

    def revoke_links(self, valid: Collection[str]) -> None:
        """End the one-time links that were used or replaced. The expiry stays, for `is_invited`."""
        query = UserTable.select(UserTable.name, UserTable.link_hash).where(
            UserTable.link_hash.is_null(False), UserTable.link_expires_at > self._now_ms
        )
        for name, link_hash in fetch_rows(self._database, query):
            if link_hash not in valid:
                accounts.change(self._database, self._now_ms, name, link_hash=None)
                self._result.kept.append(f"revoked: the one-time link of {name!r}")

    def revoke_mailbox_tokens(self, valid: Collection[str]) -> None:
        for mailbox_id, hashed in mailbox_tokens.read_hashes(self._database).items():
            if hashed not in valid:
                mailbox_tokens.revoke(self._database, mailbox_id)
                self._result.kept.append(f"revoked: the token of the mailbox {mailbox_id!r}")

    def raise_versions(self, versions: Mapping[str, int]) -> None:
        """Go beyond the replaced version, so that no sign-in or token from after the backup works.

        The remaining tokens with scopes were still valid, and stay so.
        """
        database, now_ms = self._database, self._now_ms
        for name, version in versions.items():
            account = accounts.find(database, name)
            if account is None or account.password_version >= version:
                continue
            if account.role is not Role.BOT:
                accounts.change(database, now_ms, name, password_version=version + 1)
                self._result.kept.append(f"revoked: the sign-ins of {name!r}")
                continue
            if bots.has_unscoped_token(database, account):
                self._audit("token_revoked", name)
                self._result.kept.append(f"revoked: the token of the bot {name!r}")
            scoped_tokens.carry_over(database, account, version)
            account = accounts.change(database, now_ms, name, password_version=version)
            bots.revoke_unscoped_token(database, now_ms, account)

    def disable(self, times: Mapping[str, int], versioned: Collection[str]) -> None:
        """Keep the original order, so that the admin who had access for longest is spared."""
        database, now_ms = self._database, self._now_ms
        for name, at_ms in sorted(times.items(), key=lambda item: item[1]):
            account = accounts.find(database, name) or accounts.get_or_create(
                self._transactions, now_ms, name, Role.CUSTOMER, name
            )
            if account.disabled:
                continue
            if is_last_admin(database, account):
                self._result.not_disabled.append(name)
                continue
            if name not in versioned:  # or enabling it would revive its sign-ins
                accounts.revoke_sign_ins(database, now_ms, account)
            accounts.change(database, now_ms, name, disabled_at=at_ms, link_hash=None)
            self._audit("user_disabled", name)
            self._result.kept.append(f"disabled: {name!r}")

    def _audit(self, action: str, name: str) -> None:
        audit(self._transactions, self._now_ms, action, name)
