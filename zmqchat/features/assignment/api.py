"""REST API for the current workload of each agent."""

import collections
from typing import Annotated, Literal, override

import msgspec

from zmqchat.errors import InvalidField
from zmqchat.features.assignment import open_work, workload
from zmqchat.features.assignment.job import Assigner
from zmqchat.features.assignment.workload import CaseCounts
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.scopes import Scope
from zmqchat.store.accounts import accounts
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation

MAX_RECIPIENTS = 1000


class AgentWorkload(CaseCounts):
    """An agent's availability and cases."""

    user: str
    name: str
    state: str  # "here" (available), "away" (but connected) or "gone" (offline)
    picture: str | None  # a URL
    snoozed: int  # not included in `open`


class DeskWorkload(msgspec.Struct):
    """The cases of each agent, and those without an assignee."""

    agents: list[AgentWorkload]
    unassigned: CaseCounts
    others: list[AgentWorkload]  # bots and former agents for whom customers are waiting


class ShareOutRequest(msgspec.Struct, rename="camel", forbid_unknown_fields=True):
    """Selects the conversations to distribute, and their recipients."""

    assignee: str | None = None  # null selects the unassigned ones
    dry_run: bool = False  # only report what would happen
    scope: Literal["waiting", "open"] = "waiting"  # "open" adds answered and snoozed ones
    # Accounts; null selects the available agents.
    to: Annotated[list[str], msgspec.Meta(max_length=MAX_RECIPIENTS)] | None = None


class ShareOutResult(msgspec.Struct, rename="camel"):
    """How the customers were distributed."""

    shares: dict[str, int]  # by account
    skipped: int  # cases that changed in the meantime, or whose team has no available member
    # With the scope "open": the assignee's scheduled messages, which stay theirs.
    scheduled: int | msgspec.UnsetType = msgspec.UNSET
    # With the scope "open": the conversations of the next 50 of them. A token needs `read`.
    scheduled_in: list[open_work.ScheduledConversation] | msgspec.UnsetType = msgspec.UNSET
    # With the scope "open": whether the caller sees, and so hands over, only some teams' cases.
    restricted: bool | msgspec.UnsetType = msgspec.UNSET


class WorkloadHandler(ApiHandler):
    """Agent workload."""

    @override
    @operation(
        "/api/workload",
        Right.AGENT,
        "Count each agent's open cases",
        response=DeskWorkload,
        scope=(Scope.READ, Scope.ORGANISE, Scope.ADMIN),
    )
    async def get(self) -> None:
        """Counts only conversations that the caller may see. `open` omits snoozed ones."""
        store, get_presence = self.services.store, self.services.chat.availability.get_presence
        staff = await store.read(accounts.list_agents)
        pictures = {agent.name: agent.picture_url for agent in staff if agent.role is not Role.BOT}
        counts = await store.read(workload.read, pictures, self.viewer)  # None: unassigned
        other_assignees = sorted(user for user in counts if user and user not in pictures)
        names = await store.read(accounts.display_names, [*pictures, *other_assignees])
        snoozed = await store.read(workload.count_snoozed, self.viewer)

        def make_row(user: str) -> AgentWorkload:
            return AgentWorkload(
                user=user,
                name=names.get(user, user),
                state=get_presence(user),
                picture=pictures.get(user),
                snoozed=snoozed[user],
                **msgspec.structs.asdict(counts[user]),
            )

        self.respond(
            DeskWorkload(
                [*map(make_row, pictures)], counts[None], [*map(make_row, other_assignees)]
            )
        )


class ShareOutHandler(ApiHandler):
    """Bulk assignment."""

    @override
    @operation(
        "/api/workload/share-out",
        Right.LEAD,
        "Distribute waiting customers, or hand over an agent's open conversations",
        request=ShareOutRequest,
        response=ShareOutResult,
        scope=(Scope.ORGANISE, Scope.ADMIN),
    )
    async def post(self) -> None:
        """Conversations keep their teams, snoozes and deadlines, and go to members of their teams.

        With the scope `open`, one whose team has no member in `to` goes to any account in `to`.
        Those of one e-mail address then stay together, if their teams allow it.
        The limits in `routing` do not apply.
        """
        body = self.parse_body(ShareOutRequest)
        assigner = self.services.component(Assigner)
        assignee = body.assignee
        to = await self._check_recipients(body)
        if body.scope == "waiting":
            recipients = await assigner.distribute(self.caller, assignee, to, dry_run=body.dry_run)
            self.respond(_count_shares(recipients))
            return
        if assignee is None:
            raise InvalidField("assignee", 'expected an account, since the scope is "open"')
        store = self.services.store
        scheduled = await store.read(open_work.count_scheduled, assignee, self.viewer)
        scheduled_in = await store.read(open_work.list_scheduled, assignee, self.viewer)
        recipients = await assigner.hand_over(self.caller, assignee, to, dry_run=body.dry_run)
        result = _count_shares(recipients)
        result.scheduled = scheduled
        if self.caller.has_scope(Scope.READ):
            result.scheduled_in = scheduled_in
        result.restricted = self.viewer.restricted
        self.respond(result)

    async def _check_recipients(self, body: ShareOutRequest) -> set[str] | None:
        if body.to is None:
            return None
        staff = await self.services.store.read(accounts.list_agents)
        agents = {one.name for one in staff if one.role is not Role.BOT and not one.auditor}
        for name in body.to:
            if name not in agents or name == body.assignee:
                raise InvalidField("to", f"expected other enabled agents, not {name!r}")
        return set(body.to)


def _count_shares(recipients: list[str | None]) -> ShareOutResult:
    shares = collections.Counter(filter(None, recipients))
    return ShareOutResult(dict(shares), recipients.count(None))
