"""Reads two flags that cards and exports of earlier releases may have in place of a value.

- ``shared_limit: true`` stands for a ``routing.max_open`` of 5.
- ``case_events: true`` stands for a webhook's event ``case``.
"""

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


def _without(values: Values, key: str) -> Values:
    return {path: value for path, value in values.items() if path != key}
