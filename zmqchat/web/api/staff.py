"""REST API for agent and admin accounts. Only admins can make changes.

This API excludes customer accounts, whose names are chosen by the customer or the site.
"""

import functools
from collections.abc import Callable
from typing import Annotated, override

import msgspec

from zmqchat.errors import ErrorCode, InvalidField, Refused
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.customer_profile import check_email
from zmqchat.protocol.names import parse_name
from zmqchat.protocol.scopes import Scope
from zmqchat.store.accounts import accounts, bots, factors, imported_agents, profiles
from zmqchat.store.db.records import AccountRecord
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler, check_user_name
from zmqchat.web.rest.operations import operation

MINUTE_MS = 60_000
# With ``invited``, the page waits for a click, so that a mail scanner does not use up the link.
INVITATION_PATH = "/sign-in?invited#link="


class Invitation(msgspec.Struct, rename="camel"):
    """A new agent or admin."""

    user: str
    display_name: str
    role: Role = Role.AGENT
    email: str = ""  # for password resets and alerts, once it is confirmed
    auditor: bool = False  # requires the agent role
    send_email: bool = False  # also e-mail the link, if a mail server is set up
    language: Annotated[str, msgspec.Meta(max_length=35)] = "en"  # of that e-mail
    imported: bool = False  # enable the imported account with this name, instead of adding one


class LinkRequest(msgspec.Struct, rename="camel"):
    """Options for a new sign-in link."""

    send_email: bool = False  # also e-mail it as an invitation, if its owner cannot sign in yet
    language: Annotated[str, msgspec.Meta(max_length=35)] = "en"  # of that e-mail


class AccountChange(msgspec.Struct, rename="camel"):
    """Changes to an account; fields that are None are left unchanged."""

    display_name: str | None = None
    role: Role | None = None
    disabled: bool | None = None
    email: str | None = None  # "" removes the address
    auditor: bool | None = None  # requires the agent role


class SignInLink(msgspec.Struct, rename="camel"):
    """A one-time sign-in link."""

    user: str
    link: str
    expires_at: int  # milliseconds since 1970
    emailed_to: str = ""  # the address to which the link is being sent
    email_problem: str = ""  # why the first attempt to e-mail it failed


class StaffAccount(msgspec.Struct, rename="camel"):
    """An agent's or admin's account, as shown to admins."""

    user: str
    display_name: str
    role: Role
    has_password: bool
    disabled: bool
    presence: str  # "here" (available), "away" or "gone" (offline)
    email: str  # "" if there is none
    email_confirmed: bool  # only then does it get password reset links and alerts
    picture: str | None
    auditor: bool
    sso: bool  # linked to an identity provider
    has_second_factor: bool
    imported: bool  # by an import, and not yet invited


class StaffHandler(ApiHandler):
    """Reads and changes accounts on behalf of an admin."""

    async def get_team_member(self, user: str) -> AccountRecord:
        account = await self.services.store.read(accounts.get, check_user_name(user))
        if not account.role.is_agent:
            raise Refused(ErrorCode.NOT_FOUND, f"{user!r} is not a team member")
        return account

    async def create_link(self, user: str, to: str, language: str) -> SignInLink:
        """Also e-mail it as an invitation, if ``to`` has the account's address."""
        store, outbound = self.services.store, self.services.outbound
        is_mailed = to and await outbound.can_send_links()
        mailed_link = accounts.new_link_token() if is_mailed else ""
        expires_at = await store.time_ms() + accounts.INVITATION_MINUTES * MINUTE_MS
        token = await store.write(
            accounts.invite, user, by=self.caller.user, mailed_link=mailed_link
        )
        self.services.chat.notify_account_changed()
        await self.services.settings.propagate_change()
        link = SignInLink(user, token, expires_at)
        if is_mailed:
            link.email_problem = await outbound.send_invitation(
                to=to,
                user=user,
                path=INVITATION_PATH + mailed_link,
                language=language,
                inviter=self.caller.display_name,
                hours=accounts.INVITATION_MINUTES // 60,
            )
            link.emailed_to = "" if link.email_problem else to
        return link

    async def describe(self, members: list[AccountRecord]) -> list[StaffAccount]:
        users_with_factor = await self.services.store.read(factors.enrolled_users)
        uninvited = await self.services.store.read(imported_agents.list_uninvited)
        return [self._to_staff_account(one, users_with_factor, uninvited) for one in members]

    def _to_staff_account(
        self, account: AccountRecord, users_with_factor: set[str], uninvited: set[str]
    ) -> StaffAccount:
        may_see_email = self.caller.is_admin or self.caller.is_auditor
        return StaffAccount(
            account.name,
            account.display_name,
            account.role,
            account.password_hash is not None,
            account.disabled,
            self.services.chat.availability.get_presence(account.name),
            account.email if may_see_email else "",
            may_see_email and bool(account.confirmed_email),
            account.picture_url,
            account.auditor,
            bool(account.sso_issuer),
            account.name in users_with_factor,
            account.name in uninvited,
        )


class AccountsHandler(StaffHandler):
    """Team accounts."""

    @override
    @operation(
        "/api/team/accounts",
        Right.LEAD,
        "List all team accounts",
        response=list[StaffAccount],
        scope=Scope.ADMIN,
    )
    async def get(self) -> None:
        """`presence` is `here`, `away` or `gone`. Team leads do not see e-mail addresses."""
        members = await self.services.store.read(bots.list_team, disabled=True)
        await self.respond_large(await self.describe(members))

    @override
    @operation(
        "/api/team/accounts",
        Right.ADMIN,
        "Invite a colleague",
        request=Invitation,
        response=SignInLink,
        scope=Scope.ADMIN,
    )
    async def post(self) -> None:
        """Append the returned `link` to `/sign-in#link=`, and send that URL to the colleague.

        Set `imported` to invite an agent whose account an import has created.
        With `sendEmail`, the response waits up to 5 s for the mail server. If sending fails,
        `emailedTo` is empty, and `emailProblem` has the cause. The e-mail contains another token
        than `link`, and only that one confirms the address. Using either ends both.
        """
        body = self.parse_body(Invitation)
        name = parse_name(body.user, "user name")
        display_name = parse_name(body.display_name.strip() or name, "displayName")
        add_user = functools.partial(accounts.add_user, password=None)
        prepare: Callable[..., AccountRecord] = (
            imported_agents.enable if body.imported else add_user
        )
        account = await self.services.store.write(
            prepare,
            name,
            role=_check_staff_role(body.role),
            display_name=display_name,
            email=check_email(body.email),
            auditor=body.auditor,
            by=self.caller.user,
        )
        to = account.email if body.send_email else ""
        self.respond(await self.create_link(name, to, body.language))


class AccountChangesHandler(StaffHandler):
    """A single team account."""

    returned_type = StaffAccount

    @override
    @operation(
        "/api/team/accounts/{user}",
        Right.ADMIN,
        "Change, disable or enable an account",
        request=AccountChange,
        response=StaffAccount,
        scope=Scope.ADMIN,
    )
    async def post(self, user: str) -> None:
        """Send only the fields to change. A new `email` gets a link to confirm it."""
        body, by, store = self.parse_body(AccountChange), self.caller.user, self.services.store
        account = await self.get_team_member(user)
        name = account.name
        email = None if body.email is None else check_email(body.email)
        if email not in (None, account.email):  # before any other field is changed
            await store.read(accounts.check_email_available, name, email or "")
        if body.role is not None or body.auditor not in (None, account.auditor):
            if name == self.services.config.support.account:
                raise Refused(ErrorCode.FORBIDDEN, "the desk's own account must remain an admin")
            role = _check_staff_role(body.role or Role.AGENT)
            stays_auditor = account.auditor and role is Role.AGENT
            auditor = stays_auditor if body.auditor is None else body.auditor
            account = await store.write(accounts.set_role, name, role, auditor=auditor, by=by)
        if body.display_name is not None:
            display_name = parse_name(body.display_name, "displayName")
            account = await store.write(accounts.rename_user, name, display_name, by=by)
        if email is not None:
            account = await store.write(profiles.update, name, by=by, email=email)
        if body.disabled is not None:
            change = accounts.disable_user if body.disabled else accounts.enable_user
            account = await store.write(change, name, by=by)
            self.services.chat.notify_account_changed()
        if account.unconfirmed_email:
            self.services.outbound.confirmation_links.task.run_soon()
        await self.services.settings.propagate_change()
        self.respond((await self.describe([account]))[0])


class AccountLinkHandler(StaffHandler):
    """Account recovery after a lost link or password."""

    @override
    @operation(
        "/api/team/accounts/{user}/link",
        Right.ADMIN,
        "Create a new sign-in link, as for an invitation",
        request=LinkRequest,
        response=SignInLink,
        scope=Scope.ADMIN,
    )
    async def post(self, user: str) -> None:
        """The old password, sessions, tokens, second factors and e-mail address are removed."""
        body = self.parse_body(LinkRequest) if self.request.body else LinkRequest()
        account, store = await self.get_team_member(user), self.services.store
        is_mailed = body.send_email and not await store.read(accounts.has_credentials, account)
        to = account.email if is_mailed else ""
        self.respond(await self.create_link(account.name, to, body.language))


class FactorResetHandler(StaffHandler):
    """Account recovery after a lost second factor."""

    @override
    @operation(
        "/api/team/accounts/{user}/reset-factors",
        Right.ADMIN,
        "Remove a colleague's second factors and recovery codes",
        response=None,
        scope=Scope.ADMIN,
    )
    async def post(self, user: str) -> None:
        """The account's sessions are closed. Its password stays valid."""
        account = await self.get_team_member(user)
        await self.services.store.write(factors.reset, account.name, by=self.caller.user)
        self.services.chat.notify_account_changed()
        await self.services.settings.propagate_change()
        self.respond(None)


def _check_staff_role(role: Role) -> Role:
    if role not in (Role.AGENT, Role.ADMIN):
        raise InvalidField("role", f"expected agent or admin, got {role}")
    return role
