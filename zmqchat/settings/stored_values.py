"""Converts a card's values to and from their stored form, which differs for two values.

Nodes of the last release read and write that form during an upgrade.

- A ``routing.max_open`` of 5 is stored as ``shared_limit: true``, since they ignore a stored 5.
  Exports may have that form too.
- A webhook's event ``case`` is stored as ``case_events: true``. They would reject a list with that
  kind, and send the default kinds instead of the selected ones.
"""

from __future__ import annotations

from zmqchat.config.cards import Values
from zmqchat.protocol.webhooks import DEFAULT_WEBHOOK_KINDS, EventKind

_LIMIT, _LIMIT_FLAG, _FLAGGED_LIMIT = "max_open", "shared_limit", 5
_EVENTS, _EVENT_FLAG, _FLAGGED_EVENT = "events", "case_events", EventKind.CASE.value


def from_stored(values: Values) -> Values:
    if values.get(_LIMIT_FLAG) is True:
        return {_LIMIT: _FLAGGED_LIMIT} | _without(values, _LIMIT_FLAG)
    events = values.get(_EVENTS, list(DEFAULT_WEBHOOK_KINDS))
    if values.get(_EVENT_FLAG) is True and isinstance(events, list):
        return _without(values, _EVENT_FLAG) | {_EVENTS: [*events, _FLAGGED_EVENT]}
    return values


def to_stored(values: Values) -> Values:
    if values.get(_LIMIT) == _FLAGGED_LIMIT:
        return _without(values, _LIMIT) | {_LIMIT_FLAG: True}
    events = values.get(_EVENTS)
    if isinstance(events, list) and _FLAGGED_EVENT in events:
        others = [kind for kind in events if kind != _FLAGGED_EVENT]
        return values | {_EVENTS: others, _EVENT_FLAG: True}
    return values


def _without(values: Values, key: str) -> Values:
    return {path: value for path, value in values.items() if path != key}
