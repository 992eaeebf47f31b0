"""The check of `zmqchat doctor` that posts the largest letter and file through a public URL."""

import asyncio
import enum
import socket
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, suppress
from http import HTTPStatus

import aiohttp

from zmqchat.cli.diagnosis.checks import Finding, ok_finding, warning_finding
from zmqchat.config import Limits, Tls
from zmqchat.config.sections.limits import get_mail_file_limit
from zmqchat.web.server.http import MAX_LETTER_BODY_BYTES, UPLOADS_PATH
from zmqchat.web.server.tls import client_ssl

TIMEOUT_S = 10.0
_CHUNK_BYTES = 64 * 1024
# No route ends like this, so a node stores nothing, and writes no audit entry.
_SUFFIX = "zmqchat-doctor/body/size/check"
_PASSING_STATUSES = (408, 429, 502, 503, 504)
_ADVICE = (
    "raise the body limit of the proxy, load balancer or firewall at this address: in nginx,"
    " client_max_body_size, as in docs/deploy/nginx.conf"
)


class _Outcome(enum.Enum):
    REACHED_NODE = enum.auto()
    # A node closes the connection before the end of the file, which can destroy its response.
    UNKNOWN = enum.auto()


def check_body_sizes(url: str, tls: Tls, limits: Limits) -> Iterator[Finding]:
    """Check a URL that answers HTTP. A request without a clear result yields no finding."""
    file_bytes = max(limits.file_bytes, get_mail_file_limit(limits))
    bodies = [("letter", "/api/drafts/", MAX_LETTER_BODY_BYTES), ("file", UPLOADS_PATH, file_bytes)]
    for kind, path, size in bodies:
        outcome = asyncio.run(_post(url + path + _SUFFIX, tls, size))
        body = f"a {kind} of {size:,} bytes"
        if outcome is _Outcome.REACHED_NODE:
            yield ok_finding("body size", f"{url} forwards {body}")
        elif outcome is not _Outcome.UNKNOWN:
            text = f"{url}: a proxy refuses {body} with HTTP status {outcome}"
            yield warning_finding("body size", text, _ADVICE)


async def _post(url: str, tls: Tls, size: int) -> _Outcome | int:
    """Return the outcome, or the status of a proxy's refusal."""
    ssl_context = await client_ssl([url], tls)
    headers = {"Content-Length": str(size)}
    with suppress(aiohttp.ClientError, OSError):
        async with (
            _open_session() as session,
            asyncio.timeout(TIMEOUT_S),
            session.post(
                url, data=_spaces(size), headers=headers, ssl=ssl_context, allow_redirects=False
            ) as response,
        ):
            if await _is_from_node(response):
                return _Outcome.REACHED_NODE
            status = response.status
            if status >= HTTPStatus.BAD_REQUEST and status not in _PASSING_STATUSES:
                return status
    return _Outcome.UNKNOWN


@asynccontextmanager
async def _open_session() -> AsyncIterator[aiohttp.ClientSession]:
    """Discard unsent data at the end: asyncio would keep the socket open until it is sent."""
    sockets: list[socket.socket] = []

    def create_socket(address: aiohttp.AddrInfoType) -> socket.socket:
        sockets.append(socket.socket(*address[:3]))
        return sockets[-1]

    connector = aiohttp.TCPConnector(socket_factory=create_socket)
    async with aiohttp.ClientSession(connector=connector) as session:
        try:
            yield session
        finally:
            for one in sockets:
                with suppress(OSError):  # it is closed already
                    one.shutdown(socket.SHUT_RDWR)


async def _spaces(size: int) -> AsyncIterator[bytes]:
    for start in range(0, size, _CHUNK_BYTES):
        yield b" " * min(_CHUNK_BYTES, size - start)
        await asyncio.sleep(0)  # lets an early response be read


async def _is_from_node(response: aiohttp.ClientResponse) -> bool:
    try:
        body = await response.json(content_type=None)
    except ValueError:
        return False
    return isinstance(body, dict) and body.get("code") == 0
