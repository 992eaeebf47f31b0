"""The REST routing table, built from the `operation` declarations of the handlers."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from types import ModuleType
from typing import NamedTuple

from zmqchat.web.api import (
    bell,
    conversations,
    customers,
    delivery,
    desk,
    devices,
    edits,
    files,
    health,
    messages,
    ops,
    original_api,
    pictures,
    profile,
    read_log,
    staff,
    teams,
    trace,
)
from zmqchat.web.api.auth import (
    api_tokens,
    mail_rating,
    password_reset,
    second_factor,
    sign_in,
    sso,
    unsubscribe,
    visitor_cookie,
)
from zmqchat.web.api.settings import cards, outbound, sites, status
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import Operation, get_operation

Sections = Mapping[str, Sequence[ModuleType]]  # modules with handlers, by their heading in the docs

CORE_SECTIONS: Sections = {
    "Identity and sign-in": (sign_in, unsubscribe, mail_rating, visitor_cookie, password_reset),
    "Second factor": (second_factor,),
    "Single sign-on": (sso,),
    "Tokens": (api_tokens,),
    "Profile and pictures": (profile, pictures),
    "Devices and alert preferences": (devices,),
    "Conversations": (original_api, conversations, customers),
    "Messages and files": (messages, edits, delivery, files),
    "Desk": (desk, bell),
    "Administration": (staff, teams, read_log),
    "Settings": (cards, sites, outbound, status),
    "Monitoring and nodes": (health, ops, trace),
}

PREFIX = r"(?:/test/mq)?"  # the URL prefix that clients of the legacy server use
PARAMETER = re.compile(r"\{(\w+)\}")
# Patterns for path parameters. A parameter that is not listed matches any path segment.
_ROW_ID = "([0-9]{1,18})"
_PATTERNS = {"id": "([0-9a-f]{32})", "seq": "([0-9]+)", "label": _ROW_ID, "mail": _ROW_ID}
_CHOSEN_IDS = "/api/drafts/"  # the client chooses these ids, and the handler checks them


class RestRoute(NamedTuple):
    """One path, its handler and its operations."""

    path: str
    handler: type[ApiHandler]
    operations: list[Operation]
    accounts_only: bool

    @property
    def pattern(self) -> str:
        """The path as a regular expression, with one group per parameter."""
        patterns = {} if self.path.startswith(_CHOSEN_IDS) else _PATTERNS
        prefix = PREFIX if self.path.startswith("/chatMsg/") else ""
        escaped = self.path.replace(".", r"\.")
        return prefix + PARAMETER.sub(lambda match: patterns.get(match[1], "([^/]+)"), escaped)

    @property
    def by_method(self) -> dict[str, Operation]:
        """The operation whose access rules apply to each HTTP method.

        HEAD and unsupported methods have the rules of the first operation.
        """
        fallback = dict.fromkeys(self.handler.SUPPORTED_METHODS, self.operations[0])
        return fallback | {operation.method: operation for operation in self.operations}


def make_route(handler: type[ApiHandler]) -> RestRoute | None:
    """Return a handler's route, or None for a base class.

    Raises `TypeError` if the handler's operations are declared incorrectly.
    """
    operations = [
        get_operation(getattr(handler, name))
        for name in map(str.lower, handler.SUPPORTED_METHODS)
        if getattr(handler, name) is not getattr(ApiHandler, name)
    ]
    if not operations:
        return None
    if len({(operation.path, operation.accounts_only) for operation in operations}) > 1:
        raise TypeError(f"{handler.__name__}: operations must agree on path and accounts_only")
    return RestRoute(operations[0].path, handler, operations, operations[0].accounts_only)


def routes_in(*modules: ModuleType) -> list[RestRoute]:
    """Return the routes of the handlers that these modules define, in source order."""
    return [
        route
        for module in modules
        for value in vars(module).values()
        if isinstance(value, type) and value.__module__ == module.__name__
        if issubclass(value, ApiHandler) and (route := make_route(value)) is not None
    ]


class Routes:
    """The REST routes of the core, and those in the sections of ``features``."""

    def __init__(self, features: Iterable[Sections]) -> None:
        self.by_heading: dict[str, list[RestRoute]] = {}
        for sections in (CORE_SECTIONS, *features):
            for heading, modules in sections.items():
                self.by_heading.setdefault(heading, []).extend(routes_in(*modules))
        routes = (route for section in self.by_heading.values() for route in section)
        # "{" sorts after letters and digits, so /x/new is matched before /x/{name}.
        self._sorted = sorted(routes, key=lambda route: route.path)
        self.operations = [operation for route in self._sorted for operation in route.operations]

    def __iter__(self) -> Iterator[RestRoute]:
        return iter(self._sorted)
