"""Decides which steps of an alert are due, and who is notified; see docs/alerts.md.

A *case* here is a conversation whose customer is waiting, and a *step* is one stage of escalation.
Steps are decided per case. Notifications are decided per destination, based on the steps taken
since that destination was last notified. A throttled or paused notification therefore does not need
to be queued: a later run recomputes it, unless the alert has ended by then.
"""

from __future__ import annotations

import collections
import functools
import json
from collections.abc import Iterator, Mapping, Sequence, Set
from typing import NamedTuple

from zmqchat.config import Config
from zmqchat.config.site_hours import is_open
from zmqchat.protocol.names import get_customer_site
from zmqchat.store.alert_decisions import AlertDecision, Destination, LastAlert
from zmqchat.store.notifications import Medium, Notification, NotificationKind
from zmqchat.store.unattended import EscalationStep, UnattendedCase

# Minimum time between notifications: one minute, plus the delay in detecting a waiting customer.
FLOOD_WINDOW_MS = 65_000
MAIL_INTERVAL_MS = 15 * 60_000
REPLACE_INTERVAL_MS = 5000  # between push notifications about the same customer
SUMMARY_COOLDOWN_MS = 5 * 60_000  # how long a summary suppresses pushes about new messages
BOT_GRACE_MS = 2500  # lets a bot answer first


class Roster(NamedTuple):
    """Who can be alerted, and how."""

    agents: Set[str]  # enabled, and neither bots nor auditors; empty in "open" mode
    paused: Set[str]  # agents who have paused their alerts
    viewing_desk: Set[str]  # agents who are viewing the desk page, and so need no alert
    reachable: Set[Destination]
    members: Mapping[str | None, Set[str]]  # by team
    has_bots: bool = False

    def agents_on_duty(self, team: str | None) -> Set[str]:
        return (self.members.get(team) or self.agents) - self.paused

    def is_on_duty(self, agent: str | None) -> bool:
        return agent in self.agents and agent not in self.paused

    def is_watched(self, case: UnattendedCase) -> bool:
        """Whether an agent who is responsible for a case is viewing the desk page."""
        if case.assignee in self.viewing_desk:
            return True
        if self.is_on_duty(case.assignee):
            return False
        members = self.members.get(case.team)
        return bool(members & self.viewing_desk if members else self.viewing_desk)


def decide(
    cases: Sequence[UnattendedCase],
    roster: Roster,
    last_alerts: Mapping[Destination, LastAlert],
    config: Config,
    now_ms: int,
) -> AlertDecision:
    audience = functools.cache(lambda *key: roster.reachable & set(_audience(roster, config, *key)))
    is_open_now = functools.cache(lambda site: is_open(config, site, now_ms))
    due: list[tuple[UnattendedCase, EscalationStep]] = []
    # Each case in these lists includes only the steps that notify that destination.
    cases_by_destination: dict[Destination, list[UnattendedCase]] = collections.defaultdict(list)
    for case in cases:
        if not is_open_now(get_customer_site(case.customer)):
            continue
        steps = dict.fromkeys(_reached_steps(case, roster, config, now_ms), now_ms) | case.steps
        due += [(case, step) for step in steps if step not in case.steps]
        steps_by_destination: dict[Destination, dict[EscalationStep, int]] = (
            collections.defaultdict(dict)
        )
        for step, at_ms in steps.items():
            for destination in audience(step, case.team, case.assignee):
                steps_by_destination[destination][step] = at_ms
        for destination, destination_steps in steps_by_destination.items():
            cases_by_destination[destination].append(case._replace(steps=destination_steps))
    notifications = {}
    for destination, destination_cases in cases_by_destination.items():
        decide_notification = (
            _decide_mail if destination.medium is Medium.MAIL else _decide_push_or_channel
        )
        last = last_alerts.get(destination, LastAlert())
        if notification := decide_notification(destination, destination_cases, last, now_ms):
            notifications[destination] = notification
    return AlertDecision(now_ms, due, notifications)


def next_deadline_ms(
    cases: Sequence[UnattendedCase],
    last_alerts: Mapping[Destination, LastAlert],
    config: Config,
    now_ms: int,
) -> int:
    """Return the earliest time at which `decide` can give a different result for the same input."""
    times = [(now_ms // 60_000 + 1) * 60_000]  # opening hours start on the minute
    delays_ms = (config.alerts.on_duty.after_s * 1000, config.alerts.team.after_s * 1000)
    for case in cases:
        times.append(case.since_ms + BOT_GRACE_MS)
        if started_ms := case.steps.get(EscalationStep.ASSIGNEE):
            times += [started_ms + delay_ms for delay_ms in delays_ms]
    for interval_ms in (REPLACE_INTERVAL_MS, FLOOD_WINDOW_MS, MAIL_INTERVAL_MS):
        times += [last.at_ms + interval_ms for last in last_alerts.values()]
    return min(at_ms for at_ms in times if at_ms > now_ms)


def wrote_while_closed(case: UnattendedCase, config: Config) -> bool:
    site, times = get_customer_site(case.customer), {case.since_ms, case.last_message_ms}
    return any(at_ms >= case.since_ms and not is_open(config, site, at_ms) for at_ms in times)


def _reached_steps(
    case: UnattendedCase, roster: Roster, config: Config, now_ms: int
) -> Iterator[EscalationStep]:
    alerts = config.alerts
    if alerts.morning_email and wrote_while_closed(case, config):
        yield EscalationStep.MORNING
    if EscalationStep.ASSIGNEE not in case.steps:
        if roster.is_watched(case) or (roster.has_bots and now_ms < case.since_ms + BOT_GRACE_MS):
            return
        yield EscalationStep.ASSIGNEE
    elapsed_s = (now_ms - case.steps.get(EscalationStep.ASSIGNEE, now_ms)) / 1000
    if elapsed_s >= alerts.on_duty.after_s:
        yield EscalationStep.ON_DUTY
    if elapsed_s >= alerts.team.after_s:
        yield EscalationStep.TEAM


def _audience(
    roster: Roster, config: Config, step: EscalationStep, team: str | None, assignee: str | None
) -> Iterator[Destination]:
    assigned = {assignee} if assignee and roster.is_on_duty(assignee) else set()
    agents = roster.agents_on_duty(team) | assigned
    mail_target = next((entry.id for entry in config.teams if entry.id == team and entry.email), "")
    if step is EscalationStep.TEAM:
        yield Destination(Medium.MAIL, target=mail_target)
        channels = (channel for channel in config.channels if channel.receives(team))
        yield from (Destination(Medium.CHANNEL, target=channel.id) for channel in channels)
    elif step is EscalationStep.MORNING:
        yield Destination(Medium.MAIL, target=mail_target)
        yield from (Destination(Medium.MAIL, agent) for agent in agents)
    else:
        is_first = step is EscalationStep.ASSIGNEE
        media = config.alerts.assignee if is_first else config.alerts.on_duty
        for agent in (assigned if is_first and assigned else agents) - roster.viewing_desk:
            if media.push:
                yield Destination(Medium.PUSH, agent)
            if media.email:
                yield Destination(Medium.MAIL, agent)


def _decide_mail(
    destination: Destination, cases: Sequence[UnattendedCase], last: LastAlert, now_ms: int
) -> Notification | None:
    if any(case.steps.get(EscalationStep.MORNING, 0) > last.at_ms for case in cases):
        return _summary_notification(destination, cases, NotificationKind.MORNING)
    if now_ms < last.at_ms + MAIL_INTERVAL_MS or all(_was_reported(case, last) for case in cases):
        return None
    return (
        _single_notification(destination, cases[0])
        if len(cases) == 1
        else _summary_notification(destination, cases)
    )


def _decide_push_or_channel(
    destination: Destination, cases: Sequence[UnattendedCase], last: LastAlert, now_ms: int
) -> Notification | None:
    """Return the push notification or channel message that is due, if any."""
    reported = {case.row for case in cases if _was_reported(case, last)}
    allows_repeats = destination.medium is Medium.PUSH
    to_report = [
        case
        for case in cases
        if case.row not in reported or (allows_repeats and _has_update(case, last))
    ]
    if not to_report:
        return None
    is_single = len(to_report) == 1 or all(_has_just_arrived(case, now_ms) for case in to_report)
    # Skip the throttle if the customers in the last notification have been attended to.
    is_outstanding = bool(reported) if last.conversation is None else last.conversation in reported
    is_replacement = [case.row for case in to_report] == [last.conversation]
    interval_ms = REPLACE_INTERVAL_MS if is_replacement else FLOOD_WINDOW_MS
    if (is_outstanding or not is_single) and now_ms < last.at_ms + interval_ms:
        return None
    # If an agent's alerts were paused when this customer arrived, list all waiting customers.
    is_late = now_ms > min(to_report[0].steps.values()) + FLOOD_WINDOW_MS
    if not is_single or (is_late and to_report[0].row not in reported and len(cases) > 1):
        return _summary_notification(destination, cases)
    return _single_notification(destination, to_report[0])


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
    destination: Destination,
    cases: Sequence[UnattendedCase],
    kind: NotificationKind = NotificationKind.SUMMARY,
) -> Notification:
    teams = list(dict.fromkeys(case.team for case in cases))
    return Notification(destination.agent, kind, cases[-1].row, text=json.dumps(teams))
