"""REST API for the current workload of each agent."""

from __future__ import annotations

import msgspec

from zmqchat.protocol.client_events import Role
from zmqchat.store import accounts, workload
from zmqchat.store.workload import CaseCounts
from zmqchat.web.auth.rights import Right
from zmqchat.web.handler import ApiHandler
from zmqchat.web.operations import operation


class AgentWorkload(CaseCounts):
    """An agent's availability and cases."""

    user: str
    name: str
    state: str  # here, away (but connected) or gone


class DeskWorkload(msgspec.Struct):
    """The cases of each agent, and those without an assignee."""

    agents: list[AgentWorkload]
    unassigned: CaseCounts


class WorkloadHandler(ApiHandler):
    """Agent workload."""

    @operation("/api/workload", Right.AGENT, "Count each agent's open cases", response=DeskWorkload)
    async def get(self) -> None:
        """Counts only conversations that the caller may see, and omits snoozed ones."""
        store, get_presence = self.services.store, self.services.chat.availability.get_presence
        staff = await store.read(accounts.list_agents)
        names = {agent.name: agent.display_name for agent in staff if agent.role is not Role.BOT}
        counts = await store.read(workload.read, names, self.viewer)
        agents = [
            AgentWorkload(
                user=user,
                name=name,
                state=get_presence(user),
                **msgspec.structs.asdict(counts[user]),
            )
            for user, name in names.items()
        ]
        self.respond(DeskWorkload(agents, counts[None]))
