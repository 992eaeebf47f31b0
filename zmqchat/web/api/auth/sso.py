"""REST API for single sign-on.

The provider redirects the browser to the sign-in page, which posts the response here.
"""

import contextlib
from collections.abc import Iterator
from typing import override

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.tokens import Purpose
from zmqchat.store.accounts import sso_sessions
from zmqchat.store.accounts.accounts import LINK_MINUTES
from zmqchat.web.api.auth.sign_in import AuthHandler, SignedIn
from zmqchat.web.auth.rights import Right
from zmqchat.web.auth.sso.service import ATTEMPT_TTL_S, AuthorizationResponse
from zmqchat.web.auth.sso.tokens import SsoError
from zmqchat.web.rest.operations import operation


class SsoRedirect(msgspec.Struct):
    """The provider's sign-in page."""

    url: str


class SsoTestResult(msgspec.Struct, rename="camel"):
    """The discovery result, and details of the caller's latest session at the provider."""

    problem: str | None
    groups: list[str] | None = None
    has_refresh_token: bool | None = None


class SsoHandler(AuthHandler):
    """Base class of the single sign-on handlers."""

    @contextlib.contextmanager
    def audit_rejections(self, action: str = "sso_failed") -> Iterator[None]:
        try:
            yield
        except Refused as refused:
            # The details of other errors may contain account names, so they are not logged.
            is_sso = refused.code in (ErrorCode.SSO_FAILED, ErrorCode.SSO_DENIED)
            reason = refused.detail if is_sso else refused.code.text
            self.sign_ins.audit_trail.record_rejection(action, self.request, reason)
            raise

    def redirect_uri(self) -> str:
        # `prepare` has already validated the Origin header.
        origin = self.request.headers.get("Origin", self.services.cluster.peers.own.url)
        return f"{origin}/sign-in"

    async def start(self, link_sign_in_id: str = "") -> None:
        with self.audit_rejections():
            url, cookie = await self.services.sso.start(self.redirect_uri(), link_sign_in_id)
        self.set_auth_cookie(Purpose.SSO, cookie, ATTEMPT_TTL_S)
        self.respond(SsoRedirect(url))


class SsoStartHandler(SsoHandler):
    """Starts a sign-in."""

    @override
    @operation(
        "/api/sso/start",
        Right.ANYBODY,
        "Start single sign-on",
        response=SsoRedirect,
        accounts_only=True,
    )
    async def post(self) -> None:
        """Send the browser to `url`. A cookie binds the attempt to this browser."""
        await self.start()


class SsoLinkHandler(SsoHandler):
    """Starts a sign-in that links the caller's account."""

    auditors_may_post = True

    @override
    @operation(
        "/api/sso/link",
        Right.AGENT,
        "Start linking your account to the identity provider",
        response=SsoRedirect,
        accounts_only=True,
    )
    async def post(self) -> None:
        """Requires a sign-in within the last 15 minutes. Linking deletes the password."""
        await self.services.sso.provider()
        authenticator = self.sign_ins.authenticator
        cookie = authenticator.read_sign_in_cookie(self.request)
        if cookie is None or not authenticator.is_recent_sign_in(cookie, LINK_MINUTES * 60):
            raise Refused(ErrorCode.FORBIDDEN, "sign in again before linking your account")
        await self.start(link_sign_in_id=cookie.jti)


class SsoCompletionHandler(SsoHandler):
    """Exchanges the provider's response for a cookie."""

    @override
    @operation(
        "/api/sso/complete",
        Right.ANYBODY,
        "Complete single sign-on",
        request=AuthorizationResponse,
        response=SignedIn,
        accounts_only=True,
    )
    async def post(self) -> None:
        """Send the query parameters of the provider's redirect. The response sets a cookie."""
        response, sso = self.parse_body(AuthorizationResponse), self.services.sso
        authenticator = self.sign_ins.authenticator
        with self.audit_rejections():
            cookie = authenticator.cookie_value(Purpose.SSO, self.request)
            attempt = await sso.redeem_attempt(cookie, response.state)
            link_to = (
                await self._signed_in_user(attempt.link_sign_in_id)
                if attempt.link_sign_in_id
                else None
            )
            account, sign_in = await sso.complete(attempt, response, link_to)
        self.sign_ins.audit_trail.record("sign_in_by_sso", account.name, self.request)
        self.delete_cookie(Purpose.SSO)
        identity = authenticator.make_identity(account)
        await self.complete_sign_in(identity, authenticator.new_sign_in(identity, sign_in))

    async def _signed_in_user(self, sign_in: str) -> str:
        authenticator = self.sign_ins.authenticator
        cookie = authenticator.read_sign_in_cookie(self.request)
        if cookie is None or cookie.jti != sign_in:
            raise SsoError("the account to link is no longer signed in")
        return (await authenticator.verify_account(cookie)).user


class SsoLogoutHandler(SsoHandler):
    """OpenID Connect back-channel logout."""

    @override
    @operation(
        "/api/sso/logout",
        Right.ANYBODY,
        "End sessions on behalf of the identity provider",
        request=bytes,
        consumes="application/x-www-form-urlencoded",
        response=None,
        accounts_only=True,
    )
    async def post(self) -> None:
        """The body is a URL-encoded form with the provider's `logout_token`."""
        with self.audit_rejections("sso_logout_failed"):
            await self.services.sso.log_out(self.get_body_argument("logout_token", ""))
        self.respond(None)


class SsoTestHandler(SsoHandler):
    """Helps an admin to set up the provider."""

    @override
    @operation(
        "/api/sso/test",
        Right.ADMIN,
        "Test the connection to the identity provider",
        response=SsoTestResult,
        accounts_only=True,
    )
    async def post(self) -> None:
        """Loads the discovery document and the keys, and tries the client ID and secret."""
        await self.services.settings.reload()  # another node may just have saved it
        result = SsoTestResult(problem=None)
        try:
            await self.services.sso.test()
        except SsoError as error:
            result.problem = error.detail
        if sessions := await self.services.store.read(sso_sessions.read, self.caller.user):
            result.groups = sorted(sessions[0].groups)
            result.has_refresh_token = bool(sessions[0].refresh_token)
        self.respond(result)
