"""A webhook receiver whose responses tests control."""

import contextlib
import json
import re
import socket
import ssl
from collections.abc import AsyncIterator, Callable
from pathlib import Path
from typing import Any, NamedTuple

from tornado.http1connection import HTTP1Connection
from tornado.httpserver import HTTPServer
from tornado.httputil import HTTPHeaders, HTTPServerRequest, ResponseStartLine
from tornado.netutil import bind_sockets

SECRET = "h" * 32
HANG, DROP = 0, 1  # instead of a status

Event = dict[str, Any]


class Post(NamedTuple):
    """A received request."""

    path: str
    headers: HTTPHeaders
    body: bytes
    event: Event


class Hook:
    """Listens immediately; while `serving`, ``answer`` determines each response."""

    def __init__(self, folder: Path) -> None:
        self.posts: list[Post] = []
        self.taken: list[Event] = []  # answered with 200
        self.answer: Callable[[Event], int] = lambda _: 200
        self.response_body = b""
        self._secret_file = folder / "webhook.secret"
        self._secret_file.write_text(f"{SECRET}\n")
        self._sockets: list[socket.socket] = bind_sockets(0, "127.0.0.1")
        self.url = f"http://127.0.0.1:{self._sockets[0].getsockname()[1]}/hook"

    def settings(self, **more: object) -> dict[str, Any]:
        """Return its entry for nodes.yaml."""
        return {"url": self.url, "secret_file": str(self._secret_file), "internal": True, **more}

    @contextlib.asynccontextmanager
    async def serving(self, tls: ssl.SSLContext | None = None) -> AsyncIterator[None]:
        """Serve requests in this event loop."""
        server = HTTPServer(self._serve, ssl_options=tls)
        server.add_sockets(self._sockets)
        try:
            yield
        finally:
            server.stop()
            await server.close_all_connections()

    def _serve(self, request: HTTPServerRequest) -> None:
        event = json.loads(request.body)
        self.posts.append(Post(request.path, request.headers, request.body, event))
        status = self.answer(event)
        connection = request.connection
        assert isinstance(connection, HTTP1Connection)
        if status == DROP:
            connection.stream.close()
        if status in (HANG, DROP):
            return
        if status == 200:
            self.taken.append(event)
        headers = HTTPHeaders(
            {"Content-Length": str(len(self.response_body)), "Location": "/elsewhere"}
        )
        connection.write_headers(
            ResponseStartLine("HTTP/1.1", status, "so"), headers, self.response_body
        )
        connection.finish()

    def texts(self, conversation: str) -> list[str]:
        """Return the accepted message texts of a conversation in order, without duplicates."""
        texts = {
            event["id"]: event["message"]["msg"]
            for event in self.taken
            if event["conversation"] == conversation and event["kind"] == "message"
        }
        return list(texts.values())


DOCS = Path(__file__).parents[2] / "docs/developers/webhooks.md"


def documented_verifier() -> Callable[..., bool]:
    """Return the signature check from the documentation."""
    (code,) = re.findall(r"```python\n(.*?)```", DOCS.read_text(), re.DOTALL)
    names: dict[str, Any] = {}
    exec(code, names)
    check: Callable[..., bool] = names["is_genuine"]
    return check
