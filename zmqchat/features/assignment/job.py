"""Applies the decisions of `rules`, as a timed job or at a team lead's request."""

from __future__ import annotations

import itertools
from collections import Counter
from collections.abc import Sequence

from zmqchat.chat.cases import Cases
from zmqchat.chat.presence.availability import AgentAvailability
from zmqchat.chat.sessions.permissions import Identity
from zmqchat.features.assignment import queries
from zmqchat.features.assignment.queries import Assignment, WaitingCase
from zmqchat.features.assignment.rules import Staffing, decide, distribute
from zmqchat.settings.live import LiveSettings
from zmqchat.store.cases import abandoned
from zmqchat.store.database import Store
from zmqchat.store.db.visibility import may_change
from zmqchat.store.jobs.timed_worker import TimedJob

MAX_ASSIGNMENTS_PER_STEP = 50


class Assigner:
    """Assigns waiting cases to agents."""

    def __init__(
        self, settings: LiveSettings, store: Store, cases: Cases, availability: AgentAvailability
    ) -> None:
        self.job = TimedJob("automatic assignment", self._plan, self._apply)
        self.release_job = TimedJob("release abandoned cases", self._has_abandoned, self._release)
        self._settings = settings
        self._store = store
        self._cases = cases
        self._availability = availability
        self._pending_assignments: list[Assignment] = []
        self._disconnected_at_ms: dict[str, int] = {}  # only for agents who have waiting cases
        self._assigned_at_ms: dict[str, int] = {}  # for round-robin among equally busy agents

    async def distribute(
        self, team_lead: Identity, assignee: str | None, *, dry_run: bool
    ) -> list[str | None]:
        """Redistribute an agent's waiting cases, or the unassigned ones if ``assignee`` is None.

        Returns the new assignee of each case, or None for a case that is not reassigned.
        """
        teams, store = self._settings.teams, self._store
        viewer, author = teams.viewer(team_lead), (team_lead.user, team_lead.display_name)
        waiting = await store.read(queries.waiting_cases, with_dormant=True)
        queue = [
            case
            for case in waiting
            if case.assignee == assignee and may_change(viewer, case.team, assignee)
        ]
        staffing = Staffing(await self._count_open_cases(), teams.members, set(), {})
        plan = list(distribute(queue, staffing, Counter(case.assignee for case in waiting)))
        if dry_run:
            new_assignees = {decision.case.conversation: decision.agent for decision in plan}
        else:
            new_assignees = await self._reassign(plan, author)
        return [new_assignees.get(case.conversation) for case in queue]

    async def _reassign(
        self, plan: Sequence[Assignment], author: tuple[str, str]
    ) -> dict[str, str | None]:
        """Apply a plan in short transactions, and return the new assignees by conversation."""
        new_assignees = {}
        for start in range(0, len(plan), MAX_ASSIGNMENTS_PER_STEP):
            batch = plan[start : start + MAX_ASSIGNMENTS_PER_STEP]
            changes = await self._store.write(queries.assign, batch, None, author)
            for conversation, (case, entry) in changes.items():
                self._cases.publish(conversation, case, entry)
                new_assignees[conversation] = case.assignee
        return new_assignees

    async def _plan(self) -> bool:
        """Plan the next batch of assignments, and return whether there is anything to do."""
        routing = self._settings.config.routing
        queue = await self._store.read(queries.waiting_cases) if routing.auto_assign else []
        if not queue:
            self._disconnected_at_ms = {}
            return False
        now_ms = await self._store.time_ms()
        decisions = decide(queue, await self._read_staffing(queue, now_ms), routing, now_ms)
        self._pending_assignments = list(itertools.islice(decisions, MAX_ASSIGNMENTS_PER_STEP))
        return bool(self._pending_assignments)

    async def _read_staffing(self, queue: Sequence[WaitingCase], now_ms: int) -> Staffing:
        teams, get_presence = self._settings.teams, self._availability.get_presence
        assignees = {case.assignee for case in queue if case.assignee is not None}
        away = {agent for agent in assignees if get_presence(agent) == "away"}
        self._disconnected_at_ms = {
            agent: self._disconnected_at_ms.get(agent, now_ms)
            for agent in assignees
            if get_presence(agent) == "gone"
        }
        return Staffing(
            await self._count_open_cases(), teams.members, away, self._disconnected_at_ms
        )

    async def _count_open_cases(self) -> dict[str, int]:
        """Count the open cases of each available agent."""
        staff = self._settings.teams.staff
        inactive = {name for name, account in staff.items() if not account.active}
        available = sorted(
            self._availability.present_agents - inactive,
            key=lambda agent: (self._assigned_at_ms.get(agent, 0), agent),
        )
        return await self._store.read(queries.count_open_cases, available)

    async def _apply(self) -> None:
        max_open = self._settings.config.routing.max_open
        changes = await self._store.write(queries.assign, self._pending_assignments, max_open)
        for conversation, (case, entry) in changes.items():
            self._cases.publish(conversation, case, entry)
            if case.assignee is not None:
                self._assigned_at_ms[case.assignee] = case.version  # the version is a timestamp

    async def _has_abandoned(self) -> bool:
        return bool(await self._store.read(abandoned.list_abandoned))

    async def _release(self) -> None:
        """Unassign the cases of disabled accounts, even if automatic assignment is off."""
        for conversation, update in (await self._store.write(abandoned.release_abandoned)).items():
            self._cases.publish(conversation, *update)
