"""REST API for team membership and the choice of a team. Teams are changed as settings cards."""

from typing import override

import msgspec

from zmqchat.errors import ErrorCode, InvalidField, Refused
from zmqchat.i18n.catalogues import choose_text
from zmqchat.protocol.names import MAX_NAME_CHARS, get_customer_site
from zmqchat.protocol.scopes import Scope
from zmqchat.settings.live import LiveSettings
from zmqchat.store.accounts import teams
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler, check_user_name
from zmqchat.web.rest.inapplicable import require_for
from zmqchat.web.rest.operations import operation


class Membership(msgspec.Struct):
    """A member of a team."""

    user: str
    lead: bool


class TeamRoster(msgspec.Struct):
    """A team and its members, including disabled accounts and auditors."""

    id: str
    name: str
    members: list[Membership]


class TeamList(msgspec.Struct, rename="camel"):
    """All teams, and whether agents are restricted to their own teams' conversations."""

    teams: list[TeamRoster]
    restricted: bool
    deleted: list[str]  # the ids of deleted teams that still have conversations
    deleted_names: dict[str, str]  # their last names by id, except for teams from nodes.yaml


class MembershipChange(msgspec.Struct, forbid_unknown_fields=True):
    """Adds or removes a team member. If ``lead`` is omitted, the lead status is unchanged."""

    user: str
    member: bool
    lead: bool | None = None


class OfferedTeam(msgspec.Struct):
    """A team that a customer can choose."""

    id: str
    label: str


def _team_list(settings: LiveSettings) -> TeamList:
    directory, names = settings.teams, settings.team_names
    rosters = {team.id: TeamRoster(team.id, team.name, []) for team in directory.by_id.values()}
    for name, account in sorted(directory.staff.items()):
        for team in account.teams & rosters.keys():
            rosters[team].members.append(Membership(name, team in account.led_teams))
    deleted = sorted(directory.deleted)
    deleted_names = {team: names[team] for team in deleted if team in names}
    return TeamList(list(rosters.values()), directory.restricted, deleted, deleted_names)


class TeamsHandler(ApiHandler):
    """All teams."""

    @override
    @operation(
        "/api/teams",
        Right.AGENT,
        "List the teams and their members",
        response=TeamList,
        scope=(Scope.READ, Scope.ORGANISE, Scope.ADMIN),
    )
    async def get(self) -> None:
        """To create or change a team, use the settings section `team`."""
        await self.services.settings.reload()
        self.respond(_team_list(self.services.settings))


class TeamMembersHandler(ApiHandler):
    """The members of one team."""

    @override
    @operation(
        "/api/teams/{team}/members",
        Right.LEAD,
        "Add, change or remove a team member",
        request=MembershipChange,
        response=TeamList,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def post(self, team: str) -> None:
        """Leads can change only their own teams, and only admins can appoint or remove a lead."""
        body, services = self.parse_body(MembershipChange), self.services
        user = check_user_name(body.user)
        require_for(body.member, "for a member", lead=body.lead)
        await services.settings.reload()
        if team not in services.teams.by_id:
            raise Refused(ErrorCode.NOT_FOUND, "no such team")
        if not self.caller.is_admin:
            self._check_lead(team, user, body)
        await services.store.write(
            teams.set_member, team, user, member=body.member, lead=body.lead, by=self.caller.user
        )
        await services.settings.propagate_change()
        self.respond(_team_list(services.settings))

    def _check_lead(self, team: str, user: str, change: MembershipChange) -> None:
        directory = self.services.teams
        if team not in directory.viewer(self.caller).led_teams:
            raise Refused(ErrorCode.FORBIDDEN, "you are not a lead of this team")
        if change.lead or team in directory.viewer_for(user).led_teams:
            raise Refused(ErrorCode.FORBIDDEN, "only admins can appoint or remove a lead")


class OfferedTeamsHandler(ApiHandler):
    """The choice that a customer has before the first message."""

    @override
    @operation(
        "/api/offered-teams",
        Right.SIGNED_IN,
        "List the teams that a customer can choose from",
        query={"site": str, "language": str},
        response=list[OfferedTeam],
        for_sites=True,
    )
    async def get(self) -> None:
        """The list is empty unless at least two are offered. Send the chosen `id` as `route.team`.

        `site` defaults to the customer's site. `label` is in `language`, else in the site's
        language, else the team's name. Both parameters have at most 64 characters.
        """
        config = self.services.config
        site = self._short_argument("site") or get_customer_site(self.caller.user)
        if self.listed_origin is not None:
            self.listed_origin.check_site(site)
        tags = [self._short_argument("language"), *config.site_languages(site)]
        offered = config.offered_teams(site)
        self.respond(
            [OfferedTeam(team.id, choose_text(team.label, tags) or team.name) for team in offered]
        )

    def _short_argument(self, name: str) -> str:
        text = self.get_query_argument(name, "")
        if len(text) > MAX_NAME_CHARS:
            raise InvalidField(name, f"expected at most {MAX_NAME_CHARS} characters")
        return text
