"""Matches a customer's fields to the rules of teams, such as ``Plan = Enterprise``."""

import re
from collections.abc import Mapping, Sequence

from zmqchat.config.formats import split_field_rule
from zmqchat.config.sections.teams import TeamConfig
from zmqchat.protocol.names import one_line

Fields = frozenset[tuple[str, str]]  # names and values, as `merge_fields` returns them

_QUOTES = '"“”„«»「」'
_APOSTROPHES = "'\N{LEFT SINGLE QUOTATION MARK}\N{RIGHT SINGLE QUOTATION MARK}"
_QUOTED = re.compile("|".join(f"[{one}]([^{one}]+)[{one}]" for one in (_QUOTES, _APOSTROPHES)))


def drop_quotes(rule: str) -> str:
    """Remove the quotes around a typed rule, its name or its value.

    >>> [drop_quotes(rule) for rule in ('"Plan" = “Pro”', "'Plan = Pro'", 'Screen = 27"')]
    ['Plan = Pro', 'Plan = Pro', 'Screen = 27"']
    """
    name, value = map(_unquote, split_field_rule(_unquote(rule)))
    return f"{name} = {value}" if name and value else rule


def _unquote(text: str) -> str:
    match = _QUOTED.fullmatch(text)
    return (match[1] or match[2]).strip() if match else text


def merge_fields(*sources: Mapping[str, object]) -> Fields:
    """Return fields with folded names. A later source replaces an earlier one's value.

    >>> merge_fields({"Plan": "Free"}, {"plan": "Enterprise Plus"})
    frozenset({('plan', 'Enterprise Plus')})
    """
    merged = {_fold(name): str(value) for one in sources for name, value in one.items()}
    return frozenset(merged.items())


def find_value(fields: Fields, name: str) -> str:
    """Return a field's value; "" if it has none, or different ones from several accounts."""
    values = sorted(value for key, value in fields if key == _fold(name))
    return values[0] if len(set(map(_fold, values))) == 1 else ""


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
        folded = {(name, _fold(value)) for name, value in fields}
        return next((team for team, rules in self._by_team.items() if rules & folded), None)
