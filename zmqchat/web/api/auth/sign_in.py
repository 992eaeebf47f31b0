"""REST API for signing in and out, and for customer identities; only in accounts mode.

An *identity* is a token for a customer who has no password: an anonymous visitor, or a user of an
embedding site. A *sign-in* is a login session of one browser; its id is the cookie's ``jti``.
"""

import asyncio
import contextlib
from typing import Any, override

import msgspec

from zmqchat.chat.sessions.permissions import Identity
from zmqchat.errors import ErrorCode, Refused, StoreUnavailable
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.names import MAX_NAME_CHARS
from zmqchat.protocol.scopes import ANY_SCOPE
from zmqchat.protocol.tokens import Purpose, UserToken
from zmqchat.store.accounts import devices
from zmqchat.store.accounts.accounts import LINK_MINUTES
from zmqchat.store.accounts.devices import Device, DeviceUpdate
from zmqchat.store.db.read_order import Urgency
from zmqchat.timeouts import scaled
from zmqchat.web.auth.authentication import COOKIE_TTL_S, DEVICE_TTL_S
from zmqchat.web.auth.device_label import device_label
from zmqchat.web.auth.rights import Right
from zmqchat.web.auth.sign_in import SignIns
from zmqchat.web.auth.token_authentication import cookie_name
from zmqchat.web.authorization import PROBE_TOKEN, read_authorization
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import Only, operation

RECORD_USE_TIMEOUT_S = scaled(2.0)  # pages must load even while the database rejects writes


class Credentials(msgspec.Struct):
    """A name with a password, or a one-time link."""

    name: str | None = None
    password: str | None = None
    link: str | None = None


class FirstPassword(msgspec.Struct, rename="camel"):
    """The first password of an account, its display name, and optionally its e-mail address."""

    password: str
    display_name: str
    email: str = ""


class IdentityRequest(msgspec.Struct, rename="camel"):
    """A visitor's display name, a token signed by a site, or a token from an e-mail link."""

    display_name: str | None = None
    token: str | None = None
    site: str | None = None  # the site that a new visitor comes from
    mail: str | None = None  # token from the link in an e-mail
    address_proof: str = ""  # with `mail`: from the response to saving the address


class SignedIn(msgspec.Struct, rename="camel"):
    """The signed-in account."""

    user: str
    role: Role
    display_name: str
    has_password: bool
    xsrf: str | None  # must accompany the cookie; None if no cookie is used
    picture: str | None
    auditor: bool
    teams: list[str]  # team ids
    leads: list[str]  # the teams that this account leads
    sso: bool  # the account is linked to the identity provider
    ends_soon: bool | msgspec.UnsetType = msgspec.UNSET  # the sign-in ends within a week


class NewIdentity(msgspec.Struct, rename="camel", omit_defaults=True):
    """A customer's identity, which the page stores."""

    token: str
    user: str
    display_name: str
    expires_at: int  # milliseconds since 1970
    returning: bool = False  # the user was erased, and is not stored again until she writes


class AuthHandler(ApiHandler):
    """Base class of handlers that set or clear cookies; only in accounts mode."""

    @property
    def sign_ins(self) -> SignIns:
        sign_ins = self.services.access.sign_ins
        assert sign_ins is not None  # noqa: S101 - in open mode there are no such routes
        return sign_ins

    def set_auth_cookie(
        self, purpose: Purpose, value: str, lifetime_s: int | None, suffix: str = ""
    ) -> None:
        """Without a lifetime, the cookie ends with the browser's session."""
        name, attributes = self._cookie_options(purpose)
        self.set_cookie(name + suffix, value, max_age=lifetime_s, **attributes)

    def delete_cookie(self, purpose: Purpose = Purpose.COOKIE) -> None:
        name, attributes = self._cookie_options(purpose)
        self.clear_cookie(name, **attributes)

    def _cookie_options(self, purpose: Purpose) -> tuple[str, dict[str, Any]]:
        secure = self.services.access.proxies.is_secure(self.request)
        attributes = {"path": "/", "httponly": True, "samesite": "Lax", "secure": secure}
        return cookie_name(purpose, secure=secure), attributes

    def check_site(self, name: str) -> None:
        if self.services.config.find_site(name) is None:
            excerpt = name[:MAX_NAME_CHARS]
            raise Refused(ErrorCode.BAD_ARGUMENT, f"site: {excerpt!r} is not configured")

    async def record_device_use(self, identity: Identity, update: DeviceUpdate) -> Device:
        """Record the use of a team member's device, and renew its cookie if that is due."""
        if identity.role is Role.BOT or not identity.sign_in:
            raise Refused(ErrorCode.FORBIDDEN, "requires a sign-in by password or link")
        label = device_label(self.request.headers.get("User-Agent", ""))
        device = await self.services.store.write(
            devices.record_use,
            identity.user,
            identity.sign_in,
            identity.password_version,
            update._replace(label=label, end_s=identity.sign_in_end_s),
        )
        self.renew_cookie(device.sign_in, (device.expires_at_ms - device.used_at_ms) // 1000)
        return device

    def renew_cookie(self, sign_in_id: str, lifetime_s: int) -> None:
        authenticator = self.sign_ins.authenticator
        cookie = authenticator.read_sign_in_cookie(self.request)
        if cookie and cookie.jti == sign_in_id and authenticator.needs_renewal(cookie, lifetime_s):
            renewed = authenticator.make_sign_in_cookie(cookie, lifetime_s)
            self.set_auth_cookie(Purpose.COOKIE, renewed, lifetime_s)

    async def complete_sign_in(self, identity: Identity, sign_in: UserToken | None = None) -> None:
        await self.respond_with_account(identity, await self.set_sign_in_cookies(identity, sign_in))

    async def set_sign_in_cookies(
        self, identity: Identity, sign_in: UserToken | None = None
    ) -> str:
        """Sign in a fully authenticated user, and return the XSRF token."""
        authenticator = self.sign_ins.authenticator
        sign_in = sign_in or authenticator.new_sign_in(identity)
        if identity.is_agent:
            with contextlib.suppress(StoreUnavailable):  # a one-time link is already spent
                await self.record_device_use(identity._replace(sign_in=sign_in.jti), DeviceUpdate())
        cookie = authenticator.make_sign_in_cookie(sign_in, COOKIE_TTL_S)
        self.set_auth_cookie(Purpose.COOKIE, cookie, COOKIE_TTL_S)
        self.set_auth_cookie(
            Purpose.DEVICE, authenticator.make_device_cookie(identity), DEVICE_TTL_S
        )
        return authenticator.xsrf_token(sign_in)

    async def respond_with_account(self, identity: Identity, xsrf: str | None) -> None:
        fields = (identity.user, identity.role, identity.display_name, identity.has_password)
        viewer = self.services.teams.viewer(identity)
        teams, leads = sorted(viewer.teams), sorted(viewer.led_teams)
        self.respond(
            SignedIn(
                *fields,
                xsrf,
                identity.picture,
                identity.is_auditor,
                teams,
                leads,
                identity.is_sso_linked,
                self.sign_ins.authenticator.ends_soon(identity) or msgspec.UNSET,
            )
        )


class SignInHandler(AuthHandler):
    """Exchanges a password or a one-time link for a cookie."""

    @override
    @operation(
        "/api/sign-in",
        Right.ANYBODY,
        "Sign in",
        request=Credentials,
        response=SignedIn,
        accounts_only=True,
    )
    async def post(self) -> None:
        """Send `{name, password}` or `{link}`. The response sets a cookie."""
        credentials = self.parse_body(Credentials)
        if credentials.link is not None:
            identity = await self.sign_ins.sign_in_with_link(credentials.link, self.request)
        elif credentials.name is not None and credentials.password is not None:
            name, password = credentials.name.strip(), credentials.password
            identity = await self.sign_ins.sign_in_with_password(name, password, self.request)
        else:
            raise Refused(ErrorCode.BAD_JSON, "request body: expected name and password, or link")
        await self.complete_sign_in(identity)


class SignOutHandler(AuthHandler):
    """Revokes the sign-in, and only then clears the cookie."""

    @override
    @operation("/api/sign-out", Right.OPTIONAL_AUTH, "Sign out", response=None, accounts_only=True)
    async def post(self) -> None:
        """All nodes revoke the sign-in's cookie and bearer tokens, and close its sessions."""
        if self.identity is not None:
            await self.sign_ins.sign_out(self.identity, self.request)
        self.delete_cookie()
        self.respond(None)


class MeHandler(AuthHandler):
    """The caller's own account."""

    def excuse_refusal(self, refused: Refused, /) -> bool:
        """A blocked customer's page repeats this request until the block ends.

        `zmqchat doctor` sends it with a token that is meant to be refused.
        """
        if read_authorization(self.request).bearer == PROBE_TOKEN:
            return True
        if refused.code is not ErrorCode.DISABLED:
            return False
        token = self.sign_ins.authenticator.find_bearer_token(Purpose.IDENTITY, self.request)
        return token is not None and self.request_limiter.excuse_block_check(
            self.request, token.sub
        )

    @override
    @operation(
        "/api/me",
        Right.OPTIONAL_AUTH,
        "Get the caller's account and XSRF token",
        only=Only.SIGNED_IN,
        response=SignedIn,
        accounts_only=True,
        for_sites=True,
        scope=ANY_SCOPE,
        urgency=Urgency.ACTION,
    )
    async def get(self) -> None:
        """A cookie that is more than six hours old is renewed, up to 90 days after the sign-in."""
        authenticator, identity = self.sign_ins.authenticator, self.caller
        if not identity.user:
            raise Refused(ErrorCode.FORBIDDEN, "a report token has no account")
        cookie = authenticator.read_sign_in_cookie(self.request)
        self.renew_cookie(identity.sign_in, COOKIE_TTL_S)
        if cookie is not None and identity.is_agent:
            with contextlib.suppress(StoreUnavailable, TimeoutError):
                async with asyncio.timeout(RECORD_USE_TIMEOUT_S):
                    await self.record_device_use(identity, DeviceUpdate())
        await self.respond_with_account(
            identity, None if cookie is None else authenticator.xsrf_token(cookie)
        )

    @override
    @operation(
        "/api/me",
        Right.OPTIONAL_AUTH,
        "Set the first password",
        only=Only.INVITED,
        request=FirstPassword,
        response=SignedIn,
        accounts_only=True,
    )
    async def post(self) -> None:
        """All earlier sign-ins of the account are revoked."""
        body = self.parse_body(FirstPassword)
        cookie = self.sign_ins.authenticator.read_sign_in_cookie(self.request)
        if cookie is None or not self.sign_ins.authenticator.is_recent_sign_in(
            cookie, LINK_MINUTES * 60
        ):
            raise Refused(ErrorCode.FORBIDDEN, "sign in with a new link first")
        identity = await self.sign_ins.set_first_password(
            self.caller, body.password, body.display_name, body.email, self.request
        )
        self.services.outbound.confirmation_links.task.run_soon()
        await self.complete_sign_in(identity)


class IdentitiesHandler(AuthHandler):
    """Issues identity tokens."""

    @override
    @operation(
        "/api/identity",
        Right.OPTIONAL_AUTH,
        "Create or renew a customer identity",
        request=IdentityRequest,
        response=NewIdentity,
        accounts_only=True,
        for_sites=True,
    )
    async def post(self) -> None:
        """`{displayName}` creates a visitor.

        Add `site` for a visitor of that site, such as `v-9777f0d9625213dd@shop`. With the visitor's
        own bearer token, the request renews the identity for another year, or changes the display
        name.

        `{token}` signs in [a user of your site](../developers/embed.md). `{mail}` signs in a
        customer who followed the link in [an e-mail](../owners/mail.md). The `addressProof` that
        the same browser got for entering the address makes that address verified.

        An identity from a link ends, with its renewals, when another client changes or removes the
        address. Send `{mail}` with the same customer's bearer token, if you have a valid one: the
        request then renews that identity.
        """
        body = self.parse_body(IdentityRequest)
        origin = self.listed_origin
        if body.token is not None:
            grant = await self.sign_ins.exchange_site_token(body.token, self.request, origin)
        elif body.mail is not None:
            link = await self.sign_ins.check_mail_link(body.mail, self.request)
            if origin is not None:
                origin.check_identity(link.identity)
            grant = self.sign_ins.open_mail_link(link, self.identity, self.request)
            owner = link.identity
            if await self.sign_ins.verify_address(link, body.address_proof):
                self.services.chat.hints.publish_customer(owner.user, owner.display_name)
        elif self.identity is not None:
            grant = await self.sign_ins.renew_visitor(self.identity, body.display_name)
            if body.display_name is not None:
                renamed = grant.identity
                self.services.chat.hints.publish_customer(renamed.user, renamed.display_name)
        elif body.display_name is not None:
            if origin is not None:
                origin.check_site(body.site)
            if body.site is not None:
                self.check_site(body.site)
            grant = await self.sign_ins.create_visitor(
                body.display_name, self.request, body.site, origin
            )
        else:
            raise Refused(ErrorCode.BAD_ARGUMENT, "expected displayName or token, got neither")
        customer = grant.identity
        self.respond(
            NewIdentity(
                grant.token,
                customer.user,
                customer.display_name,
                grant.expires_at_ms,
                returning=customer.is_returning,
            )
        )
