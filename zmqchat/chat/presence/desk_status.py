"""Reports to each customer whether an agent is there for them.

That is so while the customer's site is open, and an agent who is present may see the conversation.
Before the first message, the conversation's team is predicted from the customer's page.
"""

import functools
from collections.abc import Collection
from typing import NamedTuple

from zmqchat.chat.presence.availability import AgentAvailability
from zmqchat.chat.sessions.hub import Session
from zmqchat.config.site_hours import is_open
from zmqchat.protocol.cases import Route
from zmqchat.protocol.client_frames import desk_frame
from zmqchat.protocol.names import get_customer_site
from zmqchat.settings.live import LiveSettings
from zmqchat.store.database import Store
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.visibility import Viewer, may_see
from zmqchat.store.messages import customer_profile, owners
from zmqchat.store.writer import customer_fields
from zmqchat.store.writer.routing import Router
from zmqchat.tasks import PeriodicTask, run_in_batches

POLL_INTERVAL_S = 2.0
PAUSE_PER_SESSION_S = 0.002  # a poll may read every customer, so it runs less often with many


class _Coverage(NamedTuple):
    """The conversations that the present agents attend to."""

    open_sites: frozenset[str]  # "" stands for customers without a site
    is_staffed: bool
    viewers: tuple[Viewer, ...] | None  # None if the team makes no difference


class DeskStatus:
    """Sends a DESK event to each local customer for whom the answer has changed.

    The database is read only while some teams are attended and others are not.
    """

    def __init__(
        self,
        settings: LiveSettings,
        store: Store,
        availability: AgentAvailability,
    ) -> None:
        self.recheck = PeriodicTask("check who is attended", self.refresh, self._pause_s)
        self._settings = settings
        self._store = store
        self._availability = availability
        self._now_ms = store.time.now_ms
        self._reported: dict[Session, bool] = {}
        self._reported_for: _Coverage | None = None  # None if not all reports are for the same one

    async def open(self, session: Session) -> None:
        """Decide the status for a session's WELCOME."""
        if session.v1 and not session.is_agent:
            await self._availability.load_first_agents()
            coverage = self._get_coverage()
            self._reported[session] = session.user in await self._select(coverage, [session.user])
            if coverage != self._reported_for:
                self._reported_for = None

    def close(self, session: Session) -> None:
        self._reported.pop(session, None)

    def is_here(self, session: Session) -> bool:
        return self._reported.get(session, bool(self._availability.present_agents))

    async def is_here_for_customer(self, user: str) -> bool:
        """Decide the status for a customer without a session."""
        return user in await self._select(self._get_coverage(), [user])

    def is_here_for_site(self, site: str) -> bool:
        """Whether a new visitor of a site, on a page without a rule, would find an agent."""
        config, coverage = self._settings.config, self._get_coverage()
        team = Router(config.teams, config.routing).select_team("", Route(site=site))
        is_seen = coverage.viewers is None or any(may_see(v, team, None) for v in coverage.viewers)
        return coverage.is_staffed and is_seen and is_open(config, site, self._now_ms())

    async def refresh(self) -> None:
        coverage = self._get_coverage()
        if coverage == self._reported_for and coverage.viewers is None:
            return
        self._reported_for, sessions = coverage, list(self._reported)
        try:
            attended = await self._select(coverage, {session.user for session in sessions})
        except BaseException:
            self._reported_for = None
            raise

        def is_outdated(session: Session) -> bool:
            return self._reported.get(session) is (session.user not in attended)

        def report(session: Session) -> None:
            if is_outdated(session):  # it may have closed
                is_here = self._reported[session] = session.user in attended
                session.push(desk_frame(here=is_here))

        await run_in_batches(filter(is_outdated, sessions), report)

    def _pause_s(self) -> float:
        return max(POLL_INTERVAL_S, PAUSE_PER_SESSION_S * len(self._reported))

    def _get_coverage(self) -> _Coverage:
        config, teams, now_ms = self._settings.config, self._settings.teams, self._now_ms()
        sites = ("", *(site.name for site in config.auth.sites))
        viewers = tuple(map(teams.viewer_for, sorted(self._availability.present_agents)))
        is_uniform = not viewers or all(
            any(may_see(viewer, team, None) for viewer in viewers)
            for team in (*teams.by_id, *teams.deleted)
        )
        open_sites = frozenset(site for site in sites if is_open(config, site, now_ms))
        return _Coverage(open_sites, bool(viewers), None if is_uniform else viewers)

    async def _select(self, coverage: _Coverage, customers: Collection[str]) -> set[str]:
        """Return the customers for whom an agent is there."""
        config, viewers = self._settings.config, coverage.viewers

        @functools.cache
        def is_site_open(site: str) -> bool:
            return (site if config.find_site(site) else "") in coverage.open_sites

        served = {
            name
            for name in customers
            if coverage.is_staffed and is_site_open(get_customer_site(name))
        }
        if viewers is None or not served:
            return served
        found = await self._store.read(_read_owners, served, Router(config.teams, config.routing))
        seen = {o for o in set(found.values()) if any(may_see(viewer, *o) for viewer in viewers)}
        return {name for name in served if found[name] in seen}


def _read_owners(
    database: Database, customers: set[str], router: Router
) -> dict[str, owners.Owner]:
    """Return the owner that each conversation has, or would get with its first message."""
    found = owners.read(database, customers)
    new = customers - found.keys()
    fields = customer_fields.read(database, new if router.has_fields else ())
    for name, details in customer_profile.find_all(database, new).items():
        visit = details.visit
        route = Route(visit.site, visit.address, visit.used_language)
        found[name] = owners.Owner(router.select_team(name, route, fields=fields.get(name)), None)
    return found
