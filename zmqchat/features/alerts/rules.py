"""Decides which steps of an alert are due, and who is notified; see docs/owners/alerts.md.

Escalation steps are decided per case. Notifications are decided per destination, based on the steps
taken since that destination was last notified. A throttled or paused notification therefore does
not need to be queued: a later run recomputes it, unless the alert has ended by then.

A decision must not cost cases times destinations. Cases are therefore sorted into groups with one
audience each, and a destination reads only the cases that changed since its last notification.
"""

import collections
import functools
import itertools
import json
from collections.abc import Iterable, Iterator, Mapping, Sequence, Set
from typing import NamedTuple

from zmqchat.config import Config
from zmqchat.config.site_hours import get_hours_site, is_open
from zmqchat.features.alerts.decisions import AlertDecision, Destination, LastAlert
from zmqchat.features.alerts.unattended import EscalationStep, UnattendedCase
from zmqchat.store.cases.turn_rules import is_working
from zmqchat.store.notifications.notifications import Medium, Notification, NotificationKind

# Minimum time between notifications: one minute, plus the delay in detecting a waiting customer.
FLOOD_WINDOW_MS = 65_000
MAIL_INTERVAL_MS = 15 * 60_000
REPLACE_INTERVAL_MS = 60_000  # between push notifications about the same customer
SUMMARY_COOLDOWN_MS = 5 * 60_000  # how long a summary suppresses pushes about new messages


class Roster(NamedTuple):
    """Who can be alerted, and how."""

    agents: Set[str]  # enabled, and neither bots nor auditors; empty in "open" mode
    paused: Set[str]  # agents who have paused their alerts
    viewing_desk: Set[str]  # agents who are viewing the desk page, and so need no alert
    reachable: Set[Destination]
    members: Mapping[str | None, Set[str]]  # by team
    substitutes: Set[str] | None = None  # who handles a team without members; None for all agents

    def agents_on_duty(self, team: str | None) -> Set[str]:
        responsible = self._responsible_for(team)
        return (self.agents if responsible is None else responsible) - self.paused

    def is_on_duty(self, agent: str | None) -> bool:
        return agent in self.agents and agent not in self.paused

    def is_watched(self, case: UnattendedCase) -> bool:
        """Whether an agent who is responsible for a case is viewing the desk page."""
        if case.assignee in self.viewing_desk:
            return True
        if self.is_on_duty(case.assignee):
            return False
        responsible = self._responsible_for(case.team)
        return bool(self.viewing_desk if responsible is None else responsible & self.viewing_desk)

    def may_use_mailbox(self, team: str | None) -> bool:
        """Return False for a deleted restricted team, whose own address may have been private."""
        return team is None or team in self.members or self.substitutes is None

    def _responsible_for(self, team: str | None) -> Set[str] | None:
        return None if team is None else self.members.get(team) or self.substitutes


class _Audience(NamedTuple):
    """Those whom a step notifies: a case's assignee, or else the others who serve its team."""

    step: EscalationStep
    team: str | None
    assignee: str | None = None


class _Group:
    """The cases whose step has notified one audience, by their index in the queue."""

    def __init__(self, audience: _Audience, indexes: list[int], cases: list[UnattendedCase]):
        self.audience = audience
        self.first, self.last = indexes[0], indexes[-1]
        self.first_step_ms = min(cases[index].steps[audience.step] for index in indexes)
        self.latest_changes = sorted(
            ((max(cases[i].steps[audience.step], cases[i].last_message_ms), i) for i in indexes),
            reverse=True,
        )


class _Backlog:
    """The cases of one destination. Each includes only the steps that notify this destination."""

    def __init__(self, cases: list[UnattendedCase], roster: Roster, groups: list[_Group]) -> None:
        self._cases = cases
        self._roster = roster
        self._groups = sorted(groups, key=lambda group: group.first)
        self._audiences = {group.audience for group in groups}
        self.first = self._case(self._groups[0].first)
        self.last = self._case(max(group.last for group in groups))
        self.first_step_ms = min(group.first_step_ms for group in groups)

    @property
    def has_several(self) -> bool:
        return self.first.row != self.last.row

    @property
    def teams(self) -> list[str | None]:
        return list(dict.fromkeys(group.audience.team for group in self._groups))

    def find(self, index: int | None) -> UnattendedCase | None:
        return case if index is not None and (case := self._case(index)).steps else None

    def changed_since(
        self, at_ms: int, step: EscalationStep | None = None
    ) -> Iterator[UnattendedCase]:
        """Yield the cases with a step or a message at that time or later, in any order."""
        seen = set()
        for group in (group for group in self._groups if step in (None, group.audience.step)):
            for changed_ms, index in group.latest_changes:
                if changed_ms < at_ms:
                    break
                if index not in seen:
                    seen.add(index)
                    yield self._case(index)

    def _case(self, index: int) -> UnattendedCase:
        case = self._cases[index]
        steps = {
            step: at_ms
            for step, at_ms in case.steps.items()
            if not self._audiences.isdisjoint(_audiences(self._roster, case, step))
        }
        return case._replace(steps=steps)


def decide(
    cases: Sequence[UnattendedCase],
    roster: Roster,
    last_alerts: Mapping[Destination, LastAlert],
    config: Config,
    now_ms: int,
    *,
    only_live: bool = False,
) -> AlertDecision:
    """Decide on the ``cases``, in queue order. With ``only_live``, they are just its start."""
    is_open_now = functools.cache(lambda site: is_open(config, site, now_ms))
    due: list[tuple[UnattendedCase, EscalationStep]] = []
    escalated = []
    for case in cases:
        if is_open_now(get_hours_site(config, case.customer)):
            steps = dict.fromkeys(_reached_steps(case, roster, config, now_ms), now_ms) | case.steps
            due += [(case, step) for step in steps if step not in case.steps]
            escalated.append(case if steps == case.steps else case._replace(steps=steps))
    index_of: dict[int | None, int] = {case.row: index for index, case in enumerate(escalated)}
    recent_chats = [
        index
        for index, case in enumerate(escalated)
        if case.is_live and max(case.steps.values(), default=0) > now_ms - FLOOD_WINDOW_MS
    ]
    notifications, out_of_turn = {}, set()
    for destination, backlog in _backlogs(escalated, roster, config):
        last = last_alerts.get(destination, LastAlert())
        notification = None
        if destination.medium is Medium.MAIL:
            notification = None if only_live else _decide_mail(destination, backlog, last, now_ms)
        elif chat := _new_live_chat(backlog, recent_chats, now_ms):
            notification = _single_notification(destination, chat)
            others = (case for case in backlog.changed_since(last.at_ms) if case.row != chat.row)
            if only_live or any(
                min(case.steps.values()) < now_ms and not _was_reported(case, last)
                for case in others
            ):
                out_of_turn.add(destination)
        elif not only_live:
            notification = _decide_push_or_group_chat(destination, backlog, last, index_of, now_ms)
        if notification:
            notifications[destination] = notification
    return AlertDecision(now_ms, due, notifications, out_of_turn)


def _new_live_chat(backlog: _Backlog, recent: list[int], now_ms: int) -> UnattendedCase | None:
    """Return the live chat to report at once. Only another live chat throttles it."""
    first = None
    for case in filter(None, map(backlog.find, recent)):
        started_ms = min(case.steps.values())
        if started_ms == now_ms:
            first = first or case
        elif started_ms > now_ms - FLOOD_WINDOW_MS:
            return None
    return first


def _backlogs(
    cases: list[UnattendedCase], roster: Roster, config: Config
) -> Iterator[tuple[Destination, _Backlog]]:
    indexes = collections.defaultdict(list)
    for index, case in enumerate(cases):
        for step in case.steps:
            for audience in _audiences(roster, case, step):
                indexes[audience].append(index)
    groups = collections.defaultdict(list)
    for audience, members in indexes.items():
        group = _Group(audience, members, cases)
        for destination in _destinations(roster, config, audience):
            if destination in roster.reachable:
                groups[destination].append(group)
    for destination, its_groups in groups.items():
        yield destination, _Backlog(cases, roster, its_groups)


def next_deadline_ms(
    cases: Sequence[UnattendedCase],
    last_alerts: Mapping[Destination, LastAlert],
    config: Config,
    now_ms: int,
) -> int:
    """Return the earliest time at which `decide` can give a different result for the same input."""
    times = [(now_ms // 60_000 + 1) * 60_000]  # opening hours start on the minute
    for case in cases:
        times.append(case.bot_until_ms or 0)
        if started_ms := case.steps.get(EscalationStep.ASSIGNEE):
            times += _escalation_times(case, started_ms, config)
    for interval_ms in (REPLACE_INTERVAL_MS, FLOOD_WINDOW_MS, MAIL_INTERVAL_MS):
        times += [last.at_ms + interval_ms for last in last_alerts.values()]
    return min(at_ms for at_ms in times if at_ms > now_ms)


def wrote_while_closed(case: UnattendedCase, config: Config) -> bool:
    site, times = get_hours_site(config, case.customer), {case.since_ms, case.last_message_ms}
    return any(at_ms >= case.since_ms and not is_open(config, site, at_ms) for at_ms in times)


def _reached_steps(
    case: UnattendedCase, roster: Roster, config: Config, now_ms: int
) -> Iterator[EscalationStep]:
    alerts = config.alerts
    if (
        alerts.morning_email
        and not is_working(case.bot_until_ms, now_ms)
        and EscalationStep.MORNING not in case.steps
        and wrote_while_closed(case, config)
    ):
        yield EscalationStep.MORNING
    if EscalationStep.ASSIGNEE not in case.steps:
        if roster.is_watched(case) or is_working(case.bot_until_ms, now_ms):
            return
        yield EscalationStep.ASSIGNEE
    started_ms = case.steps.get(EscalationStep.ASSIGNEE, now_ms)
    on_duty_ms, team_ms = _escalation_times(case, started_ms, config)
    if now_ms >= on_duty_ms:
        yield EscalationStep.ON_DUTY
    if now_ms >= team_ms:
        yield EscalationStep.TEAM


def _escalation_times(case: UnattendedCase, started_ms: int, config: Config) -> tuple[int, int]:
    """Return when steps two and three are due. A deadline postpones both by the same time."""
    on_duty_ms = started_ms + config.alerts.on_duty.after_s * 1000
    team_ms = started_ms + config.alerts.team.after_s * 1000
    postponed_ms = max(0, case.escalates_at_ms - min(on_duty_ms, team_ms))
    return on_duty_ms + postponed_ms, team_ms + postponed_ms


def _audiences(roster: Roster, case: UnattendedCase, step: EscalationStep) -> Iterator[_Audience]:
    has_assignee = step is not EscalationStep.TEAM and roster.is_on_duty(case.assignee)
    if has_assignee:
        yield _Audience(step, case.team, case.assignee)
    if not has_assignee or step is not EscalationStep.ASSIGNEE:
        yield _Audience(step, case.team)


def _destinations(roster: Roster, config: Config, audience: _Audience) -> Iterator[Destination]:
    step, team, assignee = audience
    agents = {assignee} if assignee else roster.agents_on_duty(team)
    is_for_team = step in (EscalationStep.TEAM, EscalationStep.MORNING) and not assignee
    if is_for_team and roster.may_use_mailbox(team):
        target = next((entry.id for entry in config.teams if entry.id == team and entry.email), "")
        yield Destination(Medium.MAIL, target=target)
    if step is EscalationStep.TEAM:
        for group_chat in config.group_chats:
            if group_chat.receives(team):
                yield Destination(Medium.GROUP_CHAT, target=group_chat.id)
    elif step is EscalationStep.MORNING:
        yield from (Destination(Medium.MAIL, agent) for agent in agents)
    else:
        media = config.alerts.assignee if step is EscalationStep.ASSIGNEE else config.alerts.on_duty
        for agent in agents - roster.viewing_desk:
            if media.push:
                yield Destination(Medium.PUSH, agent)
            if media.email:
                yield Destination(Medium.MAIL, agent)


def _decide_mail(
    destination: Destination, backlog: _Backlog, last: LastAlert, now_ms: int
) -> Notification | None:
    morning = EscalationStep.MORNING
    if any(case.steps[morning] > last.at_ms for case in backlog.changed_since(last.at_ms, morning)):
        return _summary_notification(destination, backlog, NotificationKind.MORNING)
    if now_ms < last.at_ms + MAIL_INTERVAL_MS:
        return None
    if all(_was_reported(case, last) for case in backlog.changed_since(last.at_ms)):
        return None
    if backlog.has_several:
        return _summary_notification(destination, backlog)
    return _single_notification(destination, backlog.first)


def _decide_push_or_group_chat(
    destination: Destination,
    backlog: _Backlog,
    last: LastAlert,
    index_of: Mapping[int | None, int],
    now_ms: int,
) -> Notification | None:
    """Return the push notification or group chat message that is due, if any."""
    allows_repeats = destination.medium is Medium.PUSH
    to_report = _unless_several(
        (
            case
            for case in backlog.changed_since(last.at_ms)
            if not _was_reported(case, last) or (allows_repeats and _has_update(case, last))
        ),
        now_ms,
    )
    if to_report is None:
        is_throttled = now_ms < last.at_ms + FLOOD_WINDOW_MS
        return None if is_throttled else _summary_notification(destination, backlog)
    if not to_report:
        return None
    # Skip the throttle if the customers in the last notification have been attended to.
    if last.conversation is None:
        is_outstanding = backlog.first_step_ms <= last.at_ms
    else:
        last_case = backlog.find(index_of.get(last.conversation))
        is_outstanding = last_case is not None and _was_reported(last_case, last)
    is_replacement = [case.row for case in to_report] == [last.conversation]
    interval_ms = REPLACE_INTERVAL_MS if is_replacement else FLOOD_WINDOW_MS
    if is_outstanding and now_ms < last.at_ms + interval_ms:
        return None
    # If an agent's alerts were paused when this customer arrived, list all waiting customers.
    first = min(to_report, key=lambda case: index_of[case.row])
    is_late = now_ms > min(first.steps.values()) + FLOOD_WINDOW_MS
    if is_late and not _was_reported(first, last) and backlog.has_several:
        return _summary_notification(destination, backlog)
    return _single_notification(destination, first)


def _unless_several(cases: Iterable[UnattendedCase], now_ms: int) -> list[UnattendedCase] | None:
    """List the cases, or return None if they need a summary. Those that arrive together don't."""
    rest = iter(cases)
    found = list(itertools.islice(rest, 2))
    if len(found) < 2:
        return found
    arrived = []
    for case in itertools.chain(found, rest):
        if not _has_just_arrived(case, now_ms):
            return None
        arrived.append(case)
    return arrived


def _has_just_arrived(case: UnattendedCase, now_ms: int) -> bool:
    return min(case.steps.values()) == now_ms and now_ms < case.since_ms + FLOOD_WINDOW_MS


def _was_reported(case: UnattendedCase, last: LastAlert) -> bool:
    first_step_ms = min(case.steps.values())
    if first_step_ms == last.at_ms:  # if cases arrive together, only the first is reported
        return last.conversation in (None, case.row)
    return first_step_ms < last.at_ms


def _has_update(case: UnattendedCase, last: LastAlert) -> bool:
    """Whether a new message or step justifies another push about an already reported case."""
    if last.conversation is None:
        return case.last_message_ms > last.at_ms + SUMMARY_COOLDOWN_MS
    return max(case.last_message_ms, *case.steps.values()) > last.at_ms


def _single_notification(destination: Destination, case: UnattendedCase) -> Notification:
    return Notification(destination.agent, NotificationKind.WAITING, case.row, case.since_ms)


def _summary_notification(
    destination: Destination, backlog: _Backlog, kind: NotificationKind = NotificationKind.SUMMARY
) -> Notification:
    return Notification(destination.agent, kind, backlog.last.row, text=json.dumps(backlog.teams))
