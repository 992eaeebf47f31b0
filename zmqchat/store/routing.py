"""Selects a new conversation's team, in the transaction that creates it; see docs/teams.md."""

from __future__ import annotations

from collections.abc import Sequence
from urllib.parse import unquote

from zmqchat.config import Routing, TeamConfig
from zmqchat.protocol.cases import Route
from zmqchat.protocol.names import get_customer_site


class Router:
    """Applies a snapshot of the routing settings to batches of messages."""

    def __init__(self, teams: Sequence[TeamConfig], routing: Routing) -> None:
        self._teams = {team.id: team for team in sorted(teams, key=lambda team: team.id)}
        self._routing = routing
        self.auto_assign = routing.auto_assign

    def select_team(self, customer: str, route: Route | None) -> str | None:
        """Return the team that the customer chose, else the best match, else the default team."""
        route = route or Route()
        chosen = self._teams.get(route.team)
        if chosen is not None and chosen.offered and self._routing.ask_customer:
            return chosen.id
        site = get_customer_site(customer) or route.site
        matches = {
            team.id: specificity
            for team in self._teams.values()
            if (specificity := _specificity(team, site, route)) is not None
        }
        best = max(matches, key=lambda team: matches[team], default=self._routing.default_team)
        return best if best in self._teams else None


def _specificity(team: TeamConfig, site: str, route: Route) -> tuple[int, int, int] | None:
    """Rank a match by its number of rules, then page prefix length, then language tag length.

    Return None if the team has no rules, or if any of them does not match.
    """
    language = f"{route.language.lower()}-"
    languages = [len(tag) for tag in team.languages if language.startswith(f"{tag.lower()}-")]
    origin, path = _split_page(route.page)
    pages = [
        len(prefix)
        for required_origin, prefix in map(_split_page, team.pages)
        if route.page and required_origin in ("", origin) and path.startswith(prefix)
    ]
    rules = sum(map(bool, (team.sites, team.pages, team.languages)))
    matched = sum(map(bool, (site in team.sites, pages, languages)))
    if not rules or matched < rules:
        return None
    return rules, max(pages, default=0), max(languages, default=0)


def _split_page(page: str) -> tuple[str, str]:
    """Split a URL or path into its origin and decoded path; never raises, unlike `urlsplit`.

    >>> _split_page("https://Shop.example"), _split_page("/caf%C3%A9")
    (('https://shop.example', '/'), ('', '/café'))
    """
    if page.startswith("/"):
        return "", unquote(page)
    scheme, _, rest = page.partition("://")
    host, _, path = rest.partition("/")
    return f"{scheme}://{host}".lower(), unquote(f"/{path}")
