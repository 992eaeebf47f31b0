"""Decides which agent gets each waiting case. This module uses neither I/O nor a clock.

A case's ``version`` is the time of its last change.

- An unassigned case goes to the available team member with the most room for its kind, or to the
  customer's previous agent. Live chats and other conversations have separate capacities.
- A contact's further thread goes to the available agent who has another, even beyond the limit.
- A case is reassigned if its assignee has left or has not responded in time. If no other agent has
  capacity, an available assignee keeps the case; if the assignee has left, it returns to the queue.
- People overrule the timer. A case stays where it is while an agent types in it, or while it is
  *held*; alerts escalate it instead. A case that its assignee took moves only if they leave.
- A case stays as it is while a bot is working on it.
- Agents who have already had the case during the current wait are chosen last. Repeated assignments
  use exponential backoff, so that they do not flood the case's history.
"""

import collections
import functools
from collections.abc import Callable, Iterable, Iterator, Mapping, Set
from typing import NamedTuple

from zmqchat.config import Routing
from zmqchat.features.assignment.capacity import AgentLoad
from zmqchat.features.assignment.queries import Assignment, WaitingCase
from zmqchat.protocol.cases import AssignmentReason
from zmqchat.store.cases.case_rules import is_typing
from zmqchat.store.cases.turn_rules import is_working


class Staffing(NamedTuple):
    """A snapshot of the agents."""

    # The load of each available agent. Ties go to the agent listed first.
    loads: Mapping[str, AgentLoad]
    # Returns the agents who may get a team's cases, or None if any agent may.
    responsible_for: Callable[[str | None], Set[str] | None]
    away: Set[str]
    return_by_ms: Mapping[str, int]  # disconnected agents keep their waiting cases until then


def decide(
    queue: Iterable[WaitingCase], staffing: Staffing, routing: Routing, now_ms: int
) -> Iterator[Assignment]:
    """Yield the assignments that are due; they can be applied in any order."""
    loads = dict(staffing.loads)
    timeout_ms = routing.reaction_s * 1000  # how long an assignee has to respond

    @functools.cache
    def with_capacity(*, is_live: bool) -> list[str]:
        """List the agents who have room, least busy first."""
        rooms = {agent: load.room(routing, is_live=is_live) for agent, load in loads.items()}
        free = (agent for agent, room in rooms.items() if room > 0)
        return sorted(free, key=lambda agent: (-rooms[agent], loads[agent].open))

    holders: dict[tuple[str, str | None], str] = {}  # chosen in this run, by contact and team
    for case in queue:
        reason = _reason_to_assign(case, staffing, timeout_ms, now_ms)
        if reason is None:
            continue
        eligible = _eligible_agents(case, with_capacity(is_live=case.is_live), staffing)
        candidates = [agent for agent in eligible if agent not in case.past_assignees]
        if not candidates and case.assignee is None:  # only its last holder must wait for it
            candidates = [agent for agent in eligible if agent != case.past_assignees[-1]]
        if not candidates and now_ms - case.version >= _retry_after_ms(case, reason, timeout_ms):
            candidates = eligible
        chosen = min(candidates, key=case.past_assignees.count, default=None)
        if (
            routing.prefer_known_agent
            and not case.past_assignees
            and case.previous_agent in candidates
        ):
            chosen = case.previous_agent
            reason = AssignmentReason.KNOWN_AGENT if case.assignee is None else reason
        holder = case.contact_agent or holders.get((case.contact, case.team))
        if holder and not case.past_assignees and holder in _eligible_agents(case, loads, staffing):
            chosen, reason = holder, AssignmentReason.SAME_CONTACT
        if chosen is None and reason is not AssignmentReason.AGENT_LEFT:
            continue
        yield Assignment(case, chosen, reason)
        if chosen is not None:
            loads[chosen] = loads.pop(chosen).plus(is_live=case.is_live)  # moves it to the end
            with_capacity.cache_clear()
            if case.contact:
                holders[case.contact, case.team] = chosen


def distribute(
    queue: Iterable[WaitingCase], staffing: Staffing, waiting_counts: Mapping[str | None, int]
) -> Iterator[Assignment]:
    """Give each case to the agent with the fewest waiting cases, then the fewest open cases."""
    return _distribute_groups(([case] for case in queue), staffing, waiting_counts)


def distribute_by_contact(cases: Iterable[WaitingCase], staffing: Staffing) -> Iterator[Assignment]:
    """Give all of a contact's cases to one agent, unless no agent is in all of their teams."""
    groups = []
    for group in _group(cases, lambda case: case.contact or case.conversation):
        can_stay_together = _common_agents(group, staffing.loads, staffing)
        groups += [group] if can_stay_together else _group(group, lambda case: case.team)
    return _distribute_groups(sorted(groups, key=len, reverse=True), staffing, {})


def _group(
    cases: Iterable[WaitingCase], key: Callable[[WaitingCase], str | None]
) -> list[list[WaitingCase]]:
    groups = collections.defaultdict(list)
    for case in cases:
        groups[key(case)].append(case)
    return list(groups.values())


def _distribute_groups(
    groups: Iterable[list[WaitingCase]], staffing: Staffing, counts: Mapping[str | None, int]
) -> Iterator[Assignment]:
    least_busy_first = sorted(staffing.loads, key=lambda agent: staffing.loads[agent].open)
    loads = {agent: counts.get(agent, 0) for agent in least_busy_first}
    choices = [(group, _common_agents(group, loads, staffing)) for group in groups]
    # Cases that few agents can take come first, so that the remaining cases can balance the load.
    for group, agents in sorted(choices, key=lambda choice: len(choice[1])):
        if agents:
            chosen = min(agents, key=loads.__getitem__)
            loads[chosen] += len(group)
            yield from (Assignment(case, chosen) for case in group)


def _common_agents(
    cases: Iterable[WaitingCase], agents: Iterable[str], staffing: Staffing
) -> list[str]:
    for case in cases:
        agents = _eligible_agents(case, agents, staffing)
    return list(agents)


def _eligible_agents(case: WaitingCase, agents: Iterable[str], staffing: Staffing) -> list[str]:
    responsible = staffing.responsible_for(case.team)
    others = (name for name in agents if name != case.assignee)
    return [name for name in others if responsible is None or name in responsible]


def _reason_to_assign(
    case: WaitingCase, staffing: Staffing, response_timeout_ms: int, now_ms: int
) -> AssignmentReason | None:
    if is_typing(case.typed_at, now_ms) or is_working(case.bot_until, now_ms):
        return None
    if case.assignee is None:
        return AssignmentReason.AVAILABLE
    if case.is_held:
        return None
    respond_by = max(case.version, case.typed_at or 0) + response_timeout_ms
    if (return_by := staffing.return_by_ms.get(case.assignee)) is not None:
        deadline = min(return_by, respond_by)
        return AssignmentReason.AGENT_LEFT if now_ms >= deadline else None
    if now_ms < respond_by:
        return None
    if case.assignee in staffing.away:
        return AssignmentReason.AGENT_LEFT
    return None if case.is_taken else AssignmentReason.NO_RESPONSE


def _retry_after_ms(case: WaitingCase, reason: AssignmentReason, response_timeout_ms: int) -> int:
    """Return how long a case must be unchanged before an agent gets it a second time."""
    if reason is AssignmentReason.NO_RESPONSE:
        return response_timeout_ms << max(
            map(case.past_assignees.count, case.past_assignees), default=0
        )
    return response_timeout_ms if case.assignee is None else 0
