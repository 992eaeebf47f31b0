"""Authenticates tokens with scopes.

`TokenAuthenticator.identify` rejects them, so code that does not check scopes cannot accept one.
Every request reads its token from the database, so a revocation applies to all nodes at once.
"""

import asyncio
import contextlib
from collections.abc import Callable

from tornado.httputil import HTTPServerRequest

from zmqchat.chat.sessions.permissions import Identity
from zmqchat.config import Config
from zmqchat.errors import ErrorCode, StoreUnavailable
from zmqchat.protocol.client_events import Role, iso_time
from zmqchat.protocol.scopes import Scope
from zmqchat.protocol.tokens import Purpose, UserToken
from zmqchat.settings.live import LiveSettings
from zmqchat.store.accounts import accounts, report_tokens, scoped_tokens, sign_in_rules
from zmqchat.store.accounts.devices import USE_UPDATE_INTERVAL_MS
from zmqchat.store.accounts.scoped_tokens import ApiToken
from zmqchat.store.database import Store
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import AccountRecord
from zmqchat.timeouts import scaled
from zmqchat.web.auth.authentication import AccountRefused
from zmqchat.web.auth.token_authentication import TokenAuthenticator

_RECORD_USE_TIMEOUT_S = scaled(0.5)  # reads must work while the database rejects writes


class ScopedAuthenticator:
    """Also accepts a report token, as the scope ``reports`` without an account."""

    def __init__(
        self,
        authenticator: TokenAuthenticator,
        store: Store,
        settings: LiveSettings,
        now_ms: Callable[[], int],
    ) -> None:
        self._authenticator = authenticator
        self._store = store
        self._settings = settings
        self._now_ms = now_ms

    async def identify(self, request: HTTPServerRequest) -> Identity | None:
        """Return None if the request has no such token; raise `Refused` if it has ended."""
        if claims := self._authenticator.find_bearer_token(Purpose.SCOPED, request):
            return await self._identify_account(claims)
        if claims := self._authenticator.find_bearer_token(Purpose.REPORT, request):
            return await self._identify_report(claims)
        return None

    async def _identify_account(self, claims: UserToken) -> Identity:
        now_ms = self._now_ms()
        token, account = await self._store.read(_verify, self._settings.config, now_ms, claims)
        await self._settings.reload_if_stale(account)
        if now_ms - (token.used_at or 0) > USE_UPDATE_INTERVAL_MS:
            with contextlib.suppress(StoreUnavailable, TimeoutError):
                async with asyncio.timeout(_RECORD_USE_TIMEOUT_S):
                    await self._store.write(scoped_tokens.record_use, token.id)
        identity = self._authenticator.make_identity(account)
        return identity._replace(scopes=frozenset(token.scopes or ()), token_name=token.name)

    async def _identify_report(self, claims: UserToken) -> Identity:
        if await self._store.read(report_tokens.find_id, claims.sub) != claims.jti:
            raise _refusal(claims, "this report token was revoked or replaced")
        identity = Identity("", Role.BOT, self._authenticator.desk, "")
        return identity._replace(scopes=frozenset({Scope.REPORTS}), token_name=claims.sub)


def _verify(
    database: Database, config: Config, now_ms: int, claims: UserToken
) -> tuple[ApiToken, AccountRecord]:
    token = scoped_tokens.find(database, claims.jti)
    account = accounts.find(database, claims.sub)
    if token is None or account is None:
        raise _refusal(claims, "this token was revoked, or has ended with its owner's access")
    if token.expires_at is not None and token.expires_at <= now_ms:
        raise _refusal(claims, f"this token expired at {iso_time(token.expires_at)}")
    if token.personal and sign_in_rules.lacks_sso_confirmation(database, config, now_ms, account):
        raise _refusal(claims, "this token's owner must sign in again with single sign-on")
    return token, account


def _refusal(claims: UserToken, text: str) -> AccountRefused:
    return AccountRefused(ErrorCode.UNAUTHENTICATED, claims.sub, text)
