"""The check of `zmqchat doctor` that opens a WebSocket through a public URL."""

import asyncio
from http import HTTPStatus

import aiohttp

from zmqchat.cli.diagnosis.checks import Finding, ok_finding, warning_finding
from zmqchat.config import Tls
from zmqchat.errors import CloseCode
from zmqchat.protocol.client_events import PROTOCOL_V1
from zmqchat.protocol.names import MAX_NAME_CHARS
from zmqchat.web.server.tls import client_ssl

TIMEOUT_S = 5.0
# For a name that is too long, a node completes the upgrade and sends a close frame. That needs no
# ticket, and leaves neither a session nor an audit entry.
_PATH = "/websocket/mq/chat/" + "zmqchat-doctor".ljust(MAX_NAME_CHARS + 1, "-")
_ADVICE = (
    "let the proxy, load balancer or firewall at this address forward WebSockets: HTTP/1.1 with the"
    " headers Upgrade, Connection and Sec-WebSocket-*, as in docs/deploy/nginx.conf. The desk does"
    " not work without them"
)


def check_websocket(url: str, tls: Tls) -> Finding:
    """Check a URL that answers HTTP. A failure is a warning, since it may affect only this host."""
    try:
        problem = asyncio.run(_find_problem(url, tls))
    except aiohttp.WSServerHandshakeError as error:
        if error.status == HTTPStatus.TOO_MANY_REQUESTS:
            text = f"{url} was not checked: too many connections from this address"
            return warning_finding("websocket", text, "run zmqchat doctor again in a minute")
        problem = f"the upgrade failed with HTTP status {error.status}"
    except TimeoutError:
        problem = f"timed out after {TIMEOUT_S:g} s"
    except (aiohttp.ClientError, OSError) as error:
        problem = f"the connection failed: {error}"
    if problem:
        text = f"{url} answers HTTP, but a proxy seems to block WebSockets: {problem}"
        return warning_finding("websocket", text, _ADVICE)
    return ok_finding("websocket", f"{url} accepts WebSockets")


async def _find_problem(url: str, tls: Tls) -> str:
    """Return why a browser could not use the connection despite the upgrade, or ""."""
    is_redirected = False

    async def on_redirect(*_: object) -> None:
        nonlocal is_redirected
        is_redirected = True

    trace = aiohttp.TraceConfig()
    trace.on_request_redirect.append(on_redirect)
    ssl_context = await client_ssl([url], tls)
    async with (
        aiohttp.ClientSession(trace_configs=[trace]) as session,
        asyncio.timeout(TIMEOUT_S),
        session.ws_connect(url + _PATH, protocols=[PROTOCOL_V1], ssl=ssl_context) as socket,
    ):
        frame = await socket.receive()
    if is_redirected:
        return "the upgrade was redirected, which browsers do not allow"
    if socket.protocol != PROTOCOL_V1:
        return "the header Sec-WebSocket-Protocol was removed"
    if frame.data != CloseCode.PROTOCOL:
        return "the connection ended before the node's first frame"
    return ""
