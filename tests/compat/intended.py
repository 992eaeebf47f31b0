"""What differs from the last release on purpose. The changelog has the upgrade steps."""

import re

NAMES = {"client": ["Act", "ToCome"], "errors": ["old_nodes 409"]}
CONFIG_KEYS = ["channels", "limits.file_limit_in_channels", "routing.shared_limit"]
METRICS = {"zmqchat_events_failing_seconds"}
ROUTES = ["/api/channels/{item}/test", "/api/team/mentions"]
# They asked for what is now the default, and are ignored.
PARAMETERS = [
    "/api/conversation-search?matching",
    "/api/conversations/{user}/assist/draft?scope",
    "/api/conversations/{user}/assist/summary?scope",
    "/api/conversations?deadlines",
    "/api/customers/{user}?allAccounts",
    *(
        f"/api/numbers{route}?{name}"
        for route in ("", "/conversations", "/groups", "/overview")
        for name in ("counting", "incoming")
    ),
    "/api/numbers/now?counting",
    "/api/ratings?counting",
]
# Fields that are gone, by a pattern for the routes that had them.
FIELDS = {
    "": ["adjustedDeadline", "nodesWithoutChannels", "nodesWithoutMasking", "oldNodes", "upgraded"],
    "/api/(cluster|node)$": [
        "answers",
        "channels",
        "failing",
        "featureLevel",
        "masking",
        "restricted",
    ],
    "/api/numbers$": ["open"],
    "/api/replies$": ["en", "zh"],
    "/api/settings$": ["shared_limit"],
    "/api/team$": ["canBlockSpam"],
}
# Fields that stay, but are counted differently: the median of an even number of waits is a mean,
# an overdue wait misses its target, and /api/numbers has the figures of /api/numbers/overview.
RECOUNTED = {
    "/api/numbers": [
        *("total", "agents", "sites", "teams", "labels", "days"),
        *("topics", "unanswered", "medianMs", "mostMs"),
    ],
    "/api/numbers/conversations": ["isLate"],
    "/api/numbers/groups": ["usualWaitMs"],
    "/api/numbers/overview": ["usualWaitMs"],
}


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
    if old.get("adjustedDeadline"):
        new["deadline"] = old["adjustedDeadline"]
    if old.get("shared_limit") is False and old["max_open"] == 5:  # it was not in effect
        new["max_open"] = None
    if route == "/api/settings" and "section" in old:
        new["section"] = {"channel": "group_chat"}.get(old["section"], old["section"])
        if old["values"].get("conversation_per") == "thread":  # a default locks nothing
            new["locked"] = [key for key in old["locked"] if key != "conversation_per"]
    return new


def upgraded_config(old):
    """Follow the upgrade steps in a configuration that has every key, and neither flag set."""
    old["group_chats"] = old.setdefault("channels", [])
    old["routing"]["max_open"] = old["limits"]["file_bytes_per_conversation"] = None
    old["operators"] = None
    for key in CONFIG_KEYS:
        section, _, name = key.rpartition(".")
        del (old[section] if section else old)[name]
    return old
