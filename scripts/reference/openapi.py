"""Describes the REST API for programs, as docs/openapi.json, from the types of the handlers.

What the routes are, and who may use them, stands in `zmqchat.web.app`; here stands what they take
and give.
"""

from __future__ import annotations

import datetime
import inspect
import json
import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Annotated, Any, Literal, NamedTuple

import msgspec
from msgspec import Meta

from zmqchat.errors import ErrorCode
from zmqchat.protocol.cases import Case, Entry
from zmqchat.protocol.client_events import PROTOCOL_V1, Announcement, File, Message, Number
from zmqchat.protocol.client_frames import Receipt, ToCome
from zmqchat.store.records import ConversationHead, FoundCustomer, Hit
from zmqchat.store.replies import Reply
from zmqchat.store.statistics import Numbers as TeamNumbers
from zmqchat.web import (
    api,
    cluster_status,
    customers,
    desk,
    messages,
    node_status,
    ops,
    staff,
    statistics,
    trace,
)
from zmqchat.web.app import AUTH, PREFIX, REST
from zmqchat.web.auth import api as auth
from zmqchat.web.auth.authentication import Right
from zmqchat.web.auth.visitor_cookie import CookieAct, VisitorCookie
from zmqchat.web.files import FileDownload, FileUpload
from zmqchat.web.handler import ApiHandler

FILE = Path(__file__).parents[2] / "docs" / "openapi.json"
METHODS = ("get", "post")

Names = dict[str, str]  # display names by account
Handler = type[ApiHandler]


class Operation(NamedTuple):
    """What one method of a route takes and gives; `bytes` is anything but JSON."""

    data: Any  # of the answer
    beside: Mapping[str, Any] = {}  # fields that stand beside `data`
    body: Any = None
    query: Mapping[str, Any] = {}

    def types(self) -> Iterator[Any]:
        """All of them that have a schema."""
        everything = (self.data, self.body, *self.beside.values(), *self.query.values())
        return (one for one in everything if one not in (bytes, None))


def up_to(most: int) -> Any:
    return Annotated[int, Meta(ge=1, le=most)]


OPERATIONS: dict[tuple[Handler, str], Operation] = {
    (api.WebSocketAddress, "get"): Operation(str),
    (api.History, "get"): Operation(
        list[Message],
        {"hasMore": bool},
        query={"before": Number, "after": Number, "limit": up_to(api.HISTORY_MAX)},
    ),
    (api.UserList, "get"): Operation(list[str]),
    (api.Online, "get"): Operation(
        list[str],
        {
            "unknown": list[str],
            "hasMore": bool,
            "online": int,
            "listVersion": int,
            "displayNames": Names,
        },
        query={"after": str, "limit": up_to(api.LIST_MAX)},
    ),
    (api.Conversations, "get"): Operation(
        list[ConversationHead],
        {"hasMore": bool, "listVersion": int, "displayNames": Names},
        query={
            "before": str,
            "limit": up_to(api.LIST_MAX),
            "list": Literal["all", "waiting", "mine"],
        },
    ),
    (api.Watermarks, "get"): Operation(api.ReadMarks),
    (desk.CaseActs, "post"): Operation(desk.CaseChange, body=desk.CaseAct),
    (desk.CaseEntries, "get"): Operation(
        list[Entry], {"case": Case | None}, query={"after": Number}
    ),
    (desk.CaseEntries, "post"): Operation(desk.CaseChange, body=desk.Note),
    (customers.Customer, "get"): Operation(customers.Known),
    (customers.Customer, "post"): Operation(customers.Reach, body=customers.Told),
    (messages.Messages, "post"): Operation(Receipt, body=messages.NewMessage),
    (messages.ScheduledMessages, "get"): Operation(
        list[ToCome], {"hasMore": bool}, query={"after": str}
    ),
    (messages.ScheduledMessageActs, "post"): Operation(Receipt, body=messages.ScheduledMessageAct),
    (messages.Announcements, "post"): Operation(Announcement, body=messages.NewAnnouncement),
    (desk.Team, "get"): Operation(list[desk.Colleague]),
    (desk.Team, "post"): Operation(desk.Away, body=desk.Away),
    (desk.Mentions, "get"): Operation(list[desk.Mention]),
    (staff.Accounts, "get"): Operation(list[staff.StaffAccount]),
    (staff.Accounts, "post"): Operation(staff.SignInLink, body=staff.Invitation),
    (staff.AccountChanges, "post"): Operation(staff.StaffAccount, body=staff.AccountChange),
    (staff.AccountLink, "post"): Operation(staff.SignInLink),
    (desk.Replies, "get"): Operation(list[Reply]),
    (desk.Replies, "post"): Operation(Reply, body=desk.ReplyChange),
    (statistics.Numbers, "get"): Operation(
        TeamNumbers,
        query={
            "from": datetime.date,
            "to": datetime.date,
            "zone": str,
            "separator": Literal[",", ";"],
            "format": Literal["json", "csv"],
        },
    ),
    (api.Search, "get"): Operation(
        list[Hit],
        {
            "hasMore": bool,
            "next": str | None,
            "complete": bool,
            "displayNames": Names,
            "customers": list[FoundCustomer],
        },
        query={"q": str, "before": str, "limit": up_to(api.SEARCH_MAX)},
    ),
    (FileUpload, "post"): Operation(File, body=bytes, query={"name": str}),
    (FileDownload, "get"): Operation(bytes),
    (ops.NodeStatus, "get"): Operation(node_status.NodeStatus),
    (ops.NodeSessions, "get"): Operation(list[ops.OpenSession], query={"user": str}),
    (ops.NodeSessions, "post"): Operation(ops.Kicked, body=ops.Kick),
    (ops.NodeDrain, "post"): Operation(str, body=ops.Stop),
    (ops.ClusterStatus, "get"): Operation(cluster_status.ClusterStatus),
    (ops.ClusterSessions, "get"): Operation(list[ops.OpenSession], {"sessions": int}),
    (ops.ClusterSessions, "post"): Operation(ops.Kicked, body=ops.Kick),
    (ops.ClusterDrain, "post"): Operation(str, body=ops.Drain),
    (api.Live, "get"): Operation(str),
    (api.Ready, "get"): Operation(str | api.Readiness),
    (api.Metrics, "get"): Operation(bytes),
    (trace.Trace, "get"): Operation(trace.Traced),
    (auth.SignIn, "post"): Operation(auth.SignedIn, body=auth.Credentials),
    (auth.SignOut, "post"): Operation(None),
    (auth.Me, "get"): Operation(auth.SignedIn),
    (auth.Me, "post"): Operation(auth.SignedIn, body=auth.FirstPassword),
    (auth.Identities, "post"): Operation(auth.NewIdentity, body=auth.IdentityRequest),
    (VisitorCookie, "post"): Operation(auth.NewIdentity | None, body=CookieAct),
    (auth.MailStop, "get"): Operation(bytes, query={"token": str}),
    (auth.MailStop, "post"): Operation(None, query={"token": str}),
}

_PROOFS: list[dict[str, list[str]]] = [{"bearer": []}, {"cookie": []}]
SECURITY: dict[Right, list[dict[str, list[str]]]] = {
    right: _PROOFS for right in Right if right is not Right.ANYBODY
} | {Right.ANYBODY: [], Right.KNOWN_OR_NEW: [{}, *_PROOFS]}

SCHEMES = {
    "bearer": {
        "type": "http",
        "scheme": "bearer",
        "description": "An identity, a renewal token of WELCOME, or the token of a bot.",
    },
    "cookie": {
        "type": "apiKey",
        "in": "cookie",
        "name": "zmqchat",
        "description": "Of an agent who has signed in; over HTTPS it is called __Host-zmqchat."
        " Each POST needs the header X-XSRF-Token as well, with the xsrf of /api/me.",
    },
}


def methods_of(handler: Handler) -> list[str]:
    """The methods that a handler has of its own."""
    return [name for name in METHODS if getattr(handler, name) is not getattr(ApiHandler, name)]


def path_of(route: str) -> str:
    """Write a route as OpenAPI does: names in place of patterns."""
    path = route.removeprefix(PREFIX).replace("scheduled/([^/]+)", "scheduled/{clientId}")
    path = path.replace("([^/]+)", "{user}")
    return path.replace("([0-9a-f]{32})", "{id}")


def describe() -> dict[str, Any]:
    """Make the whole description."""
    types = [kind for one in OPERATIONS.values() for kind in one.types()]
    made, components = msgspec.json.schema_components(
        [*types, ErrorCode], ref_template="#/components/schemas/{name}"
    )
    schemas = dict(zip([*types, ErrorCode], made, strict=True))
    refusal = _envelope(0, {"type": "null"}, {"error": schemas[ErrorCode]})
    return {
        "openapi": "3.1.0",
        "info": {
            "title": "zmqchat",
            "version": PROTOCOL_V1.rpartition(".")[2],
            "description": "The REST API of every node. Made by scripts/openapi.",
        },
        "paths": {
            path_of(route): {
                method: _operation(handler, method, right, schemas)
                for method in methods_of(handler)
            }
            | _path_parameters(path_of(route))
            for route, handler, right in (*REST, *AUTH)
        },
        "components": {
            "schemas": components,
            "securitySchemes": SCHEMES,
            "responses": {"Refused": {"description": "Refused", "content": _as_json(refusal)}},
        },
    }


def _operation(
    handler: Handler, method: str, right: Right, schemas: Mapping[Any, Any]
) -> dict[str, Any]:
    data, beside, body, query = OPERATIONS[handler, method]
    if data is bytes:
        content: dict[str, Any] = {"*/*": {}}
    else:
        shown = {"type": "null"} if data is None else schemas[data]
        content = _as_json(_envelope(1, shown, {name: schemas[beside[name]] for name in beside}))
    made: dict[str, Any] = {
        "operationId": f"{method}{handler.__name__}",
        "summary": _summary(handler),
        "description": f"Requires {right.value}.",
        "x-right": right.name.lower(),
        "security": SECURITY[right],
        "responses": {
            "200": {"description": "Done", "content": content},
            "default": {"$ref": "#/components/responses/Refused"},
        },
    }
    if query:
        made["parameters"] = [
            {"name": name, "in": "query", "schema": schemas[kind]} for name, kind in query.items()
        ]
    if body is not None:
        sent = {"*/*": {}} if body is bytes else _as_json(schemas[body])
        made["requestBody"] = {"required": True, "content": sent}
    return made


def _summary(handler: Handler) -> str:
    """What the docstring says behind the address."""
    first = (inspect.getdoc(handler) or "").partition("\n\n")[0]
    words = " ".join(first.rpartition("``: ")[2].split()).replace("``", "`")
    return words[:1].upper() + words[1:]


def _path_parameters(path: str) -> dict[str, Any]:
    names = re.findall(r"\{(\w+)\}", path)
    string = {"type": "string"}
    parameters = [{"name": n, "in": "path", "required": True, "schema": string} for n in names]
    return {"parameters": parameters} if names else {}


def _envelope(code: int, data: Any, beside: Mapping[str, Any]) -> dict[str, Any]:
    """What all answers have in common."""
    properties = {"code": {"const": code}, "msg": {"type": "string"}, "data": data, **beside}
    return {"type": "object", "required": list(properties), "properties": properties}


def _as_json(schema: Any) -> dict[str, Any]:
    return {"application/json": {"schema": schema}}


def text() -> str:
    """What the file has to be."""
    return json.dumps(describe(), indent=1, ensure_ascii=False) + "\n"


if __name__ == "__main__":
    FILE.write_text(text())
