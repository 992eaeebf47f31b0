"""REST API for creating, listing and revoking the tokens of programs."""

from typing import override

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.scopes import Scope
from zmqchat.protocol.tokens import Purpose
from zmqchat.store.accounts import api_tokens, scoped_tokens
from zmqchat.store.accounts.accounts import LINK_MINUTES
from zmqchat.store.accounts.api_tokens import NewApiToken
from zmqchat.store.accounts.scoped_tokens import ApiToken
from zmqchat.web.api.auth.sign_in import AuthHandler
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import HEX_ID, operation


class CreatedApiToken(ApiToken, frozen=True, kw_only=True):
    """A new token with its secret, which cannot be read again."""

    token: str


class TokensHandler(AuthHandler):
    """All tokens."""

    @override
    @operation(
        "/api/tokens",
        Right.ADMIN,
        "List the tokens of all programs",
        response=list[ApiToken],
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def get(self) -> None:
        """Expired tokens are listed until they are revoked. `usedAt` can lag by five minutes."""
        await self.respond_large(await self.services.store.read(api_tokens.list_all))

    @override
    @operation(
        "/api/tokens",
        Right.ADMIN,
        "Create a token with scopes",
        request=NewApiToken,
        response=CreatedApiToken,
        accounts_only=True,
    )
    async def post(self) -> None:
        """Without a cookie from a sign-in of the last 15 minutes, the reason is `sign_in_again`.

        Without `days`, a person's token lasts 90 days, and a bot's does not expire. Earlier tokens
        stay valid.
        """
        body = self.parse_body(NewApiToken)
        authenticator = self.sign_ins.authenticator
        cookie = authenticator.read_sign_in_cookie(self.request)
        if cookie is None or not authenticator.is_recent_sign_in(cookie, LINK_MINUTES * 60):
            text = "sign in again before creating a token"
            raise Refused(ErrorCode.FORBIDDEN, text, reason="sign_in_again")
        token = await self.services.store.write(
            api_tokens.create, body, by=self.caller.user, password_version=cookie.pv
        )
        await self.services.settings.propagate_change()
        secret = authenticator.make_token(Purpose.SCOPED, api_tokens.make_claims(token))
        self.respond(CreatedApiToken(**msgspec.structs.asdict(token), token=secret))


class OwnTokensHandler(ApiHandler):
    """The caller's tokens."""

    @override
    @operation(
        "/api/me/tokens",
        Right.AGENT,
        "List your tokens",
        response=list[ApiToken],
        accounts_only=True,
    )
    async def get(self) -> None:
        self.respond(await self.services.store.read(scoped_tokens.read, self.caller.user))


class TokenRevocationHandler(ApiHandler):
    """Revokes one token."""

    auditors_may_post = True

    @override
    @operation(
        "/api/tokens/{id}/revoke",
        Right.AGENT,
        "Revoke a token",
        response=None,
        accounts_only=True,
        scope=Scope.ADMIN,
        params={"id": HEX_ID},
    )
    async def post(self, token_id: str) -> None:
        """Admins can revoke any token, and other callers their own."""
        caller, store = self.caller, self.services.store
        tokens = await store.read(api_tokens.list_all)
        token = next((one for one in tokens if one.id == token_id), None)
        if token is None or not (caller.is_admin or token.user == caller.user):
            raise Refused(ErrorCode.NOT_FOUND, "there is no such token")
        await store.write(api_tokens.revoke, token, by=caller.user)
        self.services.chat.notify_account_changed()
        self.respond(None)
