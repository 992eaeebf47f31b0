"""The deadline of a waiting conversation: the start of its wait plus a target, in opening hours.

Deadlines are never stored, so a change of the hours or targets applies to every running wait at
once. `zmqchat.store.settings.past_rules` keeps the earlier values for the waits that have ended.
"""

import enum
import functools

from zmqchat.config.open_time import SiteOpenTimes
from zmqchat.config.schema import Config
from zmqchat.config.sections.desk import AnswerTargets, TeamTargets
from zmqchat.config.site_hours import get_hours_site, site_hours
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.protocol.names import get_customer_channel

WINDOW_WARNING_MS = 3_600_000


class TargetKind(enum.StrEnum):
    """Selects one of the three targets."""

    CHAT = "chat"
    MESSENGER = "messenger"  # includes the API channel
    EMAIL = "email"  # includes chats whose wait began outside the opening hours


def list_team_targets(config: Config) -> dict[str, TeamTargets]:
    """Return the targets of the teams that have any."""
    return {team.id: team.targets for team in config.teams if team.targets != TeamTargets()}


def _to_ms(targets: AnswerTargets | TeamTargets) -> dict[TargetKind, int]:
    seconds = {
        TargetKind.CHAT: targets.chat_s,
        TargetKind.MESSENGER: targets.messenger_s,
        TargetKind.EMAIL: targets.email_s,
    }
    return {kind: value * 1000 for kind, value in seconds.items() if value is not None}


class DeadlineRules:
    """The deadlines under one configuration. All times are in milliseconds since 1970.

    ``team`` is the conversation's team. Its own targets replace the general ones.
    """

    def __init__(self, config: Config) -> None:
        targets, team_targets = config.desk.targets, list_team_targets(config)
        self.open_times = SiteOpenTimes(functools.partial(site_hours, config))
        self.get_site = functools.partial(get_hours_site, config)
        self._targets_ms = _to_ms(targets)
        self._team_targets_ms: dict[str | None, dict[TargetKind, int]] = {
            team: self._targets_ms | _to_ms(own) for team, own in team_targets.items()
        }
        # Everything that the deadlines depend on; `past_rules` must store all of it.
        site_schedules = sorted((site.name, site.hours) for site in config.auth.sites)
        self.inputs = (targets, config.support.hours, site_schedules, *sorted(team_targets.items()))

    def kind(self, customer: str, since_ms: int) -> TargetKind:
        return self._kind(get_customer_channel(customer), self.get_site(customer), since_ms)

    def deadline(
        self, customer: str, since_ms: int, window_ends_at: int | None = None, *, team: str | None
    ) -> int:
        """Return when the answer is due. A reply window that ended before the wait is ignored."""
        channel, site = get_customer_channel(customer), self.get_site(customer)
        due = self.target_time(channel, site, since_ms, team)
        return window_ends_at if window_ends_at and since_ms < window_ends_at < due else due

    def target_time(self, channel: str, site: str, since_ms: int, team: str | None) -> int:
        """Return the deadline without regard to a reply window."""
        return self.time_for(self._kind(channel, site, since_ms), site, since_ms, team)

    def time_for(self, kind: TargetKind, site: str, since_ms: int, team: str | None) -> int:
        """Return when a target is used up. A later start never has an earlier result."""
        targets_ms = self._team_targets_ms.get(team, self._targets_ms)
        return self.open_times[site].add(since_ms, targets_ms[kind])

    def list_faster_teams(self, kind: TargetKind) -> list[str]:
        """List the teams whose own target is shorter than the general one."""
        general, teams = self._targets_ms[kind], self._team_targets_ms.items()
        return [team for team, own in teams if team and own[kind] < general]

    def closing_at(self, customer: str, window_ends_at: int) -> int:
        """Return from when a reply window counts as closing.

        That is for its last hour and, if it ends outside the opening hours, from the last opening.
        """
        open_time = self.open_times[self.get_site(customer)]
        last_hour = window_ends_at - WINDOW_WARNING_MS
        if open_time.is_open(window_ends_at - 1):
            return last_hour
        return min(last_hour, open_time.last_opening(window_ends_at))

    def _kind(self, channel: str, site: str, since_ms: int) -> TargetKind:
        if channel:
            return TargetKind.EMAIL if channel == EMAIL_CHANNEL else TargetKind.MESSENGER
        return TargetKind.CHAT if self.open_times[site].is_open(since_ms) else TargetKind.EMAIL
