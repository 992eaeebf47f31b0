"""The `operation` decorator, which declares a REST operation on its handler method.

The routing table, the access test, docs/openapi.json and docs/reference/rest.md are generated from
these declarations. Run scripts/openapi after changing a declaration.
"""

from __future__ import annotations

import enum
import inspect
from collections.abc import Callable, Mapping, Sequence
from typing import Annotated, Any, NamedTuple, TypeVar

from msgspec import Meta

from zmqchat.protocol.scopes import Scope
from zmqchat.web.auth.rights import Right

METHODS = ("GET", "POST")

DisplayNames = dict[str, str]  # account name -> display name
Method = TypeVar("Method", bound=Callable[..., Any])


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
    query: Mapping[str, Any]
    request: Any
    response: Any
    consumes: str | None
    produces: str | None
    statuses: Sequence[int]
    extra: Mapping[str, Any]
    accounts_only: bool
    deprecated: bool
    for_sites: bool
    scopes: tuple[Scope, ...]  # a scoped token needs one of them


_registry: dict[Callable[..., Any], Operation] = {}


def operation(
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
    query: Mapping[str, Any] | None = None,
    only: Only | None = None,
    accounts_only: bool = False,
    deprecated: bool = False,
    for_sites: bool = False,
    scope: Scope | tuple[Scope, ...] = (),
) -> Callable[[Method], Method]:
    """Declare the ``get`` or ``post`` method of an `ApiHandler` as a REST operation.

    Each ``{parameter}`` in ``path`` becomes an argument of the method. ``right`` is checked before
    the method runs. If ``accounts_only`` is set, the operation does not exist in open mode. A
    ``deprecated`` one keeps working, and its docstring names the replacement.

    ``for_sites`` lets the pages of a listed website call it, as that site's customer. Such an
    operation must not set a cookie.

    A token with scopes needs ``scope``, or one of several; by default it is refused. No scope but
    ``admin`` may yield a credential, and only that and ``read`` may reveal a customer's text.

    ``request`` is the type of the request body and ``response`` the type of ``data``; `bytes`
    stands for a body that is not JSON. ``extra`` gives the types of any response fields other than
    ``data``, and ``query`` gives the types of the query parameters.

    ``consumes`` is the media type of a `bytes` request, if only one is accepted. ``produces`` is a
    text type that the caller can request instead of JSON. ``statuses`` excludes refusals.

    The method's docstring is published as Markdown. The class name is public too:
    ``HistoryHandler.get`` has the operation id ``getHistory``.
    """

    def declare(method: Method) -> Method:
        class_name, name = method.__qualname__.split(".")[-2:]
        if name.upper() not in METHODS:
            raise TypeError(f"{method.__qualname__}: an operation must be named get or post")
        _registry[method] = Operation(
            id=name + class_name.removesuffix("Handler"),
            method=name.upper(),
            path=path,
            right=right,
            only=only,
            summary=summary,
            description=inspect.cleandoc(method.__doc__ or ""),
            query=query or {},
            request=request,
            response=response,
            consumes=consumes,
            produces=produces,
            statuses=statuses,
            extra=extra or {},
            accounts_only=accounts_only,
            deprecated=deprecated,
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


def bounded_int(maximum: int) -> Any:
    """Return the type of an integer from 1 to ``maximum``."""
    return Annotated[int, Meta(ge=1, le=maximum)]
