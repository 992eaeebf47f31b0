"""What differs from the last release on purpose. The changelog has the upgrade steps."""

import re

NAMES = {}  # by their kind in describe.py
CONFIG_KEYS = []
METRICS = set()
ROUTES = []
PARAMETERS = []  # as ROUTE?NAME
# Those that are gone, by a pattern for the routes that had them.
FIELDS = {"/api/(node|cluster)$": {"compiled"}}
# The fields that stay but are counted differently, by their route.
RECOUNTED = {"/api/conversations": {"unread"}}


def is_gone(route, field):
    return any(field in fields and re.match(pattern, route) for pattern, fields in FIELDS.items())


def upgraded_response(path, old):
    """Turn a response of the last release into the one that this version must give."""
    if isinstance(old, list):
        return [upgraded_response(path, one) for one in old]
    if not isinstance(old, dict):
        return old
    route = path.partition("?")[0]
    new = {key: upgraded_response(path, old[key]) for key in old if not is_gone(route, key)}
    for key in RECOUNTED.get(route, ()):
        new.pop(key, None)
    return new


def upgraded_config(old):
    """Follow the upgrade steps in a configuration that has every key."""
    if old["operators"] is None:  # `config show` prints those that are in force
        old["operators"] = ["127.0.0.1", "::1"]
    for key in CONFIG_KEYS:
        section, _, name = key.rpartition(".")
        del (old[section] if section else old)[name]
    return old
