"""Converts a card's values to and from their stored form, which differs for one value.

A ``routing.max_open`` of 5 is stored as ``shared_limit: true``. Exports may have that form too, and
nodes of the last release read and write it during an upgrade: they ignore a stored 5.
"""

from __future__ import annotations

from zmqchat.config.cards import Values

_KEY, _FLAG, _FLAGGED_VALUE = "max_open", "shared_limit", 5


def from_stored(values: Values) -> Values:
    if values.get(_FLAG) is not True:
        return values
    return {_KEY: _FLAGGED_VALUE} | _without(values, _FLAG)


def to_stored(values: Values) -> Values:
    if values.get(_KEY) != _FLAGGED_VALUE:
        return values
    return _without(values, _KEY) | {_FLAG: True}


def _without(values: Values, key: str) -> Values:
    return {path: value for path, value in values.items() if path != key}
