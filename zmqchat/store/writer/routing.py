"""Selects a conversation's team, in the transactions that store the first messages of a topic.

See docs/owners/teams.md.
"""

import functools
from collections.abc import Sequence
from typing import NamedTuple

from zmqchat.config import Routing, TeamConfig
from zmqchat.config.field_rules import FieldRules, Fields
from zmqchat.config.first_message import FirstMessage, MessageRules
from zmqchat.config.team_rules import match_language, match_page, with_browser_region
from zmqchat.protocol.cases import Route
from zmqchat.protocol.names import get_customer_channel, get_customer_site
from zmqchat.store.cases.case_state import TeamSource
from zmqchat.store.db.dialects.base import HeadRow, OpeningMessage
from zmqchat.store.db.records import Draft

MAX_ROUTED_MESSAGES = 3  # of the customer, in a new chat

_Rank = tuple[int, int, int, bool]


class Routed(NamedTuple):
    """A team, and why it was selected."""

    team: str | None
    source: TeamSource


class Router:
    """Applies a snapshot of the routing settings to batches of messages."""

    def __init__(self, teams: Sequence[TeamConfig], routing: Routing) -> None:
        self._teams = {team.id: team for team in sorted(teams, key=lambda team: team.id)}
        self._routing = routing
        self.auto_assign = routing.auto_assign
        self.has_words = any(team.words for team in teams)
        self.has_fields = any(team.fields for team in teams)

    @functools.cached_property
    def _message_rules(self) -> MessageRules | None:
        teams = [team for team in self._teams.values() if team.words or team.senders]
        return MessageRules(teams) if teams else None

    @functools.cached_property
    def _field_rules(self) -> FieldRules:
        return FieldRules(list(self._teams.values()))

    def match_fields(self, fields: Fields | None) -> str | None:
        return self._field_rules.find_team(fields) if fields else None

    def match_message(self, draft: Draft) -> str | None:
        """Return the team whose words or senders match a customer's message."""
        if self._message_rules is None or draft.by_desk or draft.is_interim:
            return None
        return self._message_rules.find_team(draft.first_message or FirstMessage(draft.msg))

    def is_offered(self, team_id: str | None) -> bool:
        """Whether customers can choose a team."""
        team = self._teams.get(team_id or "")
        return team is not None and team.offered and self._routing.ask_customer

    def awaits_question(self, head: HeadRow, earlier: Sequence[OpeningMessage]) -> bool:
        """Whether the teams' words still apply after these messages."""
        written = [message for message in earlier if not message.is_interim]
        is_answered = any(message.author != head.customer for message in written)
        if is_answered or len(written) >= MAX_ROUTED_MESSAGES or self._message_rules is None:
            return False
        matched = [self._message_rules.find_team(FirstMessage(one.text)) for one in written]
        return head.team is None or head.team not in matched

    def select_team(
        self,
        customer: str,
        route: Route | None,
        draft: Draft | None = None,
        fields: Fields | None = None,
    ) -> str | None:
        return self.route(customer, route, draft, fields).team

    def route(
        self, customer: str, route: Route | None, draft: Draft | None, fields: Fields | None
    ) -> Routed:
        """Return the team that the customer chose, else the best match, else the default team."""
        route = route or Route()
        if self.is_offered(route.team):
            return Routed(route.team, TeamSource.CHOICE)
        if team := self.match_fields(fields):
            return Routed(team, TeamSource.FIELD)
        return Routed(self._apply_other_rules(customer, route, draft), TeamSource.RULE)

    def route_new_topic(self, head: HeadRow, draft: Draft, fields: Fields) -> Routed | None:
        """Return another team for a returning customer, if her fields ask for one.

        One whom a field has brought to her team leaves it when no field matches any more.
        """
        is_restricted = head.team is not None and self._routing.visibility == "teams"
        if is_restricted or draft.team is not None or self._may_be_chosen(head):
            return None
        if head.team_source != TeamSource.FIELD and self.match_fields(fields) is None:
            return None
        routed = self.route(head.customer, draft.route, draft, fields)
        return None if routed.team == head.team or routed.source is TeamSource.CHOICE else routed

    def _may_be_chosen(self, head: HeadRow) -> bool:
        """Where the source is not stored, any offered team may be the customer's choice."""
        if head.team_source is None:
            return not get_customer_channel(head.customer) and self.is_offered(head.team)
        return head.team_source == TeamSource.CHOICE

    def _apply_other_rules(self, customer: str, route: Route, draft: Draft | None) -> str | None:
        if draft is not None and (matched := self.match_message(draft)):
            return matched
        site = get_customer_site(customer) or route.site
        language = with_browser_region(route.language, route.browser_language)
        matches = self._find_matches(site, route.page, language)
        if route.browser_language and not any(self._teams[team].languages for team in matches):
            matches = self._find_matches(site, route.page, route.browser_language)
        if route.shown_language and not matches:
            matches = self._find_matches(site, route.page, route.shown_language)
        best = max(matches, key=lambda team: matches[team], default=self._routing.default_team)
        return best if best in self._teams else None

    def _find_matches(self, site: str, address: str, language: str) -> dict[str, _Rank]:
        return {
            team.id: specificity
            for team in self._teams.values()
            if (specificity := _specificity(team, site, address, language)) is not None
        }


def _specificity(team: TeamConfig, site: str, address: str, language: str) -> _Rank | None:
    """Rank a match by its number of rules, then by its page, then by its language.

    Return None if the team has no rules, or if any of them does not match.
    """
    page, language_rank = match_page(team.pages, address), match_language(team.languages, language)
    rules = sum(map(bool, (team.sites, team.pages, team.languages)))
    matched = sum(map(bool, (site in team.sites, page, language_rank)))
    if not rules or matched < rules:
        return None
    length, has_exact_host = page or (0, True)
    return rules, length, language_rank or 0, has_exact_host
