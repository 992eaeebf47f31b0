"""The rows of tokens with scopes. `api_tokens` creates and revokes tokens."""

import secrets
from collections.abc import Collection, Iterator
from typing import Any

import msgspec

from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.scopes import Scope
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.records import AccountRecord
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import AUDITOR_DISABLED_AT, UserTable, fetch_rows
from zmqchat.store.models.accounts import ScopedTokenTable


class ApiToken(msgspec.Struct, frozen=True, rename="camel"):
    """A program's token, without its secret. Times are milliseconds since 1970."""

    id: str
    name: str
    user: str  # its account; "" for a report token
    display_name: str  # of that account
    personal: bool  # the account is a person's
    scopes: tuple[Scope, ...] | None  # null for a bot's token without scopes
    created_at: int | None = None  # that token and report tokens have no times
    expires_at: int | None = None
    used_at: int | None = None


def add(
    database: Database,
    now_ms: int,
    owner: AccountRecord,
    name: str,
    scopes: Collection[Scope],
    expires_at_ms: int | None,
) -> ApiToken:
    token_id = secrets.token_hex(16)
    ScopedTokenTable.insert(
        key=token_id,
        owner=_select_owner(owner.name).scalar(database),
        password_version=owner.password_version,
        name=name,
        scopes=" ".join(sorted(set(scopes))),
        created_at=now_ms,
        expires_at=expires_at_ms,
    ).execute(database)
    return _to_token(_select_by_id(database, token_id)[0])


def find(database: Database, token_id: str) -> ApiToken | None:
    return next(map(_to_token, _select_by_id(database, token_id)), None)


def read(database: Database, user: str | None = None) -> list[ApiToken]:
    """List all tokens or those of one account, oldest first, including expired ones."""
    query = _select() if user is None else _select().where(UserTable.name == user)
    return [_to_token(row) for row in fetch_rows(database, query.order_by(ScopedTokenTable.id))]


def record_use(transactions: Transactions, token_id: str) -> None:
    with transactions.write() as now_ms:
        query = ScopedTokenTable.update(used_at=now_ms).where(ScopedTokenTable.key == token_id)
        query.execute(transactions.database)


def delete(database: Database, token_id: str) -> None:
    ScopedTokenTable.delete().where(ScopedTokenTable.key == token_id).execute(database)


def remove_invalid(database: Database, user: str) -> None:
    """Delete the tokens that a change of their account has ended, so that nothing revives them."""
    table = ScopedTokenTable
    query = table.select(table.key).join(UserTable).where(UserTable.name == user, ~_is_valid())
    for (token_id,) in fetch_rows(database, query):
        delete(database, token_id)


def carry_over(database: Database, owner: AccountRecord, password_version: int) -> None:
    """Keep an account's tokens valid for the password version that it is about to get."""
    table = ScopedTokenTable
    table.update(password_version=password_version).where(
        table.owner == _select_owner(owner.name), table.password_version == owner.password_version
    ).execute(database)


def export_for_person(database: Database, name: str) -> Iterator[dict[str, Any]]:
    for token in read(database, name):
        times = {
            "createdAt": token.created_at,
            "expiresAt": token.expires_at,
            "usedAt": token.used_at,
        }
        known_times = {key: iso_time(at_ms) for key, at_ms in times.items() if at_ms}
        yield {"name": token.name, "scopes": token.scopes, **known_times}


def _select_owner(user: str) -> Any:
    return UserTable.select(UserTable.id).where(UserTable.name == user)


def _is_valid() -> Any:
    is_enabled = UserTable.disabled_at.is_null() | (UserTable.disabled_at == AUDITOR_DISABLED_AT)
    return is_enabled & (UserTable.password_version == ScopedTokenTable.password_version)


@PreparedQuery
def _select_by_id(token_id: str) -> Any:
    return _select().where(ScopedTokenTable.key == token_id)


def _select() -> Any:
    table, user = ScopedTokenTable, UserTable
    return (
        table.select(table.key, table.name, user.name, user.display_name, user.is_bot, table.scopes)
        .select_extend(table.created_at, table.expires_at, table.used_at)
        .join(user)
        .where(_is_valid())
    )


def _to_token(row: tuple[Any, ...]) -> ApiToken:
    token_id, name, user, display_name, is_bot, stored_scopes, *times = row
    # This skips any scope that a later release has added.
    scopes = tuple(scope for scope in Scope if scope in stored_scopes.split())
    return ApiToken(token_id, name, user, display_name, not is_bot, scopes, *times)
