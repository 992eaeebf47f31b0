"""Requests from chosen addresses, without a connection."""

from tornado.httputil import HTTPHeaders, HTTPServerRequest, RequestStartLine

PROXY = "127.0.0.1"


class _Context:
    """The connection context of a request."""

    def __init__(self, address: str, protocol: str) -> None:
        self.remote_ip = address
        self.protocol = protocol


class _Connection:
    def __init__(self, context: _Context) -> None:
        self.context = context


def request(peer: str, protocol: str = "http", **headers: str) -> HTTPServerRequest:
    """Build a Tornado request; underscores in header names become dashes."""
    named = HTTPHeaders({name.replace("_", "-"): value for name, value in headers.items()})
    named.setdefault("Host", "localhost")
    line = RequestStartLine("GET", "/", "HTTP/1.1")
    connection = _Connection(_Context(peer, protocol))
    return HTTPServerRequest(start_line=line, headers=named, connection=connection)  # type: ignore[arg-type]
