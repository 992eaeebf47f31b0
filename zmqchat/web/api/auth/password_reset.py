"""REST API for resetting a forgotten password by e-mail.

The link contains a signed token that is tied to the account's password and e-mail address, so
requesting a link does not modify the account. Changing either invalidates all earlier links.
"""

import logging
from typing import Annotated, override

import msgspec

from zmqchat.errors import ErrorCode, Refused, StoreUnavailable
from zmqchat.protocol.names import normalize_name
from zmqchat.protocol.tokens import BadToken, Purpose, UserToken
from zmqchat.store.accounts import accounts, profiles
from zmqchat.store.accounts.passwords import validate_new_password
from zmqchat.store.accounts.profiles import RESET_MINUTES
from zmqchat.store.db.records import AccountRecord, AuditEntry
from zmqchat.web.api.auth.sign_in import AuthHandler, SignedIn
from zmqchat.web.auth.audit_trail import UNKNOWN_ACTOR
from zmqchat.web.auth.rights import Right
from zmqchat.web.auth.second_factor.challenges import FactorAnswer
from zmqchat.web.rest.operations import operation

log = logging.getLogger(__name__)

RESET_PATH = "/sign-in#reset="


class ResetAvailability(msgspec.Struct):
    """Whether the cluster can send reset links."""

    available: bool


class ResetRequest(msgspec.Struct):
    """An account name or e-mail address, and the language for the e-mail."""

    name: Annotated[str, msgspec.Meta(max_length=254)]
    language: Annotated[str, msgspec.Meta(max_length=35)] = "en"


class ResetLink(msgspec.Struct):
    """The token from a reset link."""

    token: str


class ResetAccount(msgspec.Struct):
    """The account that a reset link is for."""

    user: str
    sign_in_name: str = msgspec.field(name="signInName")  # for the desk's account, its address


class ResetPassword(ResetLink):
    """The token from a reset link, and the new password."""

    password: str
    factor: FactorAnswer | None = None


class PasswordResetHandler(AuthHandler):
    """Sends reset links."""

    @override
    @operation(
        "/api/password-reset",
        Right.ANYBODY,
        "Check whether passwords can be reset by e-mail",
        response=ResetAvailability,
        accounts_only=True,
    )
    async def get(self) -> None:
        """Resets need a mail server that leaves no copy for colleagues, and a confirmed restore."""
        self.respond(ResetAvailability(await self._is_available()))

    @override
    @operation(
        "/api/password-reset",
        Right.ANYBODY,
        "Request a password reset link",
        request=ResetRequest,
        response=None,
        accounts_only=True,
    )
    async def post(self) -> None:
        """`name` is an account name or an e-mail address.

        The response is sent before the account is looked up, and is the same for unknown names.
        """
        body = self.parse_body(ResetRequest)
        self.services.limiter.sign_ins.check_reset_request(self.request)
        address = self.services.access.proxies.client_address(self.request)
        self.respond(None)
        self.services.tasks.spawn(self._send_links(body, address))

    async def _is_available(self) -> bool:
        if not self.services.config.sso.allows_passwords:
            return False
        return await self.services.outbound.can_send_links()

    async def _send_links(self, body: ResetRequest, address: str) -> None:
        store, name = self.services.store, normalize_name(body.name.strip())
        try:
            if not await self._is_available():
                return
            for account in await store.read(profiles.find_for_reset, name):
                entry = AuditEntry("password_reset_requested", UNKNOWN_ACTOR, account.name, address)
                if await store.write(profiles.record_link_request, entry):
                    self._send_link(account, body.language)
        except StoreUnavailable as error:
            log.warning("cannot send a password reset link: %s", error)

    def _send_link(self, account: AccountRecord, language: str) -> None:
        now_s = self.services.clock.now_ms() // 1000
        token = UserToken(
            account.name, "", "", now_s, now_s + RESET_MINUTES * 60, *_state_claims(account)
        )
        self.services.outbound.send_password_reset(
            to=account.confirmed_email,
            user=profiles.sign_in_name(account, self.services.config.support.account),
            path=RESET_PATH + self.services.tokens.make(Purpose.PASSWORD_RESET, token),
            language=language,
            minutes=RESET_MINUTES,
        )


class ResetLinkHandler(AuthHandler):
    """Base class of handlers that accept a reset link."""

    async def account_for(self, link: ResetLink) -> AccountRecord:
        """Return the link's account, or raise `Refused` if the link is invalid."""
        try:
            token = self.sign_ins.authenticator.read_token(Purpose.PASSWORD_RESET, link.token)
        except BadToken as error:
            reason = str(error)
        else:
            account = await self.services.store.read(accounts.find, token.sub)
            if account is not None and _is_current(token, account):
                return account
            reason = "the account has changed since the link was sent"
        self.sign_ins.audit_trail.record_rejection("password_reset_failed", self.request, reason)
        raise Refused(ErrorCode.SIGN_IN_FAILED, "the link has expired or was already used")


class PasswordResetCheckHandler(ResetLinkHandler):
    """Lets the page report an expired link before it asks for a password."""

    @override
    @operation(
        "/api/password-reset/check",
        Right.ANYBODY,
        "Check a reset link without using it",
        request=ResetLink,
        response=ResetAccount,
        accounts_only=True,
    )
    async def post(self) -> None:
        account = await self.account_for(self.parse_body(ResetLink))
        name = profiles.sign_in_name(account, self.services.config.support.account)
        self.respond(ResetAccount(account.name, name))


class PasswordResetCompletionHandler(ResetLinkHandler):
    """Sets the new password."""

    @override
    @operation(
        "/api/password-reset/complete",
        Right.ANYBODY,
        "Set a new password with a reset link",
        request=ResetPassword,
        response=SignedIn,
        accounts_only=True,
    )
    async def post(self) -> None:
        """All earlier sign-ins and links of the account are revoked. The response sets a cookie.

        If the account has a second factor, the request fails with `data.challenge` and changes
        nothing. Repeat it with the challenge and a code or passkey in `factor`.
        """
        body = self.parse_body(ResetPassword)
        account = await self.account_for(body)
        self.sign_ins.check_local_sign_in(account, self.request)
        validate_new_password(body.password, account.name)  # before using up a recovery code
        await self.sign_ins.factors.confirm_reset(account, body.factor, self.request)
        identity = await self.sign_ins.replace_password(
            account, body.password, "password_reset", self.request
        )
        self.services.chat.notify_account_changed()
        if body.factor is None:  # the role may require the user to add a second factor
            await self.sign_ins.factors.challenge_if_needed(identity, "reset", self.request)
        await self.complete_sign_in(identity)


def _state_claims(account: AccountRecord) -> tuple[int, str]:
    """Return ``pv`` (password version) and ``jti``, which ties a link to the e-mail address."""
    return account.password_version, accounts.link_hash(account.confirmed_email)[:16]


def _is_current(token: UserToken, account: AccountRecord) -> bool:
    from_release_0_3 = (account.password_version, str(account.changed_at_ms))
    return not account.disabled and (token.pv, token.jti) in (
        _state_claims(account),
        from_release_0_3,
    )
