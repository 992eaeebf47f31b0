"""Sign-in by password or one-time link, and identities for visitors and site users.

Accounts with a password get a cookie. Customers get an *identity*: a token that their page stores.
Failures are written to the audit log, and count towards the sign-in limits.
"""

import asyncio
import contextlib
import secrets
from collections.abc import AsyncIterator, Callable
from typing import NamedTuple

import msgspec
from tornado.httputil import HTTPServerRequest

from zmqchat.chat.sessions.permissions import Identity
from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.customer_profile import check_email
from zmqchat.protocol.names import (
    MAX_NAME_CHARS,
    VISITOR_PREFIX,
    check_name,
    name_key,
    name_problem,
    normalize_name,
    parse_name,
)
from zmqchat.protocol.tokens import (
    VISITOR_TTL_S,
    BadToken,
    LinkAccess,
    Purpose,
    SiteClaims,
    SiteTokens,
    UserToken,
    to_revocation_key,
)
from zmqchat.store.accounts import access_checks, accounts, devices, profiles, returns
from zmqchat.store.accounts.passwords import hash_password, validate_new_password, verify_password
from zmqchat.store.channels import mail_links
from zmqchat.store.database import Store
from zmqchat.store.db.records import AccountRecord
from zmqchat.store.messages import customer_edits, customer_profile
from zmqchat.store.notifications import alert_preferences
from zmqchat.store.outbound import former_addresses, notice_addresses
from zmqchat.web.auth.audit_trail import UNKNOWN_ACTOR, AuditTrail
from zmqchat.web.auth.authentication import CustomerPolicy
from zmqchat.web.auth.origins import ListedOrigin
from zmqchat.web.auth.second_factor.challenges import FactorAnswer, SecondFactors
from zmqchat.web.auth.token_authentication import TokenAuthenticator
from zmqchat.web.limits.limiter import Limiter

VISITOR_ID_BYTES = 8
SITE_USER_TTL_S = 12 * 3600  # after this, the site must confirm the user again
MAX_QUEUED = 20  # maximum number of waiting sign-ins; passwords are checked one at a time


class IdentityGrant(NamedTuple):
    """An identity with the token that a customer's page stores."""

    identity: Identity
    token: str
    expires_at_ms: int


class MailLink(NamedTuple):
    """A valid link from an e-mail to a customer."""

    identity: Identity
    address_key: str  # of the recipient; "" if the link is from an old e-mail


class SignIns:
    """Signs users in and out, and issues customer identities, in accounts mode."""

    def __init__(
        self,
        authenticator: TokenAuthenticator,
        store: Store,
        customers: CustomerPolicy,
        sites: SiteTokens,
        audit_trail: AuditTrail,
        limiter: Limiter,
        *,
        factors: SecondFactors,
        now_ms: Callable[[], int],
    ) -> None:
        self.authenticator = authenticator
        self.audit_trail = audit_trail
        self.factors = factors
        self._store = store
        self._customers = customers
        self._sites = sites
        self._limiter = limiter
        self._now_ms = now_ms
        self._hash_semaphore = asyncio.Semaphore(1)  # each check deliberately uses 20 MiB
        self._queued_count = 0

    # Accounts.

    async def sign_in_with_password(
        self, name: str, password: str, request: HTTPServerRequest
    ) -> Identity:
        """Sign in with an account name or an e-mail address."""
        name = normalize_name(name)
        desk = self.authenticator.desk
        account = await self._store.read(profiles.find_by_name_or_email, name, desk)
        account = await self._verify_password(name, account, password, request)
        self.check_local_sign_in(account, request)
        await self._check_second_factor(account, "password", request)
        return self._complete_sign_in(account, "sign_in", request)

    def check_local_sign_in(self, account: AccountRecord, request: HTTPServerRequest) -> None:
        """Raise `Refused` if the account must use single sign-on."""
        identity = self.authenticator.make_identity(account)
        # An account that is linked to a former identity provider is also rejected, because the
        # user may have been removed at that provider.
        try:
            self.authenticator.check_local_sign_in(
                identity._replace(is_sso_linked=bool(account.sso_issuer))
            )
        except Refused as refused:
            self._audit_failure(request, account.name, refused.code.text)
            raise

    async def check_credentials(
        self, name: str, password: str, request: HTTPServerRequest
    ) -> AccountRecord:
        """Verify the password of a signed-in account, or raise `Refused`."""
        account = await self._store.read(accounts.find, name)
        return await self._verify_password(name, account, password, request)

    async def _verify_password(
        self, name: str, account: AccountRecord | None, password: str, request: HTTPServerRequest
    ) -> AccountRecord:
        """Verify a password; raise `Refused` without revealing whether the account exists."""
        # Failures are counted both for the name as typed (`account_key`) and for the stored name.
        account_key = None if name_problem(name) else name_key(name)[:MAX_NAME_CHARS]
        device = self.authenticator.find_known_device(request, account)
        account_name = account.name if account and device is None else None
        self._limiter.sign_ins.check(account_key, request, device)
        async with self._hashing_slot(device):
            # Parallel attempts may have failed while this one was waiting.
            self._limiter.sign_ins.check(account_key, request, device)
            is_throttled = self._limiter.sign_ins.is_account_throttled(account_name)
            if (
                not await self._password_matches(account, password)
                or account is None
                or is_throttled
            ):
                self._limiter.sign_ins.record_failure(account_key, request, device, account_name)
                user = account.name if account else name
                self._audit_failure(request, user, "wrong name or password")
                raise Refused(ErrorCode.SIGN_IN_FAILED, "wrong name or password")
        return account

    async def sign_in_with_link(self, link: str, request: HTTPServerRequest) -> Identity:
        self._limiter.sign_ins.check(None, request)
        account = await self._store.write(accounts.redeem_link, link)
        if account is None:
            self._limiter.sign_ins.record_failure(None, request)
            self._audit_failure(request, UNKNOWN_ACTOR, "invalid or expired link")
            raise Refused(ErrorCode.SIGN_IN_FAILED, "the link has expired or was already used")
        await self._check_second_factor(account, "link", request)
        return self._complete_sign_in(account, "sign_in_by_link", request)

    async def sign_in_with_passkey(
        self, answer: FactorAnswer, request: HTTPServerRequest
    ) -> Identity:
        account = await self.factors.verify_passkey(answer, request)
        self.check_local_sign_in(account, request)
        return self._complete_sign_in(account, "sign_in_by_passkey", request)

    async def _check_second_factor(
        self, account: AccountRecord, method: str, request: HTTPServerRequest
    ) -> None:
        if not account.disabled:  # `_complete_sign_in` refuses disabled accounts
            await self.factors.challenge_if_needed(
                self.authenticator.make_identity(account), method, request
            )

    async def set_first_password(
        self,
        identity: Identity,
        password: str,
        display_name: str,
        email: str,
        request: HTTPServerRequest,
    ) -> Identity:
        """Set the password of an agent who signed in with a link."""
        if not identity.is_agent:
            raise Refused(ErrorCode.FORBIDDEN, "only agents have a password")
        self.authenticator.check_local_sign_in(identity)
        new_name = _parse_display_name(display_name)
        email = check_email(email)
        password_hash = await self._hash_new_password(password, identity.user)
        account = await self._store.write(
            accounts.set_first_password, identity.user, password_hash, new_name, email
        )
        return self._complete_sign_in(account, "password_set", request)

    async def replace_password(
        self, account: AccountRecord, password: str, action: str, request: HTTPServerRequest
    ) -> Identity:
        """Set a new password for an authenticated user; ``action`` is for the audit log."""
        self.check_local_sign_in(account, request)
        password_hash = await self._hash_new_password(password, account.name)
        account = await self._store.write(profiles.replace_password, account, password_hash)
        return self._complete_sign_in(account, action, request)

    async def _hash_new_password(self, password: str, user: str) -> str:
        validate_new_password(password, user)
        async with self._hashing_slot(user):
            return await asyncio.to_thread(hash_password, password)

    async def sign_out(self, identity: Identity, request: HTTPServerRequest) -> None:
        """Revoke the sign-in and all tokens issued for it."""
        if identity.sign_in:
            await self._store.write(devices.sign_out, identity.sign_in)
            self.audit_trail.record("sign_out", identity.user, request)

    def _audit_failure(self, request: HTTPServerRequest, name: str, reason: str) -> None:
        self.audit_trail.record_rejection("sign_in_failed", request, reason, user=name)

    def _complete_sign_in(
        self, account: AccountRecord, action: str, request: HTTPServerRequest
    ) -> Identity:
        if account.disabled:
            self._audit_failure(request, account.name, ErrorCode.DISABLED.text)
            raise Refused(ErrorCode.DISABLED)
        self.audit_trail.record(action, account.name, request)
        return self.authenticator.make_identity(account)

    @contextlib.asynccontextmanager
    async def _hashing_slot(self, device: str | None) -> AsyncIterator[None]:
        """Wait for other password checks; unknown devices are refused if the queue is full."""
        if device is None and self._queued_count >= MAX_QUEUED:
            raise Refused(ErrorCode.RATE_LIMITED, "too many sign-ins in progress")
        self._queued_count += 1
        try:
            async with self._hash_semaphore:
                yield
        finally:
            self._queued_count -= 1

    async def _password_matches(self, account: AccountRecord | None, password: str) -> bool:
        password_hash = None if account is None else account.password_hash
        return await asyncio.to_thread(verify_password, password_hash, password)

    # Customers.

    async def create_visitor(
        self,
        display_name: str,
        request: HTTPServerRequest,
        site: str | None,
        origin: ListedOrigin | None,
    ) -> IdentityGrant:
        """Create an identity; the account name ends with the visitor's ``site``."""
        self._customers.check_visitors()
        self._limiter.requests.check_new_identity(request)
        name = VISITOR_PREFIX + secrets.token_hex(VISITOR_ID_BYTES)
        if site is not None and name_problem(f"{name}@{site}") is None:
            name = f"{name}@{site}"
        elif origin is not None:
            max_chars = MAX_NAME_CHARS - len(f"{name}@")
            raise origin.refusal(f"visitors need a site name of at most {max_chars} characters")
        return await self._grant_identity(
            name, self._check_visitor_name(display_name), VISITOR_TTL_S
        )

    async def renew_visitor(self, identity: Identity, display_name: str | None) -> IdentityGrant:
        """Renew a visitor's identity for a year, optionally with a new display name."""
        if not identity.user.startswith(VISITOR_PREFIX):
            raise Refused(ErrorCode.FORBIDDEN, "only visitors can renew their identity")
        self._limiter.requests.check_customer_update(identity.user)
        new_name = identity.display_name if display_name is None else display_name
        return await self._grant_identity(
            identity.user, self._check_visitor_name(new_name), VISITOR_TTL_S, identity.link
        )

    async def exchange_site_token(
        self, token: str, request: HTTPServerRequest, origin: ListedOrigin | None
    ) -> IdentityGrant:
        """Exchange a site's token for an identity, or raise `Refused`."""
        try:
            claims = self._sites.read(token, self._now_ms())
        except BadToken as error:
            self.audit_trail.record_rejection("identity_refused", request, str(error))
            raise Refused(ErrorCode.UNAUTHENTICATED, str(error)) from None
        name = check_name(claims.user, "the account name (iss:sub)")
        if origin is not None:
            origin.check_customer(name)
        self._customers.check(name)
        # Before the limit, which the repeated attempts of a blocked page must not use up.
        name_hash = self._store.name_hash(name)
        status = await self._store.read(access_checks.read_token_status, name, name_hash, "")
        if status.account is not None and status.account.disabled:
            self._limiter.requests.excuse_block_check(request, name)
            raise Refused(ErrorCode.DISABLED, repr(name))
        self._limiter.requests.check_new_identity(request)
        if returns.is_ended(name, claims.find_issue_ms(self._now_ms()), status.erased_at_ms):
            raise Refused(ErrorCode.ERASED, f"{name!r} needs a token from after the erasure")
        display_name = claims.display_name or name
        if status.is_erased:
            return self._grant_return(name, self._store.mask(display_name))
        display_name = await self._store.read(customer_edits.name_for_token, name, display_name)
        return await self._grant_identity(name, display_name, SITE_USER_TTL_S)

    def _grant_return(self, name: str, display_name: str) -> IdentityGrant:
        """Issue an identity without an account: only her next message stores her again."""
        desk = self.authenticator.desk
        identity = Identity(name, Role.CUSTOMER, desk, display_name, is_returning=True)
        return IdentityGrant(
            identity, *self.authenticator.make_customer_token(identity, SITE_USER_TTL_S)
        )

    async def check_mail_link(self, link: str, request: HTTPServerRequest) -> MailLink:
        """Return the customer to whom an e-mail with this link went, or raise `Refused`."""
        self._limiter.requests.check_new_identity(request)
        token = self._read_mail_token(Purpose.MAIL, link, request)
        store, key = self._store, to_revocation_key(link)
        access = await store.read(former_addresses.make_link_access, store.name_hash, token.sub)
        claims = msgspec.structs.replace(token, jti="", link=access)
        identity = await self.authenticator.verify_account(claims)
        if identity.is_returning:  # only her site can let her return
            raise Refused(ErrorCode.ERASED)
        is_revoked = await store.read(mail_links.is_revoked, token.sub, token.iat, key)
        if is_revoked or await store.read(
            mail_links.is_to_former_address, store.name_hash, token.sub, token.jti
        ):
            reason = (
                "the e-mail address has changed, the chat was forgotten, or this link was shared"
            )
            self.audit_trail.record_rejection("identity_refused", request, reason, user=token.sub)
            raise Refused(ErrorCode.UNAUTHENTICATED, reason)
        return MailLink(identity._replace(link=access), token.jti)

    def check_rating_link(self, link: str, request: HTTPServerRequest) -> UserToken:
        """Return the claims of a rating link, or raise `Refused`. They identify no user."""
        self._limiter.requests.check_new_identity(request)
        return self._read_mail_token(Purpose.RATING, link, request)

    def open_mail_link(
        self, link: MailLink, caller: Identity | None, request: HTTPServerRequest
    ) -> IdentityGrant:
        """Grant the link's identity. A caller who already is that customer keeps their own."""
        identity = link.identity
        if caller is not None and caller.user == identity.user:
            identity = identity._replace(link=caller.link)
        self.audit_trail.record("opened_by_mail", identity.user, request)
        lifetime_s = VISITOR_TTL_S if identity.user.startswith(VISITOR_PREFIX) else SITE_USER_TTL_S
        return IdentityGrant(
            identity, *self.authenticator.make_customer_token(identity, lifetime_s)
        )

    def make_address_proof(self, customer: str, address: str) -> str:
        """Return the token for the browser in which a customer has entered a new address."""
        now_s = self._now_ms() // 1000
        key = customer_profile.entered_address_key(self._store.name_hash, address)
        token = UserToken(customer, Role.CUSTOMER, "", now_s, now_s + VISITOR_TTL_S, jti=key)
        return self.authenticator.make_token(Purpose.TYPED_ADDRESS, token)

    async def verify_address(self, link: MailLink, proof: str) -> bool:
        """Verify an address if its link meets its proof; return whether that is new.

        The customer's identity would prove nothing: every browser that opens a link gets it.
        """
        try:
            token = self.authenticator.read_token(Purpose.TYPED_ADDRESS, proof)
        except BadToken:
            return False
        if not token.jti or (token.sub, token.jti) != (link.identity.user, link.address_key):
            return False
        return await self._store.write(customer_profile.verify_email, token.sub, token.jti)

    async def unsubscribe(self, link: str, request: HTTPServerRequest) -> None:
        """Unsubscribe an address from e-mails. Raises `Refused` if the link is invalid."""
        await self._store.write(
            customer_profile.unsubscribe,
            self._read_mail_token(Purpose.UNSUBSCRIBE, link, request).jti,
        )

    async def stop_notices(self, link: str, request: HTTPServerRequest) -> None:
        """Unsubscribe an address from notices. Raises `Refused` if the link is invalid."""
        address_hash = self._read_mail_token(Purpose.UNSUBSCRIBE_NOTICES, link, request).sub
        await self._store.write(notice_addresses.unsubscribe, address_hash)

    async def stop_alert_mails(self, link: str, request: HTTPServerRequest) -> None:
        """Turn off an agent's alert e-mails. Raises `Refused` if the link is invalid."""
        agent = self._read_mail_token(Purpose.UNSUBSCRIBE_ALERTS, link, request).sub
        await self._store.write(alert_preferences.update, agent, email=False)

    def _read_mail_token(
        self, purpose: Purpose, link: str, request: HTTPServerRequest
    ) -> UserToken:
        try:
            return self.authenticator.read_token(purpose, link)
        except BadToken as error:
            self.audit_trail.record_rejection("identity_refused", request, str(error))
            raise Refused(ErrorCode.UNAUTHENTICATED, str(error)) from None

    def verified_details(self, token: str, user: str) -> SiteClaims | None:
        """Return a user's details from a site token, or None if the token is invalid or expired."""
        try:
            claims = self._sites.read(token, self._now_ms())
        except BadToken:
            return None  # for example, the page has been open for a long time
        return claims if claims.user == user else None

    def _check_visitor_name(self, text: str) -> str:
        """Validate a visitor's display name. The name of the agents' shared account is reserved."""
        display_name = _parse_display_name(text)
        if name_key(display_name) == name_key(self.authenticator.desk):
            raise Refused(ErrorCode.NAME_OF_THE_DESK)
        return display_name

    async def _grant_identity(
        self, name: str, display_name: str, lifetime_s: int, link: LinkAccess | None = None
    ) -> IdentityGrant:
        account = await self._store.write(accounts.save_customer, name, display_name)
        identity = self.authenticator.make_identity(account)._replace(link=link)
        return IdentityGrant(
            identity, *self.authenticator.make_customer_token(identity, lifetime_s)
        )


def _parse_display_name(text: str) -> str:
    return parse_name(text, "displayName")
