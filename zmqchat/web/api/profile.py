"""REST API for a team member's own profile and password, and for public profiles."""

from typing import override

import msgspec

from zmqchat.errors import ErrorCode, Limited, Refused
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.customer_profile import check_email
from zmqchat.protocol.names import parse_name
from zmqchat.protocol.server_events import PublicProfile
from zmqchat.protocol.tokens import BadToken, Purpose
from zmqchat.store.accounts import accounts, confirmations, profiles
from zmqchat.store.db.records import AccountRecord, AuditEntry
from zmqchat.web.api.auth.sign_in import AuthHandler, SignedIn
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.operations import operation


class OwnProfile(msgspec.Struct, rename="camel"):
    """The caller's profile."""

    user: str
    display_name: str
    email: str  # "" if there is none
    email_confirmed: bool  # only then does it get password reset links and alerts
    picture: str | None
    is_public: bool
    show_agents: bool  # `support.show_agents`, without which `is_public` has no effect
    can_send_mail: bool  # otherwise the link that confirms `email` waits


class ProfileChange(msgspec.Struct, rename="camel"):
    """Changes to a profile; fields that are None are left unchanged."""

    display_name: str | None = None
    email: str | None = None
    picture: str | None = None
    is_public: bool | None = None
    current_password: str = ""


class ConfirmationLink(msgspec.Struct):
    """The token from the link that confirms an e-mail address."""

    token: str


class PasswordChange(msgspec.Struct, rename="camel"):
    """The current password and the new one."""

    current_password: str
    password: str


class OwnProfileHandler(AuthHandler):
    """Base class of handlers that respond with the caller's profile."""

    auditors_may_post = True

    def respond_with(self, account: AccountRecord) -> None:
        self.respond(
            OwnProfile(
                account.name,
                account.display_name,
                account.email,
                bool(account.confirmed_email),
                account.picture_url,
                account.is_public,
                self.services.config.support.show_agents,
                self.services.outbound.can_send_mail,
            )
        )


class ProfileHandler(OwnProfileHandler):
    """The caller's own profile."""

    @override
    @operation(
        "/api/profile", Right.AGENT, "Get your profile", response=OwnProfile, accounts_only=True
    )
    async def get(self) -> None:
        self.respond_with(await self.services.store.read(accounts.get, self.caller.user))

    @override
    @operation(
        "/api/profile",
        Right.AGENT,
        "Change your name, e-mail address or picture",
        request=ProfileChange,
        response=OwnProfile,
        accounts_only=True,
    )
    async def post(self) -> None:
        """Send only the fields to change; `""` removes `email` or `picture`.

        `picture` is the `url` of one of your uploads. `email` requires `currentPassword`, since
        password reset links go to that address once you have confirmed it. `isPublic` is your
        consent to show your first name and picture to customers. Bots cannot change their profile.
        """
        body, user = self.parse_body(ProfileChange), self.caller.user
        if self.caller.role is Role.BOT and body != ProfileChange():
            raise Refused(ErrorCode.FORBIDDEN, "a bot cannot change its profile")
        name = None if body.display_name is None else parse_name(body.display_name, "displayName")
        email = None if body.email is None else check_email(body.email)
        version = None
        if email is not None:
            proven = await self.sign_ins.check_credentials(
                user, body.current_password, self.request
            )
            version = proven.password_version
        account = await self.services.store.write(
            profiles.update,
            user,
            by=user,
            display_name=name,
            email=email,
            picture_url=body.picture,
            is_public=body.is_public,
            password_version=version,
        )
        self.services.chat.notify_account_changed()
        if account.unconfirmed_email:
            self.services.outbound.confirmation_links.task.run_soon()
        self.respond_with(account)


class EmailConfirmationHandler(OwnProfileHandler):
    """Confirms the caller's e-mail address."""

    @override
    @operation(
        "/api/profile/email/confirm",
        Right.AGENT,
        "Confirm your e-mail address",
        request=ConfirmationLink,
        response=OwnProfile,
        accounts_only=True,
    )
    async def post(self) -> None:
        """`token` follows `#confirm=` in the link that was sent to your current address."""
        text, user = self.parse_body(ConfirmationLink).token, self.caller.user
        try:
            token = self.sign_ins.authenticator.read_token(Purpose.CONFIRM_ADDRESS, text)
        except BadToken:
            raise Refused(ErrorCode.BAD_ARGUMENT, "token: it is invalid or has expired") from None
        if token.sub != user:
            raise Refused(ErrorCode.FORBIDDEN, "the link is for another account")
        account = await self.services.store.write(confirmations.confirm, user, token.jti)
        self.services.chat.notify_account_changed()
        self.respond_with(account)


class ConfirmationLinkHandler(OwnProfileHandler):
    """Repeats the link that confirms the caller's e-mail address."""

    @override
    @operation(
        "/api/profile/email/link",
        Right.AGENT,
        "Request another link to confirm your e-mail address",
        response=OwnProfile,
        accounts_only=True,
    )
    async def post(self) -> None:
        """It is sent in the background, as soon as mail works. A confirmed address gets none."""
        store, user = self.services.store, self.caller.user
        account = await store.read(accounts.get, user)
        if account.unconfirmed_email:
            entry = AuditEntry("email_confirmation_requested", user, user)
            if not await store.write(profiles.record_link_request, entry):
                text = f"at most {profiles.MAX_RESETS} links per hour"
                raise Limited(ErrorCode.RATE_LIMITED, text, profiles.RESET_MINUTES * 60)
            await store.write(confirmations.mark_unsent, account)
            self.services.outbound.confirmation_links.task.run_soon()
        self.respond_with(account)


class PublicProfileHandler(AuthHandler):
    """An agent as shown to customers."""

    @override
    @operation(
        "/api/public-profile",
        Right.SIGNED_IN,
        "Get an agent's first name and picture",
        query={"agent": str},
        response=PublicProfile | None,
        accounts_only=True,
        for_sites=True,
    )
    async def get(self) -> None:
        """`agent` is the display name in a message.

        The result is null unless `support.show_agents` is on and the agent has agreed.
        """
        agent = self.get_query_argument("agent", "")
        self.respond(self.services.settings.teams.public_profiles.get(agent))


class PasswordHandler(AuthHandler):
    """Changes the caller's password."""

    auditors_may_post = True

    @override
    @operation(
        "/api/profile/password",
        Right.AGENT,
        "Change your password",
        request=PasswordChange,
        response=SignedIn,
        accounts_only=True,
    )
    async def post(self) -> None:
        """All earlier sign-ins are revoked. The response sets a new cookie, with a new `xsrf`.

        A wrong `currentPassword` counts as a failed sign-in.
        """
        body, sign_ins, request = self.parse_body(PasswordChange), self.sign_ins, self.request
        account = await sign_ins.check_credentials(self.caller.user, body.current_password, request)
        identity = await sign_ins.replace_password(account, body.password, "password_set", request)
        self.services.chat.notify_account_changed()
        await self.complete_sign_in(identity)
