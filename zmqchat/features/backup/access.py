"""Keeps revoked tokens revoked, and disabled accounts disabled, after a restore.

It only ever removes access, and needs the evidence of `history`. No erasure reaches a saved
carry-over, so its rows have hashes instead of names.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Collection, Iterable, Iterator, Mapping

from msgspec import DecodeError
from msgspec.structs import replace

from zmqchat.features.backup.gaps import CarryOverGap, read_gaps
from zmqchat.features.backup.revocations import find_erase_key
from zmqchat.features.backup.salvage import read_rows, require_readable
from zmqchat.features.backup.table_copy import Row, RowReader, stream_rows
from zmqchat.features.email.mailboxes import tokens as mailbox_tokens
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts, api_tokens, bots, scoped_tokens
from zmqchat.store.db import audit_log
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.erased_names import ErasedNames
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import OPERATOR, Transactions
from zmqchat.store.messages import customer_profile
from zmqchat.store.models import (
    ConversationTable,
    CustomerDetailsTable,
    SettingTable,
    UserTable,
    fetch_rows,
)
from zmqchat.store.models.accounts import ScopedTokenTable

_AUDIT_DETAIL = "repeated by a restore"


@dataclasses.dataclass
class CarriedAccess:
    """What a restore has repeated, for the operator."""

    doubt: str | None = None  # why nothing was repeated
    disabled: list[str] = dataclasses.field(default_factory=list)
    revoked: list[str] = dataclasses.field(default_factory=list)  # such as "the sign-ins of 'ann'"
    spared_admins: list[str] = dataclasses.field(default_factory=list)


# -- the replaced database ----------------------------------------------------------------------


def read_disabled(replaced: Database) -> Iterator[Row]:
    is_disabled = UserTable.disabled_at > 0  # see `AUDITOR_DISABLED_AT`
    rows = read_rows(replaced, UserTable.name, UserTable.disabled_at, where=is_disabled)
    return _hash_names(replaced, rows)


def read_password_versions(replaced: Database) -> Iterator[Row]:
    version = UserTable.password_version
    return _hash_names(replaced, read_rows(replaced, UserTable.name, version, where=version > 0))


def read_bot_versions(replaced: Database) -> Iterable[Row]:
    require_readable(replaced, UserTable.name)
    return bots.read_used_versions(replaced).items()


def read_revoked_mail_links(replaced: Database) -> Iterator[Row]:
    """Single links are among the keys of `channels.read_keys_of_deleted_messages`."""
    return _hash_names(replaced, (row for row in _read_mail_link_times(replaced) if row[1]))


def _read_mail_link_times(replaced: Database) -> Iterator[Row]:
    table = CustomerDetailsTable
    damage: DecodeError | None = None
    rows = read_rows(replaced, table.customer, table.edits, where=table.edits.is_null(False))
    for customer, edits in rows:
        try:
            yield customer, customer_profile.decode(None, edits)[1].links_revoked_at
        except DecodeError as error:
            damage = error
    if damage is not None:
        raise damage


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


def _hash_names(database: Database, rows: Iterable[Row]) -> Iterator[Row]:
    names = ErasedNames(find_erase_key(database))
    return ((names.hash_name(name), value) for name, value in rows)


# -- the working copy ---------------------------------------------------------------------------


def reapply(transactions: Transactions, read: RowReader) -> CarriedAccess:
    valid = {key for (key,) in read("valid_tokens")}
    gaps = read_gaps(read)  # only a complete list proves that a token is missing from it
    disabled, versions, mail_links = _resolve_names(
        transactions, read("disabled"), read("password_versions"), read("revoked_mail_links")
    )
    with transactions.write() as now_ms:
        changes = _AccessChanges(transactions, now_ms)
        if CarryOverGap.ONE_TIME_LINKS not in gaps:
            changes.revoke_links(valid)
        if CarryOverGap.SETTING_TOKENS not in gaps:
            changes.revoke_mailbox_tokens(valid)
        changes.revoke_mail_links(mail_links)
        bots.skip_versions(transactions.database, dict(read("bot_versions")))
    for token in api_tokens.list_all(transactions.database):
        gap = CarryOverGap.SCOPED_TOKENS if token.user else CarryOverGap.SETTING_TOKENS
        # A bot's token without scopes is also unlisted while the bot is only disabled.
        if token.scopes is not None and token.id not in valid and gap not in gaps:
            api_tokens.revoke(transactions, token)
            owner = f" of {token.user!r}" if token.user else " for reports"
            changes.result.revoked.append(f"the token {token.name!r}{owner}")
    with transactions.write():
        changes.raise_versions(versions, disabled)
        changes.disable(disabled)
    return changes.result


def _resolve_names(transactions: Transactions, *kinds: Iterable[Row]) -> list[dict[str, int]]:
    """Key each kind's values by name, without the people whom the backup lacks."""
    by_hash: list[dict[str, int]] = [dict(rows) for rows in kinds]
    by_name: list[dict[str, int]] = [{} for _ in kinds]
    for column in (UserTable.name, ConversationTable.customer):  # a customer needs no account
        for (name,) in stream_rows(transactions.database, column.model.select(column)):
            name_hash = transactions.erased_names.hash_name(name)
            for values, found in zip(by_hash, by_name, strict=True):
                if name_hash in values:
                    found[name] = values[name_hash]
    return by_name


class _AccessChanges:
    """Changes the working copy, inside a transaction, and records each change."""

    def __init__(self, transactions: Transactions, now_ms: int) -> None:
        self._transactions = transactions
        self._database = transactions.database
        self._now_ms = now_ms
        self.result = CarriedAccess()

    def revoke_links(self, valid: Collection[str]) -> None:
        """End the one-time links that were used or replaced. The expiry stays, for `is_invited`."""
        query = UserTable.select(UserTable.name, UserTable.link_hash).where(
            UserTable.link_hash.is_null(False), UserTable.link_expires_at > self._now_ms
        )
        for name, link_hash in fetch_rows(self._database, query):
            if link_hash not in valid:
                accounts.change(self._database, self._now_ms, name, link_hash=None)
                self.result.revoked.append(f"the one-time link of {name!r}")

    def revoke_mailbox_tokens(self, valid: Collection[str]) -> None:
        for mailbox_id, hashed in mailbox_tokens.read_hashes(self._database).items():
            if hashed not in valid:
                mailbox_tokens.revoke(self._database, mailbox_id)
                self.result.revoked.append(f"the token of the mailbox {mailbox_id!r}")

    def revoke_mail_links(self, times: Mapping[str, int]) -> None:
        for name, at_ms in times.items():
            if at_ms > customer_profile.find_with_edits(self._database, name)[1].links_revoked_at:
                details, edits = customer_profile.lock(self._transactions, self._now_ms, name)
                edits = replace(edits, links_revoked_at=at_ms)
                customer_profile.save(self._database, name, details, edits)
                self.result.revoked.append(f"the e-mailed links of {name!r}")

    def raise_versions(self, versions: Mapping[str, int], disabled: Collection[str]) -> None:
        """Go beyond the replaced version, so that no sign-in or token from after the backup works.

        The remaining tokens with scopes were still valid, and stay so.
        """
        database, now_ms = self._database, self._now_ms
        for name, version in versions.items():
            account = accounts.find(database, name)
            if account is None or account.password_version >= version:
                continue
            if account.role is not Role.BOT:
                # 0 means "has no password yet", which is true again.
                if account.password_version or name in disabled:
                    accounts.change(database, now_ms, name, password_version=version + 1)
                    self.result.revoked.append(f"the sign-ins of {name!r}")
                continue
            if bots.has_unscoped_token(database, account):
                self._audit("token_revoked", name)
                self.result.revoked.append(f"the token of the bot {name!r}")
            scoped_tokens.carry_over(database, account, version)
            account = accounts.change(database, now_ms, name, password_version=version)
            bots.revoke_unscoped_token(database, now_ms, account)

    def disable(self, times: Mapping[str, int]) -> None:
        """Keep the original order, so that the admin who had access for longest is spared."""
        database, now_ms = self._database, self._now_ms
        for name, at_ms in sorted(times.items(), key=lambda item: item[1]):
            account = accounts.find(database, name) or accounts.get_or_create(
                self._transactions, now_ms, name, Role.CUSTOMER, name
            )
            if account.disabled:
                continue
            if account.role is Role.ADMIN and self._is_last_admin(name):
                self.result.spared_admins.append(name)
                continue
            accounts.change(database, now_ms, name, disabled_at=at_ms, link_hash=None)
            self._audit("user_disabled", name)
            self.result.disabled.append(name)

    def _is_last_admin(self, name: str) -> bool:
        """Match the last one who can sign in, and the last one at all, who can get a link."""
        is_other = (UserTable.role == Role.ADMIN) & (UserTable.name != name)
        others = accounts.read(self._database, is_other & UserTable.disabled_at.is_null())
        return not others or accounts.is_last_admin(self._database, name)

    def _audit(self, action: str, name: str) -> None:
        entry = AuditEntry(action, OPERATOR, subject=name, detail=_AUDIT_DETAIL)
        audit_log.add(self._transactions, self._now_ms, entry)
