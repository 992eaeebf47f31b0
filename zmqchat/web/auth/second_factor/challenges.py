"""Issues challenges for second factors, and verifies the answers.

A challenge is a signed token, so any node can verify the answer, and nothing is stored until the
answer arrives. The token's `Purpose` states what the client has already proved.
"""

import asyncio
import contextlib
import secrets
from collections.abc import Callable, Iterator
from typing import Annotated

import msgspec
from tornado.httputil import HTTPServerRequest

from zmqchat.chat.sessions.permissions import Identity
from zmqchat.errors import ErrorCode, Limited, Refused
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.signs import fold_signs
from zmqchat.protocol.tokens import BadToken, Purpose, Tokens, UserToken
from zmqchat.settings.live import LiveSettings
from zmqchat.store.accounts import accounts, factors
from zmqchat.store.accounts.factors import Factor, FactorKind
from zmqchat.store.accounts.roles import role_name
from zmqchat.store.database import Store
from zmqchat.store.db.records import AccountRecord
from zmqchat.web.auth.audit_trail import UNKNOWN_ACTOR, AuditTrail
from zmqchat.web.auth.device_label import device_label
from zmqchat.web.auth.second_factor import totp
from zmqchat.web.auth.second_factor.passkeys import RelyingParty, WebAuthnJson
from zmqchat.web.auth.token_authentication import TokenAuthenticator
from zmqchat.web.limits.limiter import Limiter

CHALLENGE_TTL_S = 15 * 60  # long enough to install an app


class FactorChallenge(msgspec.Struct, rename="camel"):
    """A request to use a factor or, with `setup`, to add one."""

    challenge: str
    passkey: WebAuthnJson | None  # the options for the browser; None if no passkey can be used
    has_totp: bool = False
    setup: totp.TotpSetup | None = None


class FactorAnswer(msgspec.Struct):
    """A challenge with either a code or a WebAuthn credential."""

    challenge: str
    code: Annotated[str, msgspec.Meta(max_length=64)] = ""
    passkey: WebAuthnJson | None = None

    def __post_init__(self) -> None:
        """Accept spaces and the digits of other keyboards."""
        self.code = "".join(fold_signs(self.code).split())


class FactorRequired(Refused):
    """A sign-in needs a second step. A client that cannot take it shows the text."""

    def __init__(self, challenge: FactorChallenge) -> None:
        super().__init__(
            ErrorCode.SIGN_IN_FAILED,
            "this account requires a second factor; programs must sign in as a bot, with a token"
            " from `zmqchat token create BOT_NAME`",
        )
        self.data = challenge


class SecondFactors:
    """Decides which sign-ins need a second factor, and verifies and adds factors."""

    def __init__(
        self,
        authenticator: TokenAuthenticator,
        tokens: Tokens,
        store: Store,
        settings: LiveSettings,
        audit_trail: AuditTrail,
        limiter: Limiter,
        *,
        now_ms: Callable[[], int],
    ) -> None:
        self._authenticator = authenticator
        self._tokens = tokens
        self._store = store
        self._settings = settings
        self._cipher = settings.sources.cipher
        self._audit_trail = audit_trail
        self._limiter = limiter.sign_ins
        self._now_ms = now_ms

    def is_required(self, identity: Identity) -> bool:
        roles = self._settings.config.auth.require_second_factor
        return role_name(identity.role, auditor=identity.is_auditor) in roles

    # Challenges.

    async def challenge_if_needed(
        self,
        identity: Identity,
        method: str,
        request: HTTPServerRequest,
        purpose: Purpose = Purpose.SECOND_FACTOR,
    ) -> None:
        """Raise `FactorRequired` unless the first factor, named by ``method``, is sufficient."""
        if identity.role is Role.CUSTOMER:
            return
        if enrolled := await self._store.read(factors.list_for_user, identity.user):
            nonce, token = self._issue_challenge(purpose, identity)
            options = self._relying_party(request).request_options(nonce, enrolled)
            has_totp = any(factor.kind is FactorKind.TOTP for factor in enrolled)
            challenge = FactorChallenge(token, options, has_totp)
        elif self.is_required(identity):
            challenge = await self.begin_setup(Purpose.ENROLMENT, identity, request)
        else:
            return
        self._audit_trail.record(f"factor_requested_after_{method}", identity.user, request)
        raise FactorRequired(challenge)

    def begin_passkey_sign_in(self, request: HTTPServerRequest) -> FactorChallenge:
        nonce, token = self._issue_challenge(Purpose.PASSKEY, None)
        return FactorChallenge(token, self._relying_party(request).request_options(nonce, []))

    async def begin_setup(
        self, purpose: Purpose, identity: Identity, request: HTTPServerRequest
    ) -> FactorChallenge:
        user, party = identity.user, self._relying_party(request)
        enrolled = await self._store.read(factors.list_for_user, user)
        label = identity.display_name if user == identity.desk else user  # a name the owner knows
        setup = await asyncio.to_thread(totp.make_setup, label, party.domain or request.host_name)
        encrypted_secret = self._cipher.encrypt(setup.secret, factors.secret_purpose(user))
        nonce, token = self._issue_challenge(purpose, identity, encrypted_secret)
        handle = factors.hash_credential(self._store.name_hash(user))  # must not reveal the name
        options = party.creation_options(nonce, identity._replace(user=label), handle, enrolled)
        return FactorChallenge(token, options, setup=setup)

    def _issue_challenge(
        self, purpose: Purpose, identity: Identity | None, encrypted_secret: str | None = None
    ) -> tuple[str, str]:
        """Return a nonce and its token; see `_encrypted_secret`."""
        nonce, now_s = secrets.token_hex(16), self._now_ms() // 1000
        user, version = (identity.user, identity.password_version) if identity else ("unknown", 0)
        claims = UserToken(
            user, "", encrypted_secret or "", now_s, now_s + CHALLENGE_TTL_S, version, nonce
        )
        return nonce, self._tokens.make(purpose, claims)

    def _read_challenge(
        self, purpose: Purpose, answer: FactorAnswer, user: str | None = None
    ) -> UserToken:
        try:
            token = self._authenticator.read_token(purpose, answer.challenge)
        except BadToken as error:
            raise Refused(ErrorCode.UNAUTHENTICATED, f"challenge: {error}") from None
        if user not in (None, token.sub):
            raise Refused(ErrorCode.UNAUTHENTICATED, "the challenge is for another account")
        return token

    def _relying_party(self, request: HTTPServerRequest) -> RelyingParty:
        origin = request.headers.get("Origin", "")  # `ApiHandler` has checked it
        return RelyingParty.from_origin(origin, self._settings.config.auth.passkey_domain)

    # Answers.

    async def verify_second_step(
        self, answer: FactorAnswer, request: HTTPServerRequest
    ) -> Identity:
        return await self._verify(
            self._read_challenge(Purpose.SECOND_FACTOR, answer), answer, request
        )

    async def confirm_reset(
        self, account: AccountRecord, answer: FactorAnswer | None, request: HTTPServerRequest
    ) -> None:
        """Raise `Refused` unless ``answer`` is valid, or the account has no factor."""
        if answer is not None:
            token = self._read_challenge(Purpose.CONFIRM_RESET, answer, account.name)
            await self._verify(token, answer, request)
        elif await self._store.read(factors.list_for_user, account.name):
            identity = self._authenticator.make_identity(account)
            await self.challenge_if_needed(identity, "reset", request, Purpose.CONFIRM_RESET)

    async def _verify(
        self, token: UserToken, answer: FactorAnswer, request: HTTPServerRequest
    ) -> Identity:
        identity = await self._authenticator.verify_account(token)
        with self._throttled_attempt(token.sub, request):
            if answer.passkey is not None:
                factor = await self._check_passkey(token.sub, token.jti, answer.passkey, request)
            elif len(answer.code) == totp.DIGITS:
                factor = await self._check_app_code(token.sub, answer.code)
            else:
                factor = await self._check_recovery_code(token.sub, answer.code)
            await self._store.write(factors.record_use, factor, token.jti)
        self._audit_trail.record(f"sign_in_by_{factor.kind}", token.sub, request)
        return identity

    async def verify_passkey(
        self, answer: FactorAnswer, request: HTTPServerRequest
    ) -> AccountRecord:
        """Return the owner of a passkey that is used without a password."""
        token = self._read_challenge(Purpose.PASSKEY, answer)
        with self._throttled_attempt(None, request):
            factor = await self._check_passkey(None, token.jti, answer.passkey or {}, request)
            # Read the account before `record_use` confirms that the factor still exists. If the
            # factors are reset after that, the password version in this record becomes invalid.
            account = await self._store.read(accounts.get, factor.user)
            await self._store.write(factors.record_use, factor, token.jti)
        return account

    async def add(
        self, answer: FactorAnswer, request: HTTPServerRequest, caller: Identity | None = None
    ) -> tuple[Identity, list[str]]:
        """Add a factor and return any recovery codes. ``caller`` is None during a sign-in."""
        purpose = Purpose.FACTOR_SETUP if caller else Purpose.ENROLMENT
        token = self._read_challenge(purpose, answer, caller.user if caller else None)
        identity = await self._authenticator.verify_account(token)
        if answer.passkey is None:
            app = Factor(
                token.sub, FactorKind.TOTP, secrets.token_hex(16), _encrypted_secret(token)
            )
            factor = self._match_code(app, answer.code)
        else:
            register = self._relying_party(request).register
            factor = await asyncio.to_thread(register, identity, token.jti, answer.passkey)
            factor = factor._replace(label=device_label(request.headers.get("User-Agent", "")))
        sign_in = caller.sign_in if caller else ""
        codes = await self._store.write(factors.add, factor, token.jti, sign_in, token.pv)
        return identity, codes

    @contextlib.contextmanager
    def _throttled_attempt(self, user: str | None, request: HTTPServerRequest) -> Iterator[None]:
        """Rate-limit and log failed attempts. ``user`` is None if there was no first factor."""
        # A made-up device id gives the user's second factor its own failure count.
        device = user and f"second factor {user}"
        self._limiter.check(None, request, device)
        try:
            yield
        except Limited:
            raise
        except Refused as error:
            self._limiter.record_failure(None, request, device)
            self._audit_trail.record_rejection(
                "factor_failed", request, error.detail, user=user or UNKNOWN_ACTOR
            )
            raise

    async def _check_passkey(
        self, user: str | None, nonce: str, credential: WebAuthnJson, request: HTTPServerRequest
    ) -> Factor:
        key = factors.hash_credential(str(credential.get("id")))
        factor = await self._store.read(factors.find, FactorKind.PASSKEY, key)
        if factor is None or user not in (None, factor.user):
            raise Refused(ErrorCode.SIGN_IN_FAILED, "unknown passkey")
        verify = self._relying_party(request).verify
        return await asyncio.to_thread(verify, factor, nonce, credential, is_only_factor=not user)

    async def _check_app_code(self, user: str, code: str) -> Factor:
        for factor in await self._store.read(factors.list_for_user, user):
            if factor.kind is FactorKind.TOTP:
                await self._store.write(factors.count_attempt, factor.key, self._now_ms())
                return self._match_code(factor, code)
        raise Refused(ErrorCode.SIGN_IN_FAILED, "the account has no authenticator app")

    def _match_code(self, factor: Factor, code: str) -> Factor:
        secret = self._cipher.decrypt(factor.verifier, factors.secret_purpose(factor.user))
        if secret is None:
            text = "cannot decrypt the TOTP secret, since the cluster's secret has changed"
            raise Refused(ErrorCode.SIGN_IN_FAILED, text)
        step = totp.find_step(secret, code, self._now_ms())
        if step is None:
            raise Refused(ErrorCode.SIGN_IN_FAILED, "wrong code")
        return factor._replace(counter=step)

    async def _check_recovery_code(self, user: str, code: str) -> Factor:
        key = factors.recovery_key(user, code)
        factor = await self._store.read(factors.find, FactorKind.RECOVERY_CODE, key)
        if factor is None:
            raise Refused(ErrorCode.SIGN_IN_FAILED, "wrong or already used recovery code")
        return factor


def _encrypted_secret(setup_challenge: UserToken) -> str:
    """Return the secret of the authenticator app that is being set up.

    A challenge has no display name, so the secret travels in that claim.
    """
    return setup_challenge.name
