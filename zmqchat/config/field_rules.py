"""Matches a customer's fields to the rules of teams, such as ``Plan = Enterprise``."""

from collections.abc import Mapping, Sequence

from zmqchat.config.formats import split_field_rule
from zmqchat.config.sections.teams import TeamConfig
from zmqchat.protocol.names import one_line

Fields = frozenset[tuple[str, str]]  # names and values, as `merge_fields` returns them


def merge_fields(*sources: Mapping[str, object]) -> Fields:
    """Return fields in the form that is compared. A later source replaces an earlier one's value.

    >>> merge_fields({"Plan": "Free"}, {"plan": "Enterprise  Plus"})
    frozenset({('plan', 'enterprise plus')})
    """
    merged = {_fold(name): _fold(str(value)) for one in sources for name, value in one.items()}
    return frozenset(merged.items())


def _fold(text: str) -> str:
    return one_line(text).casefold()


class FieldRules:
    """The field rules of all teams. If several teams match, the first one wins."""

    def __init__(self, teams: Sequence[TeamConfig]) -> None:
        self._by_team = {
            team.id: {(_fold(n), _fold(value)) for n, value in map(split_field_rule, team.fields)}
            for team in teams
            if team.fields
        }

    def find_team(self, fields: Fields) -> str | None:
        return next((team for team, rules in self._by_team.items() if rules & fields), None)
