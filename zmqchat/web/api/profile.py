"""REST API for a team member's own profile and password, and for public profiles."""

from typing import override

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.customer_profile import check_email
from zmqchat.protocol.names import parse_name
from zmqchat.protocol.server_events import PublicProfile
from zmqchat.store.accounts import accounts, profiles
from zmqchat.store.db.records import AccountRecord
from zmqchat.web.api.auth.sign_in import AuthHandler, SignedIn
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.operations import operation


class OwnProfile(msgspec.Struct, rename="camel"):
    """The caller's profile."""

    user: str
    display_name: str
    email: str  # "" if there is none
    picture: str | None
    is_public: bool
    show_agents: bool  # `support.show_agents`, without which `is_public` has no effect


class ProfileChange(msgspec.Struct, rename="camel"):
    """Changes to a profile; fields that are None are left unchanged."""

    display_name: str | None = None
    email: str | None = None
    picture: str | None = None
    is_public: bool | None = None
    current_password: str = ""


class PasswordChange(msgspec.Struct, rename="camel"):
    """The current password and the new one."""

    current_password: str
    password: str


class ProfileHandler(AuthHandler):
    """The caller's own profile."""

    auditors_may_post = True

    @override
    @operation(
        "/api/profile", Right.AGENT, "Get your profile", response=OwnProfile, accounts_only=True
    )
    async def get(self) -> None:
        self._respond_with(await self.services.store.read(accounts.get, self.caller.user))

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
        password reset links go to that address. `isPublic` is your consent to show your first name
        and picture to customers. Bots cannot change their profile.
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
        self._respond_with(account)

    def _respond_with(self, account: AccountRecord) -> None:
        self.respond(
            OwnProfile(
                account.name,
                account.display_name,
                account.email,
                account.picture_url,
                account.is_public,
                self.services.config.support.show_agents,
            )
        )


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
