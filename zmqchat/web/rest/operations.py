"""The `operation` decorator, which declares a REST operation on its handler method.

The routing table, the access test, docs/openapi.json and docs/reference/rest.md are generated from
these declarations. Run scripts/generate after changing a declaration.
"""

import enum
import inspect
import re
from collections.abc import Callable, Mapping, Sequence
from typing import Annotated, Any, Literal, NamedTuple, get_args, get_origin

from msgspec import Meta

from zmqchat.protocol.scopes import Scope
from zmqchat.store.db.read_order import Urgency
from zmqchat.web.auth.rights import Right
from zmqchat.web.server.http import MAX_BODY_BYTES, MaxBody

METHODS = ("GET", "POST")
PARAMETER = re.compile(r"\{(\w+)\}")

# Patterns for path parameters.
HEX_ID = "[0-9a-f]{32}"
ROW_ID = "[0-9]{1,18}"
DIGITS = "[0-9]+"

DisplayNames = dict[str, str]  # account name -> display name


class Only(enum.Enum):
    """A restriction beyond the `Right`. The handler enforces it; the access test verifies it."""

    OWNER = "that user"
    OWNER_OR_AGENT = "that user, agents"
    AGENT = "agents"
    SIGNED_IN = "signed-in users"
    INVITED = "agents who signed in with a link and have no password"
    MAIL_RECIPIENT = "anyone with the link from an e-mail"
    MAIL_FORWARDER = "programs with the mailbox's token"
    BRIDGE = "programs with the channel's token"
    MESSENGER = "the messenger, with its signature"


class Operation(NamedTuple):
    """One HTTP method of one path; see `operation` for the fields."""

    id: str  # the public OpenAPI operation id
    method: str
    path: str
    right: Right
    only: Only | None
    summary: str
    description: str
    params: Mapping[str, str]
    query: Mapping[str, Any]
    bounds: Mapping[str, tuple[int, int]]  # of the integers in `query`
    urgency: Urgency | None
    read_only: bool
    max_body: MaxBody
    request: Any
    response: Any
    consumes: str | None
    produces: str | None
    statuses: Sequence[int]
    extra: Mapping[str, Any]
    accounts_only: bool
    for_sites: bool
    scopes: tuple[Scope, ...]  # a scoped token needs one of them


_registry: dict[Callable[..., Any], Operation] = {}


def operation[Method: Callable[..., Any]](
    path: str,
    right: Right,
    summary: str,
    *,
    response: Any,
    extra: Mapping[str, Any] | None = None,
    request: Any = None,
    consumes: str | None = None,
    produces: str | None = None,
    statuses: Sequence[int] = (200,),
    params: Mapping[str, str] | None = None,
    query: Mapping[str, Any] | None = None,
    urgency: Urgency | None = None,
    read_only: bool = False,
    max_body: MaxBody = MAX_BODY_BYTES,
    only: Only | None = None,
    accounts_only: bool = False,
    for_sites: bool = False,
    scope: Scope | tuple[Scope, ...] = (),
) -> Callable[[Method], Method]:
    """Declare the ``get`` or ``post`` method of an `ApiHandler` as a REST operation.

    Each ``{parameter}`` in ``path`` becomes an argument of the method. ``right`` is checked before
    the method runs. If ``accounts_only`` is set, the operation does not exist in open mode.

    ``for_sites`` lets the pages of a listed website call it, as that site's customer. Such an
    operation must not set a cookie.

    A token with scopes needs ``scope``, or one of several; by default it is refused. No scope but
    ``admin`` may yield a credential, and only that and ``read`` may reveal a customer's text.

    ``request`` is the type of the request body and ``response`` the type of ``data``; `bytes`
    stands for a body that is not JSON. ``extra`` gives the types of any response fields other than
    ``data``.

    A path parameter matches any segment, unless ``params`` gives it a regular expression without
    groups; other values then get 404. ``query`` gives the type of every query parameter that the
    handler reads. An integer needs bounds, which `ApiHandler.int_argument` enforces.

    ``urgency`` is `Urgency.CHAT` if a chat under way or a health check needs the operation, and
    `Urgency.ACTION` for a read that a desk needs to start, or to show or answer a conversation.
    `find_urgency` has the defaults. ``read_only`` marks a POST that changes nothing, such as a
    search that keeps a customer's words out of URLs.

    ``max_body`` is the largest body of a POST, in bytes. With `STREAMED`, the body has the time
    limit of an upload, and the handler sets its size limit.

    ``consumes`` is the media type of a `bytes` request, if only one is accepted. ``produces`` is a
    text type that the caller can request instead of JSON. ``statuses`` excludes refusals.

    The method's docstring is published as Markdown. The class name is public too:
    ``HistoryHandler.get`` has the operation id ``getHistory``.
    """

    def declare(method: Method) -> Method:
        class_name, name = method.__qualname__.split(".")[-2:]
        if name.upper() not in METHODS:
            raise TypeError(f"{method.__qualname__}: an operation must be named get or post")
        if unknown := set(params or ()) - set(PARAMETER.findall(path)):
            raise TypeError(f"{method.__qualname__}: {path} has no parameter {min(unknown)!r}")
        _registry[method] = Operation(
            id=name + class_name.removesuffix("Handler"),
            method=name.upper(),
            path=path,
            right=right,
            only=only,
            summary=summary,
            description=inspect.cleandoc(method.__doc__ or ""),
            params=params or {},
            query=query or {},
            bounds=_find_bounds(query or {}),
            urgency=urgency,
            read_only=read_only or name == "get",
            max_body=max_body,
            request=request,
            response=response,
            consumes=consumes,
            produces=produces,
            statuses=statuses,
            extra=extra or {},
            accounts_only=accounts_only,
            for_sites=for_sites,
            scopes=scope if isinstance(scope, tuple) else (scope,),
        )
        return method

    return declare


def get_operation(method: Callable[..., Any]) -> Operation:
    """Return the operation of a handler method; raise `TypeError` if it has none."""
    if method not in _registry:
        raise TypeError(f"{method.__qualname__} needs an @operation decorator")
    return _registry[method]


def bounded_int(maximum: int, *, minimum: int = 1) -> Any:
    """Return the type of an integer from ``minimum`` to ``maximum``."""
    return Annotated[int, Meta(ge=minimum, le=maximum)]


def _find_bounds(query: Mapping[str, Any]) -> dict[str, tuple[int, int]]:
    """Return the range of each integer parameter; raise `TypeError` if one has none.

    >>> _find_bounds({"q": str, "limit": bounded_int(50), "strict": Literal[0, 1]})
    {'limit': (1, 50), 'strict': (0, 1)}
    """
    bounds = {}
    for name, kind in query.items():
        args = get_args(kind) or (kind,)
        if get_origin(kind) is Literal and isinstance(args[0], int):
            bounds[name] = min(args), max(args)
        elif args[0] is int:
            match args[-1]:
                case Meta(ge=int(low), le=int(high)) if low >= 0:
                    bounds[name] = low, high
                case _:
                    raise TypeError(f"query parameter {name!r}: expected bounded_int, from 0 up")
    return bounds
