"""Automatic assignment: a timed job that applies the decisions of `assignment_rules`."""

from __future__ import annotations

import itertools
from collections.abc import Sequence

from zmqchat.chat.assignment_rules import Staffing, decide
from zmqchat.chat.availability import AgentAvailability
from zmqchat.chat.cases import Cases
from zmqchat.settings.live import LiveSettings
from zmqchat.store import assignment
from zmqchat.store.assignment import Assignment, WaitingCase
from zmqchat.store.database import Store
from zmqchat.store.timed_worker import TimedJob

MAX_ASSIGNMENTS_PER_STEP = 50


class Assigner:
    """Assigns waiting cases to agents, and keeps the store's routing settings up to date."""

    def __init__(
        self, settings: LiveSettings, store: Store, cases: Cases, availability: AgentAvailability
    ) -> None:
        self.job = TimedJob("automatic assignment", self._plan, self._apply)
        self._settings = settings
        self._store = store
        self._cases = cases
        self._availability = availability
        self._planned: list[Assignment] = []
        self._disconnected_at_ms: dict[str, int] = {}  # only for assignees of waiting cases
        self._assigned_at_ms: dict[str, int] = {}  # lets equally busy agents take turns
        settings.on_change(self._update_routing)
        self._update_routing()

    def _update_routing(self) -> None:
        config = self._settings.config
        self._store.set_routing(config.teams, config.routing)

    async def _plan(self) -> bool:
        """Plan the next step, and return whether there is anything to do."""
        routing = self._settings.config.routing
        queue = await self._store.read(assignment.waiting_cases) if routing.auto_assign else []
        if not queue:
            self._disconnected_at_ms = {}
            return False
        now_ms = await self._store.time_ms()
        decisions = decide(queue, await self._staffing(queue, now_ms), routing, now_ms)
        self._planned = list(itertools.islice(decisions, MAX_ASSIGNMENTS_PER_STEP))
        return bool(self._planned)

    async def _staffing(self, queue: Sequence[WaitingCase], now_ms: int) -> Staffing:
        teams, get_presence = self._settings.teams, self._availability.get_presence
        assignees = {case.assignee for case in queue if case.assignee is not None}
        away = {agent for agent in assignees if get_presence(agent) == "away"}
        self._disconnected_at_ms = {
            agent: self._disconnected_at_ms.get(agent, now_ms)
            for agent in assignees
            if get_presence(agent) == "gone"
        }
        inactive = {name for name, account in teams.staff.items() if not account.active}
        available = sorted(
            self._availability.here - inactive,
            key=lambda agent: (self._assigned_at_ms.get(agent, 0), agent),
        )
        counts = await self._store.read(assignment.count_open_cases, available)
        return Staffing(counts, teams.members, away, self._disconnected_at_ms)

    async def _apply(self) -> None:
        max_open = self._settings.config.routing.max_open
        changes = await self._store.write(assignment.assign, self._planned, max_open)
        for conversation, (case, entry) in changes.items():
            self._cases.publish(conversation, case, entry)
            if case.assignee is not None:
                self._assigned_at_ms[case.assignee] = case.version
