"""REST API for signing in with a second factor, and for managing one's own factors."""

from typing import override

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.tokens import Purpose
from zmqchat.store.accounts import factors
from zmqchat.store.accounts.accounts import LINK_MINUTES
from zmqchat.store.accounts.factors import FactorKind
from zmqchat.web.api.auth.sign_in import AuthHandler, SignedIn
from zmqchat.web.auth.rights import Right
from zmqchat.web.auth.second_factor.challenges import FactorAnswer, FactorChallenge
from zmqchat.web.rest.operations import HEX_ID, operation


class OwnerProof(msgspec.Struct, rename="camel"):
    """The caller's password, which is optional for 15 minutes after signing in."""

    current_password: str | None = None


class RecoveryCodes(msgspec.Struct, rename="camel"):
    """New recovery codes, which cannot be retrieved again."""

    recovery_codes: list[str]


class OwnFactor(msgspec.Struct, rename="camel"):
    """A passkey or an authenticator app."""

    id: str
    kind: FactorKind
    label: str  # the browser in which a passkey was added
    created_at: int  # milliseconds since 1970
    used_at: int | None


class OwnFactors(msgspec.Struct, rename="camel"):
    """The caller's second factors."""

    factors: list[OwnFactor]
    recovery_codes_left: int
    required: bool


class SecondFactorHandler(AuthHandler):
    """The second step of a sign-in."""

    @override
    @operation(
        "/api/sign-in/second-factor",
        Right.ANYBODY,
        "Finish signing in with a second factor",
        request=FactorAnswer,
        response=SignedIn,
        accounts_only=True,
    )
    async def post(self) -> None:
        """A sign-in that needs this step fails with `sign_in_failed`, and has `data.challenge`.

        Send the challenge with a `passkey`, or with a `code` (authenticator app or recovery code).
        The response sets a cookie.
        """
        identity = await self.sign_ins.factors.verify_second_step(
            self.parse_body(FactorAnswer), self.request
        )
        await self.complete_sign_in(identity)


class EnrolmentHandler(AuthHandler):
    """The second step for an account that lacks a required factor."""

    @override
    @operation(
        "/api/sign-in/enrol",
        Right.ANYBODY,
        "Finish signing in by adding a required second factor",
        request=FactorAnswer,
        response=RecoveryCodes,
        accounts_only=True,
    )
    async def post(self) -> None:
        """Use this if the refused sign-in also has `data.setup`. The response sets a cookie."""
        identity, codes = await self.sign_ins.factors.add(
            self.parse_body(FactorAnswer), self.request
        )
        self.sign_ins.audit_trail.record("sign_in", identity.user, self.request)
        self.services.chat.notify_account_changed()
        await self.set_sign_in_cookies(identity)
        self.respond(RecoveryCodes(codes))


class PasskeyChallengeHandler(AuthHandler):
    """Starts a sign-in without a password."""

    @override
    @operation(
        "/api/sign-in/passkey/challenge",
        Right.ANYBODY,
        "Start signing in with a passkey",
        response=FactorChallenge,
        accounts_only=True,
    )
    async def post(self) -> None:
        """`passkey` has the WebAuthn options."""
        self.respond(self.sign_ins.factors.begin_passkey_sign_in(self.request))


class PasskeySignInHandler(AuthHandler):
    """Exchanges a passkey's signature for a cookie."""

    @override
    @operation(
        "/api/sign-in/passkey",
        Right.ANYBODY,
        "Sign in with a passkey only",
        request=FactorAnswer,
        response=SignedIn,
        accounts_only=True,
    )
    async def post(self) -> None:
        """The authenticator must have verified the user, for example by PIN or fingerprint."""
        identity = await self.sign_ins.sign_in_with_passkey(
            self.parse_body(FactorAnswer), self.request
        )
        await self.complete_sign_in(identity)


class FactorOwnerHandler(AuthHandler):
    """Base class of handlers that change the caller's factors."""

    auditors_may_post = True

    async def reauthenticate(self) -> None:
        """Require the password or a recent sign-in, since the browser may be unattended."""
        password = self.parse_body(OwnerProof).current_password
        authenticator = self.sign_ins.authenticator
        cookie = authenticator.read_sign_in_cookie(self.request)
        if password is not None:
            await self.sign_ins.check_credentials(self.caller.user, password, self.request)
        elif cookie is None or not authenticator.is_recent_sign_in(cookie, LINK_MINUTES * 60):
            raise Refused(ErrorCode.FORBIDDEN, "send currentPassword, or sign in again")


class FactorSetupHandler(FactorOwnerHandler):
    """Starts adding a factor."""

    @override
    @operation(
        "/api/me/factors/setup",
        Right.AGENT,
        "Start adding a passkey or an authenticator app",
        request=OwnerProof,
        response=FactorChallenge,
        accounts_only=True,
    )
    async def post(self) -> None:
        await self.reauthenticate()
        self.respond(
            await self.sign_ins.factors.begin_setup(Purpose.FACTOR_SETUP, self.caller, self.request)
        )


class FactorsHandler(FactorOwnerHandler):
    """The caller's factors."""

    @override
    @operation(
        "/api/me/factors",
        Right.AGENT,
        "List your second factors",
        response=OwnFactors,
        accounts_only=True,
    )
    async def get(self) -> None:
        store, user = self.services.store, self.caller.user
        enrolled = [
            OwnFactor(factor.key, factor.kind, factor.label, factor.created_at, factor.used_at)
            for factor in await store.read(factors.list_for_user, user)
        ]
        codes_left = await store.read(factors.count_recovery_codes, user)
        self.respond(
            OwnFactors(enrolled, codes_left, self.sign_ins.factors.is_required(self.caller))
        )

    @override
    @operation(
        "/api/me/factors",
        Right.AGENT,
        "Finish adding a second factor",
        request=FactorAnswer,
        response=RecoveryCodes,
        accounts_only=True,
    )
    async def post(self) -> None:
        """Adding your first factor also returns recovery codes and signs out your other devices."""
        answer = self.parse_body(FactorAnswer)
        _, codes = await self.sign_ins.factors.add(answer, self.request, self.caller)
        self.services.chat.notify_account_changed()
        self.respond(RecoveryCodes(codes))


class RemoveFactorHandler(FactorOwnerHandler):
    """Removes one of the caller's factors."""

    @override
    @operation(
        "/api/me/factors/{id}/remove",
        Right.AGENT,
        "Remove a second factor",
        request=OwnerProof,
        response=None,
        accounts_only=True,
        params={"id": HEX_ID},
    )
    async def post(self, key: str) -> None:
        """A required last factor, or the last passkey of an account without a password, stays."""
        await self.reauthenticate()
        await self.services.store.write(
            factors.remove,
            self.caller.user,
            key,
            keep_last=self.sign_ins.factors.is_required(self.caller),
        )
        self.respond(None)


class RecoveryCodesHandler(FactorOwnerHandler):
    """Replaces the caller's recovery codes."""

    @override
    @operation(
        "/api/me/factors/recovery-codes",
        Right.AGENT,
        "Replace your recovery codes",
        request=OwnerProof,
        response=RecoveryCodes,
        accounts_only=True,
    )
    async def post(self) -> None:
        await self.reauthenticate()
        codes = await self.services.store.write(factors.renew_recovery_codes, self.caller.user)
        self.respond(RecoveryCodes(codes))
