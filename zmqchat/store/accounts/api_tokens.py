"""Creates tokens with scopes; lists and revokes them together with those of bots and reports."""

import hashlib
from typing import Annotated

import msgspec

from zmqchat.errors import InvalidField, NotApplicable
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.names import parse_name
from zmqchat.protocol.scopes import MAX_TOKEN_DAYS, PERSONAL_TOKEN_DAYS, Scope
from zmqchat.protocol.tokens import PROGRAM_LIFETIME_S, UserToken
from zmqchat.store.accounts import accounts, bots, report_tokens, scoped_tokens
from zmqchat.store.accounts.scoped_tokens import ApiToken
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import AccountRecord
from zmqchat.store.db.transactions import Transactions

MAX_TOKENS = 20  # per account, including expired ones
_DAY_MS = 24 * 3600 * 1000


class NewApiToken(msgspec.Struct, rename="camel", forbid_unknown_fields=True):
    """A token for the team member `user`, or else for the bot `name`."""

    name: str
    scopes: tuple[Scope, ...]
    user: str | None = None
    days: Annotated[int, msgspec.Meta(ge=1, le=MAX_TOKEN_DAYS)] | None = None
    display_name: str | None = None  # of the bot


def create(
    transactions: Transactions,
    new: NewApiToken,
    *,
    by: str | None = None,
    password_version: int | None = None,
) -> ApiToken:
    """Store a token, and create its bot if needed. Sign `make_claims` to get its secret."""
    database = transactions.database
    name = parse_name(new.name)
    user = name if new.user is None else parse_name(new.user, "user")
    scopes = tuple(scope for scope in Scope if scope in new.scopes)
    if not scopes:
        raise InvalidField("scopes", f"expected at least one of {', '.join(Scope)}")
    with accounts.audited(
        transactions, "token_made", user, _describe(name, scopes), by=by
    ) as now_ms:
        if by is not None:
            accounts.check_not_revoked(database, by, password_version)
        _check_can_add(database, user)
        if new.user is None:
            owner = bots.enable(transactions, now_ms, name, new.display_name)
            days = new.days
        else:
            owner = _get_team_member(database, user, new)
            days = new.days or PERSONAL_TOKEN_DAYS
        expires_at_ms = None if days is None else now_ms + days * _DAY_MS
        return scoped_tokens.add(database, now_ms, owner, name, scopes, expires_at_ms)


def _check_can_add(database: Database, user: str) -> None:
    if len(scoped_tokens.read(database, user)) >= MAX_TOKENS:
        raise NotApplicable(
            "too_many_tokens", f"{user!r} has {MAX_TOKENS} tokens; revoke one first"
        )


def _get_team_member(database: Database, user: str, new: NewApiToken) -> AccountRecord:
    account = accounts.find(database, user)
    if account is None or account.disabled or account.role not in (Role.AGENT, Role.ADMIN):
        raise InvalidField("user", f"expected an enabled agent, auditor or admin, got {user!r}")
    if new.display_name is not None:
        raise InvalidField("displayName", "expected none, since it is only for bots")
    return account


def _describe(name: str, scopes: tuple[Scope, ...]) -> str:
    return f"'{name}': {' '.join(scopes)}"


def make_claims(token: ApiToken) -> UserToken:
    """The claims only identify the row, which has the scopes and the expiry."""
    created_s = (token.created_at or 0) // 1000
    return UserToken(token.user, "", "", created_s, created_s + PROGRAM_LIFETIME_S, jti=token.id)


def list_all(database: Database) -> list[ApiToken]:
    """List the tokens of all kinds, by name."""
    unscoped = [
        _from_bot(account)
        for account in accounts.list_agents(database)
        if account.role is Role.BOT and bots.has_unscoped_token(database, account)
    ]
    tokens = list_for_reports(database) + unscoped + scoped_tokens.read(database)
    return sorted(tokens, key=lambda token: token.name.casefold())


def list_for_reports(database: Database) -> list[ApiToken]:
    return [_from_report(*pair) for pair in report_tokens.read_ids(database).items()]


def _from_report(name: str, report_id: str) -> ApiToken:
    token_id = _derive_id(f"report {report_id}")
    return ApiToken(token_id, name, "", "", personal=False, scopes=(Scope.REPORTS,))


def _from_bot(bot: AccountRecord) -> ApiToken:
    token_id = _derive_id(f"bot {bot.password_version} {bot.name}")
    return ApiToken(token_id, bot.name, bot.name, bot.display_name, personal=False, scopes=None)


def _derive_id(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:32]


def revoke(transactions: Transactions, token: ApiToken, *, by: str | None = None) -> None:
    """Revoke one token. Its account and that account's other tokens stay as they are."""
    database, user = transactions.database, token.user
    if not user:
        report_tokens.revoke(transactions, token.name, by=by)
    elif token.scopes is None:
        with accounts.audited(transactions, "token_revoked", user, by=by) as now_ms:
            bots.revoke_unscoped_token(database, now_ms, accounts.get(database, user))
    else:
        detail = _describe(token.name, token.scopes)
        with accounts.audited(transactions, "token_revoked", user, detail, by=by) as now_ms:
            scoped_tokens.delete(database, token.id)
            if not token.personal:
                accounts.change(database, now_ms, user)  # nodes read again what the bot can do
