"""HTTP client for requests to other nodes, by commands and by nodes."""

import asyncio
import enum
import importlib
import os
import socket
import ssl
import sys
from collections.abc import Iterable, Mapping
from http import HTTPStatus
from typing import Any, NamedTuple
from urllib.parse import urlsplit

import msgspec

from zmqchat.config import Config, Node, Tls
from zmqchat.config.formats import Address
from zmqchat.config.internal_url import find_internal_url
from zmqchat.errors import ConfigError
from zmqchat.store.db.records import NodeRecord
from zmqchat.web.server.tls import client_ssl

TIMEOUT_S = 2.0
MAX_CONCURRENT = 100
TARGET_HEADER = "X-Zmqchat-Target"  # the name of the node that a request is meant for


class RequestFailure(enum.StrEnum):
    """The reasons for not reaching a node that get advice of their own."""

    TIMEOUT = "timeout"
    UNREACHABLE = "unreachable"
    WRONG_NODE = "wrong_node"  # the address leads to another node
    UNAUTHENTICATED = "unauthenticated"
    OTHER_DATABASE = "other_database"
    UNREGISTERED = "unregistered"  # it runs, but cannot write to its database
    LOOPBACK_MESH = "loopback_mesh"  # it announces an endpoint that only its own machine reaches


class NodeResponse(NamedTuple):
    """A node's response, or the reason why the request failed."""

    node: NodeRecord
    data: Any = None
    problem: str = ""  # "" on success
    unresponsive: bool = False
    bad_certificate: bool = False  # the node's certificate is untrusted, so no request was sent
    reason: str | None = None  # a `RequestFailure`, or the node's own reason
    refusal: int | None = None  # the HTTP status of an error that the node itself returned

    @property
    def timed_out(self) -> bool:
        return self.reason == RequestFailure.TIMEOUT


class HttpResponse(NamedTuple):
    """The ``data`` of a `NodeResponse` from `send_to_all`."""

    status: int
    headers: Mapping[str, str]
    body: bytes


class _Body(msgspec.Struct):
    code: int
    msg: str
    data: Any = None
    reason: str | None = None


_decode = msgspec.json.Decoder(_Body).decode


def make_record(config: Config, node: Node, port: int = 0) -> NodeRecord:
    """Return a node's record without the database. ``port`` is the bound one. Blocking."""
    http = node.http_address._replace(port=port or node.http_address.port)
    internal_url = find_internal_url(config, node, http.port)
    return NodeRecord(0, node.name, 0, str(http), config.node_url(node, port), "", internal_url)


async def request_all(
    nodes: Iterable[NodeRecord],
    path: str,
    authorization: str,
    body: object = None,
    *,
    timeout_s: float = TIMEOUT_S,
    tls: Tls,
) -> list[NodeResponse]:
    """Send a request to all ``nodes`` in parallel: a POST if ``body`` is given, otherwise a GET.

    ``authorization`` comes from `Tokens.command_header`. See `send_to_all` for errors.
    """
    data = None if body is None else msgspec.json.encode(body)
    headers = {"Authorization": authorization}
    responses = await send_to_all(nodes, path, headers, data, timeout_s=timeout_s, tls=tls)
    return [one if one.problem else _parse_response(one.node, one.data) for one in responses]


async def send_to_all(
    nodes: Iterable[NodeRecord],
    path: str,
    headers: Mapping[str, str],
    data: bytes | None = None,
    *,
    timeout_s: float,
    tls: Tls,
    follow_redirects: bool = True,
) -> list[NodeResponse]:
    """Return the unparsed responses, in the order of ``nodes``.

    ``tls`` defines the trusted certificates. Errors, including an invalid ``tls.ca``, are reported
    in the responses rather than raised.
    """
    if not hasattr(sys.modules.get("aiohttp"), "ClientSession"):  # also while it is being imported
        await asyncio.to_thread(importlib.import_module, "aiohttp")
    import aiohttp  # noqa: PLC0415 - large and slow to import, and many nodes never need it

    nodes = list(nodes)
    method = "GET" if data is None else "POST"
    try:
        ssl_context = await client_ssl((node.request_url for node in nodes), tls)
    except ConfigError as error:
        return [NodeResponse(node, problem=f"request not sent: {error}") for node in nodes]
    connector = aiohttp.TCPConnector(limit=MAX_CONCURRENT, ssl=ssl_context)
    async with aiohttp.ClientSession(connector=connector, headers=headers) as session:

        async def request_one(node: NodeRecord) -> NodeResponse:
            try:
                async with asyncio.timeout(timeout_s):
                    async with session.request(
                        method,
                        node.request_url + path,
                        data=data,
                        headers={TARGET_HEADER: node.name} if node.name else None,
                        allow_redirects=follow_redirects,
                        **_tls_options(node),
                    ) as response:
                        body = await response.read()
                        return NodeResponse(
                            node, HttpResponse(response.status, response.headers, body)
                        )
            except TimeoutError:
                return NodeResponse(
                    node,
                    problem=f"timed out after {timeout_s:g} s",
                    unresponsive=True,
                    reason=RequestFailure.TIMEOUT,
                )
            except aiohttp.ClientConnectorCertificateError as error:
                return NodeResponse(node, problem=_describe_error(error), bad_certificate=True)
            except (aiohttp.ClientError, OSError) as error:
                is_connecting = isinstance(error, aiohttp.ClientConnectorError)
                is_tls = isinstance(error, aiohttp.ClientSSLError)
                reason = RequestFailure.UNREACHABLE if is_connecting and not is_tls else None
                problem = _describe_error(error)
                return NodeResponse(node, problem=problem, unresponsive=True, reason=reason)

        return [_add_location(one) for one in await asyncio.gather(*map(request_one, nodes))]


def _tls_options(node: NodeRecord) -> dict[str, Any]:
    """At an internal URL, expect the certificate of the public URL.

    A loopback connection never leaves the machine, so it also works without a valid certificate.
    """
    internal = urlsplit(node.internal_url)
    if internal.scheme != "https":
        return {}
    is_local = Address(internal.hostname or "", 0).is_loopback
    return {"server_hostname": urlsplit(node.url).hostname, "ssl": not is_local}


def _add_location(response: NodeResponse) -> NodeResponse:
    if response.problem and (url := response.node.internal_url):
        return response._replace(problem=f"{response.problem} (internal_url {url})")
    return response


def _parse_response(node: NodeRecord, response: HttpResponse) -> NodeResponse:
    status, headers, text = response
    if status < HTTPStatus.BAD_REQUEST and headers.get("Content-Type", "").startswith("text/plain"):
        return NodeResponse(node, text.decode())
    try:
        body = _decode(text)
    except msgspec.DecodeError, UnicodeDecodeError:
        return NodeResponse(node, problem=f"unexpected response, HTTP status {status}")
    if status == HTTPStatus.NOT_FOUND:
        return NodeResponse(node, problem=f"{body.msg}; the node may run an older version")
    if status == HTTPStatus.UNAUTHORIZED:
        return NodeResponse(
            node,
            problem=f"{body.msg}; check that ZMQCHAT_SECRET is the same as on the nodes",
            reason=RequestFailure.UNAUTHENTICATED,
            refusal=status,
        )
    if body.code != 1:
        return NodeResponse(
            node, problem=f"refused: {body.msg}", reason=body.reason, refusal=status
        )
    return NodeResponse(node, body.data)


def _describe_error(error: Exception) -> str:
    import aiohttp  # noqa: PLC0415 - see `send_to_all`

    if isinstance(error, aiohttp.ClientConnectorCertificateError):
        return f"its certificate is not trusted: {_tls_reason(error.certificate_error)}"
    if isinstance(error, aiohttp.ClientConnectorSSLError):
        return f"TLS connection failed: {_tls_reason(error.os_error)}"
    if isinstance(error, aiohttp.ClientConnectorError):
        if isinstance(error.os_error, socket.gaierror):  # its numbers are not errno values
            return f"cannot be reached: cannot resolve {error.host}: {error.os_error.strerror}"
        error_number = error.os_error.errno
        return f"cannot be reached: {os.strerror(error_number) if error_number else error.os_error}"
    return f"request failed: {error or type(error).__name__}"


def _tls_reason(error: Exception) -> str:
    """Return OpenSSL's message; its error numbers are not errno values."""
    if isinstance(error, ssl.SSLCertVerificationError):
        advice = "" if error.verify_code in _NON_CA_ERRORS else _CA_ADVICE
        return f"{error.verify_message.rstrip('.')}{advice}"
    reason = getattr(error, "reason", None)
    return str(reason).replace("_", " ").lower() if reason else str(error)


_CA_ADVICE = "; to trust its issuer, set tls.ca or ZMQCHAT_TLS_CA"
# Codes of X509_verify_cert(3) for problems that another CA would not solve.
_NON_CA_ERRORS = frozenset({9, 10, 62, 64})  # not yet valid, expired, host or IP mismatch
