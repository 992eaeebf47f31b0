"""Serves the failover page, its state and its buttons."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

from aiohttp import web

from zmqchat.demo.failover.control import ActionRefusedError, Failover, Outage

PATH = "/failover"
_PAGE = Path(__file__).with_name("page")
_NO_STORE = {"Cache-Control": "no-store"}
_PAGE_HEADERS = _NO_STORE | {"Content-Security-Policy": "frame-ancestors 'none'"}


def failover_routes(
    failover: Failover, origin: str, make_token: Callable[[], str]
) -> list[web.RouteDef]:
    """Only pages of ``origin`` can press a button. ``make_token`` identifies the chat's user."""
    actions = {
        "kill": failover.kill,
        "restart": failover.restart,
        "freeze": failover.freeze,
        "thaw": failover.thaw,
    }

    async def show_state(_request: web.Request) -> web.Response:
        return web.json_response(_describe(failover), headers=_NO_STORE)

    async def issue_token(_request: web.Request) -> web.Response:
        return web.json_response({"token": make_token()}, headers=_NO_STORE)

    async def press(request: web.Request) -> web.Response:
        if request.headers.get("Origin") != origin:
            raise web.HTTPForbidden(text=f"Expected a request from {origin}.")
        node = failover.nodes.get(request.match_info["node"])
        if node is None:
            raise web.HTTPNotFound(text=f"Expected one of the nodes {', '.join(failover.nodes)}.")
        try:
            actions[request.match_info["action"]](node)
        except ActionRefusedError as error:
            raise web.HTTPConflict(text=str(error)) from None
        return web.Response(status=202)

    return [
        web.get(PATH, _show_file),
        web.get(PATH + r"/{name:page\.css|page\.js}", _show_file),
        web.get(PATH + "/state", show_state),
        web.get(PATH + "/token", issue_token),
        web.post(PATH + "/nodes/{node}/{action:kill|restart|freeze|thaw}", press),
    ]


async def _show_file(request: web.Request) -> web.FileResponse:
    name = request.match_info.get("name", "index.html")
    return web.FileResponse(_PAGE / name, headers=_PAGE_HEADERS)


def _describe(failover: Failover) -> dict[str, Any]:
    sessions, outage = failover.relay.sessions, failover.outage
    nodes = [
        {
            "name": name,
            "state": node.state,
            "peers": [session.peer._asdict() for session in sessions if session.node == name],
        }
        for name, node in failover.nodes.items()
    ]
    return {"nodes": nodes, "busy": not failover.idle.is_set(), "outage": _describe_outage(outage)}


def _describe_outage(outage: Outage | None) -> dict[str, Any] | None:
    if outage is None:
        return None
    return vars(outage) | {
        "peers": [peer._asdict() for peer in outage.peers],
        "messages": outage.messages and outage.messages._asdict(),
    }
