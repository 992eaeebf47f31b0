"""A node's in-memory directory of teams and account permissions; `LiveSettings` refreshes it."""

import logging
from collections.abc import Callable, Mapping
from typing import Protocol

from zmqchat.config import Config, TeamConfig
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.server_events import PublicProfile
from zmqchat.settings.public_profiles import public_profiles
from zmqchat.store.accounts.teams import StaffMember
from zmqchat.store.db.visibility import Viewer

log = logging.getLogger(__name__)


class _Caller(Protocol):
    """The fields needed from `Identity`, a class of a layer that this one cannot import."""

    @property
    def user(self) -> str: ...

    @property
    def role(self) -> Role: ...


class TeamDirectory:
    """Looks up membership and access without a database query."""

    def __init__(self) -> None:
        self.by_id: dict[str, TeamConfig] = {}
        self.restricted = False  # routing.visibility is "teams", and teams or `deleted` exist
        self.deleted: frozenset[str] = frozenset()  # teams that only conversations still refer to
        # Who handles a team without members: the enabled admins, or None for all agents.
        self.substitutes: frozenset[str] | None = None
        self.auditors: frozenset[str] = frozenset()
        self.bots_answer_until_ms = 0.0  # see `StoreRules`
        self.staff: Mapping[str, StaffMember] = {}
        self.public_profiles: Mapping[str, PublicProfile] = {}  # by display name
        self._members: dict[str, frozenset[str]] = {}
        self._viewers: dict[str, Viewer] = {}
        self._callbacks: list[Callable[[], object]] = []

    def viewer(self, identity: _Caller) -> Viewer:
        """Return a caller's current access, even if their role has changed since sign-in."""
        return self.viewer_for(identity.user, identity.role)

    def viewer_for(self, user: str, role: Role = Role.AGENT) -> Viewer:
        """Return an account's access. ``role`` is used if the account is not in the directory."""
        return self._viewers.get(user) or Viewer(user, self._visible_teams(role, frozenset()))

    @property
    def viewers(self) -> Mapping[str, Viewer]:
        """A snapshot of every account's access."""
        return self._viewers

    def members(self, team: str | None) -> frozenset[str]:
        """Return a team's enabled members, excluding auditors."""
        return self._members.get(team or "", frozenset())

    def responsible_for(self, team: str | None) -> frozenset[str] | None:
        """Return the accounts that handle a team's conversations, or None if all agents do."""
        return None if team is None else self.members(team) or self.substitutes

    def on_change(self, callback: Callable[[], object]) -> None:
        """Call a function in the event loop after teams or permissions have changed."""
        self._callbacks.append(callback)

    def update(
        self, config: Config, staff: Mapping[str, StaffMember], referenced_teams: frozenset[str]
    ) -> None:
        """Replace the contents. ``referenced_teams`` are those that conversations refer to."""
        previous_state = self._get_state()
        self.staff = staff
        self.bots_answer_until_ms = max((one.answers_until_ms for one in staff.values()), default=0)
        self.public_profiles = public_profiles(staff.values()) if config.support.show_agents else {}
        self.by_id = {team.id: team for team in config.teams}
        self.deleted = referenced_teams.difference(self.by_id)
        self.restricted = bool(self.by_id or self.deleted) and config.routing.visibility == "teams"
        self.auditors = frozenset(name for name in staff if staff[name].auditor)
        active_names = [name for name in staff if staff[name].active]
        self._members = {
            team: frozenset(name for name in active_names if team in staff[name].teams)
            for team in self.by_id
        }
        admins = frozenset(name for name in active_names if staff[name].role is Role.ADMIN)
        self.substitutes = admins if self.restricted else None
        self._viewers = {name: self._build_viewer(name, staff[name]) for name in staff}
        if previous_state != self._get_state():
            for callback in self._callbacks:
                try:
                    callback()
                except Exception:  # the other components must still get the change
                    log.exception("cannot apply the changed teams")

    def _get_state(self) -> object:
        return self.by_id, self.restricted, self._members, self._viewers, self.bots_answer_until_ms

    def _build_viewer(self, name: str, account: StaffMember) -> Viewer:
        if account.auditor:
            return Viewer(name, auditor=True)
        teams = frozenset(account.teams & self.by_id.keys())
        led = teams & account.led_teams
        visible, is_bot = self._visible_teams(account.role, teams), account.role is Role.BOT
        return Viewer(name, visible, teams=teams, led_teams=led, is_bot=is_bot)

    def _visible_teams(self, role: Role, own_teams: frozenset[str]) -> frozenset[str] | None:
        return own_teams if self.restricted and role is Role.AGENT else None
