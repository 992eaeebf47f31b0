"""The REST routing table, built from the `operation` declarations of the handlers."""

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
    socket_address,
    staff,
    teams,
    trace,
)
from zmqchat.web.api.auth import (
    api_tokens,
    forget,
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
from zmqchat.web.rest.operations import PARAMETER, Operation, get_operation
from zmqchat.web.server.http import MAX_BODY_BYTES, STREAMED, MaxBody

Sections = Mapping[str, Sequence[ModuleType]]  # modules with handlers, by their heading in the docs

CORE_SECTIONS: Sections = {
    "Identity and sign-in": (
        sign_in,
        forget,
        unsubscribe,
        mail_rating,
        visitor_cookie,
        password_reset,
    ),
    "Second factor": (second_factor,),
    "Single sign-on": (sso,),
    "Tokens": (api_tokens,),
    "Profile and pictures": (profile, pictures),
    "Devices and alert preferences": (devices,),
    "Conversations": (socket_address, original_api, conversations, customers),
    "Messages and files": (messages, edits, delivery, files),
    "Desk": (desk, bell),
    "Administration": (staff, teams, read_log),
    "Settings": (cards, sites, outbound, status),
    "Monitoring and nodes": (health, ops, trace),
}

PREFIX = r"(?:/test/mq)?"  # the URL prefix that clients of the legacy server use


def _make_pattern(path: str, params: Mapping[str, str]) -> str:
    prefix = PREFIX if path.startswith("/chatMsg/") else ""
    escaped = path.replace(".", r"\.")
    return prefix + PARAMETER.sub(lambda match: f"({params.get(match[1], '[^/]+')})", escaped)


class RestRoute(NamedTuple):
    """One path, its handler and its operations."""

    path: str
    handler: type[ApiHandler]
    operations: list[Operation]
    accounts_only: bool

    @property
    def pattern(self) -> str:
        """The path as a regular expression, with one group per parameter."""
        return _make_pattern(self.path, self.operations[0].params)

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
    if any(operation.params != operations[0].params for operation in operations):
        raise TypeError(f"{handler.__name__}: operations must agree on params")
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


def _list_body_limits(operations: Sequence[Operation]) -> Iterator[tuple[str, MaxBody]]:
    """Yield patterns for the targets of POST requests, each with its limit; the first match wins.

    A target without an operation gets the limit of one whose path it begins with, so that a long
    message to a mistyped path gets 404 or 405, not 413.
    """
    posts = [operation for operation in operations if operation.method == "POST"]
    # A stem is a path without its final parameter.
    stems = [
        (_make_pattern(re.sub(PARAMETER.pattern + "$", "", post.path), {}), post.max_body)
        for post in posts
        if post.max_body != MAX_BODY_BYTES
    ]
    for post in posts:
        if any(re.match(stem, post.path) for stem, _ in stems):  # the others get the default
            yield _make_pattern(post.path, post.params) + "$", post.max_body
    yield from ((stem, limit) for stem, limit in stems if limit != STREAMED)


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
        limits = list(_list_body_limits(self.operations))
        # One expression tries them all. The empty group that ends each branch names its limit.
        self._max_bodies = {f"_{index}": limit for index, (_, limit) in enumerate(limits)}
        self._post_paths = re.compile(
            "|".join(f"{pattern}(?P<_{index}>)" for index, (pattern, _) in enumerate(limits))
        )

    def find_max_body(self, target: str) -> MaxBody:
        """Return the body limit of a POST to a path, which may have a query."""
        match = self._post_paths.match(target.partition("?")[0])
        return self._max_bodies[str(match.lastgroup)] if match else MAX_BODY_BYTES

    def __iter__(self) -> Iterator[RestRoute]:
        return iter(self._sorted)
